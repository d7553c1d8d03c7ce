"""Which source file script/tidy.py gives to clang-tidy for a header."""

import pytest

import tidy


@pytest.mark.parametrize("header, unit", [("src/b.h", "src/b.cc"), ("src/inner.h", "src/c.cc")])
def test_header_is_checked_by_its_own_source_or_another_that_includes_it(tmp_path, header, unit):
    (tmp_path / "src").mkdir()
    for name, included in {"a.cc": "b.h", "b.cc": "b.h", "c.cc": "outer.h", "outer.h": "inner.h"}.items():
        (tmp_path / "src" / name).write_text(f'#include "{included}"\n')
    assert tidy.select_units(tmp_path, [header], {"src/a.cc", "src/b.cc", "src/c.cc"}) == [unit]
