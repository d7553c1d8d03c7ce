"""Zips of configs, for imports and exports."""

import io
import zipfile


def make_zip(files):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()


def read_zip(content):
    """The configs in it; an export lists them in .config-center.json, too."""
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        assert archive.testzip() is None
        return {
            name: archive.read(name)
            for name in archive.namelist()
            if not name.endswith("/") and name != ".config-center.json"
        }


def sample_zip():
    return make_zip({"default/imported.txt": b"x"})


def make_uncompressed_zip(files):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()
