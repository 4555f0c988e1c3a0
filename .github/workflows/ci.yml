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
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        stage:
          - fresh
          - static
          - real-time
          - e2e --shard=1/2
          - e2e --shard=2/2
          - integration --shard=1/3
          - integration --shard=2/3
          - integration --shard=3/3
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
      - run: .ci/run ${{ matrix.stage }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: reports-${{ strategy.job-index }}
          path: .ci/reports
          include-hidden-files: true
          if-no-files-found: ignore

  fresh-clone:
    name: npm test, ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm test
      - run: npx orrery init ../my-tests
      # These integration tests depend on the platform's paths, encodings and shells.
      - run: npm test -- input/config.test common/encoding.test input/manifests.test input/untrusted.test commands/completion.test
