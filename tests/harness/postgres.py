"""PostgreSQL as an archive's database: a primary and replicas that stream from it, all of a test's own.

postgres = make_postgres(replicas=2)
node = make_node(**postgres.settings())
postgres.primary.kill()
postgres.promote(postgres.replicas[0])
"""

import contextlib
import functools
import json
import os
import pathlib
import pwd
import shutil
import signal
import subprocess

from harness.daemon import Daemon
from harness.machine import fill_disk, mounted_disk
from harness.node import KILL_WITH_PARENT, TIME_SCALE, environment, wait_until
from harness.scratch import ScratchDirectory

DATABASE = ROLE = "config_center"
PASSWORD = """it's a "pass word" \\ with 100% of what needs care"""

SETTINGS = {
    "fsync": "off",  # survives a killed process anyway
    "listen_addresses": "127.0.0.1",
    "shared_buffers": "32MB",
    "dynamic_shared_memory_type": "mmap",  # files in the data directory: a killed server leaves nothing in /dev/shm
    "wal_level": "replica",
    "wal_log_hints": "on",
    "max_wal_size": "256MB",
    "wal_keep_size": "16MB",  # as in a deployment: after a promotion, the other replicas have no slot at first
    "hot_standby": "on",
    "wal_receiver_status_interval": "1s",
    "wal_retrieve_retry_interval": "100ms",
    "log_line_prefix": "%m [%p] %q%a ",
    "timezone": "UTC",
}

# A killed server leaves a shared memory segment, which shows whether a process still uses its data.
REMOVE_SEGMENTS = (
    """for file in */disk/data/postmaster.pid; do ipcrm -m "$(sed -n '7s/.* //p' "$file")"; done; umount -l */disk"""
)
FIELD, RECORD, NULL = "\x1f", "\x1e", "\x01"


class SqlError(Exception):
    """PostgreSQL's own words."""


class Postgres:
    """Its servers are `primary` and `replicas`. With `proxied`, clients (not the replicas) reach each of them through a proxy,
    and its network can be cut. `disk`, like "64m", gives each a small disk, for all that it writes or, with `separate_wal`, for all
    but its log; needs root. `programs`: the directory with the programs of another version than Debian's. Other settings are PostgreSQL's own."""

    def __init__(self, replicas=0, proxied=False, disk=None, separate_wal=False, programs=None, **settings):
        self._scratch = scratch()
        self._disks = contextlib.ExitStack()
        self.servers = []
        for number in range(1 + replicas):
            server = Server(
                f"postgres{number}",
                self._scratch.path / f"postgres{number}",
                proxied,
                separate_wal,
                programs,
                **settings,
            )
            self.servers.append(server)
            if disk:
                self._disks.enter_context(mounted_disk(server.disk, disk))
            else:
                server.disk.mkdir()
        self.primary = self.servers[0]

    @property
    def replicas(self):
        return [server for server in self.servers if server is not self.primary]

    # --- start and stop ---

    def start(self):
        self.primary.copy_template()
        self.primary.start()
        for replica in self.replicas:
            replica.clone(self.primary)
            replica.start()
        self.wait_replicas()
        return self

    def close(self):
        with contextlib.ExitStack() as closing:  # an error of one does not prevent closing the others
            closing.callback(self._scratch.close)
            closing.push(self._disks)
            for server in self.servers:
                closing.callback(server.close)

    def wait_replicas(self):
        """Waits until the running replicas stream and have applied what the primary had at this call."""
        position = self.primary.position()
        running = [replica for replica in self.replicas if replica.alive]

        def is_caught_up():
            streaming = {
                slot
                for (slot,) in self.primary.sql(
                    "SELECT slot_name FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid WHERE state = 'streaming'"
                )
            }
            return all(replica.name in streaming and replica.position() >= position for replica in running)

        wait_until(is_caught_up, "the replicas stream and have replayed", 60)

    def promote(self, replica):
        """Makes this server the primary. The running replicas follow it. The old primary is not informed."""
        replica.sql("SELECT pg_promote(true, 60)")
        self.primary = replica
        for other in self.replicas:
            if other.alive and other.role() == "replica":
                other.follow(replica)

    def rejoin(self, server):
        """Starts a stopped server again as a replica, with a new copy of the primary's data."""
        server.clone(self.primary)
        server.start()
        self.wait_replicas()

    def prepare_schema(self):
        """As an administrator of a shared database does: the user owns the schema, and may not create another."""
        self.sql(f"ALTER DATABASE {DATABASE} OWNER TO postgres; CREATE SCHEMA config_center AUTHORIZATION {ROLE}")

    # --- queries ---

    def sql(self, text, **kwargs):
        return self.primary.sql(text, **kwargs)

    def rows(self, query, **kwargs):
        return self.primary.rows(query, **kwargs)

    @property
    def hosts(self):
        return ",".join(server.address for server in self.servers)

    def settings(self):
        """Settings for a node that uses it as its archive."""
        return {
            "database_host": self.hosts,
            "database_username": ROLE,
            "database_password": PASSWORD,
            "database_database": DATABASE,
        }


