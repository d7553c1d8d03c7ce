#!/usr/bin/env python3
"""Checks every #include under src/ against cmake/Layers.cmake: which directory may include which, and that third-party
headers are included only by the directories that own them, also indirectly. Also checks that no code detaches a coroutine,
that only base/ reads the system's clock, that secrets are decrypted for a caller, that errors have reasons and all reasons
are used, and that files named in comments exist."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
NAMED_FILE = re.compile(r"(?<![\w./-])[\w/]+\.(?:h|cc)\b")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]')
# The only allowed way for each purpose: pattern, where it is allowed, what to use instead.
BANNED_APIS = [
    (re.compile(r"\basio::detached\b"), (), "TaskGroup::spawn (base/async/task.h)"),
    (re.compile(r"system_clock::now|\btime\(nullptr\)|gettimeofday"), ("src/base/",), "Clock (base/clock.h)"),
    (re.compile(r"\bstd::regex\b"), (), "plain parsing"),
    (re.compile(r"\bpthread_setname_np\b"), ("src/base/system/",), "set_thread_name (base/system/thread_name.h)"),
    (
        re.compile(r"\bstd::(\w*mutex|lock_guard|(scoped|unique|shared)_lock|condition_variable(_any)?)\b"),
        ("src/base/mutex.h",),
        "Mutex, MutexLock and CondVar (base/mutex.h)",
    ),
]

# Services and protocols decrypt secrets for a caller. These files may get at them in another way, for these reasons.
UNGUARDED = re.compile(
    r"unchecked_bytes\(|decrypt_without_access_check\(|encryption::decrypt_(draft|values)\(|keyring_?(\.|->)decrypt\("
)
CALLER_FACING_DIRS = ("src/server/service/", "src/server/api/")
UNGUARDED_ALLOWLIST = (
    "src/server/service/secrets/",
    "src/server/service/reads/flat_config_cache.cc",  # parses for all callers; get_or_parse() authorizes each
    "src/server/service/history/explain.cc",  # one value, after authorize_secret_reveal()
    "src/server/service/configs/drafts.cc",  # checksums for a list, which masks them
    "src/server/service/writes/load_edit.cc",  # a stored edit, whose errors it redacts
    "src/server/service/writes/gray_updates.cc",  # the contents of a command, after authorize_secret_reveal()
    "src/server/service/changes/",  # the contents of a command, for comparisons, and guards, for the leader
)

# An error with a sentence of its own would stay English. The command line translates its own, clients of other
# protocols show no Chinese, and the rest is for tests.
INLINE_MESSAGE = re.compile(r'\bfail\(\s*Code::(?!internal)\w+,\s*(?:fmt::format\(\s*)?R?"[^"]*[a-z] [a-z]')
PROTOCOLS = "|".join(re.findall(r"&(\w+)::kProtocol", (ROOT / "src/server/api/protocol.cc").read_text()))
INLINE_MESSAGE_ALLOWLIST = re.compile(rf"^src/cli/|/api/({PROTOCOLS})/|/simulation/|_test\.|[/_]test_|fixture|/fake_")


def read_layers():
    """By the path of each library below src/: those that it may use. By prefix of a header: those that may include it."""
    text = (ROOT / "cmake/Layers.cmake").read_text()
    values = dict(re.findall(r'^set\((\w+) ?"?([^")]*)"?\)', text, re.M))
    directories = {directory.split("/")[-1]: directory for directory in values["CC_LIBRARY_DIRS"].split()}
    allowed, owners = {}, {}
    for name, directory in directories.items():
        allowed[directory] = {directories[used] for used in values[f"CC_LAYER_{name}"].split()} | {directory}
        for prefix in values.get(f"CC_EXTERNAL_{name}", "").split():
            owners.setdefault(prefix, set()).add(directory)
    return allowed, owners


def find_library(name, directories):
    """The innermost of the directories that has this file, which is named as in an #include. None: it is not ours."""
    return max((directory for directory in directories if name.startswith(directory + "/")), key=len, default=None)


def parse_includes(path):
    for number, line in enumerate(path.read_text().splitlines(), 1):
        found = INCLUDE.match(line)
        if found:
            yield number, found.group(1)


def find_stale_file_references(path, files, directories):
    """Without a directory, a name may be of any file in the same library."""
    library_dir = ROOT / "src" / find_library(path.relative_to(ROOT / "src").as_posix(), directories)
    first_parts = {"src", *(part for directory in directories for part in directory.split("/"))}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        comment = re.search(r"(?:^|\s)//(.*)", line)
        for name in NAMED_FILE.findall(comment.group(1)) if comment else ():
            first, slash, _ = name.partition("/")
            if not slash:
                found = any(file.name == name and file.is_relative_to(library_dir) for file in files)
            else:
                found = any((directory / name).exists() for directory in (ROOT, ROOT / "src", path.parent))
            if not found and (not slash or first in first_parts):
                yield number, name


