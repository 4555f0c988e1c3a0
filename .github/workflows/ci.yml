name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  all-tests:
    name: Node.js ${{ matrix.node }}, ${{ matrix.tests }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24]
        tests:
          - --project=!operators --shard=1/3
          - --project=!operators --shard=2/3
          - --project=!operators --shard=3/3
        # The searches of real operators wait in real time, so they run on one version only.
        include:
          - node: 20
            tests: --project=operators
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
          cache-dependency-path: |
            package-lock.json
            .ci/tools/package-lock.json
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.tests }}

  fresh-clone:
    name: npm test, ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      - run: npm test
        env:
          # A test whose tool is missing is then skipped.
          CI: 'false'
