# SPDX-License-Identifier: Apache-2.0
# Builds the packages of a tag, and attaches them to a draft release. This workflow has not yet run on GitHub.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    container: buildpack-deps:${{ matrix.debian }}-scm # with git
    timeout-minutes: 90
    strategy:
      matrix:
        debian: [bookworm, trixie]
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The version of a package has the number of commits.
      - uses: mamba-org/setup-micromamba@v3 # for vagrant/toolchain
        with:
          init-shell: none
      - run: node/package/release build "$GITHUB_REF_NAME" build/packages
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.debian }}
          path: build/packages
          if-no-files-found: error
  draft:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v8
        with:
          path: build/packages
          merge-multiple: true
      - run: node/package/release checksum build/packages
      - run: node/package/release draft "$GITHUB_REF_NAME" build/packages
        env:
          GH_TOKEN: ${{ github.token }}
