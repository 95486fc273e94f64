#!/bin/busybox sh
# shellcheck shell=dash
# The first process of an emulated machine: drivers, then the test's script, then what a test says
# on the console.
B=/bin/busybox
$B mkdir -p /proc /sys /dev /tmp /run /sbin /root /var/lib/latido /etc/latido
$B mount -t devtmpfs dev /dev
$B mount -t proc proc /proc
$B mount -t sysfs sys /sys
$B mount -t tmpfs tmpfs /run
$B --install -s /bin
export PATH=/bin:/sbin HOME=/root
# Critical messages of the kernel belong to what a test judges.
dmesg -n 5
say() { echo "MARK $*" >/dev/console; }
while read -r module options; do insmod "$module" $options || say "no driver $module"; done </modules/list
mount -t configfs config /sys/kernel/config 2>/dev/null
hostname "$(cat /name)"
ip link set lo up
# Waits until a command succeeds; says so if it does not.
await() {
    what=$1
    shift
    n=0
    until "$@" >/dev/null 2>&1; do
        n=$((n + 1))
        [ $n -gt 300 ] && { say "GAVE UP: $what"; cat /tmp/log; return 1; }
        sleep 0.2
    done
}
status() { latido status --json | grep -q -- "$1"; }
engine() { latido status --json | sed 's/.*"pid":\([0-9]*\).*/\1/'; }
running() { await "$1" status '"state":"running"'; }
# A network card has the name that the test gives it, whatever the kernel found first.
card() {
    for device in /sys/class/net/*; do
        [ "$(cat "$device/address")" = "$1" ] || continue
        [ "${device##*/}" = "$2" ] || ip link set "${device##*/}" name "$2"
        return
    done
    return 1
}
while read -r address name; do await "$name" card "$address" "$name" && ip link set "$name" up; done </cards
. /script >/dev/console 2>&1
say end
# From here on nobody but the test speaks, and the kernel where it is critical, unless the script
# has forbidden that, too.
dmesg -n "${loudness:-3}"
stty -F /dev/console -echo
while :; do
    while read -r line; do
        (eval "$line") >/tmp/answer 2>&1 </dev/null
        code=$?
        { cat /tmp/answer && printf '\nENDED %s\n' "$code"; } >/dev/console
    done </dev/console
    sleep 1
done