class Server(Daemon):
    """One PostgreSQL server. The superuser connects with a socket in its directory, clients with a password."""

    def __init__(self, name, directory, proxied=False, separate_wal=False, programs=None, **settings):
        super().__init__(name, directory, proxied)
        self.programs = programs
        chown_to_owner(directory)
        self.as_user = as_owner()
        self.disk = directory / "disk"
        self.data = self.disk / "data"
        self.separate_wal = directory / "pg_wal" if separate_wal else None
        self._filler = None
        self.settings = {
            **SETTINGS,
            "port": self.listen_port,
            "unix_socket_directories": directory,
            "cluster_name": name,
            **settings,
        }

    # --- start and stop ---

    def copy_template(self):
        """Copies a new database."""
        copy(template(self.programs), self.data)
        if self.separate_wal:
            subprocess.run(["mv", str(self.data / "pg_wal"), str(self.separate_wal)], check=True)
            (self.data / "pg_wal").symlink_to(self.separate_wal)

    def clone(self, primary):
        """Copies the data of the primary. The server streams from it when started."""
        self._clear_data()
        primary.make_slot(self.name)
        run_as_owner(
            "pg_basebackup",
            "-D",
            self.data,
            *(["--waldir", self.separate_wal] if self.separate_wal else []),
            "-R",
            "-X",
            "stream",
            "-c",
            "fast",
            "-S",
            self.name,
            "-d",
            primary.conninfo(self.name),
            cwd=self.directory,
            programs=self.programs,
        )

    def make_slot(self, name):
        self.sql(
            f"SELECT pg_create_physical_replication_slot({literal(name)}) WHERE NOT EXISTS "
            f"(SELECT FROM pg_replication_slots WHERE slot_name = {literal(name)})"
        )

    def conninfo(self, name):
        """The connection string for a replica with this name."""
        return f"host={self.directory} port={self.listen_port} user=postgres application_name={name}"

    def follow(self, primary):
        primary.make_slot(self.name)
        self.sql(f"ALTER SYSTEM SET primary_conninfo = {literal(primary.conninfo(self.name))}")
        self.sql(f"ALTER SYSTEM SET primary_slot_name = {literal(self.name)}")
        self.sql("SELECT pg_reload_conf()")

    def stop(self):
        """Stops cleanly, without waiting for clients."""
        super().stop(signal.SIGINT)

    def _kill(self):
        super()._kill()
        lock = self.data / "postmaster.pid"
        with contextlib.suppress(OSError, IndexError):  # a segment that shows whether a process still uses the data
            subprocess.run(["ipcrm", "-m", lock.read_text().split("\n")[6].split()[1]], capture_output=True)
            lock.unlink()

    def save(self):
        """Copies its data while it is stopped, for restore()."""
        assert not self.alive and not self.separate_wal
        shutil.rmtree(self.directory / "saved", ignore_errors=True)
        copy(self.data, self.directory / "saved")

    def restore(self):
        """Restores the copy, without later changes."""
        self._clear_data()
        copy(self.directory / "saved", self.data)

    def _clear_data(self):
        assert not self.alive
        chown_to_owner(self.disk)
        for directory in (self.data, self.separate_wal):
            if directory and directory.exists():
                shutil.rmtree(directory)

    def fill_disk(self):
        """Fills the disk completely. PostgreSQL stops if it cannot write its log."""
        self._filler = fill_disk(self.disk)

    def free_disk(self):
        """Frees the disk, and starts the server again if it has stopped, as a supervisor would do."""
        self._filler.unlink()
        if not self.alive:
            self.start(wait=False)
        wait_until(self._is_serving, f"{self.name} serves again", 60)

    def _is_serving(self):
        if not self.alive:  # it had not ended yet
            self.start(wait=False)
        try:
            self.sql("CHECKPOINT")  # fails if the server is about to notice a failed process
            return True
        except SqlError:
            return False

    # --- queries ---

    def sql(self, text, as_client=False, database=DATABASE, timeout=60):
        """Returns rows of texts, with None for NULL. Runs as the superuser; with `as_client`, over the network with the
        password."""
        who = (
            ["-h", self.host, "-p", self.port, "-U", ROLE]
            if as_client
            else ["-h", self.directory, "-p", self.listen_port, "-U", "postgres"]
        )
        result = subprocess.run(
            [
                *map(
                    str,
                    [
                        program("psql"),
                        "-X",
                        "-q",
                        "-A",
                        "-t",
                        "-v",
                        "ON_ERROR_STOP=1",
                        "-P",
                        f"null={NULL}",
                        "-F",
                        FIELD,
                        "-R",
                        RECORD,
                        *who,
                        "-d",
                        database,
                        "-c",
                        text,
                    ],
                )
            ],
            env=environment(self.directory, PGPASSWORD=PASSWORD),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=timeout * TIME_SCALE,
        )
        if result.returncode != 0:
            raise SqlError(result.stderr)
        if not result.stdout:
            return []
        return [
            tuple(None if field == NULL else field for field in record.split(FIELD))
            for record in result.stdout.removesuffix("\n").split(RECORD)
        ]

    def rows(self, query, **kwargs):
        """Of a SELECT, each {column: value}; times are texts, and so are bytes, as \\x…"""
        return [json.loads(row) for (row,) in self.sql(f"SELECT row_to_json(q) FROM ({query}) q", **kwargs)]

    @contextlib.contextmanager
    def hold_locks(self, statement, user="postgres"):
        """Holds the locks of the statement in an open transaction, which is rolled back at the end."""
        with subprocess.Popen(
            [
                program("psql"),
                "-X",
                "-q",
                "-h",
                str(self.directory),
                "-p",
                str(self.listen_port),
                "-U",
                user,
                "-d",
                DATABASE,
            ],
            env=environment(self.directory),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        ) as session:
            session.stdin.write(f"BEGIN;\n{statement};\n\\echo held\n")
            session.stdin.flush()
            assert session.stdout.readline() == "held\n"
            yield
            session.stdin.close()

    def lock_waiters(self):
        """Waits for a lock of another connection."""
        return self.sql("SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock'")

    def role(self):
        return "replica" if self.sql("SELECT pg_is_in_recovery()") == [("t",)] else "primary"

    def position(self):
        """In its log: up to where it has written, or replayed."""
        function = "pg_last_wal_replay_lsn()" if self.role() == "replica" else "pg_current_wal_lsn()"
        [[position]] = self.sql(f"SELECT {function} - '0/0'::pg_lsn")
        return int(position or 0)

    def _command(self):
        args = [word for name, value in self.settings.items() for word in ("-c", f"{name}={value}")]
        return [program("postgres", self.programs), "-D", str(self.data), *args]

    def _is_ready(self):
        """As pg_ctl sees it: by the process that the data directory's lock names, and its state."""
        with contextlib.suppress(OSError):
            lines = (self.data / "postmaster.pid").read_text().split("\n")
            return len(lines) > 7 and int(lines[0]) == self.process.pid and lines[7].strip() == "ready"
        return False


