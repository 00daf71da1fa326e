// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <boost/json.hpp>
#include <charconv>
#include <iostream>

#include "apps/cli/labels.hpp"
#include "apps/cli/payload.hpp"
#include "apps/cli/raw_json.hpp"
#include "apps/cli/table.hpp"
#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

/// That one request over all dead letters may take; another follows where it was not enough.
constexpr auto kSweepTime = std::chrono::milliseconds(20'000);

/// In JSON, a line end can only be white space.
std::string on_one_line(std::string text) {
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  return text;
}

int print_letter(const Envelope& answer, bool as_json, bool payload_only) {
  const auto letter = data_of(answer);
  if (!letter) return report(letter.error());
  const auto data = raw_member(answer.answer.body, "data"), payload = raw_member(data, "payload");
  if (payload_only && payload.empty()) return report(core::not_found("this message has no payload that can be shown"));
  if (payload_only || as_json) {
    std::cout << (payload_only ? payload : on_one_line(data)) << "\n";
    return exit_ok;
  }
  for (auto& [key, value] : letter.value()) {
    const auto shown = value.is_string() ? std::string(value.as_string()) : on_one_line(raw_member(data, key));
    std::cout << key << ": " << printable(shown) << "\n";
  }
  return exit_ok;
}

int print_page(const Envelope& page, bool as_json) {
  const auto& letters = list(page.body, "data");
  // On standard error, so that a script reads the messages alone.
  if (page.message() != "ok") std::cerr << "flexiconnect: " << page.message() << "\n";
  if (auto next = text(page.body, "next"); !next.empty()) std::cerr << "there are more: --cursor " << next << "\n";
  if (as_json) {
    std::cout << (letters.empty() ? "[]" : on_one_line(raw_member(page.answer.body, "data"))) << "\n";
    return exit_ok;
  }
  for (auto& letter : letters) {
    auto& object = letter.as_object();
    std::cout << text(object, "id") << "  " << shown_label(text(object, "action")) << "  tries "
              << text(object, "attempts") << "  " << text(object, "dead_at") << "  "
              << printable(text(object, "reason")) << "\n";
  }
  if (letters.empty()) std::cerr << "no failed messages\n";
  return exit_ok;
}

/// Asked of people only: a script that says --all means it.
bool confirmed(const DlqOptions& options) {
  if (options.yes || options.what != DlqOptions::What::discard) return true;
  return ask_yes_or_no("Discard all failed messages" + (options.action.empty() ? "" : " of " + options.action) +
                           (options.reason.empty() ? "" : " with this reason") + " permanently?",
                       true);
}

std::string filter_of(const DlqOptions& options) {
  return (options.action.empty() ? "" : "&action=" + percent_encode(options.action)) +
         (options.reason.empty() ? "" : "&reason=" + percent_encode(options.reason));
}

int print_groups(const Envelope& answer, bool as_json) {
  const auto& groups = list(answer.body, "data");
  if (answer.message() != "ok") std::cerr << "flexiconnect: " << answer.message() << "\n";
  std::vector<std::vector<std::string>> rows{{"COUNT", "ACTION", "LAST", "REASON"}};
  for (auto& group : groups)
    rows.push_back({text(group.as_object(), "count"), shown_label(text(group.as_object(), "action")),
                    text(group.as_object(), "last_at"), text(group.as_object(), "reason")});
  if (as_json) std::cout << json::serialize(groups) << "\n";
  else if (groups.empty()) std::cerr << "no failed messages\n";
  else std::cout << format_table(rows);
  return exit_ok;
}

/// One sweep after the other, each as long as a request may take, until nothing of what is there now is left.
int dlq_all(const Target& target, const DlqOptions& options) {
  if (!confirmed(options)) {
    std::cerr << "flexiconnect: nothing was discarded\n";
    return exit_refused;
  }
  const bool replay = options.what == DlqOptions::What::replay;
  const char* did = replay ? "replayed" : "discarded";
  std::uint64_t done = 0;
  // The broker's time of the first: a replayed message that dies again must not be replayed for ever.
  std::string before;
  for (bool more = true; more;) {
    HttpCall request;
    request.method = replay ? "POST" : "DELETE";
    request.url = std::string("/dlq") + (replay ? "/replay" : "") + "?all=true" +
                  (before.empty() ? "" : "&before=" + percent_encode(before));
    request.url += filter_of(options);
    request.headers.push_back("X-Flexi-Timeout-Ms: " + std::to_string(kSweepTime.count()));
    request.timeout = kSweepTime + std::chrono::seconds(2);
    auto swept = exchange(target, request);
    const bool failed = !swept || swept.value().failed();
    if (failed && done > 0) std::cerr << "flexiconnect: " << done << " " << did << " before this:\n";
    if (!swept) return report(swept.error());
    if (failed) return refused(swept.value());
    auto* data = swept.value().body.if_contains("data");
    if (!data || !data->is_object())
      return report(core::internal("the broker's answer to " + request.url + " was not understood"));
    const auto letters = text(data->as_object(), "letters");
    std::uint64_t count = 0;
    std::from_chars(letters.data(), letters.data() + letters.size(), count);
    done += count;
    more = text(data->as_object(), "more") == "true" && count > 0;
    before = text(data->as_object(), "before");
    if (::isatty(STDERR_FILENO) && more) std::cerr << "\r" << done << std::flush;
  }
  if (::isatty(STDERR_FILENO)) std::cerr << "\r";
  if (target.json) std::cout << json::serialize(json::object{{did, done}}) << "\n";
  else std::cout << done << " " << did << "\n";
  return exit_ok;
}

/// Replays or discards one letter.
int end_one(const Target& target, const DlqOptions& options, HttpCall request) {
  if (!options.payload.empty()) {
    auto body = replay_body(options.payload);
    if (!body) {
      std::cerr << "flexiconnect: " << body.error().message << "\n";
      return exit_usage;
    }
    request.body = std::move(body).value();
  }
  return with_answer(target, std::move(request), [&](const Envelope& answer) {
    std::cout << (target.json ? json::serialize(answer.body) : answer.message()) << "\n";
    return int{exit_ok};
  });
}

}  // namespace

int dlq(const Target& target, const DlqOptions& options) {
  using What = DlqOptions::What;
  if (options.all) return dlq_all(target, options);
  const auto one = [&](const char* what) {
    return "/dlq/" + percent_encode(options.id) + what +
           (options.action.empty() ? "" : "?action=" + percent_encode(options.action));
  };
  switch (options.what) {
    case What::show:
      return with_answer(target, {.url = one("")}, [&](const Envelope& answer) {
        return print_letter(answer, target.json, options.payload_only);
      });
    case What::replay: return end_one(target, options, {.method = "POST", .url = one("/replay")});
    case What::discard: return end_one(target, options, {.method = "DELETE", .url = one("")});
    case What::groups:
      return with_answer(target, {.url = "/dlq/groups?" + filter_of(options)},
                         [&](const Envelope& answer) { return print_groups(answer, target.json); });
    case What::list: break;
  }
  const auto url = "/dlq?limit=" + std::to_string(options.limit) + filter_of(options) +
                   (options.cursor.empty() ? "" : "&cursor=" + percent_encode(options.cursor));
  return with_answer(target, {.url = url}, [&](const Envelope& page) { return print_page(page, target.json); });
}

}  // namespace flexi::apps::cli
