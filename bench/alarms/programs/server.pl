# See server.cluster.
use strict;
use warnings;
use threads;
use threads::shared;
use IO::Socket::INET;

my $total :shared = 0;

sub add {
    lock $total;
    $total += shift;
    return 0 + $total;
}

sub serve {
    my $peer = shift;
    while (my $line = <$peer>) {
        print {$peer} add($line) . "\n";
    }
}

$SIG{PIPE} = 'IGNORE';
my $listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 128, ReuseAddr => 1) or die $!;
while (1) {
    my $peer = $listener->accept or next;
    threads->create(\&serve, $peer)->detach;
}
