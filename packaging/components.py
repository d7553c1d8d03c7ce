"""components.py NAME PROGRAM DIR [FILE...]: describes the work of others that a package contains.

NAME is config-center, config-center-agent or config-center-client, and each FILE a file of this system that is packed
with PROGRAM. Writes into DIR: sbom.cdx.json (CycloneDX), third-party.txt.gz (the licenses), and status (as dpkg has
it).
For a cross build, script/package sets SYSROOT and TARGET_CC, and the Debian packages are those of the sysroot.
"""

import dataclasses
import datetime
import gzip
import json
import os
import pathlib
import platform
import pwd
import re
import subprocess
import sys
import tomllib
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parent.parent
SYSROOT = os.environ.get("SYSROOT", "")
COMPILER = os.environ.get("TARGET_CC", "clang-22").split()
DPKG_QUERY = ["dpkg-query", f"--root={SYSROOT}/"]

# What is compiled or linked into each program, by one of its headers.
COMMON_HEADERS = ["boost/version.hpp", "CLI/CLI.hpp", "toml++/toml.h", "fmt/format.h", "spdlog/spdlog.h", "stdio.h"]
STATIC_HEADERS = [*COMMON_HEADERS, "yaml.h", "sodium.h", "openssl/ssl.h", "zlib.h", "zstd.h"]
DEPENDENCY_HEADERS = {
    "config-center": [
        *COMMON_HEADERS,
        "kainjow/mustache.hpp",
        "SQLiteCpp/Database.h",
        "google/protobuf/any.h",
        "unicode/uchar.h",
        "absl/time/time.h",
        "pqxx/pqxx",
        "pugixml.hpp",
        "yaml-cpp/yaml.h",
    ],
    "config-center-agent": STATIC_HEADERS,
    "config-center-client": [
        *STATIC_HEADERS,
        "kainjow/mustache.hpp",
        "unicode/uchar.h",
        "absl/time/time.h",
        "re2/re2.h",
        "expat.h",
        "ldap.h",
        "archive.h",
        "bzlib.h",
        "lzma.h",
        "nettle/aes.h",
    ],
}
# Of docs/site/requirements.txt, those whose files are part of the documentation.
DOCUMENTATION_PACKAGES = ["zensical", "zensical-ui"]


@dataclasses.dataclass
class Component:
    name: str
    version: str
    purl: str
    license: str | None = None  # an expression of SPDX
    notices: list[pathlib.Path] = dataclasses.field(default_factory=list)
    status: str = ""  # of a Debian package


def command_output(*command, check=True):
    return subprocess.run(command, check=check, capture_output=True, text=True).stdout


def purl(kind, name, version, **qualifiers):
    query = urllib.parse.urlencode(qualifiers)
    return f"pkg:{kind}/{urllib.parse.quote(name)}@{urllib.parse.quote(version)}{'?' if query else ''}{query}"


def license_files(directory):
    return sorted(file for file in directory.glob("*") if re.match("(?i)licen[cs]e|copying|notice", file.name))


def debian_packages(files):
    # dpkg knows some files by their paths without /usr.
    files = [os.path.realpath(file).removeprefix(SYSROOT).removeprefix("/usr") for file in files]
    lines = command_output(*DPKG_QUERY, "--search", *files, *(f"/usr{file}" for file in files), check=False)
    owners = {file.removeprefix("/usr"): owner for owner, file in re.findall(r"^(\S+): (/.*)", lines, re.M)}
    if unknown := [file for file in files if file not in owners]:
        sys.exit(f"{unknown[0]} belongs to no Debian package")
    release = platform.freedesktop_os_release()
    system = f"{release['ID']}-{release.get('VERSION_ID', 'sid')}"
    fields = "${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n"
    for line in command_output(*DPKG_QUERY, "--show", f"--showformat={fields}", *set(owners.values())).splitlines():
        name, version, architecture, source, source_version = line.split()
        yield Component(
            name,
            version,
            purl("deb/debian", name, version, arch=architecture, distro=system, upstream=source),
            notices=[pathlib.Path(f"{SYSROOT}/usr/share/doc/{name}/copyright")],
            status=f"Package: {name}\nStatus: install ok installed\nArchitecture: {architecture}\n"
            f"Source: {source} ({source_version})\nVersion: {version}\n\n",
        )


def is_of_newer_gcc(file):
    """Whether it is a runtime library of another GCC than Debian's."""
    path = os.path.realpath(file).removeprefix(SYSROOT)
    return re.search(r"/lib(stdc\+\+|gcc_s|atomic)\.[^/]*$", path) and not path.startswith(("/usr/lib/", "/lib/"))


def gcc_runtime():
    version = pathlib.Path(command_output(*COMPILER, "-print-libgcc-file-name").strip()).parent.name
    return Component("gcc", version, purl("generic", "gcc", version), "GPL-3.0-or-later WITH GCC-exception-3.1")


