#!/bin/sh
# Installs Latido from this folder, and joins the other node. On a laptop: sudo sh install.sh
# On a Raspberry Pi, a line in user-data or firstrun.sh runs it: see README.txt.
cd "$(dirname "$0")" || exit 1
folder=$PWD unit=/etc/systemd/system/latido-first-boot.service

case ${1:-} in
cloud-init* | firstrun*)
    # The work is left to a unit, which runs after Imager's settings, at each boot until it is done.
    [ -e node.txt ] || exit 0
    # cloud-init ends after the usual target, which a system without a user never reaches.
    case $1 in cloud-init*) after="multi-user.target cloud-final.service" ;; *) after=network.target ;; esac
    cat >$unit.new <<END
[Unit]
Description=Latido's first boot
ConditionPathExists=$folder/node.txt
RequiresMountsFor=$folder
After=$after

[Service]
ExecStart=/bin/sh $folder/install.sh first-boot

[Install]
WantedBy=multi-user.target
END
    sync $unit.new && mv $unit.new $unit && systemctl enable ${unit##*/} && sync -f $unit
    # After firstrun.sh the Pi boots again anyway.
    case $1 in cloud-init*) systemctl start --no-block ${unit##*/} ;; esac
    exit
    ;;
esac

fail() {
    echo "FAULT: $*" | tee result.txt >&2
    sync result.txt
    exit 1
}

case $(uname -m) in
x86_64) targets=x86_64 ;;
aarch64) targets="aarch64 armv7 arm" ;;
armv7l | armv8l) targets="armv7 arm" ;;
*) targets=arm ;;
esac
why="this folder has no program for this processor ($(uname -m))"
for target in $targets; do
    for program in "latido-$target"-*; do
        [ -f "$program" ] || continue
        grep " $program\$" SHA256SUMS | sha256sum -c >/dev/null 2>&1 ||
            fail "$program is damaged. Copy the folder again, and eject the card before removing it"
        # A copy also runs if the folder has lost its permissions, as on a USB stick.
        copy=/var/tmp/latido-first-boot
        if ! { rm -f $copy && (set -C; cat "$program" >$copy) && chmod 700 $copy; }; then
            rm -f $copy
            fail "cannot write $copy. Is that file system full or read-only?"
        fi
        exec 3<$copy && rm $copy
        if /proc/self/fd/3 image install --help >/dev/null 2>&1; then
            exec /proc/self/fd/3 image install ${1:+--first-boot} "$folder"
        fi
        why="$program does not run on this system, or is an earlier release"
    done
done
fail "$why. Run \`latido image new\` again for both nodes, with --program"
