"""The CPU time and memory of each feature, through each interface. See tests/bench/README.md."""

from features import client_start, growth, rollback_beside_import

MEASUREMENTS = {
    "growth": growth.measure_growth,
    "rollback": rollback_beside_import.measure_rollback,
    "start": client_start.measure_start,
}


def sort_by_gap(measurements):
    """The one that is furthest beyond its target comes first."""
    return sorted(measurements, key=lambda measurement: measurement.figure / measurement.maximum, reverse=True)
