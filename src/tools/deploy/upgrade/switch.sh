# Switches one machine between its installed and its previous program. It is a script because an
# agent must be able to go back alone, and with a new program that does not work.
set -eu
action=$1 unit=$2 activation=$3 origin=$4 supervisor=$5 installed=$6 previous=$7 drop_in=$8 link=$9
# The init system's commands.
reread=${11} main_pid=${12} restart=${13}

# Replaces the file $2 with a copy of $1. A hard link also works on a full disk.
put() {
    rm -f "$2.new"
    ln -L "$1" "$2.new" 2>/dev/null || cp -p "$1" "$2.new" || { rm -f "$2.new"; exit 1; }
    sync "$2.new"
    if [ "$2.new" -ef "$2" ]; then rm "$2.new"; else mv -f "$2.new" "$2"; fi
}

activate() {
    sh -c "$reread"
    main=$(sh -c "$main_pid")
    if [ "$activation" = in-place ] && [ "$main" = "$supervisor" ]; then
        ln -sfn "$1" "$link"
        kill -USR2 "$supervisor"
        # 0.4.0 neither renews nor removes the IPsec policies of volumes.
        keepers=/run/latido-volumes/all.keepers.lock
        if [ -e $keepers ] && [ "$("$1" --version)" = "latido 0.4.0" ]; then
            flock -w 60 $keepers ip xfrm policy deleteall priority 76 ||
                echo "cannot remove the IPsec policies: reboot if a volume does not connect"
        fi
    elif [ "$activation" != none ]; then
        sh -c "$restart"
    fi
}

case $action-$origin in
keep-*)
    mkdir -p "${previous%/*}"
    put "${10}" "$previous"
    ;;
forward-*)
    rm -f "$drop_in"
    activate "$installed"
    ;;
back-file)
    put "$previous" "$installed"
    activate "$installed"
    ;;
back-package)
    # The package's file stays. Until the next boot, the unit starts the previous program.
    start=$(systemctl cat "$unit" | sed -n "s|^ExecStart=$installed |$previous |p" | tail -n 1)
    [ -n "$start" ] || { echo "$unit does not start $installed"; exit 1; }
    mkdir -p "${drop_in%/*}"
    printf '[Service]\nExecStart=\nExecStart=%s\n' "$start" >"$drop_in"
    activate "$previous"
    ;;
esac
