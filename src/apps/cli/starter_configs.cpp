// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/starter_configs.hpp"

namespace flexi::apps::cli {

namespace {

// A line that starts with "#" and no space is a setting. The tests also check each file with those enabled.

constexpr const char* kFlowStarter = R"toml(# A flow reads messages, applies steps, and delivers the results. Try it:
#   echo '{"id": 1, "total": 250}' >> inbox/orders.jsonl
#   flexiconnect flows

[actions.orders]
# `flexiconnect connectors` lists the kinds of sources and destinations.
from  = [{ name = "inbox", url = "file:inbox/*.jsonl?follow=yes" }]
steps = ["where $.total > 100"]
to    = [{ name = "large", url = "file:large-orders.jsonl" }]
)toml";

constexpr const char* kBackendIntroduction =
    R"toml(# An application's backend: logins, logs, mail, and a service of your own.
# Add a user, and a key for the application:
#   flexiconnect users add you@example.com --create
#   flexiconnect keys add app --actions log,mail,orders
)toml";

constexpr const char* kProductionIntroduction =
    R"toml(# A server that other machines can reach. Give each program a key:
#   flexiconnect keys add app --actions log,mail --create
#   flexiconnect access
)toml";

constexpr const char* kClosedAccess = R"toml(
# Callers need an API key, and commands and the page need the token in this file.
production       = true
admin_token_file = "admin.token"
example_user     = "no"

[http]
# Put a proxy with TLS in front of this address, and list it in trusted_proxies.
listen = "127.0.0.1:8080"
)toml";

constexpr const char* kProductionServices = R"toml(
[logs]
retention_age = "90d"  # without a limit, entries are kept until the disk is full

# Mails are refused until you name a server, or set mail.delivery = "mailbox".
#[smtp]
#host       = "smtp.example.com"
#port       = 587
#encryption = "tls"
#username   = "app@example.com"  # the password goes into the variable FLEXI_SMTP_PASSWORD
#[mail]
#from_address = "app@example.com"

# Who is told about outages and dead letters.
#[alerts]
#to = ["mailto:ops@example.com"]
)toml";

constexpr const char* kAccounts = R"toml(
[authentication]
token_key_file = "token.pem"
sign_up        = true  # anyone can create an account, and then call `orders`
link_url       = "http://localhost:8080/account/link"  # use your public address
lockout.failures_per_client = 100  # failed logins from one IP address in 15 minutes
)toml";

constexpr const char* kOwnService = R"toml(
# Users and keys call your service by posting {"action": "orders", "orders": {}} to /handle.
[actions.orders]
url     = "http://127.0.0.1:9000/orders"
callers = ["users", "keys"]
)toml";

constexpr const char* kWebhookIntroduction =
    "# Stores each webhook that arrives at /hooks/events as a row of a table.\n";

constexpr const char* kWebhookAction = R"toml(
[actions.events]
# How the sender signs: github, stripe, slack or standard. Give the sender the
# secret in this file, or replace it with the sender's.
hook             = "github"
hook_secret_file = "hook.secret"
# Each field becomes a column. This step keeps only the fields that it names.
#steps = ["select $.action, $.repository.full_name as repository"]
# For PostgreSQL: postgres://app:${DB_PASSWORD}@localhost/shop/events?create=yes
to = [{ name = "table", url = "sqlite:events.db?table=events&create=yes" }]
)toml";

constexpr const char* kFilesStarter = R"toml(# Loads every CSV file that appears in inbox/ into a table. Try it:
#   printf 'id,name,total\n1,Ada,250\n' > inbox/orders.csv
# A single load or export needs no server:
#   flexiconnect copy 'shop.db?query=SELECT name, total FROM orders' totals.csv

[actions.load]
from = [{ name = "inbox", url = "file:inbox/*.csv?format=csv&follow=yes" }]
# create=yes creates the table, and upsert=id replaces the row with the same id.
# For PostgreSQL: postgres://app:${DB_PASSWORD}@localhost/shop/orders?create=yes&upsert=id
to = [{ name = "table", url = "sqlite:shop.db?table=orders&create=yes&upsert=id" }]

