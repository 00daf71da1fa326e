// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/events_source.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <cstdlib>

#include "apps/client/exchange.hpp"
#include "core/timestamp.hpp"
#include "transports/http/options.hpp"

namespace flexi::apps {

using core::Result;

namespace {

constexpr std::chrono::seconds kEventsPollInterval(2);

struct EventsOptions {
  std::string token_file{};
  void describe(runtime::OptionVisitor& v) {
    v.field("token_file", token_file, "File with the server's administrator's token");
  }
};

class EventsSource final : public core::Source {
 public:
  explicit EventsSource(cli::Target target) : target_(std::move(target)) {}

  Result<void> run(core::Intake& intake) override {
    auto known = intake.checkpoint();
    // The first run skips earlier alerts.
    if (known.empty()) known = core::to_rfc3339(std::chrono::system_clock::now());
    do {
      cli::HttpCall question;
      question.url = "/system/alerts";
      FLEXI_TRY(auto answer, cli::exchange(target_, question));
      if (answer.failed()) return core::unavailable(target_.url + ": " + answer.message());
      intake.report_connected();
      auto* all = answer.body.if_contains("data");
      for (auto& element : all && all->is_array() ? all->as_array() : boost::json::array()) {
        const auto at = cli::text(element.as_object(), "at");
        if (at <= known) continue;
        known = at;
        intake.add({.value = boost::json::serialize(element)}, {.dedup_key = at});
        if (!intake.push(at)) return core::ok();
        if (intake.stopping()) return core::ok();
      }
      intake.report_caught_up();
    } while (intake.sleep(kEventsPollInterval));
    return core::ok();
  }

  bool redelivers() const override { return false; }

 private:
  const cli::Target target_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_events_source(const drivers::Endpoint& from) {
  EventsOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!from.path.empty() || from.hosts.size() > 1)
    return from.wrong("write events: for the server on this machine, or events://host:port");
  const char* url = std::getenv("FLEXI_URL");
  cli::Target target;
  target.url = !from.hosts.empty() ? "http://" + from.hosts_or("", 8080).front()
               : url && *url       ? url
                                   : "http://" + transports::http::HttpServerOptions().listen;
  target.token_file = options.token_file;
  return std::unique_ptr<core::Source>(std::make_unique<EventsSource>(std::move(target)));
}

}  // namespace flexi::apps
