# SPDX-License-Identifier: Apache-2.0
"""Users change their own password, and a new password revokes older tokens."""

import base64
import contextlib
import hashlib
import sqlite3

import jwt
import pytest
from conftest import EXAMPLE_USER, embedded_only, envelope, eventually, stored_hash
from test_accounts import bearer, key_of, log_in, token_of
from test_openapi import check

NEW = "correct horse battery"


@pytest.fixture
def client(own):
    with own.client() as opened:
        yield opened


def change(client, token, current=EXAMPLE_USER["password"], password=NEW):
    return client.post("/me/password", json={"current_password": current, "password": password}, headers=bearer(token))


def is_valid(client, token):
    return {200: True, 401: False}[client.get("/me", headers=bearer(token)).status_code]


def test_a_change_revokes_older_tokens_and_returns_a_new_one(client):
    token = token_of(client)
    envelope(change(client, token, current="wrong"), 403)
    envelope(change(client, token, password="short"), 400)
    assert is_valid(client, token)
    changed = change(client, token)
    envelope(changed, 200)
    check(changed, "post", "/me/password")
    assert not is_valid(client, token) and is_valid(client, changed.headers["x-flexi-token"])
    envelope(log_in(client), 401)
    assert is_valid(client, token_of(client, password=NEW))


def test_a_reset_revokes_them_even_to_the_same_password(own, client):
    token = token_of(client)
    envelope(client.put("/users/1", json={"first_name": "Ada"}), 200)
    assert is_valid(client, token)
    envelope(client.post("/users/1/password", json={"password": NEW}), 200)
    assert not is_valid(client, token)
    token = token_of(client, password=NEW)
    assert own.users("reset-password", "1", stdin=NEW).returncode == 0
    assert not is_valid(client, token)


@pytest.mark.parametrize(
    "own",
    [{"FLEXI_AUTHENTICATION_LOCKOUT_FREE_FAILURES": 2, "FLEXI_AUTHENTICATION_LOCKOUT_FIRST_DELAY": "10m"}],
    indirect=True,
)
def test_guessing_the_current_password_is_delayed(client):
    token = token_of(client)
    assert [change(client, token, current="wrong").status_code for _ in range(4)][::3] == [403, 429]
    envelope(change(client, token), 429)
    envelope(log_in(client), 202)


def write_user(instance, column, value):
    with contextlib.closing(sqlite3.connect(instance.data_dir / "flexiconnect.db", timeout=20)) as database, database:
        database.execute(f"UPDATE users SET {column} = ?", (value,))


@embedded_only("the embedded store's files")
def test_renewing_a_hash_revokes_nothing(own):
    write_user(
        own,
        "password",
        "pbkdf2_sha256$1000$somesalt$"
        + base64.b64encode(hashlib.pbkdf2_hmac("sha256", NEW.encode(), b"somesalt", 1000)).decode(),
    )
    tokens = []
    for algorithm, cost, prefix in (("bcrypt", 4, "$2b$04$"), ("argon2id", 4, "$argon2id$"), ("bcrypt", 5, "$2b$05$")):
        own.terminate()
        own.settings |= {
            "FLEXI_AUTHENTICATION_PASSWORDS_ALGORITHM": algorithm,
            "FLEXI_AUTHENTICATION_PASSWORDS_COST": cost,
        }
        with own.start().client() as client:
            tokens.append(token_of(client, password=NEW))
            eventually(lambda prefix=prefix: stored_hash(own).startswith(prefix), "the hash is renewed")
            assert all(is_valid(client, token) for token in tokens)


@embedded_only("the embedded store's files")
def test_a_token_of_the_previous_release_lasts_until_a_reset(own, client):
    write_user(own, "updated_at", 0)
    token = jwt.encode(
        {"iss": "flexiconnect", "sub": "1", "email": EXAMPLE_USER["email"], "iat": 1000, "exp": 2**33}, key_of(own)
    )
    assert is_valid(client, token)
    envelope(client.post("/users/1/password", json={"password": NEW}), 200)
    assert not is_valid(client, token)
