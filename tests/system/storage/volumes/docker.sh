# shellcheck shell=sh disable=SC2046
# Starts Docker with an image that stands in for Vaultwarden: a web server and an SQLite database.
set -e
mount -t cgroup2 cgroup2 /sys/fs/cgroup
rm -f /usr/local/bin/docker /etc/docker/daemon.json
DOCKER_RAMDISK=1 dockerd --data-root /card/docker --bridge none --iptables=false >/run/shared/docker 2>&1 &
mkdir -p /run/image/www/cgi-bin
cd /run/image
cp -L --parents /bin/busybox /bin/sqlite3 $(ldd /bin/busybox /bin/sqlite3 | grep -o '/lib[^ ]*' | sort -u) .
touch www/alive
cat >www/cgi-bin/add <<'END'
#!/bin/busybox sh
printf 'Content-Type: text/plain\r\n\r\n'
/bin/sqlite3 /data/db "pragma journal_mode = wal; $DATABASE_CONN_INIT create table if not exists rows(row);
    insert into rows values ('$QUERY_STRING'); select group_concat(row) from rows"
END
chmod +x www/cgi-bin/add
until docker version >/dev/null 2>&1; do sleep 1; kill -0 $! || { cat /run/shared/docker; exit 1; }; done
tar -c --sort=name --mtime=@0 . | docker import -c 'CMD ["/bin/busybox", "httpd", "-f", "-h", "/www"]' \
    - "$(awk '$1 == "image:" { print $2 }' /etc/latido/vault.yaml)"
