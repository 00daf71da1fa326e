// SPDX-License-Identifier: Apache-2.0
// The command `messages`: search, show, tail and replay.
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <iostream>
#include <map>
#include <thread>

#include "apps/cli/commands.hpp"
#include "apps/cli/labels.hpp"
#include "apps/cli/table.hpp"
#include "apps/client/exchange.hpp"
#include "core/timestamp.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/moment.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

constexpr std::chrono::milliseconds kMessagePollInterval{250};
constexpr unsigned kMessagePage = 500;

struct MessageArguments {
  std::map<std::string, std::string> query{};  ///< by the API's names
  std::vector<std::string> words{};
  std::string id{}, to{}, cursor{};
  unsigned limit = 50;
  bool payload_only = false, new_ids = false, yes = false, dry_run = false;
};

/// Times are resolved here, in the local zone and once, so that every request of a command means the same range.
core::Result<json::object> parameters_of(const MessageArguments& arguments) {
  json::object parameters;
  std::string words;
  for (const auto& word : arguments.words) words += word + " ";
  if (!words.empty()) parameters["q"] = words;
  for (const auto& [name, value] : arguments.query) {
    if (value.empty()) continue;
    parameters[name] = name == "destination" ? stored_label(value) : value;
    if (name != "since" && name != "until") continue;
    const auto moment = runtime::parse_moment(value, std::chrono::system_clock::now(), runtime::Zone::local);
    if (!moment) return core::invalid_argument("--" + name + ": " + moment.error().message);
    parameters[name] = core::to_rfc3339(moment.value().time);
  }
  return parameters;
}

std::string search_url(const json::object& parameters, unsigned limit, const std::string& name,
                       const std::string& position) {
  auto url = "/flows/messages?limit=" + std::to_string(limit) +
             (position.empty() ? "" : "&" + name + "=" + percent_encode(position));
  for (const auto& [key, value] : parameters)
    url.append("&").append(key).append("=").append(percent_encode(value.as_string()));
  return url;
}

/// A terminal gets only its start, so that one message does not fill the screen.
std::string listed_payload(const json::object& message) {
  constexpr std::size_t kMaxCharacters = 200;
  const auto payload = text(message, "payload");
  const auto shown = ::isatty(STDOUT_FILENO) != 0 ? first_characters(payload, kMaxCharacters) : payload;
  return shown + (message.contains("truncated") || shown != payload ? "…" : "");
}

void print_found(const json::array& messages, bool as_json) {
  for (const auto& element : messages) {
    const auto& message = element.as_object();
    std::string states;
    for (const auto& each : list(message, "destinations"))
      states += (states.empty() ? "" : ", ") + shown_label(text(each.as_object(), "label")) + " " +
                text(each.as_object(), "state");
    const auto payload = listed_payload(message);
    std::cout << (as_json ? json::serialize(message) + "\n"
                          : format_table({{text(message, "id"), text(message, "at"), states, payload}}));
  }
  std::cout.flush();
}

int search_flows(const Target& target, const MessageArguments& arguments, const json::object& parameters) {
  json::array found;
  auto cursor = arguments.cursor;
  do {
    const auto limit = std::min<unsigned>(kMessagePage, arguments.limit - static_cast<unsigned>(found.size()));
    const int code =
        with_answer(target, {.url = search_url(parameters, limit, "cursor", cursor)}, [&](const Envelope& answer) {
          const auto& page = list(answer.body.at("data").as_object(), "messages");
          if (!target.json) print_found(page, false);
          found.insert(found.end(), page.begin(), page.end());
          cursor = text(answer.body, "next");
          return exit_ok;
        });
    if (code != exit_ok) return code;
  } while (!cursor.empty() && found.size() < arguments.limit);
  if (target.json) std::cout << json::serialize(found) << "\n";
  if (found.empty()) std::cerr << "no retained message matches\n";
  if (!cursor.empty()) std::cerr << "there may be more: --cursor " << cursor << "\n";
  return exit_ok;
}

