# SPDX-License-Identifier: Apache-2.0
"""Checks the manual that `make install`, the archive and the Debian package contain."""

import pathlib
import re

RELATIVE_LINK = re.compile(r"\]\(([^)\s#:]+)[)#]")


def check_links(manual: pathlib.Path) -> None:
    links = [(page, link) for page in manual.rglob("*.md") for link in RELATIVE_LINK.findall(page.read_text())]
    assert (manual / "README.md", "examples/README.md") in links
    dead = [f"{page.relative_to(manual)}: {link}" for page, link in links if not (page.parent / link).exists()]
    assert not dead, f"install their targets in cmake/Install.cmake, or remove these links: {dead}"
