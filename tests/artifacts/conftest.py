from harness.artifacts.playground import home, start_playground  # noqa: F401 (fixtures)
