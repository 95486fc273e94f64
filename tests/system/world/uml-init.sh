#!/bin/sh
# shellcheck disable=SC2046,SC2154 # The kernel's command line sets the variables.
# The first process of a user-mode Linux (uml.rs). $home is the kernel's directory on this machine.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8
off() { echo o >/proc/sysrq-trigger; sleep 60; }
trap off EXIT
set -e
mount -n -t proc proc /proc
mount -n -t tmpfs tmpfs /run

# This machine's files are mounted read-only. What is changed in them stays in the kernel's memory.
mkdir -p /run/lib/modules /run/up /run/work /run/root
modules=/usr/lib/uml/modules/$(uname -r)
ln -s "$modules" /run/lib/modules/
modprobe -d /run overlay
mount -n -t overlay -o lowerdir=/,upperdir=/run/up,workdir=/run/work overlay /run/root
cd /run/root
pivot_root . mnt
cd /
mount -n -t proc proc /proc
umount -n -l /mnt
mount -n -t sysfs sysfs /sys
mount -n -t devtmpfs dev /dev
mkdir -p /dev/pts /dev/shm /lib/modules
mount -n -t devpts -o ptmxmode=666 devpts /dev/pts
mount -n -t tmpfs tmpfs /dev/shm
mount -n -t tmpfs -o mode=755 tmpfs /run
mkdir -m 1777 /run/lock
ln -s /proc/self/fd /dev/fd
ln -s /proc/self/fd/0 /dev/stdin
ln -s /proc/self/fd/1 /dev/stdout
ln -s /proc/self/fd/2 /dev/stderr
ln -sfn "$modules" "/lib/modules/${modules##*/}"

# The only place in which this machine sees what is written.
mkdir /run/shared
mount -n -t hostfs -o "$home/shared" shared /run/shared
exec >>/run/shared/output 2>&1
modprobe -a $(cat /run/shared/modules)
ip link set lo up
# The clock is this machine's, so Latido need not wait for a time server. This is adjtimex(2) with
# ADJ_MAXERROR and ADJ_STATUS, both zero.
# shellcheck disable=SC2016
perl -e 'syscall(159, my $timex = pack "I x204", 0x14) >= 0 or die "adjtimex: $!"'
set +e
. /run/shared/script
