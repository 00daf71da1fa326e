# SPDX-License-Identifier: Apache-2.0
"""Masks of every table, fake values and their key, and the plan of a masked mirror."""

import json

import pytest
from change_support import logical_server, shop  # noqa: F401, I001  first: it extends the import path
from mirror_support import mirror  # noqa: F401
from mirroring import run
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from test_mirror_steps import sha, sqlite

KEY, FINGERPRINT = "an example key only", "aabde2b01ef79c5f"
EMAILS = "--mask=*.email=fake_email()"
SHOP = [
    "CREATE TABLE users (email varchar(20) PRIMARY KEY, nick varchar(9) UNIQUE, home_phone text, address_id int)",
    "CREATE TABLE orders (id int PRIMARY KEY, email varchar(20), note text, "
    "FOREIGN KEY (email) REFERENCES users (email) ON UPDATE CASCADE ON DELETE CASCADE)",
    "CREATE TABLE plain (id int PRIMARY KEY)",
    "INSERT INTO users VALUES ('ana@real.org', 'a', '030 123456', 1), ('eva@real.org', 'e', NULL, 2)",
    "INSERT INTO orders VALUES (1, 'ana@real.org', ''), (2, 'eva@real.org', ''), (3, NULL, '')",
    "INSERT INTO plain VALUES (1)",
]
JOINED = "SELECT id FROM orders JOIN users USING (email) WHERE email LIKE '%@example.com' ORDER BY id"


class Staging:
    def __init__(self, folder):
        self.folder = folder
        self.change(*SHOP)

    def change(self, *statements):
        sqlite(self.folder / "shop.db", *statements)

    def read(self, query):
        return sqlite(self.folder / "out.db", query)

    def command(self, name, *flags, key=KEY, status=0):
        done = run(self.folder, name, "shop.db", "out.db", *flags, status=status, FLEXI_MASK_KEY=key)
        return done.stdout + done.stderr

    def drain(self, *flags, **options):
        return self.command("mirror", "--drain", *flags, **options)

    def has_real_values(self):
        return any(b"@real" in file.read_bytes().lower() for file in self.folder.glob("out.db*"))


@pytest.fixture
def staging(tmp_path):
    return Staging(tmp_path)


def test_a_mask_of_every_table_keeps_references_and_covers_new_tables(staging):
    assert "warning" not in staging.drain(EMAILS)
    assert staging.read(JOINED) == [(1,), (2,)]
    staging.change("CREATE TABLE backup AS SELECT email, address_id FROM users", "DELETE FROM users WHERE nick = 'a'")
    staging.drain()
    assert staging.read(JOINED) == [(2,)] and len(staging.read("SELECT * FROM backup")) == 2
    staging.command("verify")
    assert "real values of *.email" in staging.drain("--mask=users.email=fake_email()", "--snapshot=users", status=1)
    staging.change("ALTER TABLE orders RENAME email TO contact")
    assert "renamed" in staging.drain(status=1)
    assert not staging.has_real_values()


def test_a_tables_own_rules_win_and_read_the_real_values(staging):
    own = ["--mask=users.email=sha256($.email)", "--mask=orders.note=sha256($.email)"]
    staging.drain("--mask=*.email='x'", *own, "--where=orders:$.email LIKE 'ana%'")
    staging.change("DELETE FROM users WHERE nick = 'e'")
    staging.drain()
    assert staging.read("SELECT email FROM users") == [(sha("ana@real.org"),)]
    assert staging.read("SELECT * FROM orders") == [(1, "x", sha("ana@real.org"))]
    staging.command("verify")


def test_another_key_stops_the_mirror_and_only_its_fingerprint_is_stored(staging, tmp_path):
    staging.drain(EMAILS)
    stored = b"".join(file.read_bytes() for file in tmp_path.rglob("*") if file.is_file())
    assert f"key {FINGERPRINT}\n".encode() in stored and KEY.encode() not in stored
    staging.change("INSERT INTO orders VALUES (4, 'ana@real.org', '')")
    assert "FLEXI_MASK_KEY is not the key" in staging.drain(key=KEY.upper(), status=1)
    assert staging.read("SELECT count(*) FROM orders") == [(3,)]
    for flags, key in (([], KEY), (["--restart"], KEY.upper())):
        staging.drain(*flags, key=key)
        assert staging.read(JOINED) == [(1,), (2,), (4,)]


def test_masks_that_cannot_work_copy_nothing(staging, tmp_path):
    assert "FLEXI_MASK_KEY is not set" in staging.drain(EMAILS, key="", status=1)
    staging.change("ALTER TABLE plain ADD EMail text")
    for flag, advice in {
        EMAILS: "plain.EMail, which is spelt in another case",
        "--mask=*.notes=1": "did you mean note?",
        "--mask=*.note=$.id": "only its own column",
        "--where=*:true": "only masks take *",
    }.items():
        assert advice in staging.drain(flag, status=1), flag
    assert not (tmp_path / "out.db").exists()
    assert "users.nick is in a unique index" in staging.drain("--mask=users.nick=fake_name()", status=1)


def test_a_generated_column_does_not_reveal_a_mask_of_every_table(staging):
    staging.change("ALTER TABLE orders ADD shouted text AS (upper(email))")
    assert "shouted" in staging.drain(EMAILS, status=1)
    assert not staging.has_real_values()


def test_a_failing_mask_prints_no_value(staging):
    flags = ["--mask=*.email=number($.email)"]
    for said in (staging.drain(*flags, status=1), staging.command("verify", *flags, status=3)):
        assert "*** is not a number" in said and "@real" not in said


def test_the_plan_names_masked_and_personal_columns(staging):
    staging.change("ALTER TABLE plain ADD clientIP text", "ALTER TABLE plain ADD description text")
    plan = json.loads(staging.command("mirror", "--dry-run", "--json", EMAILS))
    assert plan["masked"] == ["orders.email", "users.email"]
    assert plan["unmasked_personal"] == ["plain.clientIP", "users.home_phone"]
    said = staging.command("mirror", "--dry-run", "--strict", "--mask=users.nick=hmac_sha256($.nick, '${K}')", status=1)
    assert "Masked:\n  users.nick\n" in said and "personal:\n  orders.email\n" in said and "mask-key-literal" in said


def check_server(folder, source, target, *addresses):
    source("; ".join(SHOP))
    drain = ["mirror", *addresses, "--drain", "--no-wait", "--data-dir=data"]
    assert "unique index" in run(folder, *drain, "--mask=*.nick=fake_name()", status=1, FLEXI_MASK_KEY=KEY).stderr
    masks = [EMAILS, "--mask=*.nick=fake_name() || ' ' || fake_token()", "--mask=*.home_phone=fake_phone()"]
    run(folder, *drain, *masks, "--restart", FLEXI_MASK_KEY=KEY)
    source("UPDATE users SET email = 'new@real.org' WHERE nick = 'a'; DELETE FROM users WHERE nick = 'e'")
    run(folder, *drain, FLEXI_MASK_KEY=KEY)
    assert [int(row[0]) for row in target(JOINED)] == [1]
    run(folder, "verify", *addresses, "--data-dir=data", FLEXI_MASK_KEY=KEY)


def test_between_postgres_databases(mirror, tmp_path):
    check_server(tmp_path, mirror.source.sql, mirror.target.sql, mirror.source_url, mirror.target_url)


@pytest.mark.extended
def test_mysql_cascades_reach_masked_references(binlog_server, tmp_path):
    source, target = MysqlDatabase(binlog_server), MysqlDatabase(binlog_server)
    check_server(tmp_path, source.sql, target.sql, source.url(), target.url())