# --- PostgreSQL's programs and their user ---


@functools.cache
def program(name, directory=None):
    """In that directory, or in the latest version that is installed."""
    if directory:
        return str(directory / name)
    directories = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: int(path.parts[-3]))
    assert directories, "PostgreSQL is not installed: run script/bootstrap"
    return str(directories[-1].parent / name)


@functools.cache
def owner():
    """The user that runs it for root, which PostgreSQL refuses; None for other users."""
    if os.getuid() != 0:
        return None
    try:
        return pwd.getpwnam("postgres")
    except KeyError:
        return pwd.getpwnam("nobody")


def as_owner():
    """The beginning of a command that runs as the owner of the data."""
    if owner() is None:
        return []
    return ["setpriv", f"--reuid={owner().pw_uid}", f"--regid={owner().pw_gid}", "--clear-groups", "--"]


def run_as_owner(name, *arguments, cwd, programs=None):
    result = subprocess.run(
        [*as_owner(), *KILL_WITH_PARENT, program(name, programs), *map(str, arguments)],
        cwd=cwd,
        env=environment(cwd),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )
    assert result.returncode == 0, f"{name}: {result.stderr}"


def chown_to_owner(path):
    if owner():
        os.chown(path, owner().pw_uid, owner().pw_gid)


def copy(path, to):
    subprocess.run(["cp", "-a", str(path), str(to)], check=True)


def scratch():
    return ScratchDirectory("postgres", owner(), REMOVE_SEGMENTS)


@functools.cache
def template_directory(programs):
    """Until the tests end."""
    return scratch()


@functools.cache
def template(programs):
    """The data of a new database with its role. Copying it is faster than creating it."""
    server = Server("template", template_directory(programs).path / "template", programs=programs)
    server.disk.mkdir()
    chown_to_owner(server.disk)
    run_as_owner(
        "initdb",
        "-D",
        server.data,
        "-U",
        "postgres",
        "-E",
        "UTF8",
        "--locale=C.UTF-8",
        "--no-sync",
        "--data-checksums",
        "--wal-segsize=1",
        "--auth-local=trust",
        "--auth-host=scram-sha-256",
        cwd=server.directory,
        programs=programs,
    )
    server.start()
    for statement in (
        f"CREATE ROLE {ROLE} LOGIN PASSWORD {literal(PASSWORD)}",
        f"CREATE DATABASE {DATABASE} OWNER {ROLE}",
    ):
        server.sql(statement, database="postgres")
    server.stop()
    return server.data


def literal(text):
    return "'" + text.replace("'", "''") + "'"
