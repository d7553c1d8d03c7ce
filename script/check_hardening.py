#!/usr/bin/env python3
"""Checks that built files have the protections of cmake/Hardening.cmake.

  check_hardening.py FILE…      programs, and static libraries of our own code

A program shows how it was linked. Its calls prove nothing, because Debian's static libraries in it are hardened anyway:
how our code was compiled is read from our libraries."""

import re
import subprocess
import sys

# What the output of readelf must contain.
PROGRAM_PROTECTIONS = {
    "position-independent code (PIE)": r"\(FLAGS_1\).* PIE",
    "read-only relocations (RELRO)": r"GNU_RELRO",
    "binding at the start (-z now)": r"\(FLAGS\).* BIND_NOW",
    "a stack that is not executable": r"GNU_STACK.* RW  ",
}
LIBRARY_PROTECTIONS = {
    "the stack protector": r"UND __stack_chk_fail",
    "the checks of libstdc++": r"UND \S*__glibcxx_assert_fail",
}
# The compiler removes a check that cannot fail, so most files have none.
ANY_LIBRARY_PROTECTIONS = {"fortified calls": r"UND __(mem|str)\w+_chk"}


def find_missing_protections(protections, files, *options):
    text = subprocess.run(["readelf", "--wide", *options, *files], capture_output=True, text=True, check=True).stdout
    return [
        f"{', '.join(files)}: lacks {name}" for name, pattern in protections.items() if not re.search(pattern, text)
    ]


def main(files):
    libraries = [file for file in files if file.endswith(".a")]
    problems = find_missing_protections(ANY_LIBRARY_PROTECTIONS, libraries, "--syms") if libraries else []
    for file in files:
        if file in libraries:
            problems += find_missing_protections(LIBRARY_PROTECTIONS, [file], "--syms")
        else:
            problems += find_missing_protections(PROGRAM_PROTECTIONS, [file], "--dynamic", "--segments")
    return "\n".join(problems) or None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
