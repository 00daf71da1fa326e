// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mailed_rows.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "core/checkpoint_lineage.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::apps {

using core::Result;

namespace {

class MailedSource final : public core::Source, public core::CheckpointLineage {
 public:
  MailedSource(std::unique_ptr<core::Source> source, runtime::NamedAddress entry)
      : source_(std::move(source)), entry_(std::move(entry)) {}

  Result<void> run(core::Intake& intake) override {
    const auto warn = [&](const core::Record&, const core::Origin&) {
      has_warned_ = true;
      intake.report_notice("warning: this source begins with the rows that its table already has, and each causes a "
                           "mail unless it is filtered out. `flexiconnect flows pause` stops that. To mail only new "
                           "rows, read ?changes=TABLE&snapshot=no");
      return core::ok();
    };
    // The source itself reports any error.
    if (!has_warned_ && intake.checkpoint().empty())
      (void)read_source(entry_, {.visit = warn, .limit = 1, .stopping = [&intake] { return intake.stopping(); }});
    return source_->run(intake);
  }

  bool redelivers() const override { return source_->redelivers(); }
  Result<std::string> probe() override { return source_->probe(); }
  Result<core::SourcePlan> plan() override { return source_->plan(); }
  Result<std::optional<std::uint64_t>> retained_bytes(const std::string& checkpoint,
                                                      const std::function<bool()>& interrupted) override {
    return source_->retained_bytes(checkpoint, interrupted);
  }

  std::optional<bool> is_same_data(const std::string& one, const std::string& other) const override {
    const auto* lineage = dynamic_cast<const core::CheckpointLineage*>(source_.get());
    return lineage ? lineage->is_same_data(one, other) : std::nullopt;
  }

 private:
  const std::unique_ptr<core::Source> source_;
  const runtime::NamedAddress entry_;
  bool has_warned_ = false;
};

bool follows_from_first_row(const drivers::Endpoint& from) {
  const auto* connector = connector_of(from);
  if (!connector || !connector->open_database || (connector->is_finite && connector->is_finite(from))) return false;
  const auto is_on = [&from](const char* name) {
    return from.option(name).empty() || runtime::parse_switch(from.option(name)).value_or(true);
  };
  return is_on("snapshot") && is_on("follow");
}

}  // namespace

void warn_of_mailed_rows(pipeline::SourceSpec& spec, const runtime::NamedAddress& entry) {
  const auto from = drivers::Endpoint::parse(entry.url);
  if (!from || !follows_from_first_row(from.value())) return;
  spec.open = [open = std::move(spec.open), entry](const std::string& reader) -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(auto source, open(reader));
    return std::unique_ptr<core::Source>(std::make_unique<MailedSource>(std::move(source), entry));
  };
}

}  // namespace flexi::apps
