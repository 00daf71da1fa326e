# SPDX-License-Identifier: Apache-2.0
name: Tools
description: Installs the compilers and interpreters that are newer than Debian's
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2  # the tests also install MySQL 8.4, MongoDB and the newest servers with it
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        generate-run-shell: false
        post-cleanup: none
    - shell: bash
      run: |
        tools/toolchain /opt/toolchain
        micromamba create --quiet --yes --prefix /opt/python --override-channels --channel conda-forge "python=$(cat .python-version)"
        ln --symbolic /opt/python/bin/python3 "/opt/python/bin/python$(cat .python-version)" /opt/toolchain/bin
        echo /opt/toolchain/bin >> "$GITHUB_PATH"
    - uses: actions/setup-go@v6
      with:
        go-version-file: tests/go/go.mod
        cache: false
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
