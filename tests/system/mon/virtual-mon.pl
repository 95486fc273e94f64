# Runs the installed mon in virtual time: its own scheduler, its own rules, its own forks. Only the
# clock, the sockets, the log and `exec` are others.
# usage: perl virtual-mon.pl DIRECTORY START SECONDS
# The directory has mon.cf and auth.cf; `failures`: a service, and a letter for each minute; and
# `events`: a second, and a command or a trap. It gets `alerts`: a line for each.
use POSIX ();
use Socket;
our ($DIR, $START, $SECONDS) = @ARGV;
our $NOW = $START;
our (%FAILURES, %EVENTS);
open(my $in, '<', "$DIR/failures") or die;
for (<$in>) { chomp; my ($name, $letters) = split /\t/; $FAILURES{$name} = $letters; }
open($in, '<', "$DIR/events") or die;
for (<$in>) { chomp; my ($second, $line) = split /\t/, $_, 2; push @{$EVENTS{$START + $second}}, $line; }

# As `answer` in beside_mon.rs.
sub monitor {
    my $letters = $FAILURES{"$ENV{MON_GROUP} $ENV{MON_SERVICE}"};
    my $letter = substr($letters, int($NOW / 60) - int($START / 60), 1);
    my @failed = grep { $letter =~ /[adx]/ ? $_ eq 'a' : $letter eq 'b' } @_;
    POSIX::_exit(0) unless @failed;
    my $text = "@failed\ndetail $letter\n";
    POSIX::write(1, $text, length $text);
    POSIX::_exit($letter eq 'x' ? 3 : 1);
}

sub alert {
    my ($program, undef, $service, undef, $group, undef, $hosts, undef, $time, @words) = @_;
    shift @words if $words[0] =~ /^-[uaDTO]$/;
    my $summary = <STDIN>;
    my @fields = ($time, "$group $service", $ENV{MON_ALERTTYPE}, "@words", $summary, $hosts,
        $ENV{MON_RETVAL} + 0, $ENV{MON_OPSTATUS}, $ENV{MON_LAST_SUMMARY});
    chomp @fields;
    open(my $out, '>>', "$DIR/alerts") or die;
    syswrite($out, join("\t", @fields) . "\n");
    POSIX::_exit(0);
}

BEGIN {
    *CORE::GLOBAL::time = sub () { $main::NOW };
    *CORE::GLOBAL::exec = sub { $_[0] =~ /\.monitor$/ ? monitor(@_[1 .. $#_]) : alert(@_) };
}

open($in, '<', '/usr/sbin/mon') or die "install mon: $!";
my $mon = do { local $/; <$in> };
# No test speaks to this machine's syslog.
$mon =~ s/\bopenlog\s*\(.*//g;
@ARGV = ('-c', "$DIR/mon.cf", '-b', $DIR, '-B', $DIR, '-P', '');
eval $mon . <<'OTHERS';
no warnings;
sub syslog {}
sub setup_server {}
sub sock_write {}
# It is called at the end of each turn, and would wait a second.
sub handle_io {
    while (%running) { select(undef, undef, undef, 0.001); collect_output(); proc_cleanup(); }
    for (@{$main::EVENTS{$main::NOW}}) {
        my ($word, $group, $service, $status, $summary) = split / /;
        if ($word ne 'trap') { client_command(0, $_); next; }
        my $trap = "pro=0.3807\ngrp=$group\nsvc=$service\nsta=$status\nsum=$summary\n";
        handle_trap($trap, pack_sockaddr_in(1, inet_aton('127.0.0.1')));
    }
    1 while waitpid(-1, 0) > 0;
    POSIX::_exit(0) if ++$main::NOW >= $main::START + $main::SECONDS;
}
OTHERS
die $@;
