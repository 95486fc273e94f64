# Starts the servers that the monitors are compared on, on one node's loopback. It runs in the
# directory that the nodes share.
here=$PWD
background() { "$@" </dev/null >>"$here/servers.log" 2>&1 & }

printf '127.0.0.1 localhost pi\n::1 both\n127.0.0.1 both\n' > hosts
mount --bind hosts /etc/hosts
echo 'nameserver 127.0.0.99' > resolv.conf
mount --bind resolv.conf /etc/resolv.conf
# One host answers no echo request, and one loses the first two.
nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }
     add rule ip t c ip daddr 127.0.0.8 drop
     add rule ip t c ip daddr 127.0.0.9 icmp type echo-request icmp sequence < 3 drop'

background perl odd-servers.pl
background smtp-sink -u nobody 127.0.0.1:25 99
background smtp-sink -u nobody -r helo 127.0.0.1:26 99

cat > nginx.conf <<END
pid $here/nginx.pid; error_log stderr; daemon off; events {}
http { access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
  uwsgi_temp_path tmp; scgi_temp_path tmp;
  server { listen 80; location / { return 200 "since 2005"; }
    $(for code in 204 401 404 503; do echo "location /$code { return $code; }"; done)
    $(for code in 301 302 303 307; do echo "location /$code { return $code /; }"; done) } }
END
background nginx -p "$here" -c "$here/nginx.conf"

mkdir -m 555 empty
printf '%s\n' listen=YES background=NO seccomp_sandbox=NO "secure_chroot_dir=$here/empty" \
    isolate=NO isolate_network=NO > vsftpd.conf
background vsftpd "$here/vsftpd.conf"

# The first lets everybody in, the second nobody. Both speak POP3, too.
dovecot_at() {
    mkdir -m 777 "imap$1"
    printf '%s\n' "base_dir = $here/imap$1/run" "state_dir = $here/imap$1/run" \
        'log_path = /dev/stderr' 'protocols = imap pop3' "listen = 127.0.0.$1" 'ssl = no' \
        'disable_plaintext_auth = no' 'auth_failure_delay = 0' 'mail_location = maildir:~/mail' \
        'passdb {' 'driver = static' "args = $2" '}' \
        'userdb {' 'driver = static' "args = uid=nobody gid=nogroup home=$here/imap$1" '}' \
        > "dovecot$1.conf"
    background dovecot -F -c "$here/dovecot$1.conf"
}
dovecot_at 1 nopassword=y
dovecot_at 2 password=secret

# The zone a.test has the serial number 10 on the first two and 7 on the third; only the first has
# b.test.
zone() {
    printf '$TTL 60\n@ SOA ns post %s 60 60 60 60\n@ NS ns\n@ MX 1 ns\nns A 10.0.0.1\n' "$1"
    printf 'www CNAME ns\n'
    for number in $(seq 60); do echo "many A 10.0.1.$number"; done
}
zone 10 > new.zone
zone 7 > old.zone
view() {
    ip address add "127.0.0.$1/8" dev lo 2>/dev/null || true
    echo "view v$1 { match-destinations { 127.0.0.$1; };"
    echo "zone \"a.test\" { type primary; file \"$2.zone\"; }; $3 };"
}
{
    echo "options { directory \"$here\"; pid-file none; recursion no; session-keyfile none;"
    echo 'notify no; listen-on-v6 { none; }; dnssec-validation no; }; controls { };'
    view 1 new 'zone "b.test" { type primary; file "new.zone"; };'
    view 2 new
    view 3 old
} > named.conf
background named -g -n 1 -c "$here/named.conf"

snmpd_at() {
    printf "rocommunity public\nrocommunity other\n$2" > "snmpd$1.conf"
    background env MIBS= "SNMP_PERSISTENT_DIR=$here/snmp$1" snmpd -f -C -c "snmpd$1.conf" "127.0.0.$1"
}
snmpd_at 1 'proc snmpd\n'
snmpd_at 2 'proc snmpd\nproc absent\n'
snmpd_at 3 ''
# Debian has the IETF's MIBs only in non-free. This is all that UCD-SNMP-MIB needs of them.
mkdir mibs
printf 'SNMPv2-SMI DEFINITIONS ::= BEGIN\nenterprises OBJECT IDENTIFIER ::= { iso 3 6 1 4 1 }\nEND\n' \
    > mibs/SNMPv2-SMI.txt

# Five of Debian's programs do not run with Debian's Perl. These copies differ in one word.
mkdir repaired
sed 's/defined @RawRTT/@RawRTT/' /usr/lib/mon/mon.d/up_rtt.monitor > repaired/up_rtt.monitor
sed 's/use Mon::SNMP/use SNMP/' /usr/lib/mon/mon.d/process.monitor > repaired/process.monitor
for name in smtp pop3 imap; do
    sed 's/&hostname/hostname()/' /usr/lib/mon/mon.d/$name.monitor > repaired/$name.monitor
done
chmod +x repaired/*

cp /bin/sleep twin
cp /bin/sleep a-name-of-twenty-bytes
echo 'sleep 999' > idle.pl
for program in twin twin a-name-of-twenty-bytes; do background "./$program" 999; done
background perl "$here/idle.pl"

# Of the first, 4 of 10 MiB and most inodes are free; of the second, a twentieth of the room; of the
# third, few inodes.
for disk in disk full crowded; do
    mkdir $disk
    mount -t tmpfs -o size=10M,nr_inodes=100 tmpfs $disk
done
mkdir disk/below
ln -s disk link
head -c 6M /dev/zero > disk/file
head -c 9700K /dev/zero > full/file
for number in $(seq 95); do : > "crowded/$number"; done

listens() { ss -Hlntu | grep -qF " $1 "; }
for place in 127.0.0.2:7 127.0.0.1:25 127.0.0.1:26 0.0.0.0:80 0.0.0.0:21 127.0.0.1:143 \
    127.0.0.2:143 127.0.0.1:161 127.0.0.2:161 127.0.0.3:161; do
    until listens $place; do sleep 0.1; done
done
until grep -q 'all zones loaded' servers.log; do sleep 0.1; done
