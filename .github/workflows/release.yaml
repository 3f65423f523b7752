name: Release to edge

on:
  push:
    branches: [main]

permissions:
  contents: read

# Publish one commit at a time, in order.
concurrency: release

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  pack:
    needs: test
    strategy:
      matrix:
        ubuntu: ["22.04", "24.04"]
    # Pack on the target base, because pip chooses wheels for the machine's C library.
    runs-on: ubuntu-${{ matrix.ubuntu }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: make pack BASE=ubuntu@${{ matrix.ubuntu }}
      - uses: actions/upload-artifact@v4
        with:
          name: charm-${{ matrix.ubuntu }}
          path: redis-k8s_*.charm
          if-no-files-found: error

  release:
    needs: pack
    # charmcraft copies the image with skopeo 1.6 or newer, which Ubuntu 22.04 lacks.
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
      - run: make release CHANNEL=latest/edge
        env:
          CHARMCRAFT_AUTH: ${{ secrets.CHARMCRAFT_AUTH }}