# Once the table exists, this appends each row with a higher id to a file.
#[actions.export]
#from = [{ name = "table", url = "sqlite:shop.db?table=orders&cursor=id" }]
#to   = [{ name = "file", url = "file:orders.jsonl" }]
)toml";

constexpr const char* kSyncStarter = R"toml(# Makes the tables of a warehouse equal to those of a database. Try it:
#   printf 'id,name,total\n1,Ada,250\n' > orders.csv && flexiconnect sync orders.csv shop.db --key id
#   flexiconnect sync shop

[actions.shop]
sync = true
# For PostgreSQL: postgres://reader:${DB_PASSWORD}@localhost/shop
from    = ["shop.db"]
to      = ["warehouse.db"]
timeout = "2h"
# Read only the rows that have changed. `--cursor none` also finds deleted ones.
#cursor = ["updated_at"]
#exclude = ["sessions"]
# fake_email() needs a secret in FLEXI_MASK_KEY.
#masks = ["users.email=fake_email()"]
# A server would run the job each night. It needs none if your scheduler runs it.
#schedule = "15 2 * * *"

# Steps for one table.
#[actions.shop.tables.orders]
#steps = ["remove $.name"]

# A table that is the result of a query. With one, the job has only the tables
# of these sections, unless you add include = ["*"] above.
#[actions.shop.tables.totals]
#query = "SELECT name, sum(total) AS total FROM orders GROUP BY name"
)toml";

constexpr const char* kMirrorStarter =
    R"toml(# Copies all tables from MySQL to PostgreSQL, and then follows their changes.
# Put in your own addresses. Write a password as app:${DB_PASSWORD}@, which
# reads that variable. Then check both servers, and later watch the tables:
#   flexiconnect check-config --connect
#   flexiconnect flows

[actions.shop]
# changes=* selects every table; &exclude=audit_* would leave some out.
from = [{ name = "old", url = "mysql://app@localhost/shop?changes=*" }]
# The database must exist. create=yes creates its tables.
to = [{ name = "new", url = "postgres://app@localhost/shop?apply=changes&create=yes" }]
)toml";

constexpr const char* kLogsStarter = R"toml(# Collects logs, which you can search on the page or with `tail`. Try it:
#   echo 'level=error msg="payment failed" status=502' >> logs/app.log
#   flexiconnect tail --field 'status>=500'

[actions.app]
# To keep a stack trace in one entry, add &multiline=yes to the address.
from = [
  { name = "files", url = "file:logs/*.log?follow=yes" },
  #{ name = "syslog", url = "syslog://127.0.0.1:5514" },
  #{ name = "otlp", url = "otlp://127.0.0.1:4318" },
]
# log: splits JSON and logfmt lines into fields. Other formats need a `parse` step.
to = ["log:"]
# The log has every line, so the flow need not keep a second copy.
retention = "0"

[logs]
# The oldest entries are deleted beyond either limit.
retention_age       = "30d"
retention_max_bytes = "10GiB"
)toml";

}  // namespace

const std::vector<StarterConfig>& starter_configs() {
  static const std::string kClosed = kClosedAccess;
  static const std::vector<StarterConfig> kAll{
      {"flow", "a first flow from files to a file", kFlowStarter, {}, "inbox"},
      {"backend",
       "logins, logs and mail for an application",
       kBackendIntroduction + kClosed + kAccounts + kOwnService + kProductionServices,
       {"admin.token"},
       {},
       "token.pem"},
      {"webhooks",
       "webhooks to a table",
       kWebhookIntroduction + kClosed + kWebhookAction,
       {"admin.token", "hook.secret"}},
      {"files", "files to and from a database", kFilesStarter, {}, "inbox"},
      {.job = "sync", .summary = "a nightly load of a warehouse", .text = kSyncStarter, .command = "sync shop"},
      {"mirror", "moving from MySQL to PostgreSQL", kMirrorStarter},
      {"logs", "searchable logs", kLogsStarter, {}, "logs"},
      {"production",
       "a server that requires API keys",
       kProductionIntroduction + kClosed + kProductionServices,
       {"admin.token"}}};
  return kAll;
}

}  // namespace flexi::apps::cli
