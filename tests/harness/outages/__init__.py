"""The replays of tests/outages."""
