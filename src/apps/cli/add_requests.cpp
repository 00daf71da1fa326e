// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/commands.hpp"
#include "core/request.hpp"
#include "core/timestamp.hpp"
#include "runtime/text/moment.hpp"

namespace flexi::apps::cli {

namespace {

constexpr std::chrono::seconds kSecond(1);

void add_send(Commands& commands) {
  auto& options = commands.keep<SendOptions>();
  auto& command = commands.add(
      commands.app, "send", "Send a request to a running broker", [&] { return send(commands.reached(), options); }, kAsk);
  command.add_option("action", options.action, "log, mail, auth, or an action of the configuration")->required();
  command.add_option("fields", options.fields, "The payload's fields, name=value each (auth asks for its password)");
  command.add_option("--payload", options.payload, "The payload as JSON instead; - reads it from standard input");
  command.add_option("--via", options.via, "auto, inproc, http, rpc, grpc, amqp");
  command.add_option("--ack", options.ack, "accepted (durably queued) or stored (the destination has it)");
  command.add_option("--key", options.key, "Idempotency key: the same key again is the same message");
  const auto later = [&options](const std::string& what, core::Timestamp time) {
    if (time <= std::chrono::system_clock::now()) throw CLI::ValidationError(what, "must lie in the future");
    options.at = core::to_rfc3339(time);
  };
  command
      .add_option_function<long>(
          "--in", [later](long ms) { later("--in", std::chrono::system_clock::now() + std::chrono::milliseconds(ms)); },
          "Deliver it no earlier than in so long: 10m, 2h")
      ->transform(counted_in(std::chrono::milliseconds(1)));
  command.add_option_function<std::string>(
      "--at",
      [later](const std::string& text) {
        auto moment = runtime::parse_moment(text, std::chrono::system_clock::now(), runtime::Zone::local);
        if (!moment) throw CLI::ValidationError("--at", moment.error().message);
        later("--at", moment.value().time);
      },
      "Deliver it no earlier than then: \"2026-12-24 18:00\" by this machine's clock");
  command.add_option("--timeout-ms", options.timeout_ms, "How long to wait")->transform(counted_in(std::chrono::milliseconds(1)))->check(CLI::PositiveNumber);
  command.add_option("--repeat", options.repeat, "How many times")->check(CLI::Range(1u, 1000000u));
  commands.add_target(command);
  command.footer("Examples:\n"
                 "  flexiconnect send log name=event data=hello --ack stored\n"
                 "  flexiconnect send log name=shop data=\"out of stock\" severity=error\n"
                 "  flexiconnect send log --payload '{\"name\":\"event\",\"data\":\"hello\"}' --via http --json\n"
                 "  flexiconnect send mail to=you@example.com subject=Hi message=Hello\n"
                 "  echo secret | flexiconnect send auth email=admin@example.com");
}

void add_tail(Commands& commands) {
  auto& options = commands.keep<TailOptions>();
  auto& no_follow = commands.keep(false);
  auto& reconnect_seconds = commands.keep(static_cast<long>(options.reconnect_for.count()));
  auto& command = commands.add(
      commands.app, "tail", "Show the newest log entries, and those that come",
      [&] {
        options.follow = !no_follow;
        options.reconnect_for = std::chrono::seconds(reconnect_seconds);
        return tail(commands.reached(), options);
      },
      kAsk);
  command.add_option("--name", options.name, "Only entries of this name");
  command.add_option("-q,--query", options.words, "Only entries that hold these terms, also within words");
  for (auto& field : core::kLogTexts) {
    if (!field.extra) continue;
    const std::string name(field.name);
    command.add_option("--" + name, options.texts[name], "Only entries of this " + name + "; several with commas between");
  }
  command.add_option("-n,--lines", options.lines, "How many of those that are there already")->capture_default_str()->check(CLI::Range(0u, 500u));
  command.add_option("--since", options.since,
                     "Of these only the ones from then on: 1h (so long ago), yesterday, or \"2026-11-24 09:30\" by this machine's clock");
  command.add_flag("--no-follow", no_follow, "Don't wait for more");
  command
      .add_option("--reconnect-for", reconnect_seconds,
                  "Seconds for which a server that went away is tried again; what was missed is shown then. 0: end at once")
      ->capture_default_str()
      ->transform(counted_in(kSecond))
      ->check(CLI::Range(0L, 86400L * 365));
  commands.add_target(command);
}

void add_receipt(Commands& commands) {
  auto& id = commands.keep<std::string>();
  auto& action = commands.keep<std::string>();
  auto& command = commands.add(
      commands.app, "receipt", "Say where a message is, by its id or your idempotency key", [&] { return receipt(commands.reached(), id, action); }, kAsk);
  command.add_option("id", id, "X-Flexi-Id of its answer, or the key that it was sent with")->required();
  command.add_option("--action", action, "log, mail, …: where one key was used for several");
  commands.add_target(command);
}

void add_bench(Commands& commands) {
  auto& options = commands.keep<BenchOptions>();
  auto& command = commands.add(
      commands.app, "bench", "Race the transports of a running broker with real log entries", [&] { return bench(commands.reached(), options); }, kAsk);
  command.add_option("--ways", options.ways, "inproc, http, grpc, rpc, amqp, with commas between (default: all of the network)")->delimiter(',');
  command.add_option("--rate", options.rate, "Requests a second of each way, on a fixed schedule; 0: as fast as answers come")->capture_default_str();
  command.add_option("--seconds", options.seconds, "How long")->capture_default_str()->transform(counted_in(kSecond));
  command.add_option("--in-flight", options.in_flight, "Requests at a time of each way")->capture_default_str();
  command.add_option("--ack", options.ack, "accepted or stored")->capture_default_str();
  command.add_option("--bytes", options.bytes, "Length of each entry's text")->capture_default_str()->check(CLI::Range(0, 1 << 20));
  commands.add_target(command);
  command.footer("Exit code 1 where a request failed, was never sent, or is not stored. docs/lab.md says how to read the figures.");
}

}  // namespace

void add_requests(Commands& commands) {
  add_send(commands);
  add_tail(commands);
  add_receipt(commands);
  const auto add = [&](const char* name, const char* what, int (*ask)(const Target&), bool with_json = true) {
    commands.add_target(commands.add(
                            commands.app, name, what, [&commands, ask] { return ask(commands.reached()); }, kAsk),
                        with_json);
  };
  add("ledger", "Add up what became of all accepted messages; exit code 1 where some are unaccounted for", ledger);
  add_bench(commands);
  auto& told = commands.add(commands.app, "alerts", "See what a running server has told people, and whether it reaches them", nullptr, kAsk);
  told.require_subcommand(1);
  commands.add_target(commands.add(told, "list", "Show the last alerts", [&commands] { return alerts(commands.reached(), false); }));
  commands.add_target(commands.add(told, "try", "Send one to everybody in alerts.to, and say who took it", [&commands] {
    return alerts(commands.reached(), true);
  }));
  add("reload", "Let a running server take the actions of its changed settings, without a restart", reload);
  add("status", "Show a running broker's health, rates, queue and addresses", status);
  add("healthcheck", "Ask a running process whether it lives (for containers)", healthcheck, false);
}

}  // namespace flexi::apps::cli
