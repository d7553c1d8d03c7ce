"""The four tiers, and the areas that script/test runs by name. Every test is in one tier and one area."""

import dataclasses

from harness import PYTHON

TIERS = ("short", "ci", "release", "stress")

PROGRAM = "config-center next_release shifted_clock"
PROGRAMS = f"{PROGRAM} config-center-agent"
# The short tier builds only this, whatever the other tests of its areas need.
SHORT_TARGETS = f"{PROGRAM} unit_tests"


@dataclasses.dataclass(frozen=True)
class Area:
    """The pytest files in tests/NAME, the CTest tests with the label NAME, or a command. Lists are space-separated."""

    name: str
    summary: str
    tiers: str  # that it has tests in. A Python test without a marker is in the first
    packages: str = ""  # sets of script/bootstrap, besides "test"
    targets: str = PROGRAM  # of CMake
    preset: str = "release"  # of CMake, when its release tests are run by name
    runner: str = "pytest"  # or "ctest"; empty for a command
    root: bool = False  # none of its tests can run without root
    workers: int = 0  # runs by itself with this many pytest processes, instead of in the common pool
    wrapper: str = ""  # runs pytest by itself in another environment, by default with one process
    build: str = ""  # a command that must succeed first; it runs in the background of earlier areas
    command: str = ""  # for bash, with further arguments in "$@"

    @property
    def default_tier(self):
        return self.tiers.split()[0]

    @property
    def dedicated_workers(self):
        """The number of pytest processes with which the area runs by itself, or 0 if it runs in the common pool."""
        return self.workers or (1 if self.wrapper else 0)


def stress(name, summary, command, root=False):
    return Area(name, summary, "stress", targets="", runner="", root=root, command=command)


# Areas with long tests come first, so that short ones fill the end of a run.
# fmt: off
AREAS = {area.name: area for area in [
    Area("unit", "C++ unit tests, large inputs and simulated clusters", "short ci", runner="ctest",
         targets="unit_tests large_tests simulation_test"),
    Area("checks", "layers, documentation and hardening", "short", runner="ctest"),
    Area("console", "the web console in a browser", "ci", "services console", runner="ctest"),
    Area("linearizability", "histories of clusters under faults, checked by Porcupine", "ci", "faults", runner="ctest",
         targets="config-center disk_faults"),
    Area("upgrade", "rolling upgrades from the baseline, under real clients", "release", "services clients", PROGRAMS,
         workers=1, build=f"{PYTHON} tests/harness/upgrade/baseline.py"),
    # An image has a size limit, which unoptimized code exceeds.
    Area("containers", "the images and Compose files, in Docker", "release stress", "containers", PROGRAMS,
         preset="package", root=True),
    Area("monitoring", "alerts, dashboards and runbooks", "ci release", "services operations"),
    Area("proxies", "nginx, Traefik, Caddy and HAProxy in front of nodes, and under the agent", "release", "services clients proxies"),
    Area("clients", "public Apollo, Nacos, Spring and Consul clients", "release", "services clients", PROGRAMS),
    Area("backends", "PostgreSQL 18, PgBouncer, Valkey and four object stores", "release", "services clients backends console"),
    Area("differential", "the same requests to real Consul and Spring servers", "release", "clients differential"),
    Area("frameworks", "Dubbo, Micronaut, flagd, OpenTofu and others as clients", "release", "clients frameworks"),
    Area("starter", "our Spring Boot starter in small fleets, beside each client", "release", "java"),
    Area("installation", "the client and the libraries, installed from a release directory and from Git", "release",
         "libraries java", "config-center config-center-client", preset="package"),
    Area("vault", "the root key in Vault", "release", "vault"),
    Area("artifacts", "packages, generated files, the Helm chart and the playground", "ci", "services operations helm", PROGRAMS),
    Area("cluster", "real clusters under faults", "ci short release stress", "services faults", f"{PROGRAM} disk_faults"),
    Area("services", "with PostgreSQL, Redis, HAProxy and object stores", "ci", "services"),
    Area("conformance", "our client libraries and the agent", "ci release", "libraries"),
    Area("integration", "the API and CLI of a node", "short ci stress",
         targets=f"{PROGRAMS} http_load dies_replay"),
    Area("fuzz", "the fuzzers' seeds and their mutations", "ci", targets="fuzz_replays", runner="ctest"),
    # Linux can share the processors by session, and every service on a host has one: other tests would starve.
    Area("deployment", "whole installations on temporary hosts with systemd", "release", "services operations clients hosts",
         PROGRAMS, root=True, workers=3),
    # It runs sixty servers, and judges them by the clock.
    Area("outages", "replays of outages that configs have caused", "release", workers=1),
    Area("ldap", "logins with OpenLDAP and Samba", "release", "ldap console", PROGRAMS, root=True,
         wrapper="tests/ldap/isolated"),
    Area("kubernetes", "the images and the Helm chart on Kubernetes", "release stress", "services clients kubernetes", PROGRAMS,
         root=True, wrapper="tests/kubernetes/with_cluster"),
    Area("arm64", "the cross build, under qemu", "release", "arm64", PROGRAMS, wrapper="tests/arm64/emulated",
         build="script/package --architecture arm64"),
    # The tests of the CI tier again, for the subject that it leaves out.
    Area("conformance-java", "our Java library", "release", "java", targets="", runner="",
         command='script/test --preset package conformance --subjects=java "$@"'),
    stress("asan", "unit and integration tests with ASan and UBSan",
           "script/test --preset asan --short --ci unit integration services", root=True),
    stress("tsan", "unit, integration and cluster tests with TSan",
           "script/test --preset tsan --short --ci unit integration services cluster linearizability", root=True),
    stress("tidy", "clang-tidy on all sources", 'script/tidy.py "$@"'),
    stress("soak", "an hour of random faults in clusters", 'script/soak "$@"', root=True),
    stress("simulation", "10,000 simulated clusters and histories of edits, and planted defects",
           "script/soak --simulation; script/soak --histories; script/soak --rules; script/soak --defects"),
    stress("under-load", "the short and CI tiers beside two busy processes per core",
           """trap 'kill $(jobs -p)' EXIT
              for _ in $(seq $((2 * $(nproc)))); do while :; do :; done & done
              script/test --short --ci""", root=True),
    stress("deployment-13", "installations on Debian 13", 'CONFIG_CENTER_TEST_RELEASE=13 script/test deployment "$@"', root=True),
    stress("kubernetes-ipv6", "installation, upgrade and the agent with only IPv6",
           'TK_IPV6=1 script/test kubernetes -k "without_values or rolling_update or keeps_objects"', root=True),
    stress("fresh", "the README's commands on a minimal Debian 12 and 13", "tests/fresh/run 12; tests/fresh/run 13",
           root=True),
    stress("performance", "the targets of tests/bench; needs a quiet machine", 'script/bench "$@"'),
]}
# fmt: on
