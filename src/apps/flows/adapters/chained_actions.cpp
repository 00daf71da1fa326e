// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/chained_actions.hpp"

namespace flexi::apps {

namespace {

/// The pipeline appends to the other action itself. Only a message from RabbitMQ could arrive here.
class ActionWithoutJournal final : public core::Destination {
 public:
  core::Result<void> deliver(const core::Delivery&) override {
    return core::unavailable("action: takes only messages from the journal");
  }
  core::Result<std::string> probe() override { return std::string(); }
};

core::Result<std::unique_ptr<core::Destination>> check_action_address(const drivers::Endpoint& to) {
  FLEXI_TRY(to.read_options([](runtime::OptionVisitor&) {}));
  if (!to.hosts.empty() || to.path.empty()) return to.wrong("must name an action: write action:orders");
  return std::unique_ptr<core::Destination>(std::make_unique<ActionWithoutJournal>());
}

}  // namespace

const connectors::Connector kActionConnector{
    .schemes = {"action"},
    .destination = check_action_address,
    .summary = "Another action of this server",
    .example = "action:orders",
    .order = "kept",
    .as_destination = {.delivery = "once, under a new id"}};

std::string chained_action(const std::string& url) {
  const auto endpoint = drivers::Endpoint::parse(url);
  return endpoint && endpoint.value().scheme == kActionConnector.schemes.front() ? endpoint.value().path : "";
}

std::set<std::string> downstream_actions(const services::broker::CustomActions& actions, const std::string& name) {
  std::set<std::string> reached;
  for (std::vector open{name}; !open.empty();) {
    const auto& action = actions.at(open.back());
    open.pop_back();
    for (const auto& entry : action.to)
      if (const auto next = chained_action(entry.url); actions.contains(next) && reached.insert(next).second)
        open.push_back(next);
  }
  return reached;
}

}  // namespace flexi::apps
