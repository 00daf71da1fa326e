// SPDX-License-Identifier: Apache-2.0
#include "apps/config/settings.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <set>

namespace flexi::apps {
namespace {

TEST(Settings, TheDefaultsAreValid) {
  for (auto& problem : Settings().validate()) ADD_FAILURE() << problem.path << ": " << problem.message;
}

TEST(Settings, EveryNameIsUniqueAndDescribed) {
  std::set<std::string> flags, variables;
  const auto settings = runtime::list_settings([](runtime::OptionVisitor& v) { Settings().describe(v); });
  EXPECT_GT(settings.size(), 50u);
  for (auto& setting : settings) {
    EXPECT_TRUE(flags.insert(setting.flag).second) << setting.flag;
    EXPECT_TRUE(variables.insert(setting.env).second) << setting.env;
    EXPECT_FALSE(setting.doc.empty()) << setting.key;
    const bool is_number = !setting.value.empty() && std::isdigit(static_cast<unsigned char>(setting.value.front())) && setting.value.find('.') == std::string::npos;
    if (is_number) EXPECT_FALSE(setting.allowed.empty()) << setting.key << " has no bounds";
  }
}

TEST(Settings, WhatMostPeopleNeedFitsOnTwoPages) {
  const auto settings = runtime::list_settings([](runtime::OptionVisitor& v) { Settings().describe(v); });
  const auto everyday = std::count_if(settings.begin(), settings.end(), [](auto& setting) { return setting.audience == runtime::kEveryday; });
  EXPECT_GE(everyday, 35);
  EXPECT_LE(everyday, 50);
}

TEST(Settings, CommasOfTheEnvironmentStandBetweenAddressesAndBetweenHosts) {
  std::vector<std::string> urls{"kafka://one:9092", "two:9092/orders", "file:a.jsonl", "cron:0", "30 7 * * *", "mailto:a@example.com"};
  join_hosts(urls);
  EXPECT_EQ(urls, (std::vector<std::string>{"kafka://one:9092,two:9092/orders", "file:a.jsonl", "cron:0,30 7 * * *", "mailto:a@example.com"}));
}

TEST(Settings, APathIsNeverPartOfTheAddressBeforeIt) {
  for (const char* first : {"a.xlsx", "file:a.jsonl", "file:a?format=csv", "postgres://db/shop/orders", "s3://lake/a.csv"})
    for (const char* path : {"b.csv", "b.xlsx", "./b", "out/"}) {
      std::vector<std::string> urls{first, path};
      join_hosts(urls);
      EXPECT_EQ(urls, (std::vector<std::string>{first, path}));
    }
}

TEST(Settings, AStopEndsBeforeDockerKills) {
  EXPECT_LE(Settings().stop_grace + std::chrono::seconds(2), std::chrono::seconds(10)) << "what has to close after the grace needs a moment, too";
}

std::string problems_of(const runtime::Problems& problems) {
  std::string all;
  for (auto& problem : problems) all += problem.path + ": " + problem.message + "\n";
  return all;
}

TEST(Settings, InAContainerAServiceHasTheContractsPorts) {
  for (auto& role : all_roles()) {
    const auto settings = Settings::of({role.command}, Profile::container);
    EXPECT_EQ(settings.http.listen, "0.0.0.0:80") << role.command;
    EXPECT_EQ(settings.grpc.listen, role.grpc.empty() ? "" : "0.0.0.0:50001") << role.command;
    EXPECT_EQ(settings.rpc.listen, role.rpc.empty() ? "" : "0.0.0.0:5001") << role.command;
    EXPECT_EQ(settings.local_url(), "http://127.0.0.1:80") << "what healthcheck asks";
    EXPECT_FALSE(settings.wants_example_user()) << role.command;
  }
}

TEST(Settings, OnAHostNoTwoServicesMeet) {
  std::set<std::string> taken;
  for (auto& role : all_roles())
    for (auto& address : {role.http, role.grpc, role.rpc})
      if (!role.command.empty() && !address.empty()) EXPECT_TRUE(taken.insert(address).second) << role.command << " " << address;
}

TEST(Settings, InAContainerTheOthersHaveTheContractsNames) {
  const auto broker = Settings::of(Role::broker, Profile::container);
  EXPECT_EQ(broker.peers.services.at("authentication"), (std::vector<std::string>{"http://authentication-service:80", "grpc://authentication-service:50001", "rpc://authentication-service:5001"}));
  EXPECT_EQ(broker.peers.services.at("logger"), (std::vector<std::string>{"http://logger-service:80", "grpc://logger-service:50001", "rpc://logger-service:5001"}));
  EXPECT_EQ(broker.peers.services.at("mail"), (std::vector<std::string>{"http://mail-service:80", "grpc://mail-service:50001", "rpc://mail-service:5001"}));
  EXPECT_EQ(broker.amqp.url, "amqp://guest:guest@rabbitmq");
  EXPECT_EQ(Settings::of(Role::listener, Profile::container).amqp.url, broker.amqp.url);
  EXPECT_EQ(Settings::of(Role{"logger"}, Profile::container).mongo.uri, "mongodb://admin:password@mongo:27017");
  EXPECT_EQ(Settings::of(Role{"mail"}, Profile::container).smtp.host, "mailhog");
  EXPECT_EQ(Settings::of(Role{"mail"}).smtp.host, "") << "on a host nobody is known";
  EXPECT_FALSE(Settings::of(Role::all_in_one, Profile::container).has_rabbitmq()) << "everything in one process needs no others";
}

/// The process's environment is what a service is configured by.
class Environment {
 public:
  explicit Environment(const std::vector<std::pair<const char*, const char*>>& variables) {
    for (char** entry = ::environ; *entry; ++entry) before_.emplace_back(*entry);
    ::clearenv();  // that of the test run names servers
    for (auto& [name, value] : variables) ::setenv(name, value, 1);
  }
  ~Environment() {
    ::clearenv();
    for (auto& entry : before_) ::setenv(entry.substr(0, entry.find('=')).c_str(), entry.substr(entry.find('=') + 1).c_str(), 1);
  }
  Environment(const Environment&) = delete;

