"""Adds the files of one version to a release directory, and rewrites its indexes. script/release calls it.

The indexes are derived from the files in the directory, so they list every version that was ever added. A file of a
version never changes, because lock files and go.sum record its checksum.
"""

import argparse
import base64
import hashlib
import html
import io
import json
import re
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from email.parser import BytesParser
from pathlib import Path
from xml.etree import ElementTree

# Each file with its path in the release directory, and its content.
type Files = Iterator[tuple[str, bytes]]

NAME = "config-center"  # at pip and npm


def parse_version(text: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", text)))


def sha256(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def place_packages(packages: Path, version: str) -> Files:
    for line in (packages / "SHA256SUMS").read_text().splitlines():
        checksum, name = line.split(maxsplit=1)
        if not re.search(rf"[-_]{re.escape(version)}[-_]", name):
            sys.exit(
                f"script/release: {packages / name} is not of version {version}; check out the commit of the packages"
            )
        if not (packages / name).is_file() or sha256(content := (packages / name).read_bytes()) != checksum:
            sys.exit(f"script/release: {packages / name} is missing or differs from SHA256SUMS; copy it again")
        yield f"{version}/{name}", content


def with_maven_checksums(path: str, content: bytes) -> Files:
    yield path, content
    for algorithm in ("md5", "sha1", "sha256"):
        yield f"{path}.{algorithm}", hashlib.new(algorithm, content).hexdigest().encode()


def place_java(directory: Path, version: str) -> Files:
    for file in directory.glob("*"):
        artifact = file.name.partition(f"-{version}")[0]
        pom = ElementTree.parse(directory / f"{artifact}-{version}.pom")
        group = pom.findtext("{*}groupId") or pom.findtext("{*}parent/{*}groupId", "")
        path = f"maven/{group.replace('.', '/')}/{artifact}/{version}/{file.name}"
        yield from with_maven_checksums(path, file.read_bytes())


def place_go(directory: Path, version: str) -> Files:
    for file in directory.glob("*.zip"):
        with zipfile.ZipFile(file) as archive:
            module = archive.namelist()[0].partition("@")[0]
            manifest = archive.read(f"{module}@v{version}/go.mod")
        # The protocol writes a capital letter as "!" and the small one.
        stem = f"go/{re.sub('[A-Z]', r'!\g<0>', module).lower()}/@v/v{version}"
        yield f"{stem}.zip", file.read_bytes()
        yield f"{stem}.mod", manifest
        yield f"{stem}.info", json.dumps({"Version": f"v{version}"}).encode()


def place_libraries(libraries: Path, version: str) -> Files:
    for language, directory in {"cpp": version, "python": f"python/{NAME}", "node": "npm/-"}.items():
        for file in (libraries / language).glob("*"):
            yield f"{directory}/{file.name}", file.read_bytes()
    yield from place_go(libraries / "go", version)
    yield from place_java(libraries / "java", version)


def render_links(links: list[str]) -> bytes:
    lines = "".join(f"{link}<br>\n" for link in links)
    return f"<!DOCTYPE html>\n<html><head><title>{NAME}</title></head><body>\n{lines}</body></html>\n".encode()


def index_python(root: Path) -> Files:
    """Yields a simple repository, as PEP 503 describes it."""
    links = []
    for wheel in sorted(root.glob(f"python/{NAME}/*.whl")):
        stem = wheel.name.partition("-py3-")[0]
        with zipfile.ZipFile(wheel) as archive:
            requirement = BytesParser().parsebytes(archive.read(f"{stem}.dist-info/METADATA"))["Requires-Python"]
        links += [
            f'<a href="{file.name}#sha256={sha256(file.read_bytes())}" '
            f'data-requires-python="{html.escape(requirement)}">{file.name}</a>'
            for file in (wheel, *wheel.parent.glob(f"{stem}.tar.gz"))
        ]
    if links:
        yield f"python/{NAME}/index.html", render_links(links)
        yield "python/index.html", render_links([f'<a href="{NAME}/">{NAME}</a>'])


def index_npm(root: Path, url: str) -> Files:
    """Yields the document of the package. It is the only file that has the URL, because npm needs absolute links."""
    versions = {}
    for file in sorted(root.glob("npm/-/*.tgz")):
        content = file.read_bytes()
        with tarfile.open(fileobj=io.BytesIO(content)) as archive:
            manifest = json.load(archive.extractfile("package/package.json") or io.BytesIO())
        integrity = "sha512-" + base64.b64encode(hashlib.sha512(content).digest()).decode()
        versions[manifest["version"]] = manifest | {
            "dist": {"tarball": f"{url}/npm/-/{file.name}", "integrity": integrity}
        }
    if versions:
        document = {"name": NAME, "dist-tags": {"latest": max(versions, key=parse_version)}, "versions": versions}
        yield f"npm/{NAME}", json.dumps(document, indent=1).encode()


def index_go(root: Path) -> Files:
    for directory in root.glob("go/**/@v"):
        versions = sorted((file.stem for file in directory.glob("*.info")), key=parse_version)
        yield f"{directory.relative_to(root)}/list", "".join(f"{version}\n" for version in versions).encode()


def index_maven(root: Path) -> Files:
    for directory in {pom.parent.parent for pom in root.glob("maven/**/*.pom")}:
        *group, artifact = directory.relative_to(root / "maven").parts
        versions = sorted((pom.parent.name for pom in directory.glob("*/*.pom")), key=parse_version)
        metadata = (
            f"<metadata><groupId>{'.'.join(group)}</groupId><artifactId>{artifact}</artifactId><versioning>"
            f"<latest>{versions[-1]}</latest><release>{versions[-1]}</release>"
            f"<versions>{''.join(f'<version>{version}</version>' for version in versions)}</versions>"
            "</versioning></metadata>\n"
        )
        yield from with_maven_checksums(f"{directory.relative_to(root)}/maven-metadata.xml", metadata.encode())


def index_packages(root: Path, version: str) -> Files:
    """Yields the checksums of this version, and a page for people with the files of all versions."""
    files = sorted(root.glob(f"[0-9]*/{NAME}*"), key=lambda file: ([-n for n in parse_version(file.parent.name)], file))
    checksums = [f"{sha256(file.read_bytes())}  {file.name}\n" for file in files if file.parent.name == version]
    paths = [file.relative_to(root) for file in files]
    yield "index.html", render_links([f'<a href="{path}">{path}</a>' for path in paths])
    yield f"{version}/SHA256SUMS", "".join(checksums).encode()


def write(file: Path, content: bytes) -> None:
    """Replaces the file at once, because a web server may be serving the directory."""
    file.parent.mkdir(parents=True, exist_ok=True)
    partial = file.with_name(f".{file.name}.partial")
    partial.write_bytes(content)
    partial.chmod(0o755 if content.startswith(b"\x7fELF") else 0o644)
    partial.replace(file)


def add_version(root: Path, url: str, version: str, files: dict[str, bytes]) -> None:
    # SHA256SUMS is written last. Without it, the files of this version are those of an interrupted run.
    if (root / version / "SHA256SUMS").exists():
        for path, content in files.items():
            if (root / path).exists() and (root / path).read_bytes() != content:
                sys.exit(
                    f"script/release: nothing was added, because {root / path} exists with other content, "
                    "and a released file must not change; raise the version in VERSION"
                )
    for path, content in files.items():
        write(root / path, content)
    indexes = index_python(root), index_npm(root, url), index_go(root), index_maven(root), index_packages(root, version)
    for path, content in [file for index in indexes for file in index]:
        write(root / path, content)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("url", help="where the directory will be served")
    parser.add_argument("version")
    parser.add_argument("--packages", type=Path, help="the output of script/package")
    parser.add_argument("--libraries", type=Path, help="the output of script/package-libraries")
    options = parser.parse_args()
    files: dict[str, bytes] = {}
    if options.packages:
        files.update(place_packages(options.packages, options.version))
    if options.libraries:
        files.update(place_libraries(options.libraries, options.version))
    add_version(options.directory, options.url.rstrip("/"), options.version, files)


if __name__ == "__main__":
    main()
