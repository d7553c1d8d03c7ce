"""The end of a run of script/test, from a file of ctest's --output-junit: what was left out or skipped, then the failed assertions.

One test of CTest runs many cases, and its output ends with the log of the last one. So the assertions are picked out.
"""

import collections
import os
import re
import sys
from xml.etree import ElementTree

MAX_LINES = 40  # of one test of CTest; its complete output is printed when it ends
LONGEST_LINE = 300

# Each pattern matches one failure, or the name of its case.
FAILURES = re.compile(
    "|".join(
        [
            # GoogleTest: the message ends at the next status or record of a log.
            r"^.*: Failure$(?:\n(?!\[ +[A-Z]+ +\]|\[[=-]+\]|\{\"|\[?\d{4}-\d\d-\d\d|.*: Failure$).+){0,12}",
            r"^\[  FAILED  \] .*\(\d+ ms\)$",
            # pytest
            r"^_+ (?:test_|Test|ERROR at ).* _+$",
            r"^>   .*(?:\nE\b.*){1,12}",
            r"^\S+\.py:\d+: \w+$",
            # Node.js: TAP up to version 22, then a list at the end
            r"^ *not ok \d+ - .*(?:\n(?! *stack:| *\.\.\.$).*){0,16}",
            r"^test at .*(?:\n(?! +at ).+){1,12}",
            # Sanitizers, and assertions of the standard library
            r"^.*(?:(?:ERROR|WARNING): \w+Sanitizer|: runtime error: |: Assertion .* failed).*(?:\n.+){0,8}",
        ]
    ),
    re.MULTILINE,
)
PYTEST_SKIPS = re.compile(r"^SKIPPED \[(\d+)\] \S+ (.*)$", re.MULTILINE)
GOOGLETEST_SKIPS = re.compile(r"^\[  SKIPPED \] (\d+) tests?\.$", re.MULTILINE)
NODE_SKIPS = re.compile(r"^[#ℹ] (?:skipped|todo) ([1-9]\d*)$", re.MULTILINE)
LEFT_OUT = re.compile(r"^LEFT OUT \(.*$", re.MULTILINE)  # tests/conftest.py


def skipped_cases(tests):
    """Reason → number of cases."""
    counts = collections.Counter()
    for test in tests:
        output = test.findtext("system-out", "")
        for count, reason in PYTEST_SKIPS.findall(output):
            counts[reason] += int(count)
        for count in GOOGLETEST_SKIPS.findall(output) + NODE_SKIPS.findall(output):
            counts[f"cases of {test.get('name')}"] += int(count)
    return counts


def failed_assertions(output):
    """The first failures. Without one, as after a crash or a timeout, the last lines."""
    lines = "\n".join(FAILURES.findall(output)).splitlines()[:MAX_LINES]
    return lines or ["No failed assertion. The output ends with:", *output.strip().splitlines()[-MAX_LINES // 2 :]]


def summarize(path):
    """Prints the summary. Returns False if a case was skipped, and the caller has not allowed that."""
    tests = list(ElementTree.parse(path).iter("testcase"))
    if left_out := [line for test in tests for line in LEFT_OUT.findall(test.findtext("system-out", ""))]:
        print("", *left_out, sep="\n")
    allowed = os.environ.get("CONFIG_CENTER_ALLOW_SKIPS") == "1"
    if skipped := skipped_cases(tests):
        print(f"\nSkipped cases: {skipped.total()}" + ("" if allowed else ". They fail the run, unless --allow-skips"))
        for reason, count in skipped.most_common():
            print(f"{count:5}  {reason[:LONGEST_LINE]}")
    for test in tests:
        if test.get("status") == "fail":
            print(f"\n===== {test.get('name')} failed after {float(test.get('time')):.0f} s =====")
            for line in failed_assertions(test.findtext("system-out", "")):
                print(line[:LONGEST_LINE])
    return allowed or not skipped


if __name__ == "__main__":
    sys.exit(0 if summarize(sys.argv[1]) else 1)