def crates(program):
    """All that Cargo.toml pins, also those that only run during the build."""
    manifest = tomllib.loads((ROOT / "src/store/consensus/engine/Cargo.toml").read_text())
    cargo = pathlib.Path(os.environ.get("CARGO_HOME") or f"{pwd.getpwuid(os.getuid()).pw_dir}/.cargo")
    for name, pin in (manifest["dependencies"] | manifest["target"]["cfg(any())"]["dependencies"]).items():
        pin = {"version": pin} if isinstance(pin, str) else pin
        name, version = pin.get("package", name), pin["version"].removeprefix("=")
        crate = Component(name, version, purl("cargo", name, version))
        for directory in sorted(cargo.glob(f"registry/src/*/{name}-{version}*")):
            if directory.name.partition("+")[0] == f"{name}-{version}":
                expression = tomllib.loads((directory / "Cargo.toml").read_text())["package"]["license"]
                crate.license, crate.notices = re.sub(" ?/ ?", " OR ", expression), license_files(directory)
        yield crate
    for version in re.findall(r"rustc version (\S+)", command_output("readelf", "--string-dump=.comment", program)):
        yield Component("rust-std", version, purl("generic", "rust-std", version), "MIT OR Apache-2.0")


def npm_packages():
    lock = json.loads((ROOT / "console/package-lock.json").read_text())
    for path, entry in lock["packages"].items():
        if "node_modules/" in path and not entry.keys() & {"dev", "devOptional", "link"}:
            name, version = path.rpartition("node_modules/")[2], entry["version"]
            notices = license_files(ROOT / "console" / path)
            yield Component(name, version, purl("npm", name, version), entry.get("license"), notices)


def documentation_packages():
    pins = dict(re.findall(r"^(\S+)==(\S+)", (ROOT / "docs/site/requirements.txt").read_text(), re.M))
    for name in DOCUMENTATION_PACKAGES:
        installed = next(ROOT.glob(f"build/*/documentation/packages/{name.replace('-', '_')}-{pins[name]}.dist-info"))
        yield Component(name, pins[name], purl("pypi", name, pins[name]), "MIT", license_files(installed / "licenses"))


def build_sbom(product, components):
    def entry(kind, component):
        licenses = {"licenses": [{"expression": component.license}]} if component.license else {}
        names = {"bom-ref": component.purl, "name": component.name, "version": component.version}
        return {"type": kind, **names, "purl": component.purl, **licenses}

    release = platform.freedesktop_os_release()
    time = datetime.datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), datetime.UTC)
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"timestamp": time.isoformat(), "component": entry("application", product)},
        "components": [
            # Scanners choose the advisories for Debian's packages by this one.
            {"type": "operating-system", "name": release["ID"], "version": release.get("VERSION_ID", "sid")},
            *(entry("library", dependency) for dependency in components),
        ],
        "dependencies": [{"ref": product.purl, "dependsOn": [dependency.purl for dependency in components]}],
    }


def notices(components):
    """Each text once, below the names of all components that have it."""
    texts = {}
    for dependency in components:
        text = "\n".join(file.read_text(errors="replace") for file in dependency.notices if file.is_file())
        texts.setdefault(text or f"License: {dependency.license or 'see the package'}\n", []).append(dependency.purl)
    for name in sorted(set(re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", "".join(texts)))):
        if (file := pathlib.Path("/usr/share/common-licenses", name)).exists():
            texts.setdefault(file.read_text(), []).append(str(file))
    rule = "=" * 100
    return "".join("\n".join([rule, *names, rule, text, ""]) for text, names in texts.items())


def main(name, program, directory, *files):
    standard_library = command_output(*COMPILER, "-print-file-name=libstdc++.a").strip()
    headers = [f"{SYSROOT}/usr/include/{dependency}" for dependency in DEPENDENCY_HEADERS[name]]
    files = [*files, standard_library, *headers]
    found = [*debian_packages([file for file in files if not is_of_newer_gcc(file)])]
    if any(map(is_of_newer_gcc, files)):
        found.append(gcc_runtime())
    if name == "config-center":
        found += [*crates(program), *npm_packages(), *documentation_packages()]
    components = sorted(
        {dependency.purl: dependency for dependency in found}.values(), key=lambda dependency: dependency.purl
    )
    version = (ROOT / "VERSION").read_text().split()[0]
    product = Component(name, version, purl("generic", name, version), "Apache-2.0")

    directory = pathlib.Path(directory)
    directory.mkdir(parents=True)
    (directory / "sbom.cdx.json").write_text(json.dumps(build_sbom(product, components), indent=1) + "\n")
    (directory / "third-party.txt.gz").write_bytes(gzip.compress(notices(components).encode(), 6, mtime=0))
    (directory / "status").write_text("".join(dependency.status for dependency in components))


if __name__ == "__main__":
    main(*sys.argv[1:])
