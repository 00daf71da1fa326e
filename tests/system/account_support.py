# SPDX-License-Identifier: Apache-2.0
"""Self-service as an application and its users see it: requests, and the mails that they cause."""

import contextlib
import itertools
import re
import uuid

import pytest
from conftest import all_logs, envelope, eventually
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from oathtool import totp_code
from program import run_cli
from test_openapi import check

MAILBOX = {"FLEXI_MAIL_DELIVERY": "mailbox"}  # production refuses mail without it or an SMTP server
ADMIN_TOKEN = "token-of-the-administrator"
PASSWORD, OTHER_PASSWORD = "plum harbour lantern", "velvet orbit cabbage"
LINK = re.compile(r"\S*link_[0-9a-f]{64}\S*")
clients = itertools.count(1)


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def new_address():
    return f"{uuid.uuid4().hex[:12]}@example.com"


def write_key(file, key=None):
    key = key or ec.generate_private_key(ec.SECP256R1())
    encoding, layout = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    file.write_bytes(key.private_bytes(encoding, layout, serialization.NoEncryption()))
    return file


def self_service_settings(folder):
    (folder / "admin.token").write_text(ADMIN_TOKEN)
    return {
        "FLEXI_PRODUCTION": "true",
        "FLEXI_ADMIN_TOKEN_FILE": folder / "admin.token",
        "FLEXI_HTTP_TRUSTED_PROXIES": "127.0.0.1",
        "FLEXI_AUTHENTICATION_TOKEN_KEY_FILE": write_key(folder / "token.pem"),
        "FLEXI_AUTHENTICATION_LINK_URL": "https://app.example.com/account/link",
        "FLEXI_AUTHENTICATION_SIGN_UP": "true",
        "FLEXI_AUTHENTICATION_MAIL_RESPONSE_TIME": "0",
    }


def start_ready(instance):
    with instance.start().client() as client:
        eventually(lambda: client.get("/readyz").is_success, "it is ready")
    return instance


@pytest.fixture(name="visit")
def visit_fixture(make_instance, tmp_path):
    """Starts a server with self-service, and returns a visitor whose `server` it is."""
    base = self_service_settings(tmp_path)
    with contextlib.ExitStack() as stack:

        def start(ip=None, role=None, **settings):
            mailbox = {} if "MAIL_HOST" in settings else MAILBOX
            server = start_ready(make_instance(settings=base | mailbox | settings, role=role))
            visitor = stack.enter_context(contextlib.closing(Visitor(server, ip)))
            visitor.server = server
            return visitor

        yield start


@pytest.fixture(name="store", params=["sqlite", "postgresql"])
def store_fixture(request):
    """The settings that choose the users' database."""
    return {"DSN": request.getfixturevalue("pg_database").dsn} if request.param == "postgresql" else {}


def run_ok(*arguments, **options):
    done = run_cli(*arguments, **options)
    assert done.returncode == 0, done.stderr
    return done


def place_of(visitor):
    """Where its server keeps the users, for `--from` and `--to`."""
    return visitor.server.settings.get("DSN", visitor.server.data_dir)


class Visitor:
    """A client behind a proxy, with an IP address of its own. It checks responses against the OpenAPI document."""

    def __init__(self, instance, ip=None):
        number = next(clients)
        self.ip = ip or f"10.0.{number // 256}.{number % 256}"
        self.http = instance.client(headers={"X-Forwarded-For": self.ip})
        self.admin = instance.client(headers=bearer(ADMIN_TOKEN))
        self.seen_mails = set()

    def close(self):
        self.http.close()
        self.admin.close()

    def request(self, method, path, status, access=None, **body):
        response = self.http.request(method, path, json=body or None, headers=bearer(access) if access else {})
        check(response, method, path)
        answer = envelope(response, status)
        return answer.get("data", answer["message"])

    def post(self, path, status=200, access=None, **body):
        return self.request("post", path, status, access, **body)

    def refusal(self, method, path, status, access=None, **body):
        """The whole body of an error that has a `code`."""
        response = self.http.request(method, path, json=body or None, headers=bearer(access) if access else {})
        # The released schemas of these errors allow any member, so this checks stricter ones.
        documented = {"/account/login": "/account/provider-login", "/me/email": "/me/totp"}.get(path, path)
        check(response, method, re.sub(r"(?<=/identities/).*", "{name}", documented))
        assert response.status_code == status and "x-flexi-token" not in response.headers, response.text
        return response.json()

    def log_in(self, email, password=PASSWORD, status=200, **more):
        return self.post("/account/login", status, email=email, password=password, **more)

    def enrol(self, session):
        """The new session, with its `recovery_codes`, the `secret`, and the code that was `used`."""
        secret = self.post("/me/totp", access=session["access_token"])["totp_secret"]
        otp = totp_code(secret)
        enrolled = self.post("/me/totp/confirm", access=session["access_token"], totp_secret=secret, otp=otp)
        return enrolled | {"secret": secret, "used": otp}

    def set_roles(self, user, *roles):
        envelope(self.admin.put(f"/users/{user['id']}/roles", json={"roles": roles}), 200)

    def log_in_without_session(self, email):
        response = self.http.post("/authenticate", json={"email": email, "password": PASSWORD})
        return {"access_token": response.headers["x-flexi-token"]}

    def refresh(self, session, status=200):
        return self.post("/account/refresh", status, refresh_token=session["refresh_token"])

    def me(self, session, status=200):
        return self.request("get", "/me", status, session["access_token"])

    def add_user(self, email=None, **fields):
        user = {"email": email or new_address(), "password": PASSWORD} | fields
        return envelope(self.admin.post("/users", json=user), 200)["data"]

    def unread_mails(self, email):
        mails = self.admin.get("/mails", params={"limit": 500}).json()["data"]
        return [mail for mail in reversed(mails) if mail["to"] == [email] and mail["id"] not in self.seen_mails]

    def read_mail(self, email, subject):
        def matching():
            return [mail for mail in self.unread_mails(email) if subject in mail["subject"]]

        mail = eventually(matching, f"a mail to {email} about {subject}")[0]
        self.seen_mails.add(mail["id"])
        return self.admin.get(f"/mails/{mail['id']}").json()["data"]

    def read_link(self, email, subject):
        return LINK.search(self.read_mail(email, subject)["plain"])[0]

    def read_token(self, email, subject):
        return re.search(r"link_\w+", self.read_link(email, subject))[0]

    def sign_up_token(self, email, **names):
        self.post("/account/sign-up", email=email, **names)
        return self.read_token(email, "Confirm your e-mail")

    def sign_up(self, email=None):
        return self.post("/account/confirm", token=self.sign_up_token(email or new_address()), password=PASSWORD)

    def reset_token(self, email):
        self.post("/account/forgot-password", email=email)
        return self.read_token(email, "Reset")

    def new_email_token(self, session, email):
        self.post("/me/email", access=session["access_token"], email=email, current_password=PASSWORD)
        return self.read_token(email, "Confirm your new")

    def events(self, **wanted):
        """The audit entries with these fields, oldest first."""
        entries = reversed(all_logs(self.admin, name="account"))
        return [entry["fields"]["event"] for entry in entries if wanted.items() <= entry["fields"].items()]
