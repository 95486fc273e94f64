# A client's program: writer.pl FILE [lock|direct|smb]. It keeps the file open and appends numbered
# lines. Each one whose fsync has returned is printed, with the time; with `direct` each one that
# the server has acknowledged, without fsync. It ends with the first error, except that with `smb`
# it repeats an fsync that was in progress when the connection broke (docs/samba.md).
use strict;
use warnings;
use Fcntl qw(:flock O_CREAT O_DIRECT O_WRONLY);
use IO::Handle;
use Time::HiRes qw(sleep clock_gettime CLOCK_MONOTONIC);

my ($path, $mode) = (@ARGV, '');
my $direct = $mode eq 'direct' ? O_DIRECT : 0;
$| = 1;
sub fail { print "ERROR $_[0]: $!\n"; exit 1 }
sysopen(my $file, $path, O_CREAT | O_WRONLY | $direct) or fail 'open';
$mode ne 'lock' or flock($file, LOCK_EX) or fail 'lock';
for (my $number = 1; ; $number++) {
    syswrite($file, sprintf("%07d\n", $number)) == 8 or fail 'write';
    until ($direct or $file->sync) {
        $mode eq 'smb' && $!{EAGAIN} or fail 'fsync';
        sleep 0.25;
    }
    printf "%d %.2f\n", $number, clock_gettime(CLOCK_MONOTONIC);
    sleep 0.25;
}
