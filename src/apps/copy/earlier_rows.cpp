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
      : steps_(std::move(steps)), initial_formats_(formats), formats_(std::move(formats)) {}

  core::Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override {
    inputs_.assign(inputs.begin(), inputs.end());
    for (auto& input : inputs_) input.cell_format = formats_.of(input.cell_format, input.accepted_at);
    return steps_->run(inputs_, sink);
  }
  std::size_t max_inputs() const override { return steps_->max_inputs(); }
  bool has_side_effects() const override { return steps_->has_side_effects(); }
  void report_warnings() override { steps_->report_warnings(); }
  bool is_parallel() const override { return steps_->is_parallel(); }
  std::unique_ptr<core::Steps> copy() const override {
    return std::make_unique<StepsWithFormats>(steps_->copy(), initial_formats_);
  }

 private:
  const std::shared_ptr<core::Steps> steps_;
  const CurrentFormats initial_formats_;  ///< for copies, which other threads make
  CurrentFormats formats_;
  std::vector<core::Entry> inputs_;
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
    if (!each.ordered) continue;
    // Shared, because its results must outlive any copy of the spec.
    each.cell_format = [own = std::make_shared<CurrentFormats>(formats), has_steps](const core::Entry& entry) {
      if (has_steps && !entry.is_csv_row) return entry.cell_format;  // steps pass a format on to rows only
      return own->of(entry.cell_format, entry.accepted_at);
    };
  }
}

}  // namespace flexi::apps
