name: Release to edge

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

# Publish one tag at a time.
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
    runs-on: ubuntu-26.04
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # Some of the images come from conda-forge.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      # Run as root, because Ubuntu restricts unprivileged user namespaces.
      - run: sudo --preserve-env=LAB_DEBIAN_MIRROR make release-check PARTS=${{ matrix.part }} IMAGE=upstream-source

  pack:
    needs: test
    strategy:
      matrix:
        # The platforms of charmcraft.yaml. Each runner has the base's Python and C library.
        runner: [ubuntu-26.04, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make pack
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: charm-${{ matrix.runner }}
          path: "*.charm"
          if-no-files-found: error

  release:
    needs: [check, pack]
    # charmcraft copies the image with skopeo 1.6 or newer.
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          pattern: charm-*
          merge-multiple: true
      - run: make release CHANNEL=latest/edge
        env:
          CHARMCRAFT_AUTH: ${{ secrets.CHARMCRAFT_AUTH }}
