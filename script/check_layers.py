#!/usr/bin/env python3
"""Checks every #include under src/ against cmake/Layers.cmake: which folder may include which, and that third-party
headers are included only by the folders that own them, also indirectly. Also checks that no code detaches a coroutine,
that only base/ reads the system's clock, that secrets are opened for a caller, that errors have reasons and all reasons
are used, and that files named in comments exist."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
NAMED_FILE = re.compile(r"(?<![\w./-])[\w/]+\.(?:h|cc)\b")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]')
# The only allowed way for each purpose: pattern, where it is allowed, what to use instead.
ONE_WAY = [
    (re.compile(r"\basio::detached\b"), (), "TaskGroup::spawn (base/async/task.h)"),
    (re.compile(r"system_clock::now|\btime\(nullptr\)|gettimeofday"), ("src/base/",), "Clock (base/clock.h)"),
    (re.compile(r"\bstd::regex\b"), (), "plain parsing"),
    (
        re.compile(r"\bstd::(\w*mutex|lock_guard|(scoped|unique|shared)_lock|condition_variable(_any)?)\b"),
        ("src/base/mutex.h",),
        "Mutex, MutexLock and CondVar (base/mutex.h)",
    ),
]

# Services and protocols open secrets for a caller. These files may get at them in another way, for these reasons.
UNGUARDED = re.compile(r"unchecked_bytes\(|encryption::decrypt_(draft|values)\(|keyring_?(\.|->)decrypt\(")
SERVES_CALLERS = ("src/server/service/", "src/server/api/")
MAY_BE_UNGUARDED = (
    "src/server/service/secrets/",
    "src/server/service/reads/flat_config_cache.cc",  # parses for all callers; get() opens for each
    "src/server/service/history/explain.cc",  # one value, after try_reveal()
    "src/server/service/configs/drafts.cc",  # checksums for a list, which masks them
    "src/server/service/gray/rollouts.cc",  # the contents of a command, for comparisons
    "src/server/service/change_requests/",  # the same
    "src/server/service/gray/gray_guard.cc",  # the address of a health check, for the leader
)

# An error with a sentence of its own would stay English. The command line translates its own, clients of other
# protocols show no Chinese, and the rest is for tests.
FINISHED_SENTENCE = re.compile(r'\bfail\(\s*Code::(?!internal)\w+,\s*(?:fmt::format\(\s*)?R?"[^"]*[a-z] [a-z]')
PROTOCOLS = "|".join(re.findall(r"&(\w+)::kProtocol", (ROOT / "src/server/api/protocol.cc").read_text()))
OWN_SENTENCES = re.compile(rf"^src/cli/|/api/({PROTOCOLS})/|/simulation/|_test\.|[/_]test_|fixture|/fake_")


def read_layers():
    """By the path of each library below src/: those that it may use. By prefix of a header: those that may include it."""
    text = (ROOT / "cmake/Layers.cmake").read_text()
    values = dict(re.findall(r'^set\((\w+) ?"?([^")]*)"?\)', text, re.M))
    folders = {folder.split("/")[-1]: folder for folder in values["CC_FOLDERS"].split()}
    allowed, owners = {}, {}
    for name, folder in folders.items():
        allowed[folder] = {folders[used] for used in values[f"CC_LAYER_{name}"].split()} | {folder}
        for prefix in values.get(f"CC_EXTERNAL_{name}", "").split():
            owners.setdefault(prefix, set()).add(folder)
    return allowed, owners


def library_of(name, folders):
    """The innermost of the folders that has this file, which is named as in an #include. None: it is not ours."""
    return max((folder for folder in folders if name.startswith(folder + "/")), key=len, default=None)


def includes_of(path):
    for number, line in enumerate(path.read_text().splitlines(), 1):
        found = INCLUDE.match(line)
        if found:
            yield number, found.group(1)


def missing_files_in_comments(path, files, folders):
    """Without a folder, a name may be of any file in the same library."""
    top = ROOT / "src" / library_of(path.relative_to(ROOT / "src").as_posix(), folders)
    first_parts = {"src", *(part for folder in folders for part in folder.split("/"))}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        comment = re.search(r"(?:^|\s)//(.*)", line)
        for name in NAMED_FILE.findall(comment.group(1)) if comment else ():
            first, slash, _ = name.partition("/")
            if not slash:
                found = any(file.name == name and file.is_relative_to(top) for file in files)
            else:
                found = any((folder / name).exists() for folder in (ROOT, ROOT / "src", path.parent))
            if not found and (not slash or first in first_parts):
                yield number, name


