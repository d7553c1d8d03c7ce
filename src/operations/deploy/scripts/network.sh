#!/bin/bash
# Tests the connections between hosts. Uses Perl, which every Debian has, because bash cannot listen on a port.

# Listens on $ports, separated by spaces, until stop_listening. Sends each client the number of bytes that it received
# in a second. Each connection is served by its own child process, so they do not wait for each other.
listen_on_ports() {
  : "${ports?}" "${pid_file?}"
  local args
  read -r -a args <<<"$ports"
  perl - "${args[@]}" <<'PERL' &
use strict; use IO::Socket::IP; use IO::Select;
$SIG{CHLD} = 'IGNORE';
alarm 100;  # ends it in any case
my $listeners = IO::Select->new;
for my $port (@ARGV) {
  my @options = (LocalPort => $port, Listen => 64, ReuseAddr => 1);
  # Both families, or the one that there is.
  my $socket = IO::Socket::IP->new(LocalHost => '::', V6Only => 0, @options) || IO::Socket::IP->new(LocalHost => '0.0.0.0', @options);
  $listeners->add($socket) if $socket;
}
while ($listeners->count) {
  for my $socket ($listeners->can_read) {
    my $client = $socket->accept or next;
    next if fork;
    my ($bytes, $timed_out, $buffer) = (0, 0, '');
    $SIG{ALRM} = sub { $timed_out = 1 };
    alarm 1;
    until ($timed_out) {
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
  echo $! >"$pid_file"
  wait || true
}

stop_listening() {
  : "${pid_file?}"
  kill "$(cat "$pid_file" 2>/dev/null)" 2>/dev/null || true
  rm -f "$pid_file"
}

# $targets: "NAME ADDRESS PORT" on each line. Prints "reached=NAME PORT" for each successful connection.
# A refused connection is retried, since the other host may not listen yet; a timeout is final.
probe_ports() {
  : "${targets?}"
  local args
  mapfile -t args < <(printf %s "$targets")
  perl - "${args[@]}" <<'PERL'
use strict; use Errno; use IO::Socket::IP;
my %remaining = map { $_ => 1 } @ARGV;
for my $round (1 .. 30) {
  for my $target (sort keys %remaining) {
    my ($name, $address, $port) = split / /, $target;
    my $socket = IO::Socket::IP->new(PeerHost => $address, PeerPort => $port, Timeout => 1);
    print "reached=$name $port\n" if $socket;
    delete $remaining{$target} if $socket || $!{ETIMEDOUT};
  }
  last unless %remaining;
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
my $selector = IO::Select->new($socket);
my $block = "\0" x (1 << 18);
until ($selector->can_read(0)) { last unless syswrite $socket, $block; }
my $line = <$socket>;
print "bytes=$line";
PERL
}
