// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/earlier_rows.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "connectors/file/byte_input.hpp"
#include "connectors/file/file_names.hpp"
#include "core/destination_traits.hpp"
#include "core/object_destination.hpp"
#include "formats/csv_layout.hpp"
#include "runtime/text/cell_format.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps {

namespace {

std::string source_option(const drivers::Endpoint& source, std::string_view name) {
  for (const auto& [option, value] : source.options)
    if (option == name) return value;
  return {};
}

/// Judged by the source's first file.
bool may_have_decimal_commas(const drivers::Endpoint& source) {
  namespace file = connectors::file;
  const auto delimiter = source_option(source, "delimiter");
  if (!delimiter.empty() || source.path == "-") return delimiter == ";";
  const auto files = file::list_files(runtime::expand_home(source.path));
  if (!files || files.value().empty() || !files.value().front().status.is_regular) return false;
  const auto& path = files.value().front().path;
  const auto format = formats::format_named(source_option(source, "format"), path);
  const auto head = file::head_of(file::open_to_read(path));
  if (!formats::is_table(format) || !head) return false;
  const auto form = formats::TextForm::of(head.value(), source_option(source, "charset"));
  const auto layout =
      formats::detect_layout(head.value(),
                             head.value().size() < formats::kHeadBytes ? formats::More::none : formats::More::coming,
                             form, format, {});
  return layout && layout.value().may_have_decimal_commas();
}

/// Stored cell formats, overridden by the source's current options. Threads: each user has its own copy
struct CurrentFormats {
  runtime::CellOptions current{};
  std::string assumed{};  ///< for an earlier record without a format
  core::Timestamp started_at = std::chrono::system_clock::now();
  std::map<std::string, std::string, std::less<>> by_stored{};

  std::string_view of(std::string_view stored, core::Timestamp accepted_at) {
    if (stored.empty() && accepted_at < started_at) stored = assumed;
    auto found = by_stored.find(stored);
    if (found == by_stored.end())
      found = by_stored.emplace(stored, runtime::cell_format_of(runtime::with_cell_format(current, stored))).first;
    return found->second;
  }
};

class StepsWithFormats final : public core::Steps {
 public:
  StepsWithFormats(std::shared_ptr<core::Steps> steps, CurrentFormats formats)
      : steps_(std::move(steps)), formats_(std::move(formats)) {}

  core::Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override {
    inputs_.assign(inputs.begin(), inputs.end());
    for (auto& input : inputs_) input.cell_format = formats_.of(input.cell_format, input.accepted_at);
    return steps_->run(inputs_, sink);
  }
  std::size_t max_inputs() const override { return steps_->max_inputs(); }
  bool has_side_effects() const override { return steps_->has_side_effects(); }
  void report_warnings() override { steps_->report_warnings(); }

 private:
  const std::shared_ptr<core::Steps> steps_;
  CurrentFormats formats_;
  std::vector<core::Entry> inputs_;
};

class DestinationWithFormats final : public core::Destination, public core::RecordDiagnosis {
 public:
  DestinationWithFormats(std::shared_ptr<core::Destination> destination, CurrentFormats formats, bool follows_steps)
      : destination_(std::move(destination)), formats_(std::move(formats)), follows_steps_(follows_steps) {}

  core::Result<void> deliver(const core::Delivery& delivery) override {
    // Steps pass a format on to rows only.
    for (auto& record : delivery.records)
      if (record.is_csv_row || !follows_steps_)
        record.cell_format = formats_.of(record.cell_format, record.accepted_at);
    return destination_->deliver(delivery);
  }
  void set_fence(std::string_view writer, std::uint64_t token) override { destination_->set_fence(writer, token); }
  core::Result<void> resume(std::string_view checkpoint) override { return destination_->resume(checkpoint); }
  std::string checkpoint() const override { return destination_->checkpoint(); }
  std::size_t max_batch_records() const override { return destination_->max_batch_records(); }
  bool takes_control_events() const override { return destination_->takes_control_events(); }
  std::uint64_t escaped_cells() const override { return destination_->escaped_cells(); }
  std::uint64_t skipped_records() const override { return destination_->skipped_records(); }
  core::Result<std::string> probe() override { return destination_->probe(); }
  bool suspects_record() const override { return diagnosis_ && diagnosis_->suspects_record(); }
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing> following) override {
    return diagnosis_->is_at_fault(record, following);
  }

 private:
  const std::shared_ptr<core::Destination> destination_;
  core::RecordDiagnosis* const diagnosis_ = dynamic_cast<core::RecordDiagnosis*>(destination_.get());
  CurrentFormats formats_;
  const bool follows_steps_;
};

}  // namespace

void apply_current_cell_options(pipeline::FlowSpec& flow, const drivers::Endpoint& source) {
  CurrentFormats formats;
  for (const auto& [name, field] : runtime::kCellFormatFields) formats.current.*field = source_option(source, name);
  if (may_have_decimal_commas(source)) formats.assumed = runtime::cell_format_of({.decimal = "strict"});
  if (formats.assumed.empty() && runtime::cell_format_of(formats.current).empty()) return;
  const bool has_steps = std::ranges::any_of(flow.destinations, [](auto& each) { return each.steps != nullptr; });
  for (auto& each : flow.destinations) {
    if (each.steps) each.steps = std::make_shared<StepsWithFormats>(each.steps, formats);
    if (dynamic_cast<core::ObjectDestination*>(each.ordered.get())) continue;  // the wrapper would hide its interface
    if (each.ordered) each.ordered = std::make_shared<DestinationWithFormats>(each.ordered, formats, has_steps);
  }
}

}  // namespace flexi::apps
