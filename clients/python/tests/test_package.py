import ast
import graphlib
import subprocess
import sys
from pathlib import Path

import config_center

PACKAGE = Path(config_center.__file__).parent


def imported_modules(file):
    """Also those that are imported in a function, or only for the type checker."""
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.ImportFrom) and node.level:
            yield from [node.module] if node.module else (alias.name for alias in node.names)


def test_there_is_no_import_cycle():
    graph = {file.stem: set(imported_modules(file)) for file in PACKAGE.glob("*.py")}
    assert "_pydantic" in graph["_decode"]
    graphlib.TopologicalSorter(graph).prepare()  # raises CycleError


def test_pydantic_is_imported_only_for_a_model():
    program = "import sys, config_center; config_center.Fake(dict); assert 'pydantic' not in sys.modules"
    subprocess.run([sys.executable, "-c", program], cwd=PACKAGE.parent, check=True)


def test_cryptography_is_imported_only_for_a_copy():
    program = "import sys, config_center; config_center.Fake(dict); assert 'cryptography' not in sys.modules"
    subprocess.run([sys.executable, "-c", program], cwd=PACKAGE.parent, check=True)
