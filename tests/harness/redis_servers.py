"""Redis as the edge copy's cache: a primary, a replica and three Sentinels that watch them, all of a test's own.

redis = make_redis(replica=True, sentinels=True)
node = make_node(**redis.settings())
redis.primary.kill()
redis.wait_failover()
"""

import contextlib
import shutil

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from harness.daemon import Daemon
from harness.machine import require_program
from harness.node import TIME_SCALE, wait_until
from harness.scratch import ScratchDirectory

PASSWORD = "p@ss:w0rd/%25&+=?"  # without blanks and quotes: Sentinel cannot read them from its own file
NAME = "mymaster"  # the name of the primary for the Sentinels
SENTINELS, QUORUM = 3, 2
DOWN_AFTER = 1000 * TIME_SCALE  # milliseconds


class Redis:
    """A `primary` and `replicas`, with `sentinels` if requested. With `proxied`, all clients, Sentinels and replicas
    connect through proxies, so the network of each server can be interrupted. All servers are at `host`. Without a
    `password`, every client is accepted. `server_program`: another one than Debian's. Other settings are Redis settings."""

    def __init__(
        self,
        replica=False,
        sentinels=False,
        proxied=False,
        host="127.0.0.1",
        password=PASSWORD,
        sentinel_password=None,
        server_program=None,
        **settings,
    ):
        self._scratch = ScratchDirectory("redis")
        self.password, self.sentinel_password = password, sentinel_password
        self.servers = [
            Server(f"redis{number}", self._scratch.path / f"redis{number}", proxied, host, password, **settings)
            for number in range(2 if replica else 1)
        ]
        self.primary = self.servers[0]
        self.sentinels = [
            Sentinel(f"sentinel{number}", self._scratch.path / f"sentinel{number}", self.primary, sentinel_password)
            for number in range(SENTINELS if sentinels else 0)
        ]
        for server in (*self.servers, *self.sentinels):
            server.program = server_program

    @property
    def replicas(self):
        return [server for server in self.servers if server is not self.primary]

    # --- start and stop ---

    def start(self):
        for server in self.servers:
            server.start()
        for replica in self.replicas:
            replica.follow(self.primary)
        self.wait_replicas()
        for sentinel in self.sentinels:
            sentinel.start()
        self.wait_sentinels()
        return self

    def close(self):
        with contextlib.ExitStack() as closing:  # an error of one does not prevent closing the others
            closing.callback(self._scratch.close)
            for server in (*self.servers, *self.sentinels):
                closing.callback(server.close)

    def wait_replicas(self):
        """Those that run have all that the primary has."""

        def is_caught_up():
            primary = self.primary.info("replication")
            return primary and all(
                seen
                and seen["role"] == "slave"
                and seen["master_link_status"] == "up"
                and seen["slave_repl_offset"] >= primary["master_repl_offset"]
                for seen in (replica.info("replication") for replica in self.replicas if replica.alive)
            )

        wait_until(is_caught_up, "the replica has all that the primary has", 60)

    def promote(self, replica):
        """Manual promotion, without Sentinels. The old primary is not informed."""
        assert not self.sentinels
        replica.client().replicaof("NO", "ONE")
        self.primary = replica

    # --- the Sentinels ---

    def wait_sentinels(self):
        """Those that run know of each other and of the replica, and agree on the primary."""
        running = [sentinel for sentinel in self.sentinels if sentinel.alive]

        def sentinels_agree():
            for sentinel in running:
                seen = sentinel.primary()
                if (
                    seen is None
                    or (seen["ip"], seen["port"]) != (self.primary.host, self.primary.port)
                    or seen["flags"] != "master"
                    or seen["num-other-sentinels"] < len(running) - 1
                    or seen["num-slaves"] != len(self.replicas)
                ):
                    return False
            return True

        wait_until(sentinels_agree, "the Sentinels know of each other", 60)

    def failover(self):
        """Requests a failover from a Sentinel, again if it gives up, and waits for its end."""

        def try_failover():
            seen = self.sentinels[0].primary()
            if seen and seen["port"] == self.primary.port and "failover_in_progress" not in seen["flags"]:
                with contextlib.suppress(
                    redis.exceptions.ResponseError
                ):  # it does not know yet that the replica is well
                    self.sentinels[0].client().execute_command("SENTINEL", "FAILOVER", NAME)
            return self._other_primary()

        self.primary = wait_until(try_failover, "the Sentinels have made another server the primary", 60)
        return self.primary

    def wait_failover(self):
        """Waits until all Sentinels have chosen another primary than at this call, and returns it."""
        self.primary = wait_until(self._other_primary, "the Sentinels have made another server the primary", 60)
        return self.primary

    def wait_one_primary(self):
        """Waits until all Sentinels and the server itself agree on the primary and the other running servers follow it,
        and returns it. A server that returns considers itself the primary until a Sentinel reconfigures it."""

        def find_sole_primary():
            roles = [server.role() for server in self.servers if server.alive]
            return (
                roles.count("primary") == 1 and roles.count("replica") == len(roles) - 1 and self._confirmed_primary()
            )

        self.primary = wait_until(find_sole_primary, "one server is the primary", 60)
        self.wait_replicas()
        return self.primary

    def _other_primary(self):
        found = self._elected_primary()  # the old one may exist without answering
        return found if found and found is not self.primary and found.role() == "primary" else None

    def _confirmed_primary(self):
        """The primary if all Sentinels agree on it."""
        found = self._elected_primary()
        return found if found and found.role() == "primary" else None

    def _elected_primary(self):
        """The server that all Sentinels have as the primary."""
        seen = [sentinel.primary() for sentinel in self.sentinels if sentinel.alive]
        addresses = {item and (item["ip"], item["port"]) for item in seen}
        return next((server for server in self.servers if addresses == {(server.host, server.port)}), None)

    def sentinel_addresses(self):
        return ",".join(sentinel.address for sentinel in self.sentinels)

    # --- queries ---

    def client(self, **kwargs):
        """Of the primary."""
        return self.primary.client(**kwargs)

    def settings(self):
        """Settings for a node that uses it as its cache."""
        where = (
            {"cache_sentinels": self.sentinel_addresses()}
            if self.sentinels
            else {"cache_host": self.primary.host, "cache_port": self.primary.port}
        )
        passwords = {"cache_password": self.password, "cache_sentinel_password": self.sentinel_password}
        return {**where, **{name: value for name, value in passwords.items() if value}}


