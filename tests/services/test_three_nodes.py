"""The load balancer of examples/three-nodes, in front of the nodes of its tour. The session runs in a separate network,
where the ports of the example are free."""

import contextlib
import http.client
import http.server
import re
import threading
import time

from harness import ROOT, doc_examples
from harness.client import Client
from harness.load_balancer import LoadBalancer
from harness.machine import needs_namespaces, require_program


def run(script, directory):
    status, output = doc_examples.run(directory, script, at=ROOT, path="/usr/sbin:")
    logs = "\n".join(f"{log}:\n{log.read_text()[-3000:]}" for log in sorted(directory.rglob("*.log")))
    assert status == 0, f"it ends with status {status}:\n{output[-6000:]}\n{logs}"
    return output


@needs_namespaces
def test_load_balancer_example_is_valid_and_a_rolling_restart_fails_no_request(tmp_path):
    require_program("haproxy")
    start, publish = doc_examples.blocks("docs/operators/three-nodes.md", "tour")[:2]
    output = run(
        start
        + publish
        + r"""
cp examples/three-nodes/haproxy.cfg "$three"
cd "$three"
KEY="$(config-center key add shop --environment dev -o json | jq -r .key)"
haproxy -c -f haproxy.cfg
haproxy -f haproxy.cfg > haproxy.log 2>&1 & haproxy=$!
front=http://127.0.0.1:8800
until curl -fs $front/readyz > /dev/null; do kill -0 $haproxy; sleep 0.1; done

# Writes and reads without a pause, each of which must succeed, until the file is gone.
touch working
keep() { what=$1; shift; n=0; while [ -e working ]; do "$@" > "$what.last" 2>&1 || { cat "$what.last"; echo "$what $n failed"; return 1; }; n=$((n + 1)); done; echo "$what: $n"; }
LOGIN="$(jq -n --arg password "$(cat data/*/admin-password)" '{username: "admin", $password}')"
TOKEN="$(curl -fsS -H 'Content-Type: application/json' -d "$LOGIN" $front/v1/login | jq -r .token)"
write() { date +%N | curl -fsS -X PUT -H "Authorization: Bearer $TOKEN" -H 'Content-Type: text/plain' --data-binary @- $front/v1/configs/dev/shop/default/busy.txt; }
read_it() { curl -fsS -H "Authorization: Bearer $KEY" $front/v1/configs/dev/shop/default/application.yaml; }

# The nodes see the address of the client, which also selects the instances of gray releases.
curl -fsS --interface 127.0.0.7 -o read -H "Authorization: Bearer $KEY" $front/v1/configs/dev/shop/default/application.yaml
curl -fsS -H "Authorization: Bearer $TOKEN" $front/v1/instances > instances
grep -o '"ip":"127.0.0.7"' instances

keep writes write > writes 2>&1 & writes=$!
keep reads read_it > reads 2>&1 & reads=$!

restart() {  # number, process: stops it cleanly, starts it, waits until the load balancer has it back
  kill "$2"; wait "$2"
  start "$1" & restarted=$!
  until curl -fs "http://127.0.0.1:$((8848 + 10 * $1))/readyz" > /dev/null; do sleep 0.1; done
  until curl -fs http://127.0.0.1:8801/metrics | grep -q "haproxy_server_status{proxy=\"nodes\",server=\"node$1\",state=\"UP\"} 1"; do sleep 0.1; done
}
restart 1 $node1; node1=$restarted
restart 2 $node2; node2=$restarted
restart 3 $node3; node3=$restarted
rm working
wait $writes || { cat writes; exit 1; }
wait $reads || { cat reads; exit 1; }
cat writes reads
""",
        tmp_path,
    )
    done = dict(re.findall(r"^(writes|reads): (\d+)$", output, re.M))
    assert int(done["writes"]) > 10 and int(done["reads"]) > 10


def test_change_repeated_by_the_load_balancer_has_the_same_idempotency_key(tmp_path):
    """The nodes stop before they answer, so the change may already have taken effect."""
    requested = []

    class Node(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def do_PUT(self):
            requested.append((self.headers["Idempotency-Key"], self.rfile.read(int(self.headers["Content-Length"]))))
            if len(requested) > 1:
                self.do_GET()
            self.close_connection = True

        def log_message(self, *_):
            pass

    with contextlib.ExitStack() as closing:
        nodes = [closing.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Node)) for _ in range(3)]
        for node in nodes:
            threading.Thread(target=node.serve_forever, daemon=True).start()
            closing.callback(node.shutdown)
        balancer = LoadBalancer(tmp_path / "balancer", [node.server_port for node in nodes])
        closing.callback(balancer.close)
        client = Client(balancer.start(), validate=False)
        # Sends the header first, like many clients: the load balancer must not forward it before the body arrives.
        head = http.client.HTTPConnection("127.0.0.1", balancer.port)
        head.putrequest("PUT", "/v1/configs/dev/shop/default/a")
        head.putheader("Content-Length", "1")
        head.endheaders()
        time.sleep(0.1)
        head.send(b"1")
        assert head.getresponse().status == 200
        client.put("/v1/configs/dev/shop/default/a", b"2", headers={"Idempotency-Key": "mine"}, expect=200)
    (key, _), again, own = requested
    assert key and again == (key, b"1") and own == ("mine", b"2")
