# Runs one command of this repository in a new container. The other workflows call it.
name: Container

on:
  workflow_call:
    inputs:
      image:
        description: Image of a system with apt
        type: string
        default: debian:12
      architecture:
        description: Architecture of the runner, amd64 or arm64
        type: string
        default: amd64
      command:
        description: Shell command, run as root in the clone
        type: string
        required: true
      keep:
        description: Directory that becomes the artifact "kept-ARCHITECTURE"
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    runs-on: ${{ inputs.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 300
    container:
      image: ${{ inputs.image }}
      # --privileged: tests create namespaces, mounts and firewall rules.
      # --init: tests kill servers and wait until their child processes are gone, so process 1 must reap these.
      # --tmpfs: script/test uses /dev/shm if it has 4 GiB and permits programs. Docker's has 64 MiB and does not.
      # --volume: the hosts of tests/deployment are overlays, which cannot be stored on the container's own overlay.
      # --sysctl: tests listen on ::1.
      options: --sysctl net.ipv6.conf.all.disable_ipv6=0 --privileged --init --tmpfs /dev/shm:rw,exec,size=8g --volume /var/tmp
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 1G
    steps:
      # Without git, the checkout is an archive without history. A cache is found only with the compression that saved
      # it, so zstd is installed first. The clone belongs to the user of the runner, not to root.
      - name: Install git
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends git ca-certificates zstd bzip2
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # script/lint compares with an older commit to find the new files

      # With it, script/bootstrap installs the toolchains, Helm and Kubernetes, which Debian does not have.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none

      - name: Restore the compiler's cache
        uses: actions/cache/restore@v5
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ inputs.image }}-${{ inputs.architecture }}-${{ inputs.command }}-${{ github.sha }}
          restore-keys: ccache-${{ inputs.image }}-${{ inputs.architecture }}-${{ inputs.command }}-

      - name: ${{ inputs.command }}
        env:
          COMMAND: ${{ inputs.command }}
        run: bash -c "$COMMAND"

      - if: ${{ inputs.keep }}
        uses: actions/upload-artifact@v5
        with:
          name: kept-${{ inputs.architecture }}
          path: ${{ inputs.keep }}
          if-no-files-found: error

      - name: Save the compiler's cache
        if: ${{ !cancelled() && github.event_name == 'push' && github.ref_type == 'branch' }}
        uses: actions/cache/save@v5
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ inputs.image }}-${{ inputs.architecture }}-${{ inputs.command }}-${{ github.sha }}
