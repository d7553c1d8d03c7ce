# The release tier, and the stress tier in parts that each fit into a job. CI has the sanitizers and clang-tidy.
name: Long tests

on:
  schedule:
    - cron: "17 2 * * 1" # Monday, 02:17 UTC
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.selection }}
    strategy:
      fail-fast: false
      matrix:
        selection:
          - --release
          - --stress cluster integration containers kubernetes
          - soak
          - simulation
          - under-load
          - deployment-13
          - kubernetes-ipv6
          - fresh
          - performance
    uses: ./.github/workflows/container.yml
    with:
      # Packages are built on Debian 12, for hosts of both releases.
      image: ${{ matrix.selection == 'fresh' && 'debian:13' || 'debian:12' }}
      command: script/test ${{ matrix.selection }}
