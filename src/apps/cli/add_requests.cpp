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
      commands.app, "send", "Send a request to a running broker", [&] { return send(commands.reached(), options); },
      kAsk);
  command.add_option("action", options.action, "log, mail, auth, or an action of the configuration")->required();
  command.add_option("fields", options.fields,
                     "The payload's fields, each as name=value (auth prompts for the password)");
  command.add_option("--payload", options.payload, "The payload as JSON instead; - reads it from standard input");
  command.add_option("--via", options.via, "The transport: auto, inproc, http, rpc, grpc, amqp, ws, nats");
  command.add_option("--ack", options.ack, "accepted (durably queued) or stored (the destination has it)");
  command.add_option("--key", options.key, "Idempotency key: the same key again is the same message");
  const auto later = [&options](const std::string& what, core::Timestamp time) {
    if (time <= std::chrono::system_clock::now()) throw CLI::ValidationError(what, "must be in the future");
    options.at = core::to_rfc3339(time);
  };
  command
      .add_option_function<long>(
          "--in", [later](long ms) { later("--in", std::chrono::system_clock::now() + std::chrono::milliseconds(ms)); },
          "Delay delivery by this duration: 10m, 2h")
      ->transform(counted_in(std::chrono::milliseconds(1)));
  command.add_option_function<std::string>(
      "--at",
      [later](const std::string& text) {
        auto moment = runtime::parse_moment(text, std::chrono::system_clock::now(), runtime::Zone::local);
        if (!moment) throw CLI::ValidationError("--at", moment.error().message);
        later("--at", moment.value().time);
      },
      "Delay delivery until this local time: \"2026-12-24 18:00\"");
  command.add_option("--timeout-ms", options.timeout_ms, "How long to wait")
      ->transform(counted_in(std::chrono::milliseconds(1)))
      ->check(CLI::PositiveNumber);
  command.add_option("--repeat", options.repeat, "Number of times to send it")->check(CLI::Range(1u, 1000000u));
  commands.add_target(command);
  command.footer("Examples:\n"
                 "  flexiconnect send log name=event data=hello --ack stored\n"
                 "  flexiconnect send log name=shop data=\"out of stock\" severity=error\n"
                 "  flexiconnect send log --payload '{\"name\":\"event\",\"data\":\"hello\"}' --via http --json\n"
                 "  flexiconnect send mail to=you@example.com subject=Hi message=Hello\n"
                 "  echo verysecret | flexiconnect send auth email=admin@example.com");
}

void add_tail(Commands& commands) {
  auto& options = commands.keep<TailOptions>();
  auto& no_follow = commands.keep(false);
  auto& reconnect_seconds = commands.keep(static_cast<long>(options.reconnect_for.count()));
  auto& command = commands.add(
      commands.app, "tail", "Show the newest log entries, and follow new ones",
      [&] {
        options.follow = !no_follow && options.until.empty();
        options.reconnect_for = std::chrono::seconds(reconnect_seconds);
        return tail(commands.reached(), options);
      },
      kAsk);
  command.add_option("--name", options.name, "Only entries of this name");
  command.add_option("-q,--query", options.words, "Only entries that contain these terms, also within words");
  command.add_option("--severity", options.texts["severity"],
                     "Only entries of these levels, as in '>=warn'; or with exactly this severity, separating several "
                     "with commas");
  command
      .add_option("--field", options.texts["field"],
                  "Only entries with this field, as in user=ada or 'status>=500'; separate several with commas")
      ->multi_option_policy(CLI::MultiOptionPolicy::Join)
      ->delimiter(',');
  command.add_option("-n,--lines", options.lines, "Number of existing entries to show")
      ->capture_default_str()
      ->check(CLI::Range(0u, kMaxTailLines))
      ->each([&options](const std::string&) { options.has_chosen_lines = true; });
  command.add_option("--since", options.since,
                     "Only existing entries since this local time: 1h (ago), yesterday, \"2026-11-24 09:30\"");
  command.add_option("--until", options.until, "Only entries until this local time; implies --no-follow");
  command.add_flag("-f,--follow")->description("Follow new entries, which is the default");
  command.add_flag("--no-follow", no_follow, "Do not follow new entries");
  command
      .add_option(
          "--reconnect-for", reconnect_seconds,
          "Seconds to keep reconnecting to a lost server, after which missed entries are shown; 0: exit at once")
      ->capture_default_str()
      ->transform(counted_in(kSecond))
      ->check(CLI::Range(0L, 86400L * 365));
  commands.add_target(command);
}

