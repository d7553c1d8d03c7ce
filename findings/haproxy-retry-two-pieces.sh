#!/usr/bin/env bash
# HAProxy 2.6 can send a request to another server when the first closed the connection without an answer: retry-on
# empty-response. Its manual says that a request must fit into one buffer for that. One with a body of a single byte does;
# and yet it is repeated only if that byte came together with the head. Many HTTP clients (Python's, Java's) write the head
# first and then the body: their client gets a 502. With "option http-buffer-request" both are repeated.
# For a configuration center: a rolling restart behind a balancer that was tested with curl fails the changes of programs.
# Seen:
#   HAProxy version 2.6.12
#   head and body in one write: 200
#   head, then body: 502
#   head, then body, with http-buffer-request: 200
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

apt-get -qq download 'haproxy=2.6.12-*' 'liblua5.3-0=5.3.6-*' 2> /dev/null
for package in *.deb; do dpkg-deb -x "$package" .; done
LD_LIBRARY_PATH=$folder/usr/lib/$(dpkg-architecture -q DEB_HOST_MULTIARCH 2> /dev/null || echo x86_64-linux-gnu)
export LD_LIBRARY_PATH

cat > surprise.py <<'PYTHON'
import socket
import subprocess
import threading
import time

print(subprocess.run(["usr/sbin/haproxy", "-v"], capture_output=True, text=True).stdout.split("-")[0])


def listen():
    listener = socket.create_server(("127.0.0.1", 0))
    return listener, listener.getsockname()[1]


def serve(listener):
    """The first request is read whole and not answered; the next ones are."""
    for number in range(9):
        connection, _ = listener.accept()
        with connection:
            request = b""
            while not request.endswith(b"\r\n\r\nx"):
                request += connection.recv(65536)
            if number > 0:
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


def ask(pieces, option=""):
    server, port = listen()
    threading.Thread(target=serve, args=[server], daemon=True).start()
    probe, front = listen()
    probe.close()
    with open("haproxy.cfg", "w") as file:
        file.write(f"""defaults
  mode http
  timeout connect 5s
  timeout client 5s
  timeout server 5s
  retries 3
  retry-on conn-failure empty-response
listen shop
  bind 127.0.0.1:{front}
  {option}
  server one 127.0.0.1:{port}
""")
    haproxy = subprocess.Popen(["usr/sbin/haproxy", "-f", "haproxy.cfg"], stderr=subprocess.DEVNULL)
    while True:
        try:
            client = socket.create_connection(("127.0.0.1", front))
            break
        except ConnectionRefusedError:
            time.sleep(0.05)
    for piece in pieces:
        client.sendall(piece)
        time.sleep(0.3)
    status = client.recv(65536).split()[1].decode()
    haproxy.kill()
    haproxy.wait()
    return status


HEAD, BODY = b"PUT / HTTP/1.1\r\nHost: shop\r\nContent-Length: 1\r\n\r\n", b"x"
print("head and body in one write:", ask([HEAD + BODY]))
print("head, then body:", ask([HEAD, BODY]))
print("head, then body, with http-buffer-request:", ask([HEAD, BODY], "option http-buffer-request"))
PYTHON
python3 surprise.py | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
