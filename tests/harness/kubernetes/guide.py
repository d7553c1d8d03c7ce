"""Runs the commands of docs/operators/kubernetes.md."""

import os
import re

import yaml

from harness import ROOT
from harness.doc_examples import blocks
from harness.kubernetes.kube import CHART, TESTKUBE, run
from harness.node import BINARY

PAGE = "docs/operators/kubernetes.md"


def use_as_default(image):
    """Gives the image the name that the chart has without values."""
    run(TESTKUBE, "tag", image, f"config-center:{(ROOT / 'VERSION').read_text().strip()}")


def values_file(name):
    """The text of the example that begins with this file name."""
    return re.search(rf"^```yaml\n(# {re.escape(name)}\n.*?)^```$", (ROOT / PAGE).read_text(), re.S | re.M)[1]


def run_guide_section(section, namespace, contexts=None, **variables):
    """Runs the blocks between <!-- section --> and <!-- /section --> in the directory of the namespace, which is the
    current one, and returns their output. `contexts`: name → namespace, which stands for another cluster."""
    with open(os.environ["KUBECONFIG"]) as file:
        settings = yaml.safe_load(file)
    context = settings["contexts"][0]["context"]
    settings["contexts"] += [
        {"name": name, "context": {**context, "namespace": value.name}} for name, value in (contexts or {}).items()
    ]
    context["namespace"] = namespace.name
    kubeconfig = namespace.directory / "kubeconfig"
    kubeconfig.touch(0o600)
    kubeconfig.write_text(yaml.safe_dump(settings))
    variables |= {"KUBECONFIG": str(kubeconfig), "HOME": str(namespace.directory), "CHART": str(CHART)}
    variables["PATH"] = f"{os.path.dirname(BINARY)}:{os.environ['PATH']}"
    script = "trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n" + "".join(blocks(PAGE, section))
    return run("bash", "-euo", "pipefail", "-c", script, cwd=namespace.directory, env=os.environ | variables).stdout
