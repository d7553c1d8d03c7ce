from harness.deploy.playground import home, start_playground  # noqa: F401 (fixtures)
