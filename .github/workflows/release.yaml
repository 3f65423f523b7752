name: Release to edge

on:
  push:
    branches: [main]

permissions:
  contents: read

# Publish one commit at a time, in order.
concurrency: release

env:
  # If it is not set, the name is that in metadata.yaml.
  CHARM_NAME: ${{ vars.CHARM_NAME }}

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  check:
    name: Release check
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        part:
          - race
          - simulation
          - workloads
          - volumes
          - failover
          - backups
          - upgrades
          - security
          - standby
          - clients
          - monitoring
          - faults-1
          - faults-2
          - faults-3
          - faults-5
          - soak-mixed
          - soak-quorum
    env:
      # The lab builds its images from Debian's packages; see lab/README.md.
      LAB_DEBIAN_MIRROR: ${{ vars.LAB_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-python@v6
      # Run as root, because Ubuntu restricts unprivileged user namespaces.
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make release-check PARTS=${{ matrix.part }} IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  pack:
    needs: test
    strategy:
      matrix:
        # The platforms of charmcraft.yaml.
        base: [ubuntu@22.04, ubuntu@24.04]
        architecture: [amd64, arm64]
        include:
          - { base: ubuntu@22.04, python: "3.10" }
          - { base: ubuntu@24.04, python: "3.12" }
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    # pip chooses wheels for the runner's C library. `make pack` fails if the base's is too old for one.
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      # The version of .python-version.
      - uses: actions/setup-python@v6
      - run: make pack BASE=${{ matrix.base }}
      - uses: actions/upload-artifact@v4
        with:
          name: charm-${{ matrix.base }}-${{ matrix.architecture }}
          path: "*.charm"
          if-no-files-found: error

  release:
    needs: [check, pack]
    # charmcraft copies the image with skopeo 1.6 or newer.
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          pattern: charm-*
          merge-multiple: true
      - uses: actions/setup-python@v6
      - run: make release CHANNEL=latest/edge
        env:
          CHARMCRAFT_AUTH: ${{ secrets.CHARMCRAFT_AUTH }}
