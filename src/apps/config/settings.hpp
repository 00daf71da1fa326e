// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "apps/config/network_transports.hpp"
#include "apps/config/role.hpp"
#include "core/diagnostics.hpp"
#include "drivers/amqp/options.hpp"
#include "drivers/smtp/options.hpp"
#include "mailers/mailbox/mailbox.hpp"
#include "mailers/smtp/smtp_mailer.hpp"
#include "queues/embedded/queue_options.hpp"
#include "queues/spool/spool_options.hpp"
#include "runtime/config/config.hpp"
#include "runtime/net/tls.hpp"
#include "runtime/net/tls_options.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "services/alerts/alert_options.hpp"
#include "services/authentication/authentication_options.hpp"
#include "services/broker/custom_action_options.hpp"
#include "services/broker/make_broker.hpp"
#include "services/frontend/frontend.hpp"
#include "services/lab/plan.hpp"
#include "services/logger/logger_service.hpp"
#include "services/mail/mail_service.hpp"
#include "stores/journal/postgres_journal.hpp"
#include "stores/mongo/log_store.hpp"
#include "stores/postgres/settings.hpp"
#include "stores/sqlite/idempotency_store.hpp"
#include "stores/sqlite/log_store.hpp"
#include "stores/sqlite/published_store.hpp"
#include "stores/sqlite/sent_mails.hpp"

namespace flexi::apps {

/// Where the services are that don't run in this process: "http://host:port" and the like, one of each transport.
struct PeerOptions {
  /// The contract's host names and ports.
  explicit PeerOptions(Profile profile = Profile::host);

  std::map<std::string_view, std::vector<std::string>> services;  ///< by name
  std::vector<std::string> order{"http", "grpc", "rpc"};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const;
};

template <class... Each>
struct DatabaseList : Each... {
  void each_database(auto&& visit) { (visit(static_cast<Each&>(*this)), ...); }
  void each_database(auto&& visit) const { (visit(static_cast<const Each&>(*this)), ...); }
};

/// The only list of databases on servers of their own, each with its settings: one that is not here does not exist.
using Databases = DatabaseList<stores::postgres::PostgresSettings, stores::mongo::MongoSettings>;

/// Every setting of the program: each component's own Options, under one name.
struct Settings : NetworkTransports, Databases {
  Role role = Role::all_in_one;                  ///< the command's, not a setting of the user's
  runtime::Problems warnings{};                  ///< no setting either: what was read, and may be meant otherwise
  std::string profile = "host";
  std::string data_dir = "./flexiconnect-data";
  std::string storage = "auto";
  bool production = false;
  bool production_is_set = false;  ///< not a setting: `production` was given, whether true or false
  std::string admin_token_file{};
  bool admin_token_always = false;
  std::string example_user = "auto";
  std::int64_t threads = 0;
  std::string log_level = "info";
  std::string log_format = "auto";
  std::vector<std::string> silence_warnings{};
  std::chrono::milliseconds stop_grace{8'000};

  PeerOptions peers{};
  runtime::net::TlsOptions tls{};
  drivers::amqp::AmqpOptions amqp{};
  queues::spool::SpoolOptions spool{};
  services::broker::BrokerOptions broker{};
  services::broker::CustomActions actions{};  ///< the user's own, by name
  services::authentication::AuthenticationOptions authentication{};
  services::logger::LoggerOptions logger{};
  stores::sqlite::LogStoreOptions logs{};
  stores::sqlite::IdempotencyStoreOptions idempotency{};
  stores::sqlite::PublishedStoreOptions published{};
  services::mail::MailOptions mail{};
  mailers::mailbox::MailboxOptions mailbox{};
  mailers::smtp::SmtpOptions smtp{};
  drivers::smtp::ServerOptions smtp_server{};
  stores::sqlite::SentMailsOptions sent_mails{};
  queues::embedded::QueueOptions queue{};
  stores::journal::JournalOptions journal{};
  services::frontend::FrontEndOptions front_end{};
  services::lab::LabOptions lab{};
  services::alerts::AlertOptions alerts{};

  /// The defaults of a role: its listening addresses, its data folder, and where it finds the others.
  static Settings of(Role role, Profile profile = Profile::host);
  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const;
  /// What only this machine can tell: whether the files that the settings name can be read and hold what they must.
  runtime::Problems check_files() const;

  // For validated settings.
  /// Reports `warnings`, and whatever else may be a mistake.
  void diagnose(const core::Diagnostics& diagnostics) const;
  runtime::LogLevel level() const;
  runtime::LogFormat format() const;
  bool listens_on_loopback() const;
  /// `production = false` was written, which opens the server.
  bool is_development() const { return production_is_set && !production; }
  /// Administration needs a credential on this machine too.
  bool always_needs_admin_token() const { return !is_development() || admin_token_always; }
  /// Callers on this machine need the same credentials as others.
  bool distrusts_loopback() const { return production || admin_token_always; }
  /// What this process keeps in databases of other servers, whose settings name them, and not in its data folder.
  stores::Kept elsewhere() const;
  /// Each of these databases, with what it keeps.
  void each_elsewhere(auto&& visit) const {
    auto left = mails_go_by_smtp() ? ~0U : ~stores::kSentMails;
    each_database([&](auto& database) {
      const auto kept = database.url().empty() ? 0 : database.kKind.keeps & left;
      left &= ~kept;
      if (kept) visit(database, kept);
    });
  }
  /// What a service of its own needs and has no setting for, in words; empty: nothing.
  std::string missing_destination() const;
  /// Something of this process's lies in its data folder.
  bool embeds() const;
  bool has_postgres() const { return !postgres.dsn.empty(); }
  /// Messages go through RabbitMQ, not through the embedded queue.
  bool has_rabbitmq() const { return !amqp.url.empty(); }
  bool has_shared_journal() const { return !journal.url.empty(); }
  /// RabbitMQ's queues hold the messages of flows, in place of a journal.
  bool flows_use_rabbitmq() const { return has_rabbitmq() && !has_shared_journal(); }
  /// Mails are sent, not caught.
  bool mails_go_by_smtp() const { return mail.delivery == "smtp" || (mail.delivery == "auto" && smtp.configured()); }
  /// In production, the mailbox takes mails only if it was chosen.
  bool refuses_mail() const { return production && traits_of(role).runs("mail") && mail.delivery == "auto" && !mails_go_by_smtp(); }
  /// The transports of the network that this process listens on.
  std::vector<core::Via> listening() const;
  /// What a transport's listener shows, and of whom it wants a certificate; it serves plain text where it has none itself. A transport's own
  /// settings come before those of [tls].
  runtime::net::TlsFiles tls_served(core::Via via) const;
  /// What calls by a transport show, and whom they believe.
  runtime::net::TlsFiles tls_called(core::Via via) const;
  /// Where a client on this machine reaches the server, whatever else is valid; the default address where only the server knows its port.
  std::string local_url() const;
  bool wants_example_user() const { return example_user == "yes" || (example_user == "auto" && listens_on_loopback()); }
};

struct LoadedSettings {
  Settings settings;
  runtime::Problems problems;  ///< empty: the settings are valid
};

/// Defaults (the role's, as the profile has them), then the file, the environment, the flags.
/// @param config_file empty: FLEXI_CONFIG, else ./flexiconnect.toml where it exists
LoadedSettings load_settings(Role role, const std::string& config_file, std::vector<std::pair<std::string, std::string>> flags);

}  // namespace flexi::apps
