# Lint, the suites that a change concerns, and the public clients, on both supported releases of Debian.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.command }} on Debian ${{ matrix.release }}
    strategy:
      fail-fast: false
      matrix:
        release: [12, 13]
        command: [.ci/run, script/test --clients]
    uses: ./.github/workflows/debian.yml
    with:
      release: ${{ matrix.release }}
      command: ${{ matrix.command }}
