name: Scheduled

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

env:
  # The lab builds its images from Debian's packages; see lab/README.md.
  LAB_DEBIAN_MIRROR: ${{ vars.LAB_DEBIAN_MIRROR }}

# Run as root, because Ubuntu restricts unprivileged user namespaces.
jobs:
  audit:
    name: Known vulnerabilities
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make audit

  long:
    name: Long tests
    runs-on: ubuntu-26.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [core, features, components]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make long PART=${{ matrix.part }} IMAGE=upstream-source

  faults:
    name: Random faults
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-faults SEED=${{ github.run_number }} IMAGE=upstream-source

  mixed:
    name: Operator commands under faults
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # Two of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-mixed SEED=${{ github.run_number }} IMAGE=upstream-source

  pitr:
    name: Random faults with continuous backup
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make chaos-pitr IMAGE=upstream-source

  quorum:
    name: Random faults with WAIT
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        without: ["", "1"]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-quorum SEED=${{ github.run_number }} OFF=${{ matrix.without }} IMAGE=upstream-source
