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


def modules_loaded_by(statements, setup=""):
    program = f"import sys\n{setup}\nbefore = set(sys.modules)\n{statements}\nprint(*set(sys.modules) - before)"
    return set(subprocess.check_output([sys.executable, "-c", program], cwd=PACKAGE.parent, text=True).split())


def test_the_import_loads_neither_the_network_nor_the_decoders():
    loaded = modules_loaded_by("import config_center")
    assert "config_center._exits" in loaded
    assert not loaded & {"asyncio", "socket", "ssl", "http.client", "json", "config_center._decode"}


def test_a_program_without_asyncio_never_loads_it(server):
    server.publish(n=1)
    loaded = modules_loaded_by("import config_center; config_center.open('prod/shop', dict).close()")
    assert "http.client" in loaded
    assert not loaded & {"asyncio", "tempfile"}


def test_nothing_is_left_to_import_for_a_forked_child_or_an_exit(server):
    server.publish(n=1)
    setup = "import config_center, os; config = config_center.open('prod/shop', dict)"
    child = "if os.fork(): os._exit(os.wait()[1] > 0)\nconfig.record_request(1); config.close()"
    assert not modules_loaded_by(child, setup)


def test_every_public_name_is_found():
    assert all(getattr(config_center, name).__name__ == name for name in config_center.__all__)
    assert set(config_center.__all__) <= set(dir(config_center))
    assert not hasattr(config_center, "T")


def test_a_cancellation_refuses_a_value_although_asyncio_is_imported_later():
    program = """
import config_center
config = config_center.Fake(dict)
import asyncio
def listener(value):
    if value: raise asyncio.CancelledError
config.on_change(listener)
try: config.set({"n": 1})
except config_center.RefusedError as error: print(error.reason)
"""
    output = subprocess.check_output([sys.executable, "-c", program], cwd=PACKAGE.parent, text=True)
    assert output == "the listener listener raised CancelledError\n"
