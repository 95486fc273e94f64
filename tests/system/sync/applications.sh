#!/bin/bash
# Real applications in /srv/ftp: a git repository, Redis, a Maildir and a site with releases.
# `done` has the number of the last round of work that all of them have finished.
set -eu
shopt -s nullglob
cd /srv
export GIT_{AUTHOR,COMMITTER}_{NAME,EMAIL}=test GIT_CONFIG_GLOBAL=/dev/null
redis() { redis-cli -e -s /srv/redis.sock "$@"; }
until redis dbsize >/dev/null 2>&1; do sleep 0.05; done

publish() { ln -sfn "$1" ftp/site/next && mv -T ftp/site/next ftp/site/current; }

round() {
    local n=$1 mail
    head -c "$2" /dev/urandom >"work/$n"
    git -C work add "$n"
    git -C work commit -qm "$n"
    git -C work push -q origin HEAD:main
    ((n != repack_at)) || git -C ftp/git gc -q --force
    head -c "$2" /dev/urandom | redis -x set "$n" >/dev/null
    ((n != rewrite_at)) || redis bgrewriteaof >/dev/null
    for mail in ftp/mail/cur/*","; do mv "$mail" "${mail}S"; done
    for mail in ftp/mail/new/*; do mv "$mail" "${mail/new/cur}:2,"; done
    echo "$n" >"ftp/mail/tmp/$n"
    mv "ftp/mail/tmp/$n" ftp/mail/new/
    mkdir -p "ftp/site/$n"
    [ -s "ftp/site/$n/index" ] || echo "$n" >"ftp/site/$n/index"
    publish "$n"
    # A rollback.
    ((n == 1 || RANDOM % 4)) || publish $((n - 1))
    rm -rf "ftp/site/$((n - 2))"
    echo "$n" >ftp/done.tmp
    mv ftp/done.tmp ftp/done
}

case $1 in
init)
    mkdir -p ftp/mail/{tmp,new,cur}
    git init -q --bare -b main ftp/git
    git -C ftp/git config core.compression 0
    git clone -q ftp/git work
    # Too big to be frozen.
    repack_at=1 rewrite_at=1
    round 1 5M
    until redis info | grep -q aof_rewrite_in_progress:0; do sleep 0.05; done
    ;;
work)
    RANDOM=$2
    repack_at=$(($(<ftp/done) + 2 + RANDOM % 10)) rewrite_at=$(($(<ftp/done) + 2 + RANDOM % 10))
    find ftp/git '(' -name '*.lock' -o -name packed-refs.new ')' -delete
    rm -rf work
    git clone -q --no-hardlinks ftp/git work
    while :; do
        round $(($(<ftp/done) + 1)) 20K
        sleep "0.$((RANDOM % 4))"
    done
    ;;
check)
    git -C ftp/git fsck
    redis-check-aof ftp/appendonlydir/appendonly.aof.manifest
    [ "$(<ftp/site/current/index)" = "$(readlink ftp/site/current)" ]
    for n in $(seq "$(<ftp/done)"); do
        git -C ftp/git cat-file -e "main:$n"
        [ "$(redis exists "$n")" = 1 ] || { echo "Redis has lost $n"; exit 1; }
        grep -rqx "$n" ftp/mail/{new,cur} || { echo "mail $n is lost"; exit 1; }
    done
    ;;
esac
