#!/bin/bash
# Tests the connections between hosts. Uses Perl, which every Debian has, because bash cannot listen on a port.

# Listens on $ports, separated by blanks, until stop_listening. Sends each client the number of bytes that it received
# in a second. Each connection is served by its own child process, so they do not wait for each other.
listen_on_ports() {
  : "${ports?}" "${process_file?}"
  local each
  read -r -a each <<<"$ports"
  perl - "${each[@]}" <<'PERL' &
use strict; use IO::Socket::IP; use IO::Select;
$SIG{CHLD} = 'IGNORE';
alarm 100;  # ends it in any case
my $all = IO::Select->new;
for my $port (@ARGV) {
  my @how = (LocalPort => $port, Listen => 64, ReuseAddr => 1);
  # Both families, or the one that there is.
  my $socket = IO::Socket::IP->new(LocalHost => '::', V6Only => 0, @how) || IO::Socket::IP->new(LocalHost => '0.0.0.0', @how);
  $all->add($socket) if $socket;
}
while ($all->count) {
  for my $socket ($all->can_read) {
    my $client = $socket->accept or next;
    next if fork;
    my ($bytes, $over, $buffer) = (0, 0, '');
    $SIG{ALRM} = sub { $over = 1 };
    alarm 1;
    until ($over) {
      my $count = sysread $client, $buffer, 1 << 20;
      last unless $count;
      $bytes += $count;
    }
    syswrite $client, "$bytes\n";
    $SIG{ALRM} = 'DEFAULT';
    alarm 3;
    1 while sysread $client, $buffer, 1 << 20;  # else it could be reset before the answer is read
    exit;
  }
}
PERL
  echo $! >"$process_file"
  wait || true
}

stop_listening() {
  : "${process_file?}"
  kill "$(cat "$process_file" 2>/dev/null)" 2>/dev/null || true
  rm -f "$process_file"
}

# $targets: "NAME ADDRESS PORT" on each line. Prints "reached=NAME PORT" for each successful connection.
# A refused connection is retried, since the other host may not listen yet; a timeout is final.
reach_ports() {
  : "${targets?}"
  local each
  mapfile -t each < <(printf %s "$targets")
  perl - "${each[@]}" <<'PERL'
use strict; use Errno; use IO::Socket::IP;
my %left = map { $_ => 1 } @ARGV;
for my $round (1 .. 30) {
  for my $way (sort keys %left) {
    my ($name, $address, $port) = split / /, $way;
    my $socket = IO::Socket::IP->new(PeerHost => $address, PeerPort => $port, Timeout => 1);
    print "reached=$name $port\n" if $socket;
    delete $left{$way} if $socket || $!{ETIMEDOUT};
  }
  last unless %left;
  select undef, undef, undef, 0.3;
}
PERL
}

# Prints "bytes=N", sent in one second.
measure_bandwidth() {
  : "${address?}" "${port?}"
  perl - "$address" "$port" <<'PERL'
use strict; use IO::Socket::IP; use IO::Select;
$SIG{PIPE} = 'IGNORE';
alarm 5;
my $socket = IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1], Timeout => 1) or exit;
my $answer = IO::Select->new($socket);
my $block = "\0" x (1 << 18);
until ($answer->can_read(0)) { last unless syswrite $socket, $block; }
my $line = <$socket>;
print "bytes=$line";
PERL
}