 private:
  std::vector<std::string> before_;
};

TEST(Settings, TheProfileChangesDefaultsAndNothingElse) {
  Environment environment({{"FLEXI_PROFILE", "container"}, {"FLEXI_GRPC_LISTEN", "127.0.0.1:1"}, {"FLEXI_PEERS_MAIL", "http://elsewhere:1"}});
  const auto loaded = load_settings(Role::broker, "", {{"http-listen", "127.0.0.1:2"}});
  EXPECT_EQ(problems_of(loaded.problems), "");
  EXPECT_EQ(loaded.settings.http.listen, "127.0.0.1:2");
  EXPECT_EQ(loaded.settings.grpc.listen, "127.0.0.1:1");
  EXPECT_EQ(loaded.settings.rpc.listen, "0.0.0.0:5001");
  EXPECT_EQ(loaded.settings.peers.services.at("mail"), std::vector<std::string>{"http://elsewhere:1"});
  EXPECT_EQ(loaded.settings.peers.services.at("logger").front(), "http://logger-service:80");
  const auto text = runtime::print_config([copy = loaded.settings](runtime::OptionVisitor& v) mutable { copy.describe(v); });
  EXPECT_NE(text.find("\nprofile = \"container\"\n"), std::string::npos);

  const auto wrong = load_settings(Role::broker, "", {{"profile", "pod"}});
  EXPECT_NE(problems_of(wrong.problems).find("profile: must be host or container"), std::string::npos);
}

TEST(Settings, AWrongValueIsNamedWithItsPlace) {
  Environment environment({{"FLEXI_HTTP_MAX_CONNECTIONS", "0"}, {"FLEXI_LOG_LEVEL", "loud"}});
  EXPECT_EQ(problems_of(load_settings(Role::all_in_one, "", {{"http-idle-timeout", "1ms"}}).problems),
            "log_level: must be debug, info, warning or error, not \"loud\" (FLEXI_LOG_LEVEL)\n"
            "http.max_connections: must be 1 to 1000000, not 0 (FLEXI_HTTP_MAX_CONNECTIONS)\n"
            "http.idle_timeout: must be 20ms to 1d, not 1ms (--http-idle-timeout)\n");
}

TEST(Settings, ActionsGoAsTheBrokerSaysOfAllUnlessTheySayOtherwise) {
  Environment environment({{"FLEXI_BROKER_CUSTOM_ACK", "accepted"}, {"FLEXI_BROKER_CUSTOM_IDEMPOTENT", "true"}, {"FLEXI_ACTIONS_RESIZE_URL", "http://localhost:9000"},
                           {"FLEXI_ACTIONS_COUNT_URL", "http://localhost:9001"}, {"FLEXI_ACTIONS_COUNT_ACK", "stored"}});
  const auto loaded = load_settings(Role::all_in_one, "", {});
  EXPECT_EQ(problems_of(loaded.problems), "");
  EXPECT_EQ(loaded.settings.actions.at("resize").route.ack, "accepted");
  EXPECT_TRUE(loaded.settings.actions.at("resize").route.idempotent);
  EXPECT_EQ(loaded.settings.actions.at("count").route.ack, "stored");
}

TEST(Settings, TheContractsVariablesAreWeakerThanOurs) {
  {
    Environment environment({{"AMQP_URI", "amqp://theirs"}, {"MAIL_HOST", "mail.example.com"}, {"MAIL_PORT", "25"}, {"MAIL_USERNAME", "me"}, {"MAIL_PASSWORD", "secret"},
                             {"MAIL_ENCRYPTION", "tls"}, {"MAIL_DOMAIN", "example.com"}, {"FROM_NAME", "Me"}, {"FROM_ADDRESS", "me@example.com"}, {"BROKER_URL", "http://broker.example.com"}});
    const auto settings = load_settings(Role::all_in_one, "", {}).settings;
    EXPECT_EQ(settings.amqp.url, "amqp://theirs");
    EXPECT_EQ(settings.smtp.host, "mail.example.com");
    EXPECT_EQ(settings.smtp.port, 25);
    EXPECT_EQ(settings.smtp.username, "me");
    EXPECT_EQ(settings.smtp.password, "secret");
    EXPECT_EQ(settings.smtp.encryption, "tls");
    EXPECT_EQ(settings.mail.domain, "example.com");
    EXPECT_EQ(settings.mail.from_name, "Me");
    EXPECT_EQ(settings.mail.from_address, "me@example.com");
    EXPECT_EQ(settings.front_end.broker_url, "http://broker.example.com");
  }
  Environment environment({{"AMQP_URI", "amqp://theirs"}, {"FLEXI_AMQP_URL", "amqp://ours"}, {"MAIL_HOST", "theirs"}, {"FLEXI_SMTP_HOST", "ours"}});
  const auto settings = load_settings(Role::all_in_one, "", {}).settings;
  EXPECT_EQ(settings.amqp.url, "amqp://ours");
  EXPECT_EQ(settings.smtp.host, "ours");
}

TEST(Settings, AListeningAddressWithoutItsPortIsTheServicesOwn) {
  const auto listen = [](Role role, const char* variable, const char* value, const char* profile = "host") {
    Environment environment({{variable, value}, {"FLEXI_PROFILE", profile}, {"FLEXI_STORAGE", "embedded"}});
    const auto loaded = load_settings(role, "", {});
    EXPECT_EQ(problems_of(loaded.problems), "") << value;
    return variable == std::string("FLEXI_HTTP_LISTEN") ? loaded.settings.http.listen : loaded.settings.grpc.listen;
  };
  EXPECT_EQ(listen(Role::all_in_one, "FLEXI_HTTP_LISTEN", "localhost"), "localhost:8080");
  EXPECT_EQ(listen(Role{"logger"}, "FLEXI_HTTP_LISTEN", "0.0.0.0"), "0.0.0.0:8083");
  EXPECT_EQ(listen(Role{"logger"}, "FLEXI_HTTP_LISTEN", "[::1]"), "[::1]:8083");
  EXPECT_EQ(listen(Role{"logger"}, "FLEXI_HTTP_LISTEN", "localhost", "container"), "localhost:80");
  EXPECT_EQ(listen(Role{"logger"}, "FLEXI_HTTP_LISTEN", "9000"), "127.0.0.1:9000");
  EXPECT_EQ(listen(Role{"logger"}, "FLEXI_GRPC_LISTEN", "localhost"), "localhost:50083");
  EXPECT_EQ(listen(Role::all_in_one, "FLEXI_HTTP_LISTEN", "[::]:7"), "[::]:7");
}

TEST(Settings, WordsAreReadInAnyCase) {
  Environment environment({{"FLEXI_LOG_LEVEL", "INFO"}, {"FLEXI_PROFILE", "Container"}, {"MAIL_ENCRYPTION", "STARTTLS"}, {"FLEXI_EXAMPLE_USER", "No"}, {"FLEXI_MAIL_DELIVERY", "Auto"}});
  const auto loaded = load_settings(Role::all_in_one, "", {});
  EXPECT_EQ(problems_of(loaded.problems), "");
  EXPECT_EQ(loaded.settings.http.listen, "0.0.0.0:80");
  EXPECT_EQ(loaded.settings.smtp.encryption, "tls");
}

TEST(Settings, AServiceAloneNamesWhatItLacks) {
  const auto of = [](Role role) { return problems_of(Settings::of(role).validate()); };
  EXPECT_EQ(of(Role{"authentication"}), "storage: the authentication service alone has no database: name a PostgreSQL with postgres.dsn (DSN); or set \"embedded\" to store its data in data_dir\n");
  EXPECT_EQ(of(Role{"logger"}), "storage: the logger service alone has no database: name a MongoDB with mongo.uri (MONGO_URI); or set \"embedded\" to store its data in data_dir\n");
  EXPECT_EQ(of(Role{"mail"}), "storage: the mail service alone has no SMTP server: name one with smtp.host (MAIL_HOST); or set \"embedded\" to store its data in data_dir\n");
  EXPECT_NE(of(Role::listener).find("amqp.url: is missing"), std::string::npos);
  for (auto role : {Role::broker, Role::front_end, Role::all_in_one}) EXPECT_EQ(of(role), "");
  for (auto role : {Role{"logger"}, Role{"mail"}, Role::broker, Role::listener, Role::front_end})
    EXPECT_EQ(problems_of(Settings::of(role, Profile::container).validate()), "") << "the contract's names of containers are enough";
  Environment environment({{"DSN", "host=localhost dbname=users"}, {"MONGO_URI", "mongodb://localhost"}, {"MAIL_HOST", "localhost"}});
  for (auto role : {Role{"authentication"}, Role{"logger"}, Role{"mail"}}) {
    const auto loaded = load_settings(role, "", {});
    EXPECT_EQ(problems_of(loaded.problems), "");
  }
}

/// Servers for everything, and an action, so that every setting counts.
std::vector<std::pair<const char*, const char*>> with_everything() {
  return {{"AMQP_URI", "amqp://localhost"}, {"MONGO_URI", "mongodb://localhost"}, {"DSN", "host=localhost"}, {"MAIL_HOST", "localhost"}, {"FLEXI_ACTIONS_RESIZE_URL", "http://localhost:9000"}};
}

std::vector<runtime::SettingInfo> all_settings() {
  Environment environment(with_everything());
  auto settings = load_settings(Role::all_in_one, "", {}).settings;
  return runtime::list_settings([&](runtime::OptionVisitor& v) { settings.describe(v); });
}

TEST(Settings, NoneIsWrongForBeingEmptyAsComposeLeavesIt) {
  const std::set<std::string> servers{"amqp.url", "mongo.uri", "postgres.dsn", "smtp.host", "actions.resize.url"};
  const auto settings = all_settings();
  for (bool with_servers : {true, false}) {
    auto variables = with_everything();
    for (auto& setting : settings)
      if (!with_servers || !servers.contains(setting.key)) variables.emplace_back(setting.env.c_str(), "");
    for (auto* name : {"MAIL_PORT", "MAIL_USERNAME", "MAIL_PASSWORD", "MAIL_ENCRYPTION", "MAIL_DOMAIN", "FROM_NAME", "FROM_ADDRESS", "BROKER_URL"}) variables.emplace_back(name, "");
    Environment environment(variables);
    const auto loaded = load_settings(Role::all_in_one, "", {});
    EXPECT_EQ(problems_of(loaded.problems), "");
    EXPECT_EQ(loaded.settings.has_rabbitmq() && loaded.settings.has_postgres() && loaded.settings.actions.contains("resize"), with_servers);
  }
}

TEST(Settings, EmptyStaysAValueWhereItWasOne) {
  {
    Environment environment({{"FLEXI_HTTP_LISTEN", ""}, {"FLEXI_DATA_DIR", ""}, {"FLEXI_THREADS", ""}, {"FLEXI_GRPC_LISTEN", ""}, {"FLEXI_RPC_LISTEN", ""}, {"MAIL_ENCRYPTION", ""}});
    const auto loaded = load_settings(Role::all_in_one, "", {});
    EXPECT_EQ(problems_of(loaded.problems), "");
    EXPECT_EQ(loaded.settings.http.listen, "127.0.0.1:8080");
    EXPECT_EQ(loaded.settings.data_dir, "./flexiconnect-data");
    EXPECT_EQ(loaded.settings.grpc.listen, "") << "none";
    EXPECT_EQ(loaded.settings.rpc.listen, "") << "none";
    EXPECT_EQ(loaded.settings.smtp.encryption, "");
  }
  // As the stack files of Swarm and Kubernetes have it: the broker never calls the mail service itself.
  Environment environment({{"FLEXI_PROFILE", "container"}, {"FLEXI_PEERS_MAIL", ""}});
  const auto loaded = load_settings(Role::broker, "", {});
  EXPECT_EQ(problems_of(loaded.problems), "");
  EXPECT_TRUE(loaded.settings.peers.services.at("mail").empty());
  EXPECT_FALSE(loaded.settings.peers.services.at("logger").empty());
}

TEST(Settings, NothingIsRemovedOrForgottenByANumberWhoseUnitIsMissing) {
  std::set<std::string> found;
  for (auto& setting : all_settings()) {
    const auto has = [&](const char* word) { return setting.key.find(word) != std::string::npos; };
    if (!has("retention") && !has("remember") && !has("keep_ids") && !has("ttl")) continue;
    found.insert(setting.key);
    Environment environment({{setting.env.c_str(), "30"}, {"FLEXI_ACTIONS_RESIZE_TO", "file:out"}});
    EXPECT_NE(problems_of(load_settings(Role::all_in_one, "", {}).problems).find(setting.env + ": must have a unit: 30"), std::string::npos) << setting.key;
  }
  EXPECT_EQ(found, (std::set<std::string>{"idempotency.ttl", "logs.retention_age", "logs.retention_max_bytes", "mailbox.remember_removed", "mailbox.retention_age", "mailbox.retention_max_bytes", "mongo.retention",
                                          "queue.keep_ids", "sent_mails.remember", "actions.resize.retention", "actions.resize.retention_max_bytes", "actions.resize.hook_refused_retention"}));
}

TEST(Settings, ANumberTakenForMillisecondsIsAWarning) {
  Environment environment({{"FLEXI_LOGS_RETENTION_AGE", "2592000000"}});
  const auto loaded = load_settings(Role::all_in_one, "", {});
  EXPECT_EQ(problems_of(loaded.problems), "");
  ASSERT_EQ(loaded.settings.warnings.size(), 1u);
  EXPECT_EQ(loaded.settings.warnings.front().path, "FLEXI_LOGS_RETENTION_AGE");
}

TEST(Settings, AnEndpointThatNobodyCouldConnectToIsAProblem) {
  for (auto* endpoint : {"http://logger:99999", "http://logger/path", "grpc://logger:0", "rpc://logger:x", "http://", "ftp://logger"}) {
    Settings settings;
    settings.peers.services.at("logger") = {endpoint};
    const auto problems = problems_of(settings.validate());
    EXPECT_EQ(problems.find("peers.logger: "), 0u) << endpoint;
    EXPECT_NE(problems.find(endpoint), std::string::npos) << problems;
  }
  Settings settings;
  settings.peers.services.at("logger") = {"http://logger/", "grpcs://a,b:1", "rpc://[::1]"};
  EXPECT_EQ(problems_of(settings.validate()), "");
}

TEST(Settings, TwoListenersNeedTwoAddresses) {
  Settings settings;
  settings.http.listen = "127.0.0.1:9000";
  for (auto* listen : {"127.0.0.1:9000", "localhost:9000", "0.0.0.0:9000"}) {
    settings.grpc.listen = listen;
    EXPECT_NE(problems_of(settings.validate()).find("grpc.listen: " + std::string(listen) + " is already used by http.listen"), std::string::npos) << listen;
  }
  for (auto* listen : {"127.0.0.1:9001", "127.0.0.2:9000", ""}) {
    settings.grpc.listen = listen;
    EXPECT_EQ(problems_of(settings.validate()), "") << listen;
  }
  settings.http.listen = settings.grpc.listen = settings.rpc.listen = "127.0.0.1:0";
  EXPECT_EQ(problems_of(settings.validate()), "") << "each gets a free port";
}

TEST(Settings, FilesThatAreNamedMustBeThere) {
  Settings settings;
  EXPECT_EQ(problems_of(settings.check_files()), "");
  settings.admin_token_file = settings.smtp.ca_file = settings.grpc.key_file = "/no/such/file";
  EXPECT_EQ(problems_of(settings.check_files()), "admin_token_file: can't read /no/such/file\ngrpc.key_file: can't read /no/such/file\n")
      << "that of an SMTP server only where there is one";
  settings.smtp.host = "mail.example.com";
  settings.admin_token_file = settings.grpc.key_file = "";
  EXPECT_EQ(problems_of(settings.check_files()), "smtp.ca_file: can't read /no/such/file\n");
  settings.smtp.ca_file = "/etc/passwd";
  EXPECT_NE(problems_of(settings.check_files()).find("smtp.ca_file: /etc/passwd is not a PEM file"), std::string::npos);
  const auto marked = testing::TempDir() + "marked-" + std::to_string(::getpid()) + ".pem";
  std::ofstream(marked) << "\xEF\xBB\xBF-----BEGIN CERTIFICATE-----\n";
  settings.smtp.ca_file = marked;
  EXPECT_NE(problems_of(settings.check_files()).find("begins with a byte-order mark"), std::string::npos) << "OpenSSL would skip its first certificate";
  std::remove(marked.c_str());
}

TEST(Settings, WhatTheBrokerAcceptsItsWaysMustCarry) {
  const auto paths = [](const Settings& settings) {
    std::vector<std::string> all;
    for (auto& problem : settings.validate()) all.push_back(problem.path);
    return all;
  };
  Settings settings;
  settings.broker.max_payload_bytes = 8 << 20;
  EXPECT_EQ(paths(settings), std::vector<std::string>{"broker.max_payload_bytes"});
  settings.rpc_client.max_request_bytes = 8 << 20;
  EXPECT_EQ(paths(settings), std::vector<std::string>{});
  settings.amqp.url = "amqp://localhost";
  EXPECT_EQ(paths(settings), std::vector<std::string>{"broker.max_payload_bytes"});
}

TEST(Settings, TheExampleUserStaysOnLoopback) {
  Settings settings;
  for (auto* listen : {"127.0.0.1:8080", "localhost:0", "[::1]:80", "127.5.0.1:1"}) {
    settings.http.listen = listen;
    EXPECT_TRUE(settings.wants_example_user()) << listen;
  }
  for (auto* listen : {"0.0.0.0:8080", "[::]:8080", "192.0.2.7:80"}) {
    settings.http.listen = listen;
    EXPECT_FALSE(settings.wants_example_user()) << listen;
  }
  settings.example_user = "yes";
  EXPECT_TRUE(settings.wants_example_user());
}

TEST(Settings, ATokenThatIsAlwaysWantedMustBeThere) {
  Settings settings;
  settings.admin_token_always = true;
  ASSERT_EQ(settings.validate().size(), 1u);
  EXPECT_EQ(settings.validate().front().path, "admin_token_always");
  settings.admin_token_file = "token";
  EXPECT_TRUE(settings.validate().empty());
}

TEST(Settings, ClientsFindTheServerOfTheSameSettings) {
  Settings settings;
  for (auto [listen, url] : {std::pair{"127.0.0.1:9000", "http://127.0.0.1:9000"}, {"0.0.0.0:80", "http://127.0.0.1:80"}, {"[::]:80", "http://[::1]:80"},
                             {"192.0.2.7:80", "http://192.0.2.7:80"}, {"127.0.0.1:0", "http://127.0.0.1:8080"}, {"nonsense", "http://127.0.0.1:8080"}}) {
    settings.http.listen = listen;
    EXPECT_EQ(settings.local_url(), url) << listen;
  }
}

}  // namespace
}  // namespace flexi::apps
