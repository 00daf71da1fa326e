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
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git make python3
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the linters need the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2  # the tests install MySQL 8.4, MongoDB and the newest servers with it
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: micromamba --version  # fail here, because the tests would only skip those servers
      - run: make test-all ARGS=${{ matrix.part }}