def find_leaking_headers(files, owners):
    """Our headers that include a restricted third-party header, and which one."""
    headers = {path.relative_to(ROOT / "src").as_posix(): path for path in files if path.suffix == ".h"}
    leaks = {}
    changed = True
    while changed:
        changed = False
        for name, path in headers.items():
            if name in leaks:
                continue
            for _, header in parse_includes(path):
                leaked = header if any(header.startswith(prefix) for prefix in owners) else leaks.get(header)
                if leaked:
                    leaks[name] = leaked
                    changed = True
                    break
    return leaks


def find_unused_reasons(files):
    """The reasons of each errors.toml that only tests use, or nothing. noun() finds its phrases by their English."""
    code = "".join(path.read_text() for path in files if not path.name.endswith("_test.cc"))
    types = set(re.findall(r"\berrors::(\w+)", code))
    in_scripts = set(re.findall(r"\w+", "".join(path.read_text() for path in (ROOT / "src").rglob("*.sh"))))
    for path in sorted((ROOT / "src").rglob("errors.toml")):
        for reason, english in re.findall(r"^(\w+)\.en = .(.*).$", path.read_text(), re.M):
            type_name = "".join(word.capitalize() for word in reason.split("_"))
            if path.parent.name == "scripts" and reason in in_scripts:
                continue
            if type_name not in types and not (reason.startswith("noun_") and f'"{english}"' in code):
                yield path.relative_to(ROOT), reason


def find_client_specific_messages():
    """Sentences that address users of both the API and the command line, and the server's that mention a bare option."""
    api_usage = re.compile(r"API[:：]|\b(GET|PUT|POST|DELETE) /v1|\w=true")
    option = re.compile(r"--[a-z]")
    command = re.compile(r"config-center [a-z]")
    for path in sorted((ROOT / "src").rglob("errors.toml")):
        name = path.relative_to(ROOT).as_posix()
        is_sent = re.match(r"src/(model|contract|server/(service|api)|store/state(?!/sqlite))/", name)
        for reason, text in re.findall(r"^(\w+\.(?:en|zh)) = (.*)$", path.read_text(), re.M):
            is_mixed = api_usage.search(text) and (option.search(text) or command.search(text))
            if is_mixed or (is_sent and option.search(text) and not command.search(text)):
                yield name, reason


def main():
    allowed, owners = read_layers()
    problems = []
    files = sorted(path for path in (ROOT / "src").rglob("*") if path.suffix in (".h", ".cc"))
    leaks = find_leaking_headers(files, owners)
    for path in files:
        name = path.relative_to(ROOT).as_posix()
        directory = find_library(name.removeprefix("src/"), allowed)
        if path.parent == ROOT / "src":  # the programs
            continue
        if directory is None:
            problems.append(f"{name}: its directory is not in cmake/Layers.cmake")
            continue
        is_test = name.endswith("_test.cc")
        for number, line in enumerate(path.read_text().splitlines(), 1):
            for pattern, allowed_dirs, replacement in BANNED_APIS:
                if pattern.search(line) and not is_test and not name.startswith(allowed_dirs or ("\0",)):
                    problems.append(f"{name}:{number}: use {replacement}")
            if name.startswith(CALLER_FACING_DIRS) and not is_test and not name.startswith(UNGUARDED_ALLOWLIST):
                if UNGUARDED.search(line):
                    problems.append(f"{name}:{number}: use src/server/service/secrets/secret_access.h")
        if not INLINE_MESSAGE_ALLOWLIST.search(name):
            for found in INLINE_MESSAGE.finditer(path.read_text()):
                number = found.string.count("\n", 0, found.start()) + 1
                problems.append(f"{name}:{number}: declare this error in an errors.toml: see src/base/error.h")
        problems += [
            f"{name}:{number}: the comment names {file}, which does not exist"
            for number, file in find_stale_file_references(path, files, allowed)
        ]
        for number, header in parse_includes(path):
            target = find_library(header, allowed)
            if target and target not in allowed[directory]:
                problems.append(f"{name}:{number}: {directory} may not include {header}")
            if target and target != directory and header in leaks:
                problems.append(f"{name}:{number}: {header} brings in <{leaks[header]}>, which stays in {target}")
            for prefix, directories in owners.items():
                if header.startswith(prefix) and directory not in directories:
                    problems.append(f"{name}:{number}: only {', '.join(sorted(directories))} may include <{header}>")
    problems += [f"{path}: no code uses {reason}: delete it" for path, reason in find_unused_reasons(files)]
    problems += [
        f"{path}: {reason} must suit every client: options belong in src/cli/option_advice.cc"
        for path, reason in find_client_specific_messages()
    ]
    for problem in problems:
        print(problem)
    print(f"{len(files)} files, {len(problems)} complaints")
    return 1 if problems or len(files) < 10 else 0


if __name__ == "__main__":
    sys.exit(main())