void add_receipt(Commands& commands) {
  auto& id = commands.keep<std::string>();
  auto& action = commands.keep<std::string>();
  auto& command = commands.add(
      commands.app, "receipt", "Show where a message is, by its id or your idempotency key",
      [&] { return receipt(commands.reached(), id, action); }, kAsk);
  command.add_option("id", id, "The response's X-Flexi-Id, or the idempotency key")->required();
  command.add_option("--action", action, "The action, if one key was used for several");
  commands.add_target(command);
}

void add_bench(Commands& commands) {
  auto& options = commands.keep<BenchOptions>();
  auto& command = commands.add(
      commands.app, "bench", "Compare a running broker's transports, with real log entries",
      [&] { return bench(commands.reached(), options); }, kAsk);
  command
      .add_option("--ways", options.ways,
                  "Comma-separated: inproc, http, grpc, rpc, amqp (default: all network transports)")
      ->delimiter(',');
  command
      .add_option("--rate", options.rate,
                  "Requests per second and transport, on a fixed schedule; 0: as fast as responses arrive")
      ->capture_default_str();
  command.add_option("--seconds", options.seconds, "Duration of the run")
      ->capture_default_str()
      ->transform(counted_in(kSecond));
  command.add_option("--in-flight", options.in_flight, "Requests in flight per transport")->capture_default_str();
  command.add_option("--ack", options.ack, "accepted or stored")->capture_default_str();
  command.add_option("--bytes", options.bytes, "Length of each entry's text")
      ->capture_default_str()
      ->check(CLI::Range(0, 1 << 20));
  commands.add_target(command);
  command.footer(
      "Exit code 1 if a request failed, was never sent, or is not stored. docs/guides/lab.md explains the figures.");
}

/// The deployment files use the variables, because an image of an earlier version ignores them. It would refuse an
/// unknown flag, or an unknown variable that starts with FLEXI_.
void add_healthcheck(Commands& commands) {
  auto& options = commands.keep<HealthcheckOptions>();
  auto& command = commands.add(
      commands.app, "healthcheck", "Check that a process is alive (for containers)",
      [&] { return healthcheck(commands.reached(), options); }, kAsk);
  command.add_flag("--ready", options.ready, "Also require that it is ready, and name what it cannot reach")
      ->envname("HEALTHCHECK_READY");
  command
      .add_option("--ready-once", options.ready_once, "Like --ready until the first success, which creates this file")
      ->envname("HEALTHCHECK_READY_ONCE");
  commands.add_target(command, false);
}

}  // namespace

void add_requests(Commands& commands) {
  add_send(commands);
  add_tail(commands);
  add_receipt(commands);
  const auto add = [&](const char* name, const char* what, int (*ask)(const Target&)) {
    commands
        .add_target(commands.add(commands.app, name, what, [&commands, ask] { return ask(commands.reached()); }, kAsk));
  };
  add("ledger", "Account for all messages; exit code 1 if some are missing", ledger);
  add_bench(commands);
  auto& told =
      commands.add(commands.app, "alerts", "List a running server's alerts, or send a test alert", nullptr, kAsk);
  told.require_subcommand(1);
  commands.add_target(commands.add(told, "list", "Show the last alerts", [&commands] {
    return alerts(commands.reached(), false);
  }));
  commands.add_target(commands.add(told, "try",
                                   "Send a test alert to every recipient in alerts.to, and report the results",
                                   [&commands] { return alerts(commands.reached(), true); }));
  add("reload", "Apply changed actions without a restart", reload);
  add("status", "Show a running broker's health, rates, queue and addresses", status);
  add_healthcheck(commands);
}

}  // namespace flexi::apps::cli
