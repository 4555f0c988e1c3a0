name: Soak

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    name: ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # Every part of test/soak/main.ts, except `real-api`, `real-controllers` and `real-cluster`, which need real Kubernetes servers.
        parts:
          - test-files
          - operators
          - determinism,clone,peers,packages,data-dir
          - schedules,differential,model-check
          - faults
          - recovery
          - convergence,machine-models
          - fuzz,causes,pictures
          - oracle
          - model-oracle
          - idle-time,idle-week,state-growth
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: |
            package-lock.json
            .ci/tools/package-lock.json
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run soak --only ${{ matrix.parts }}