def headers_that_leak(files, owners):
    """Our headers that include a restricted third-party header, and which one."""
    ours = {path.relative_to(ROOT / "src").as_posix(): path for path in files if path.suffix == ".h"}
    leaks = {}
    grown = True
    while grown:
        grown = False
        for name, path in ours.items():
            if name in leaks:
                continue
            for _, header in includes_of(path):
                through = header if any(header.startswith(prefix) for prefix in owners) else leaks.get(header)
                if through:
                    leaks[name] = through
                    grown = True
                    break
    return leaks


def unused_reasons(files):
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


def reasons_for_two_audiences():
    """Sentences that address users of both the API and the command line, and the server's that mention a bare option."""
    of_api = re.compile(r"API[:：]|\b(GET|PUT|POST|DELETE) /v1|\w=true")
    option = re.compile(r"--[a-z]")
    command = re.compile(r"config-center [a-z]")
    for path in sorted((ROOT / "src").rglob("errors.toml")):
        name = path.relative_to(ROOT).as_posix()
        is_sent = re.match(r"src/(model|contract|server/(service|api)|store/state(?!/sqlite))/", name)
        for reason, text in re.findall(r"^(\w+\.(?:en|zh)) = (.*)$", path.read_text(), re.M):
            is_mixed = of_api.search(text) and (option.search(text) or command.search(text))
            if is_mixed or (is_sent and option.search(text) and not command.search(text)):
                yield name, reason


def main():
    allowed, owners = read_layers()
    complaints = []
    files = sorted(path for path in (ROOT / "src").rglob("*") if path.suffix in (".h", ".cc"))
    leaks = headers_that_leak(files, owners)
    for path in files:
        name = path.relative_to(ROOT).as_posix()
        folder = library_of(name.removeprefix("src/"), allowed)
        if path.parent == ROOT / "src":  # the programs
            continue
        if folder is None:
            complaints.append(f"{name}: its folder is not in cmake/Layers.cmake")
            continue
        is_test = name.endswith("_test.cc")
        for number, line in enumerate(path.read_text().splitlines(), 1):
            for pattern, places, instead in ONE_WAY:
                if pattern.search(line) and not is_test and not name.startswith(places or ("\0",)):
                    complaints.append(f"{name}:{number}: use {instead}")
            if name.startswith(SERVES_CALLERS) and not is_test and not name.startswith(MAY_BE_UNGUARDED):
                if UNGUARDED.search(line):
                    complaints.append(f"{name}:{number}: use src/server/service/secrets/secret_access.h")
        if not OWN_SENTENCES.search(name):
            for found in FINISHED_SENTENCE.finditer(path.read_text()):
                number = found.string.count("\n", 0, found.start()) + 1
                complaints.append(f"{name}:{number}: declare this error in an errors.toml: see src/base/error.h")
        complaints += [
            f"{name}:{number}: the comment names {file}, which does not exist"
            for number, file in missing_files_in_comments(path, files, allowed)
        ]
        for number, header in includes_of(path):
            target = library_of(header, allowed)
            if target and target not in allowed[folder]:
                complaints.append(f"{name}:{number}: {folder} may not include {header}")
            if target and target != folder and header in leaks:
                complaints.append(f"{name}:{number}: {header} brings in <{leaks[header]}>, which stays in {target}")
            for prefix, folders in owners.items():
                if header.startswith(prefix) and folder not in folders:
                    complaints.append(f"{name}:{number}: only {', '.join(sorted(folders))} may include <{header}>")
    complaints += [f"{path}: no code uses {reason}: delete it" for path, reason in unused_reasons(files)]
    complaints += [
        f"{path}: {reason} must suit every client: options belong in src/cli/option_advice.cc"
        for path, reason in reasons_for_two_audiences()
    ]
    for complaint in complaints:
        print(complaint)
    print(f"{len(files)} files, {len(complaints)} complaints")
    return 1 if complaints or len(files) < 10 else 0


if __name__ == "__main__":
    sys.exit(main())
