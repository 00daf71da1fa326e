# SPDX-License-Identifier: Apache-2.0
"""Which libraries below src/ depend on which. It reads the CMake files, so it needs no build folder."""

import collections
import re
from pathlib import Path

COMMAND = re.compile(r"\b(flexi_library|target_link_libraries)\((flexi_\w+)([^)]*)\)")


def includes_of(file: Path) -> list[str]:
    text = file.read_text(errors="replace") if file.is_file() else ""
    return [f"src/{name}" for name in re.findall(r'^#include "(.+)"', text, re.M)]


class LinkGraph:
    def __init__(self, root: Path) -> None:
        self.folders: dict[str, str] = {}  # by library
        self.owners: dict[str, str] = {}  # the library of each source
        self.users: dict[str, set[str]] = collections.defaultdict(set)
        for file in root.glob("src/**/CMakeLists.txt"):
            self.read(file.read_text(), str(file.parent.relative_to(root)))
        # Code in a header needs no link.
        for source, library in self.owners.items():
            for header in includes_of(root / source) + includes_of((root / source).with_suffix(".hpp")):
                for used in self.libraries_of(header):
                    self.users[used].add(library)

    def read(self, text: str, folder: str) -> None:
        for command, library, arguments in COMMAND.findall(re.sub("#.*", "", text)):
            if command == "flexi_library":
                self.folders[library] = folder
            for word in arguments.split():
                if word.endswith(".cpp"):
                    self.owners[f"{folder}/{word}"] = library
                elif word.startswith("flexi_"):
                    self.users[word].add(library)

    def libraries_of(self, path: str) -> set[str]:
        """The library of a source and its header. Any other file belongs to all libraries of the nearest folder."""
        if owner := self.owners.get(path.replace(".hpp", ".cpp")):
            return {owner}
        for parent in map(str, Path(path).parents):
            if found := {library for library, folder in self.folders.items() if folder == parent}:
                return found
        return set()

    def affected_folders(self, path: str) -> set[str]:
        """Those of the file's library and of all that depend on it, except for src/apps, which links everything."""
        found = self.libraries_of(path)
        pending = list(found)
        while pending:
            for user in self.users[pending.pop()] - found:
                if not self.folders.get(user, "src/apps/").startswith("src/apps/"):
                    found.add(user)
                    pending.append(user)
        return {self.folders[library] for library in found}
