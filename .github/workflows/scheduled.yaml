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
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
      - run: make audit

  long:
    name: Long tests
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [core, features, components]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-python@v6
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make long PART=${{ matrix.part }} IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  faults:
    name: Random faults
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-faults SEED=${{ github.run_number }} IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  mixed:
    name: Operator commands under faults
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Two of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-python@v6
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-mixed SEED=${{ github.run_number }} IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  pitr:
    name: Random faults with continuous backup
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make chaos-pitr IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  quorum:
    name: Random faults with WAIT
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        without: ["", "1"]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make soak-quorum SEED=${{ github.run_number }} OFF=${{ matrix.without }} IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python
