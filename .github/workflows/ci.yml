# The short and CI tiers on both releases of Debian. Sanitizers and clang-tidy on all sources need builds, and so jobs, of their own.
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
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: Debian 12, image: "debian:12", command: .ci/run }
          - { name: Debian 13, image: "debian:13", command: .ci/run }
          - { name: README on Debian 13, image: "debian:13", command: tests/fresh/readme_commands }
          - { name: Public clients, image: "debian:12", command: script/test clients }
          - { name: ASan and UBSan, image: "debian:12", command: script/test asan }
          - { name: TSan, image: "debian:12", command: script/test tsan }
          - { name: clang-tidy, image: "debian:12", command: script/test tidy }
    uses: ./.github/workflows/container.yml
    with:
      image: ${{ matrix.image }}
      command: ${{ matrix.command }}
