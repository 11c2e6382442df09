# SPDX-License-Identifier: Apache-2.0
# Runs the stages that need no test host; .ci/run has all of them. This workflow has not yet run on GitHub.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm-scm # Debian 12, with git
    timeout-minutes: 90
    strategy:
      matrix:
        stages: ["format,tidy,unit,sim", lint, "build --optimised"]
    env:
      SF_WERROR: "ON"
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The linter reads the history.
      - uses: mamba-org/setup-micromamba@v3 # for vagrant/toolchain
        with:
          init-shell: none
      - run: tests/run --no-skips --only ${{ matrix.stages }}
