# The suites that take too long for each commit. They also run on request, before a release: docs/developers/releasing.md.
name: Long suites

on:
  schedule:
    - cron: "17 2 * * 1" # Monday, 02:17 UTC
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        include:
          # Packages are built on Debian 12, for hosts of both releases.
          - { release: 12, command: script/test --deploy 12 }
          - { release: 12, command: script/test --deploy 13 }
          - { release: 12, command: script/test --drill }
          - { release: 12, command: script/test --kubernetes }
          - { release: 13, command: script/test --fresh 12 }
          - { release: 13, command: script/test --fresh 13 }
          - { release: 12, command: script/test --under-load }
          - { release: 12, command: script/test tsan }
          - { release: 12, command: script/soak }
          - { release: 12, command: script/lint --all }
    uses: ./.github/workflows/debian.yml
    with:
      release: ${{ matrix.release }}
      command: ${{ matrix.command }}