int tail_flows(const Target& target, const MessageArguments&, const json::object& parameters) {
  for (std::string after;;) {
    std::size_t count = 0;
    // The first answer only tells the present position, for which no message need match.
    const auto url = after.empty() ? search_url(parameters, 1, "", "") + "&since=now"
                                   : search_url(parameters, kMessagePage, "after", after);
    const int code = with_answer(target, {.url = url}, [&](const Envelope& answer) {
      const auto& data = answer.body.at("data").as_object();
      if (after.empty()) {
        std::cerr << "waiting for messages\n";
      } else {
        print_found(list(data, "messages"), target.json);
        count = list(data, "messages").size();
      }
      after = text(data, "tail");
      return exit_ok;
    });
    if (code != exit_ok && (after.empty() || code != exit_unreachable)) return code;
    if (count < kMessagePage)
      std::this_thread::sleep_for(code == exit_ok ? kMessagePollInterval : 8 * kMessagePollInterval);
  }
}

void print_message(const json::object& message) {
  std::vector<std::vector<std::string>> rows;
  for (const auto* name : {"id", "action", "at", "origin", "input", "file", "line", "key", "type"})
    if (message.contains(name)) rows.push_back({name, text(message, name)});
  for (const auto& header : list(message, "headers"))
    rows.push_back({"header", text(header.as_object(), "name") + ": " + text(header.as_object(), "value")});
  rows.push_back({"payload", message.contains("payload") ? text(message, "payload") : "(deleted by retention)"});
  std::cout << format_table(rows);
  for (const auto& element : list(message, "destinations")) {
    const auto& destination = element.as_object();
    std::cout << "\n"
              << format_table({{shown_label(text(destination, "label")), text(destination, "state"),
                                text(destination, "reason")}});
    if (destination.contains("payload")) std::cout << "  payload " << printable(text(destination, "payload")) << "\n";
    rows.clear();
    for (const auto& each : list(destination, "timeline")) {
      const auto& event = each.as_object();
      const auto duration =
          event.contains("duration_ms")
              ? std::to_string(static_cast<std::int64_t>(event.at("duration_ms").to_number<double>())) + " ms"
              : "";
      const auto answer =
          event.contains("status") ? text(event, "status") + " " + text(event, "response") : text(event, "error");
      rows.push_back({"", text(event, "at"), text(event, "event"), duration, answer});
    }
    std::cout << format_table(rows);
    for (const auto& output : list(destination, "outputs"))
      std::cout << "  output " << printable(output.as_string()) << "\n";
  }
}

int show_flow_message(const Target& target, const MessageArguments& arguments, const json::object& parameters) {
  const auto url =
      "/flows/messages/" + percent_encode(arguments.id) + "?action=" + percent_encode(text(parameters, "action"));
  if (!arguments.payload_only) return show_data(target, url, print_message);
  return with_answer(target, {.url = url}, [](const Envelope& answer) -> int {
    const auto& message = answer.body.at("data").as_object();
    if (!message.contains("payload")) return report(core::not_found(answer.message()));
    std::cout << (message.contains("payload_base64") ? runtime::base64_decode(text(message, "payload_base64")).value()
                                                     : text(message, "payload"));
    return exit_ok;
  });
}

/// Repeats the request to the end of its range.
/// @param parameters gets the cursor that covers that range again
int run_replay(const Target& target, json::object& parameters, std::uint64_t& messages) {
  for (bool more = true; more;) {
    HttpCall request{.method = "POST",
                     .url = "/flows/replay",
                     .body = json::serialize(parameters),
                     .timeout = std::chrono::seconds(60)};
    const int code = with_answer(target, std::move(request), [&](const Envelope& answer) {
      const auto& data = answer.body.at("data").as_object();
      messages += data.at("messages").to_number<std::uint64_t>();
      more = !text(answer.body, "next").empty();
      parameters["cursor"] = more ? text(answer.body, "next") : text(data, "start");
      if (text(data, "full") != "true") return exit_ok;
      std::cerr << messages << " replayed so far; waiting, because the action's quota or the disk is full\n";
      std::this_thread::sleep_for(8 * kMessagePollInterval);
      return exit_ok;
    });
    if (code != exit_ok) return code;
  }
  return exit_ok;
}

