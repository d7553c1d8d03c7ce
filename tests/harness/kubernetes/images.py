"""The images of a build, as a release has them, in the cluster of testkube."""

import dataclasses
import hashlib
import pathlib
import subprocess

from harness import ROOT
from harness.kubernetes.kube import TESTKUBE, run
from harness.packages import AGENT, build_packages


@dataclasses.dataclass
class Images:
    server: str
    agent: str


def load_image(packages, kind, name):
    """`packages` has the output of script/package."""
    image = subprocess.check_output([ROOT / "script/image", packages, kind, name])
    subprocess.run([TESTKUBE, "load", "-"], input=image, check=True, stdout=subprocess.DEVNULL)


def load_images(program, directory):
    """The tag is a hash of the program and the agent, so that a cluster that stays up gets each build once."""
    tag = "build-" + hashlib.sha256(pathlib.Path(program).read_bytes() + AGENT.read_bytes()).hexdigest()[:12]
    images = Images(f"config-center:{tag}", f"config-center-agent:{tag}")
    if images.agent not in run(TESTKUBE, "images").stdout:
        packages = build_packages(program, directory / "packages")
        for kind, name in dataclasses.asdict(images).items():
            load_image(packages, kind, name)
    return images
