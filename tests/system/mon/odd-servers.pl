# Servers that misbehave as no real one does on request. Each port has a list of steps: a text is
# sent, `<` reads a line, a number is a pause in seconds, and code is run.
use strict;
use IO::Select;
use IO::Socket::IP;

my $head = sub { my ($client, $all) = (shift, ''); while (<$client>) { $all .= $_; last if /^\r$/ } $all };
my %steps = (
    1000 => [99],
    1001 => [],
    1002 => ["220 a\r\n", '<', "250 b\r\n", '<', "421 no goodbye\r\n"],
    1003 => ["220 a\r\n", sub { print {$_[0]} readline($_[0]) =~ /^HELO \w/ ? "250 b\r\n" : "502 c\r\n" },
             '<', "221 d\r\n"],
    1004 => ["220-a\r\n", 4, "220 b\r\n", '<', "250-c\r\n250 d\r\n", '<', "221 e\r\n"],
    1005 => ["220\r\n", '<', "250 b\r\n", '<', "221 c\r\n"],
    1006 => ["+OK\r\n", '<', "-ERR\r\n"],
    1007 => ["120 soon\r\n220 a\r\n", '<', "221-b\r\n221 c\r\n"],
    1008 => ["220 a\r\n", '<', "221 b\r\n", 99],
    1009 => ["220 a\r\n", '<'],
    1010 => ["* OK a\r\n", '<', "A1 OK b\r\n", '<', "* BYE\r\n"],
    1011 => [$head, "HTTP/1.0 200 OK\r\n\r\nbegun\nhalf a line", 99],
    1012 => [$head, "HTTP/1.0   302\r\n\r\n"],
    1013 => [$head, "HTTP/1.0 2000 OK\r\n\r\n"],
    1014 => [$head, "no status\n"],
    1015 => [sub { print {$_[0]} "HTTP/1.0 200 OK\r\n\r\n", $head->($_[0]) }],
    1016 => [$head, "HTTP/1.0 200 OK\r\n\r\n", "filler\n" x 200_000, "needle\n"],
    1017 => ["\xff\xfd\x18", sub { read $_[0], my $refusal, 3 }, "Debian\r\nlo\xff\xf1gin: ", 99],
    7 => ['<'],
);
my $listeners = IO::Select->new;
my $listen = sub { $listeners->add(IO::Socket::IP->new(Listen => 99, @_) or die "@_: $@") };
$listen->(LocalHost => '127.0.0.1', LocalPort => $_) for keys %steps;
$listen->(LocalHost => '::1', LocalPort => 1100);
my $echo = IO::Socket::IP->new(LocalHost => '127.0.0.2', LocalPort => 7, Proto => 'udp') or die;
$listeners->add($echo);
$SIG{CHLD} = 'IGNORE';
while (1) {
    for my $listener ($listeners->can_read) {
        if ($listener == $echo) {
            $echo->recv(my $datagram, 99);
            $echo->send($datagram);
            next;
        }
        my $client = $listener->accept or next;
        next if fork;
        for my $step (@{$steps{$client->sockport} // []}) {
            if (ref $step) { $step->($client) }
            elsif ($step eq '<') { readline $client }
            elsif ($step =~ /^\d+\z/) { sleep $step }
            else { print $client $step }
        }
        exit;
    }
}