int replay_flow(const Target& target, const MessageArguments& arguments, json::object parameters) {
  parameters["to"] = stored_label(arguments.to);
  parameters["new_ids"] = arguments.new_ids;
  std::uint64_t matching = 0, replayed = 0;
  if (const int code = run_replay(target, parameters, matching); code != exit_ok) return code;
  std::cerr << matching << (matching == 1 ? " message matches" : " messages match") << ". "
            << (arguments.new_ids
                    ? "They get new ids, so the destination stores all of them.\n"
                    : "Ids are kept, so the destination skips those that it still has (--new-ids gives new ones).\n");
  if (!arguments.new_ids && arguments.to.ends_with("@steps"))
    std::cerr << "An output that differs from its earlier version is a new message.\n";
  if (!arguments.dry_run && matching > 0) {
    if (!arguments.yes && !ask_yes_or_no("Replay to " + printable(arguments.to) + "?", false))
      return report(core::cancelled("nothing was replayed; --yes confirms"));
    parameters["confirm"] = true;
    if (const int code = run_replay(target, parameters, replayed); code != exit_ok) {
      std::cerr << "flexiconnect: at least " << replayed << " were replayed before this\n";
      return code;
    }
  }
  if (target.json)
    std::cout << json::serialize(json::object{
                     {"matching", matching}, {"replayed", replayed}, {"ids", arguments.new_ids ? "new" : "kept"}})
              << "\n";
  else std::cout << replayed << " replayed\n";
  return exit_ok;
}

void add_conditions(CLI::App& command, MessageArguments& arguments, bool with_times) {
  auto& query = arguments.query;
  command.add_option("words", arguments.words, "Words that occur in the payload, key or headers");
  command.add_option("--key", query["key"], "Only with this key");
  command
      .add_option("--field", query["field"],
                  "Only with this JSON field: customer.id=17, 'status>=500'; also !=, <, <= and >; repeatable")
      ->multi_option_policy(CLI::MultiOptionPolicy::Join);
  command.add_option("--id", query["id"], "Only this message");
  command.add_option("--state", query["state"],
                     "waiting, delayed, delivered, filtered, dead, discarded, expired or requeued");
  command.add_option("--destination", query["destination"],
                     "Only messages for this destination (orders@erp), to which --state then refers");
  if (!with_times) return;
  command.add_option("--since", query["since"], "From this time on: 2026-12-24T09:00, 2h, yesterday");
  command.add_option("--until", query["until"], "Before this time");
}

}  // namespace

void add_messages(Commands& commands) {
  auto& arguments = commands.keep<MessageArguments>();
  auto& parent =
      commands.add(commands.app, "messages", "Search, inspect and replay the messages of flows", nullptr, kAsk);
  parent.require_subcommand(1);
  const auto add = [&](const char* name, const char* what, auto run) -> CLI::App& {
    auto& command = commands.add(parent, name, what, [&commands, &arguments, run] {
      const auto parameters = parameters_of(arguments);
      return parameters ? run(commands.reached(), arguments, parameters.value()) : report(parameters.error());
    });
    command.add_option("--action", arguments.query["action"], "Only of this action");
    commands.add_target(command);
    return command;
  };

  auto& search = add("search", "List waiting and delivered messages, newest first", search_flows);
  add_conditions(search, arguments, true);
  search.add_option("--limit", arguments.limit, "Maximum number to list")
      ->capture_default_str()
      ->check(CLI::Range(1U, 100'000U));
  search.add_option("--cursor", arguments.cursor, "Continue where an earlier search ended");

  auto& show = add("show", "Show one message with its attempts at each destination", show_flow_message);
  show.add_option("id", arguments.id, "The message's id")->required();
  show.add_flag("--payload-only", arguments.payload_only, "Print only the payload, unchanged");

  add_conditions(add("tail", "Print messages as they arrive", tail_flows), arguments, false);

  auto& replay = add("replay", "Send retained messages to one destination, after showing how many", replay_flow);
  add_conditions(replay, arguments, true);
  replay.add_option("--to", arguments.to, "The destination, which may be a new one: orders@archive")->required();
  replay.add_flag("--new-ids", arguments.new_ids,
                  "Give them new ids, so that a destination that has them stores them again");
  replay.add_flag("--dry-run", arguments.dry_run, "Only count them");
  replay.add_flag("-y,--yes", arguments.yes, "Don't ask; required without a terminal");
}

}  // namespace flexi::apps::cli
