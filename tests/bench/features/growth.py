"""Runs each feature of each scene at the usual size and at ten times that, and compares the costs."""

import concurrent.futures
import math
import random
import re
import shutil
import statistics
import traceback

from common import Measurement, log_progress
from features import access_scenes, config_scenes, document_scene, history_scenes, library_scene
from features.meter import Cost

SCENES = [
    document_scene.LargeDocument,
    library_scene.Libraries,
    *config_scenes.SCENES,
    *history_scenes.SCENES,
    *access_scenes.SCENES,
]
GROWTH, MAX_GROWTH = 10, 15
# The allocator's caches hide a smaller increase.
MEMORY_RESOLUTION_BYTES = 1 << 20
# Scenes mostly wait for their nodes to return memory, so more of them run at a time than there are cores.
CONCURRENT_SCENES = 6


def summarize(runs):
    """The medians, as {(step, interface): {process: Cost}}."""
    return {
        call: {
            process: Cost(
                statistics.median(run[call][process].seconds for run in runs),
                statistics.median(run[call][process].peak_bytes for run in runs),
            )
            for process in costs
        }
        for call, costs in runs[0].items()
    }


class Results:
    """The costs of one feature over its rounds, as summarize() returns them: `usual` and `large`."""

    def __init__(self, feature, scenes):
        self.feature, (self._usual_scene, self._large_scene) = feature, scenes
        self._usual_runs, self._large_runs = [], []
        # A first call includes one-time work, which would make the growth look smaller.
        self._usual_scene.run(feature, is_warm_up=True)

    def run_round(self):
        self._usual_runs.append(self._usual_scene.run(self.feature))
        self._large_runs.append(self._large_scene.run(self.feature))
        self.usual, self.large = summarize(self._usual_runs), summarize(self._large_runs)

    def compare(self, subject, publish):
        """The Measurements. `publish` has the Results of that feature."""
        for call, large in self.large.items():
            usual, name = self.usual[call], ", ".join(filter(None, (self.feature.name, *call)))
            ratios = {}
            for process in large:
                ratios[f"CPU time of the {process}"] = large[process].seconds / usual[process].seconds
                ratios[f"memory of the {process}"] = large[process].peak_bytes / max(
                    usual[process].peak_bytes, MEMORY_RESOLUTION_BYTES
                )
            worst = max(ratios, key=ratios.get)
            yield Measurement(
                f"{name} ({subject}): {worst} at {GROWTH} × the size",
                format_costs(large),
                format_costs(usual),
                ratios[worst],
                maximum=MAX_GROWTH,
                unit="×",
            )
            if self.feature.max_publishes:
                pairs = (usual, publish.usual["", "HTTP"]), (large, publish.large["", "HTTP"])
                ours, theirs = max(pairs, key=lambda pair: pair[0]["node"].seconds / pair[1]["node"].seconds)
                yield Measurement(
                    f"{name} ({subject}): CPU time of the node, against a publish",
                    format_costs(ours),
                    format_costs(theirs),
                    ours["node"].seconds / theirs["node"].seconds,
                    maximum=self.feature.max_publishes,
                    unit="×",
                )


def format_costs(costs):
    return "; ".join(
        f"{process} {cost.seconds * 1000:,.1f} ms, {cost.peak_bytes / 2**20:.1f} MiB" for process, cost in costs.items()
    )


def report_failure(name):
    log_progress(f"  {name} has failed:\n{traceback.format_exc(-3)}")
    return Measurement(name, "FAILED: see the log above", "", math.inf, maximum=MAX_GROWTH, unit="×")


def measure_feature(results, subject, publish, rounds):
    """Repeats the feature while one of its figures is beyond its target. Noise does not double a figure."""
    for number in range(rounds):
        if number > 0 and results.feature.max_publishes:
            publish.run_round()
        results.run_round()
        rows = list(results.compare(subject, publish))
        gap = max(row.figure / row.maximum for row in rows)
        if gap <= 1 or (gap > 2 and number > 0):
            break
    return rows


def measure_scene(scene_class, shape, features, directory, options):
    subject, measurements, results = scene_class.describe(shape), [], {}
    size = max(1, scene_class.usual_size // (10 if options.quick else 1))

    def make_scene(size):
        return scene_class(directory / str(size), shape, size, random.Random(f"{options.seed}/{subject}/{size}"))

    try:
        with make_scene(size) as usual, make_scene(GROWTH * size) as large:
            for feature in features:
                try:
                    results[feature.name] = Results(feature, (usual, large))
                    measurements += measure_feature(
                        results[feature.name], subject, results.get("publish"), options.rounds
                    )
                except Exception:
                    measurements.append(report_failure(f"{feature.name} ({subject})"))
    except Exception:
        measurements.append(report_failure(f"the scene ({subject})"))
    shutil.rmtree(directory, ignore_errors=True)
    missed = sum(not measurement.is_met for measurement in measurements)
    log_progress(f"  {subject}, sizes {size:,} and {GROWTH * size:,}: {missed} of {len(measurements)} missed")
    return measurements


def select_features(scene_class, shape, options):
    """Those that --match names, and "publish" if one of them is compared with it."""
    if options.quick and not shape.is_ordinary:
        return []
    features, subject = scene_class.list_features(shape), scene_class.describe(shape)
    chosen = [item for item in features if re.search(options.match or "", f"{item.name} ({subject})")]
    needs_publish = any(item.max_publishes for item in chosen)
    return [item for item in features if item in chosen or (needs_publish and item.name == "publish")]


def measure_growth(directory, options):
    jobs = [
        (scene_class, shape, features)
        for scene_class in SCENES
        for shape in scene_class.shapes
        if (features := select_features(scene_class, shape, options))
    ]
    if not jobs:
        raise SystemExit(f"--match: no feature matches {options.match}")
    with concurrent.futures.ThreadPoolExecutor(CONCURRENT_SCENES) as pool:
        running = [pool.submit(measure_scene, *job, directory / str(n), options) for n, job in enumerate(jobs)]
        return [measurement for job in running for measurement in job.result()]
