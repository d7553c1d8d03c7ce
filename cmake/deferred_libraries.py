"""Writes LLVM IR that defines the functions that our code calls in some shared libraries, so that none is loaded at the start.

Each function jumps through a table, as a call into a shared library always does. At first the table leads to a thunk,
which has src/base/system/deferred_libraries.cc load the library and fill in its addresses. Unlike C, LLVM IR can pass on
the arguments of any function, also of a variadic one, on every architecture.
"""

import argparse
import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

# https://uapi-group.org/specifications/specs/elf_dlopen_metadata/
DLOPEN_NOTE_TYPE = 0x407C0C0A

DECLARATIONS = """\
%Function = type { ptr, ptr }
%Library = type { ptr, i64, ptr, ptr }
declare hidden void @cc_load_deferred_library(ptr)
attributes #0 = { "thunk" noinline uwtable }
"""


@dataclass(frozen=True)
class Library:
    soname: str
    functions: dict[str, str]
    """Has the version of each function that is called, or "" if it has none."""


def command_output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def read_library(file: str, called: set[str], nm: str, readelf: str) -> Library:
    [soname] = re.findall(r"soname: \[(.+)\]", command_output(readelf, "--dynamic", file))
    # Of several versions, "@@" marks the one that a linker would take.
    defined = re.findall(r" [TWi] (\w+)(?:@@(\S+))?$", command_output(nm, "--dynamic", "--defined-only", file), re.M)
    return Library(soname, {name: version for name, version in sorted(defined) if name in called})


def define_text(symbol: str, text: str) -> str:
    return f'@{symbol} = private constant [{len(text) + 1} x i8] c"{text}\\00"\n'


def format_array(kind: str, items: list[str]) -> str:
    return f"[{len(items)} x {kind}] [{', '.join(f'{kind} {item}' for item in items)}]"


def define_library(library: Library, index: int) -> str:
    code = define_text(f"soname.{index}", library.soname)
    for slot, (name, version) in enumerate(library.functions.items()):
        code += define_text(f"{name}.name", name) + define_text(f"{name}.version", version)
        code += f"""\
define hidden void @{name}(...) #0 {{
  %target = load atomic ptr, ptr getelementptr (ptr, ptr @addresses.{index}, i64 {slot}) acquire, align 8
  musttail call void (...) %target(...)
  ret void
}}
define internal void @{name}.load(...) #0 {{
  call void @cc_load_deferred_library(ptr @library.{index})
  musttail call void (...) @{name}(...)
  ret void
}}
"""
    functions = format_array(
        "%Function", [f"{{ ptr @{name}.name, ptr @{name}.version }}" for name in library.functions]
    )
    thunks = format_array("ptr", [f"@{name}.load" for name in library.functions])
    members = f"ptr @soname.{index}, i64 {len(library.functions)}, ptr @functions.{index}, ptr @addresses.{index}"
    return f"""{code}\
@functions.{index} = private constant {functions}
@addresses.{index} = internal global {thunks}, section ".data.rel.ro"
@library.{index} = private constant %Library {{ {members} }}
"""


def define_note(libraries: list[Library]) -> str:
    """Names the libraries for the tools that pack the program, which otherwise go by those that the loader needs."""
    entries = [{"soname": [library.soname], "priority": "required"} for library in libraries]
    text = json.dumps(entries, separators=(",", ":")).encode() + b"\0"
    padded = text + b"\0" * (-len(text) % 4)
    escaped = "".join(f"\\{byte:02x}" for byte in padded)
    return f"""\
@note = internal constant {{ i32, i32, i32, [4 x i8], [{len(padded)} x i8] }}
  {{ i32 4, i32 {len(text)}, i32 {DLOPEN_NOTE_TYPE}, [4 x i8] c"FDO\\00", [{len(padded)} x i8] c"{escaped}" }},
  section ".note.dlopen", align 4
@llvm.compiler.used = appending global [1 x ptr] [ptr @note], section "llvm.metadata"
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nm", required=True)
    parser.add_argument("--readelf", required=True)
    parser.add_argument("--output", required=True, type=Path)
    parser.add_argument("--libraries", required=True, nargs="+", help="shared libraries with functions in C")
    parser.add_argument("--callers", required=True, nargs="+", help="the static libraries of the program")
    args = parser.parse_args()

    called = set(command_output(args.nm, "--undefined-only", "--quiet", "--format=just-symbols", *args.callers).split())
    found = (read_library(file, called, args.nm, args.readelf) for file in dict.fromkeys(args.libraries))
    libraries = [library for library in found if library.functions]
    code = "".join(define_library(library, index) for index, library in enumerate(libraries))
    pointers = format_array("ptr", [*(f"@library.{index}" for index in range(len(libraries))), "null"])
    args.output.write_text(
        f"{DECLARATIONS}{code}@cc_deferred_libraries = hidden constant {pointers}\n{define_note(libraries)}"
    )


if __name__ == "__main__":
    main()
