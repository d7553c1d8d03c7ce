"""The minimum number of faults that each test injects. One run of all tests injects at least 200: many errors show only
in few schedules, so a test must not be shortened without adding faults to another."""

FAULTS = {
    "a node alone": 10,
    "crashes": 64,
    "crashes of any number": 21,
    "cuts": 48,
    "a slow network": 16,
    "partial faults": 24,
    "partial faults of any number": 12,
    "everything": 52,
    "leaders die": 12,
    "a rolling restart": 6,
}
assert sum(FAULTS.values()) >= 200