class _Program(Daemon):
    password = program = None

    def client(self, **kwargs):
        """A client for text that reconnects, because Sentinels disconnect the clients of a promoted server."""
        return redis.Redis(
            self.host,
            self.listen_port,
            **{
                "password": self.password,
                "socket_timeout": 10 * TIME_SCALE,
                "decode_responses": True,
                "retry": Retry(NoBackoff(), 3),
                "retry_on_error": [redis.ConnectionError],
                **kwargs,
            },
        )

    def _is_ready(self):
        try:
            with self.client() as client:
                return client.ping()
        except redis.exceptions.RedisError:  # not there yet, or still loading
            return False

    def _write(self, *lines):
        self._file = self.directory / "conf"
        self._file.write_text(
            "\n".join([f"bind {self.host}", f"port {self.listen_port}", f"dir {self.directory}", *lines, ""])
        )


class Server(_Program):
    """One Redis server. Its data is in an append-only file, which survives a kill."""

    def __init__(self, name, directory, proxied=False, host="127.0.0.1", password=None, **settings):
        super().__init__(name, directory, proxied, host)
        self.password = password
        auth_lines = [f'requirepass "{password}"', f'masterauth "{password}"'] if password else ["protected-mode no"]
        self._write(
            "appendonly yes",
            "appendfsync no",
            'save ""',
            "repl-diskless-sync-delay 0",
            "repl-ping-replica-period 1",
            f"replica-announce-ip {self.host}",
            f"replica-announce-port {self.port}",
            *auth_lines,
            *(f"{setting.replace('_', '-')} {value}" for setting, value in settings.items()),
        )

    def restart(self, keep=True):
        """Restarts it cleanly, with its data, or without it like a server without persistence."""
        self.stop()
        if not keep:
            self.remove()
        return self.start()

    def remove(self):
        """Deletes its data at the next start, like a server without persistence."""
        assert not self.alive
        shutil.rmtree(self.directory / "appendonlydir")
        (self.directory / "dump.rdb").unlink(missing_ok=True)

    def flush(self):
        self.client().flushall()

    def follow(self, primary):
        self.client().replicaof(primary.host, primary.port)

    def info(self, section):
        """None while it does not answer, or hangs up, as when a Sentinel gives it another role."""
        try:
            with self.client() as client:
                return client.info(section)
        except redis.exceptions.RedisError:
            return None

    def role(self):
        seen = self.info("replication")
        return seen and {"master": "primary", "slave": "replica"}[seen["role"]]

    def _command(self):
        return [self.program or require_program("redis-server", "valkey-server"), str(self._file)]


class Sentinel(_Program):
    def __init__(self, name, directory, primary, password=None):
        super().__init__(name, directory, host=primary.host)
        self.password = password
        auth_lines = [f'requirepass "{password}"', f'sentinel sentinel-pass "{password}"'] if password else []
        self._write(
            f"sentinel monitor {NAME} {primary.host} {primary.port} {QUORUM}",
            f"sentinel down-after-milliseconds {NAME} {DOWN_AFTER}",
            f"sentinel failover-timeout {NAME} {3 * DOWN_AFTER}",
            f"sentinel parallel-syncs {NAME} 1",
            *([f'sentinel auth-pass {NAME} "{primary.password}"'] if primary.password else []),
            *auth_lines,
        )

    def primary(self):
        """Its view of the primary; None if it does not answer."""
        try:
            with self.client() as client:
                return client.sentinel_master(NAME)
        except redis.exceptions.RedisError:
            return None

    def wait_ready(self):
        """Reduces the intervals of Sentinel for tests. By default it reads roles every ten seconds and sends a ping
        every second, which is too slow for a timeout of one second."""
        super().wait_ready()
        with self.client() as client:
            client.execute_command("SENTINEL", "DEBUG", "INFO-PERIOD", 500, "PUBLISH-PERIOD", 500, "PING-PERIOD", 200)
        return self

    def _command(self):
        return [self.program or require_program("redis-server", "valkey-server"), str(self._file), "--sentinel"]
