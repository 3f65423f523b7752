name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: Lint, types and unit tests
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_wrapper: false
      - run: make check
      - run: make unit UNIT=tests/unit/test_terraform.py

  lab:
    name: Functional and lab tests
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    env:
      # The lab builds its images from Debian's packages; see lab/README.md.
      LAB_DEBIAN_MIRROR: ${{ vars.LAB_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The number of commits chooses the slice.
          fetch-depth: 0
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      # Run as root, because Ubuntu restricts unprivileged user namespaces.
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make test extended newest long-slice IMAGE=upstream-source

  integration:
    name: Integration tests on MicroK8s
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        juju: [3.6/stable, 4.0/stable]
        args: ["", --trust]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make controller JUJU=${{ matrix.juju }}
      - run: make integration ARGS=${{ matrix.args }}

  # The job above tests the file of `make pack`, which is released. Charmhub's review asks for this command.
  charmcraft:
    name: Integration tests with charmcraft test
    runs-on: ubuntu-26.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: canonical/setup-lxd@8c6a87bfb56aa48f3fb9b830baa18562d8bfd4ee # v1
        with:
          channel: 5.21/stable
      - run: make charmcraft-test
