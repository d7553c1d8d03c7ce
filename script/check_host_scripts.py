#!/usr/bin/env python3
"""Compares the calls of make_host_script() in C++ with src/operations/deploy/scripts: each file and function exists, each variable that
a function needs is set, each phrase exists and gets its fields, and nothing is unused. Also finds shell in C++ strings,
which shellcheck would not read."""

import pathlib
import re
import sys
import tomllib

ROOT = pathlib.Path(__file__).resolve().parent.parent
SCRIPTS = ROOT / "src/operations/deploy/scripts"
FUNCTION = re.compile(r"^(\w+)\(\) [{(](.*?)(?=^\w+\(\) [{(]|\Z)", re.M | re.S)
CALL = re.compile(r'make_host_script\(\s*"(\w+)",\s*"(\w+)"')
VARIABLE = re.compile(r'(?:\{|emplace_back\()"([a-z_0-9]+)",')
# A C++ function that returns variables, with its body.
PROVIDER = re.compile(r"^ShellVariables (\w+)\(.*?^\}", re.M | re.S)
# The rest of the line has the fields. A phrase in a variable is not checked.
PHRASE = re.compile(r"\b(?:say|pending|die) (?!\"\$[\w@]+\")([^\s;)]+)(.*)")
SHELL = re.compile(r'"[^"]*(\bexit [0-9$]|>/dev/null|>&2|\$\(|\b(fi|done|esac)\\n|\brm -r?f )')


def strip_comments(text, prefix):
    return re.sub(rf"^\s*{prefix}.*$", "", text, flags=re.M)


def parse_functions(file, problems):
    """The bodies of the functions by their names, also of the files that it sources."""
    text = strip_comments(file.read_text(), "#")
    functions = {}
    for name in re.findall(r"^source (.*)$", text, re.M):
        functions |= parse_functions(SCRIPTS / name, problems)
    for name, body in FUNCTION.findall(text):
        if name in functions:
            problems.add(f"{file.relative_to(ROOT)}: {name} replaces another function")
        functions[name] = body
    return functions


def required_variables(name, functions, callers=()):
    """The variables that the function and those that it calls need, and do not set themselves."""
    body = functions[name]
    required = set(re.findall(r"\$\{(\w+):?\?", body))
    for other in set(re.findall(r"\w+", body)) & set(functions) - {name, *callers}:
        required |= required_variables(other, functions, (name, *callers))
    assigned = re.findall(r"\b([a-z_]+)=", re.sub(r"\b(say|pending|die) .*", "", body))
    assigned += " ".join(re.findall(r"\blocal ([\w -]+)", body)).split()
    return required - set(assigned)


def provided_variables(text, providers):
    """The variables that this C++ code sets, also through the functions that it calls."""
    names = set(VARIABLE.findall(text))
    for name, body in providers.items():
        if f"{name}(" in text:
            names |= provided_variables(
                body, {other: definitions for other, definitions in providers.items() if other != name}
            )
    return names


def find_invalid_phrases():
    phrases = tomllib.loads((SCRIPTS / "errors.toml").read_text())["phrase"]
    for file in SCRIPTS.glob("*.sh"):
        for name, rest in PHRASE.findall(strip_comments(file.read_text(), "#")):
            if name not in phrases:
                yield f"{file.relative_to(ROOT)}: there is no phrase {name} in errors.toml"
            elif set(re.findall(r' (\w+)="', rest)) != set(re.findall(r"\{(\w+)\}", phrases[name]["en"])):
                yield f"{file.relative_to(ROOT)}: the phrase {name} has other fields"


def main():
    problems = set(find_invalid_phrases())
    scripts = {file.stem: parse_functions(file, problems) for file in SCRIPTS.glob("*.sh")}
    sources = {
        file.relative_to(ROOT): strip_comments(file.read_text(), "//")
        for file in (ROOT / "src").rglob("*")
        if file.suffix in (".cc", ".h") and not file.stem.endswith("_test")
    }
    providers = {}
    for text in sources.values():
        for found in PROVIDER.finditer(text):
            providers[found[1]] = providers.get(found[1], "") + found[0]
    for path, text in sources.items():
        provided = provided_variables(text, providers)
        for file, function in CALL.findall(text):
            if function not in scripts.get(file, {}):
                problems.add(f"{path}: there is no function {function} in {file}.sh")
                continue
            for name in required_variables(function, scripts[file]) - provided:
                problems.add(f"{path}: {function} of {file}.sh needs the variable {name}")
        # The files for containers do not run on hosts.
        if str(path).startswith(("src/operations/deploy/", "src/cli/servers/deploy/")) and "container" not in str(path):
            for number, line in enumerate((ROOT / path).read_text().splitlines(), 1):
                if SHELL.search(line.split("// ")[0]) and path.name != "shell_script.cc":
                    problems.add(f"{path}:{number}: shell belongs in src/operations/deploy/scripts")
    cpp_names = set(re.findall(r'"(\w+)"', "".join(sources.values())))
    shell_names = {
        word for definitions in scripts.values() for body in definitions.values() for word in re.findall(r"\w+", body)
    }
    for name in {name for definitions in scripts.values() for name in definitions} - cpp_names - shell_names:
        problems.add(f"src/operations/deploy/scripts: the function {name} is not used")
    for problem in sorted(problems):
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
