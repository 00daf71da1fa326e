# SPDX-License-Identifier: Apache-2.0
name: Long suites
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [headers, tests, release, services, soak, containers, asan, tsan, fuzz]
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --init --shm-size=2g --privileged  # some suites start their own systemd or Docker engine
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the linters need the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/tools
      - run: make test-all ARGS=${{ matrix.part }}
