"""bundle.py PROGRAM FOLDER: fills FOLDER with all that PROGRAM needs of a system, and prints the files that it took.

These are the libraries, their loader, and data: the locale C.UTF-8, time zones and CA certificates.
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
# stand-in whose functions all return this value, which these callers take for a failure. Another caller may take it for
# success, so the program itself must call none of them.
LEFT_OUT = {
    "libxml2": 0,  # xar archives
    "librtmp": 0,  # rtmp://
    "libssh2": 0,  # sftp://; libssh2_init() succeeds with it
    "libpsl": 0,  # cookies
    "libidn2": 1,  # host names that are not ASCII; an error code
    "libgssapi_krb5": 16 << 16,  # Kerberos; GSS_S_UNAVAILABLE
    "libp11": 0,  # keys and certificates on PKCS #11 devices; no module is found
}
SYSROOT = os.environ.get("SYSROOT", "")
COMPILER = os.environ.get("TARGET_CC", "clang-19").split()
EMULATOR = os.environ.get("EMULATOR", "").split()
LOCALE = pathlib.Path(f"{SYSROOT}/usr/lib/locale/C.utf8/LC_CTYPE")
TIME_ZONES = pathlib.Path(f"{SYSROOT}/usr/share/zoneinfo/tzdata.zi")
# Not /etc/ssl/certs, which also has the authorities that were added on this machine.
CERTIFICATES = pathlib.Path(f"{SYSROOT}/usr/share/ca-certificates/mozilla")


def output_of(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def loader_of(program):
    return SYSROOT + output_of("patchelf", "--print-interpreter", program).strip()


def libraries_of(program):
    """Those to pack and those to leave out, each as {name: file}."""
    loaded = output_of(*EMULATOR, loader_of(program), "--list", program)
    found = {name: SYSROOT + file for name, file in re.findall(r"(\S+) => (/\S+)", loaded)}
    packed, left_out, pending = {}, {}, [program]
    while pending:
        for name in output_of("patchelf", "--print-needed", pending.pop()).split():
            if re.match(r"\w+", name)[0] in LEFT_OUT:
                left_out[name] = found[name]
            elif name not in packed and not name.startswith("ld-"):
                packed[name] = found[name]
                pending.append(found[name])
    return packed, left_out


def symbols(kind, *files):
    """Each as "name" or "name@version"."""
    lines = output_of("nm", "--dynamic", "--just-symbols", f"--{kind}-only", *files)
    return set(lines.replace("@@", "@").split())


def write_stand_in(target, names):
    result = LEFT_OUT[re.match(r"\w+", target.name)[0]]
    code, versions = "", {}
    for name, _, version in (each.partition("@") for each in sorted(names)):
        code += f"long {name}(void) {{ return {result}; }}\n"
        if version:
            versions[version] = versions.get(version, "") + f"{name}; "
    with tempfile.NamedTemporaryFile("w") as script:
        script.write("".join(f"{version} {{ {members}}};\n" for version, members in versions.items()))
        script.flush()
        command = [*COMPILER, "-fuse-ld=lld-19", "-shared", "-nostdlib", "-Os", "-s", f"-Wl,-soname,{target.name}"]
        if versions:
            command.append(f"-Wl,--version-script,{script.name}")
        subprocess.run([*command, "-o", target, "-x", "c", "-"], input=code, text=True, check=True)
    target.chmod(0o644)


def refuse_stand_ins_for(program, left_out):
    def names(kind, file):
        return {each.partition("@")[0] for each in symbols(kind, file)}

    called = names("undefined", program)
    for library, file in left_out.items():
        if functions := sorted(called & names("defined", file)):
            sys.exit(
                f"{program} calls {functions[0]} of {library}, which would get a stand-in; remove it from LEFT_OUT"
            )


def main(program, folder):
    packed, left_out = libraries_of(program)
    refuse_stand_ins_for(program, left_out)
    folder.mkdir(parents=True)
    used = symbols("undefined", program, *packed.values())
    for name, file in left_out.items():
        write_stand_in(folder / name, used & symbols("defined", file))

    packed["ld.so"] = loader_of(program)
    packed["locale/C.utf8/LC_CTYPE"] = LOCALE
    for name, file in packed.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, folder / name)
    (folder / "ld.so").chmod(0o755)

    subprocess.run(["/usr/sbin/zic", "-b", "fat", "-d", folder / "zoneinfo", TIME_ZONES], check=True)
    certificates = sorted(CERTIFICATES.glob("*.crt"))
    (folder / "ca-certificates.crt").write_bytes(b"".join(file.read_bytes() for file in certificates))
    print(*packed.values(), TIME_ZONES, certificates[0], sep="\n")


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
