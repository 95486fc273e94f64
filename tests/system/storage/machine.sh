# What each machine of a site does when its kernel has started (site.rs). $name, $number and
# $systemd come from the kernel's command line.
shared=/run/shared
hostname "$name"
echo "$name" >/etc/hostname
: >/etc/hosts
# No name server is asked, and none of this machine's settings or services come along.
sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
: >/etc/fstab
rm -f /etc/exports /usr/sbin/policy-rc.d /.dockerenv
for place in /etc/systemd/system /etc/systemd/system-generators /etc/latido /var/lib/latido; do
    mkdir -p $place
    mount -t tmpfs -o mode=755 tmpfs $place
done
cp -a $shared/files/. /
printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$name" >>/etc/hosts
ip -batch - <<END
link set vec0 name eth0
link set vec1 name eth1
address add 192.168.0.$number/24 broadcast + dev eth0
address add 10.9.1.$number/24 dev eth1
link set eth0 up
link set eth1 up
END
# The state of Latido outlives a power cut.
mkdir -p $shared/state
mount --bind $shared/state /var/lib/latido
ln -sf $shared/log /tmp/log
up() { latido run --config /etc/latido/latido.toml >$shared/log 2>&1 & }
say() { echo "MARK $*" >>$shared/marks; }
. $shared/more

# Each line that is typed names a file with a command.
serve() {
    : >$shared/ready
    while read -r job; do
        {
            (. "$shared/$job") >"$shared/$job.out" 2>&1 </dev/null
            echo $? >"$shared/$job.code"
        } &
    done
}
[ "$systemd" = true ] || serve </dev/tty1
serve </dev/tty1 &
# Only the servers' units, and no init scripts: reading the others takes seconds here.
mkdir /run/units /run/generators
cd /lib/systemd/system
cp -a nfs* rpc* proc-fs-nfsd.mount ?mbd.service postgresql*.service postfix*.service \
    dovecot.service nginx.service mosquitto.service \
    systemd-journald.* systemd-journald-dev-log.socket \
    basic.target network*.target nss-lookup.target /run/units
printf '[Unit]\nWants=systemd-journald.service systemd-journald-dev-log.socket\n' \
    >/run/units/sysinit.target
cp ../system-generators/rpc-pipefs-generator ../system-generators/nfs-server-generator /run/generators
cd /
mount --bind /run/units /lib/systemd/system
mount --bind /run/generators /lib/systemd/system-generators
mount -t tmpfs tmpfs /etc/init.d
printf '[Journal]\nStorage=none\nForwardToConsole=yes\nReadKMsg=no\n' >/etc/systemd/journald.conf
systemd-tmpfiles --create --prefix=/run/rpcbind --prefix=/run/samba
exec /lib/systemd/systemd --system --unit=basic.target --show-status=no
