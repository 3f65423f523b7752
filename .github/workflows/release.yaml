name: Release to edge

on:
  push:
    branches: [main]

permissions:
  contents: read

# In the order of the commits.
concurrency: release

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  release:
    needs: test
    strategy:
      # One after the other, since both upload the image.
      max-parallel: 1
      matrix:
        ubuntu: ["22.04", "24.04"]
    runs-on: ubuntu-${{ matrix.ubuntu }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: make pack BASE=ubuntu@${{ matrix.ubuntu }}
      - run: make release CHANNEL=latest/edge
        env:
          CHARMCRAFT_AUTH: ${{ secrets.CHARMCRAFT_AUTH }}
