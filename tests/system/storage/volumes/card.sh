# Gives a node a card that keeps its files through a power cut, and an ssh login for its peer.
sed -i '/^initial_dead/s/60s/10s/' /etc/latido/latido.toml
blkid -p /dev/ubda >/dev/null || mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 /dev/ubda
mkdir /card
mount /dev/ubda /card
if [ ! -d /card/etc ]; then
    mkdir -p /card/etc /card/srv /card/var/lib/latido-volumes
    cp -a /etc/latido /etc/drbd.d /card/etc/
    sync -f /card
fi
mkdir -p /var/lib/latido-volumes /run/sshd
for place in /etc/latido /etc/drbd.d /srv /var/lib/latido-volumes; do
    mount --bind /card$place $place
done
chmod 600 /id
printf 'StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nIdentityFile /id\nLogLevel error\n' \
    >/etc/ssh/ssh_config
/usr/sbin/sshd -f /dev/null -h /id -o AuthorizedKeysFile=/id.pub -o StrictModes=no
