# SPDX-License-Identifier: Apache-2.0
"""Two MongoDB databases, and the copy between them."""

import contextlib
import subprocess
import uuid

import bson
import pytest
from bson.raw_bson import RawBSONDocument
from change_support import MirrorCopy, Pair
from program import BINARY, clean_environment

RAW = bson.CodecOptions(document_class=RawBSONDocument)


class MongoPair(Pair):
    def __init__(self, client, server_url, folder):
        self.client, self.server_url, self.folder = client, server_url, folder
        self.source, self.mirror = (client[f"{role}{uuid.uuid4().hex[:8]}"] for role in ("source", "mirror"))
        self.origin, self.to = (
            self.url(self.source, "changes=*&exclude=skipped*"),
            self.url(self.mirror, "apply=changes&create=yes"),
        )

    def url(self, database, query="", collection=""):
        options = ["authSource=admin" if "@" in self.server_url else "", query]
        return f"{self.server_url}{database.name}{collection and '/'}{collection}?{'&'.join(filter(None, options))}".rstrip(
            "?"
        )

    def use_one_collection(self):
        """The addresses that version 0.2.0 takes too."""
        self.origin, self.to = self.url(self.source, collection="t"), self.url(self.mirror, "apply=changes")

    def running(self, *flags):
        (self.folder / "copy.log").unlink(missing_ok=True)
        retries = {"FLEXI_QUEUE_RETRY_DELAY": "100ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"}
        return contextlib.closing(MirrorCopy(self.folder, self.origin, self.to, *flags, settings=retries))

    def command(self, *words, status=0):
        done = subprocess.run(
            [BINARY, *words], cwd=self.folder, env=clean_environment({}), capture_output=True, text=True, timeout=90
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr

    def rows(self, database):
        """The bytes of the documents of each collection that has some."""
        names = [
            name
            for name in database.list_collection_names(filter={"type": "collection"})
            if not name.startswith(("system.", "flexiconnect_", "skipped"))
        ]
        return {
            name: found
            for name in names
            if (found := sorted(each.raw for each in database.get_collection(name, RAW).find()))
        }


@pytest.fixture
def databases(mongo, tmp_path):
    return MongoPair(mongo.client, mongo.server.url, tmp_path)
