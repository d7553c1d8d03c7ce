"""The images of a build, as a release has them, in the cluster of testkube."""

import dataclasses
import hashlib
import pathlib
import subprocess

from kube import ROOT, TESTKUBE, run


@dataclasses.dataclass
class Images:
    server: str
    agent: str  # exists if config-center-agent is beside the program


def load_images(program, folder):
    """The tag is a hash of the programs, so that a cluster that stays up gets each build once."""
    program = pathlib.Path(program)
    agent = program.with_name("config-center-agent")
    programs = {"server": program, **({"agent": agent} if agent.exists() else {})}
    tag = "build-" + hashlib.sha256(b"".join(each.read_bytes() for each in programs.values())).hexdigest()[:12]
    images = Images(f"config-center:{tag}", f"config-center-agent:{tag}")
    loaded = run(TESTKUBE, "images").stdout
    if missing := [kind for kind in programs if getattr(images, kind) not in loaded]:
        with_agent = ["--agent", agent] if "agent" in programs else []
        run(ROOT / "script/package", "--binary", program, *with_agent, "--output", folder)
        for kind in missing:
            image = subprocess.check_output([ROOT / "script/image", folder, kind, getattr(images, kind)])
            subprocess.run([TESTKUBE, "load", "-"], input=image, check=True, stdout=subprocess.DEVNULL)
    return images
