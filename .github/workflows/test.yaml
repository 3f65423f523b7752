name: Test

on:
  pull_request:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: Lint, types and unit tests
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: hashicorp/setup-terraform@v3
        with:
          terraform_wrapper: false
      - uses: actions/setup-python@v6
      - run: make check
      - run: make unit UNIT=tests/unit/test_terraform.py

  lab:
    name: Functional and lab tests
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      # The lab builds its images from Debian's packages; see lab/README.md.
      LAB_DEBIAN_MIRROR: ${{ vars.LAB_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The number of commits chooses the slice.
          fetch-depth: 0
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-python@v6
      # Run as root, because Ubuntu restricts unprivileged user namespaces.
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make test extended newest long-slice IMAGE=upstream-source PYTHON=${{ env.pythonLocation }}/bin/python

  integration:
    name: Integration tests on MicroK8s
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - { juju: 3.6/stable, tls-files: "yes" }
          - { juju: 3.6/stable, tls-files: "yes", args: --trust }
          # See docs/how-to/deploy.md#resources-on-juju-40.
          - { juju: 4.0/stable, tls-files: "no" }
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
      - run: make controller JUJU=${{ matrix.juju }}
      - run: make integration TLS_FILES=${{ matrix.tls-files }} ARGS=${{ matrix.args }}
