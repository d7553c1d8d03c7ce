"""bundle.py PROGRAM DIR: fills DIR with all that PROGRAM needs of a system, and prints the files that it took.

These are the libraries, their loader, and data: the locale C.UTF-8, time zones and CA certificates. PROGRAM is the
result of packaging/undefer.
For a cross build, script/package sets SYSROOT, TARGET_CC and EMULATOR.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

# Debian's libarchive, libcurl, libpq and GnuTLS need these for features that the program does not use. Each gets a
# stub whose functions all return this value, which these callers take for a failure. Another caller may take it for
# success, so the program itself must call none of them.
STUBBED_LIBRARIES = {
    "libxml2": 0,  # xar archives
    "liblz4": 0,  # .lz4 files
    "libacl": 0,  # the ACLs of unpacked files
    "libbrotlidec": 0,  # Content-Encoding: br
    "librtmp": 0,  # rtmp://
    "libssh2": 0,  # sftp://; libssh2_init() succeeds with it
    "libpsl": 0,  # cookies
    "libidn2": 1,  # host names that are not ASCII; an error code
    "libgssapi_krb5": 16 << 16,  # Kerberos; GSS_S_UNAVAILABLE
    "libp11": 0,  # keys and certificates on PKCS #11 devices; no module is found
}
# GnuTLS calls a tenth of this one. That part is linked from Debian's static library.
TRIMMED_LIBRARY = "libunistring"
SYSROOT = os.environ.get("SYSROOT", "")
COMPILER = os.environ.get("TARGET_CC", "clang-22").split()
EMULATOR = os.environ.get("EMULATOR", "").split()
LOCALE = pathlib.Path(f"{SYSROOT}/usr/lib/locale/C.utf8/LC_CTYPE")
TIME_ZONES = pathlib.Path(f"{SYSROOT}/usr/share/zoneinfo/tzdata.zi")
# Not /etc/ssl/certs, which also has the authorities that were added on this machine.
CERTIFICATES = pathlib.Path(f"{SYSROOT}/usr/share/ca-certificates/mozilla")


def command_output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def find_loader(program):
    return SYSROOT + command_output("patchelf", "--print-interpreter", program).strip()


def resolve_libraries(program):
    """Those to pack and those to leave out, each as {name: file}."""
    loaded = command_output(*EMULATOR, find_loader(program), "--list", program)
    found = {name: SYSROOT + file for name, file in re.findall(r"(\S+) => (/\S+)", loaded)}
    bundled, stubbed, pending = {}, {}, [program]
    while pending:
        for name in command_output("patchelf", "--print-needed", pending.pop()).split():
            if re.match(r"\w+", name)[0] in STUBBED_LIBRARIES:
                stubbed[name] = found[name]
            elif name not in bundled and not name.startswith("ld-"):
                bundled[name] = found[name]
                pending.append(found[name])
    return bundled, stubbed


def list_symbols(kind, *files):
    """Each as "name" or "name@version"."""
    lines = command_output("nm", "--dynamic", "--just-symbols", f"--{kind}-only", *files)
    return set(lines.replace("@@", "@").split())


def link_library(target, *arguments, code=""):
    command = [*COMPILER, "-fuse-ld=lld-22", "-shared", "-Os", "-s", f"-Wl,-soname,{target.name}", "-o", target]
    subprocess.run([*command, *arguments, "-x", "c", "-"], input=code, text=True, check=True)
    target.chmod(0o644)


def write_trimmed(target, names):
    # The static library's code expects to reach its own symbols directly, which -Bsymbolic allows.
    options = "-Wl,-Bsymbolic,--gc-sections,-z,defs,-z,now"
    link_library(target, options, *(f"-Wl,-u,{name}" for name in sorted(names)), f"-l:{TRIMMED_LIBRARY}.a")


def write_stub(target, names):
    result = STUBBED_LIBRARIES[re.match(r"\w+", target.name)[0]]
    code, versions = "", {}
    for name, _, version in (symbol.partition("@") for symbol in sorted(names)):
        code += f"long {name}(void) {{ return {result}; }}\n"
        if version:
            versions[version] = versions.get(version, "") + f"{name}; "
    with tempfile.NamedTemporaryFile("w") as script:
        script.write("".join(f"{version} {{ {members}}};\n" for version, members in versions.items()))
        script.flush()
        link_library(target, "-nostdlib", *([f"-Wl,--version-script,{script.name}"] if versions else []), code=code)


def reject_stub_calls(program, stubbed):
    for library in command_output("patchelf", "--print-needed", program).split():
        if library in stubbed:
            sys.exit(f"{program} calls {library}, which would get a stub; remove it from STUBBED_LIBRARIES")


def main(program, directory):
    bundled, stubbed = resolve_libraries(program)
    reject_stub_calls(program, stubbed)
    directory.mkdir(parents=True)
    used = list_symbols("undefined", program, *bundled.values())
    for name, file in stubbed.items():
        write_stub(directory / name, used & list_symbols("defined", file))

    bundled["ld.so"] = find_loader(program)
    bundled["locale/C.utf8/LC_CTYPE"] = LOCALE
    for name, file in bundled.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        if name.startswith(TRIMMED_LIBRARY):
            write_trimmed(directory / name, used & list_symbols("defined", file))
        else:
            shutil.copyfile(file, directory / name)
    (directory / "ld.so").chmod(0o755)

    subprocess.run(["/usr/sbin/zic", "-b", "fat", "-d", directory / "zoneinfo", TIME_ZONES], check=True)
    certificates = sorted(CERTIFICATES.glob("*.crt"))
    (directory / "ca-certificates.crt").write_bytes(b"".join(file.read_bytes() for file in certificates))
    print(*bundled.values(), TIME_ZONES, certificates[0], sep="\n")


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
