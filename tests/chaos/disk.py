# SPDX-License-Identifier: Apache-2.0
"""A folder that can lose power. It keeps only what POSIX promises: each file's content and each folder's entries as of
their last sync.

sync_recorder.cpp records the syncs. Reordered writes within a file and damaged sectors are not simulated."""

import pathlib
import shutil
import sys

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("system", "endpoints")]

from program import BINARY  # noqa: E402

RECORDER = BINARY.parent / "libsync_recorder.so"
PAGE_BYTES = 4096  # the kernel writes back whole pages


class Disk:
    """`root` starts empty. The power can be cut once. Disks in the same folder have the same settings."""

    def __init__(self, folder, name="disk"):
        assert RECORDER.exists(), f"{RECORDER} is missing: build the target sync_recorder"
        self.root, self.records = folder / name, folder / "synced"
        self.root.mkdir(parents=True)
        self.records.mkdir(exist_ok=True)

    def settings(self, kill_before="", kill_after="", path="*"):
        """The environment of a process that uses this disk, and that is killed before or after its nth sync of a
        matching path."""
        return {
            "LD_PRELOAD": RECORDER,
            "SYNC_RECORDS": self.records,
            "SYNC_KILL_PATH": path,
            "SYNC_KILL_BEFORE": kill_before,
            "SYNC_KILL_AFTER": kill_after,
        }

    def cut_power(self, torn=False):
        """Call it after the process has ended. With `torn`, the pages in the first half of each unsynced append
        survive."""
        inode = self.root.stat().st_ino
        shutil.rmtree(self.root)
        self.restore_folder(self.root, inode, torn)

    def synced(self, inode):
        record = self.records / str(inode)
        return record.read_bytes() if record.exists() else b""

    def restore_folder(self, folder, folder_inode, torn):
        folder.mkdir(mode=0o700)
        for line in self.synced(folder_inode).decode().splitlines():
            inode, kind, name = line.split(" ", 2)
            if kind == "d":
                self.restore_folder(folder / name, inode, torn)
                continue
            (folder / name).hardlink_to(self.records / f"{inode}.link")
            synced, written = self.synced(inode), (folder / name).read_bytes()
            end = max(len(synced), (len(synced) + len(written)) // 2 // PAGE_BYTES * PAGE_BYTES)
            (folder / name).write_bytes(written[:end] if torn and written.startswith(synced) else synced)
