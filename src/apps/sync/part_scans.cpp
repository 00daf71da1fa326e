// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/part_scans.hpp"

#include <utility>
#include <vector>

#include "apps/sync/snapshot_sources.hpp"
#include "connectors/file/file_stamps.hpp"
#include "connectors/http/api_source.hpp"
#include "connectors/http/page_signs.hpp"
#include "tables/described_rows.hpp"

namespace flexi::apps {

using connectors::http::ApiSource;
using core::Result;

namespace {

Result<void> run_source(core::Source& source, core::Intake& intake) {
  source.report_to(intake.diagnostics());
  return source.run(intake);
}

class PartScan final : public tables::TableScan {
 public:
  PartScan(const SourcePart& part, std::unique_ptr<core::Source> source) : part_(part), source_(std::move(source)) {}

  Result<rows::Schema> describe() override {
    auto* described = dynamic_cast<tables::DescribedRows*>(source_.get());
    if (!described) return rows::Schema();
    return described->describe_rows();
  }

  tables::ScanHorizon horizon() const override { return {.is_doubtful = part_.is_on_server}; }

  Result<void> run(core::Intake& intake) override {
    const auto& path = part_.input.local_path;
    const auto stamps = connectors::file::stamps_of_files(path);
    FLEXI_TRY(run_source(*source_, intake));
    return connectors::file::check_files_unchanged(path, stamps);
  }

 private:
  const SourcePart& part_;
  const std::unique_ptr<core::Source> source_;
};

class PartsSource final : public tables::TableSource {
 public:
  explicit PartsSource(std::vector<SourcePart> parts) : parts_(std::move(parts)) {}

  /// An embedded database may be the destination too.
  bool is_concurrent() const override { return parts_.front().input.kind == engine::SyncInput::Kind::files; }

  Result<Scans> open(std::span<const std::size_t> positions, const core::Diagnostics&) override {
    Scans scans;
    for (const auto table : positions) {
      FLEXI_TRY(auto source, parts_[table].open());
      scans.push_back(std::make_shared<PartScan>(parts_[table], std::move(source)));
    }
    return scans;
  }

 private:
  const std::vector<SourcePart> parts_;
};

class HttpScan final : public engine::ApiScan {
 public:
  explicit HttpScan(std::shared_ptr<ApiSource> api) : api_(std::move(api)) {}

  bool takes_position() const override { return !api_->options().since_param.empty(); }
  std::string position_format() const override { return api_->options().since_format; }
  Result<expressions::Path> item_field(const std::string& name) const override {
    return connectors::http::item_field(name);
  }
  Result<void> begin(const expressions::Value& since) override { return api_->begin(since); }
  Result<void> run(core::Intake& intake) override { return run_source(*api_, intake); }

  Child child(std::size_t table) const override {
    const auto& options = options_of(table);
    return {.name = options.name, .array = options.array, .fields = options.fields, .is_optional = options.is_optional};
  }
  Result<std::string> child_url(std::size_t table, const expressions::Value& parent) const override {
    return api_->child_url(options_of(table), parent);
  }
  ReadPages open_child(std::size_t table, const std::string& url) const override {
    return api_->open_child(options_of(table), url);
  }
  std::string find_paging_sign(const expressions::Value& owner, std::string_view list, bool is_item) const override {
    return connectors::http::find_embedded_paging(owner, list, is_item);
  }

 private:
  const connectors::http::ChildOptions& options_of(std::size_t table) const {
    return api_->options().children.at(table - 1);
  }

  const std::shared_ptr<ApiSource> api_;
};

/// @return null if the address is that of a file
Result<std::shared_ptr<engine::ApiScan>> open_api(const SourcePart::Open& open) {
  FLEXI_TRY(const std::shared_ptr<core::Source> source, open());
  auto api = std::dynamic_pointer_cast<ApiSource>(source);
  return std::shared_ptr<engine::ApiScan>(api ? std::make_shared<HttpScan>(std::move(api)) : nullptr);
}

}  // namespace

Result<void> connect_parts(engine::SyncJob& job, const SourceParts& source) {
  FLEXI_TRY(job.source, open_snapshot_source(source, job.jobs));
  if (!job.source) job.source = std::make_unique<PartsSource>(source.parts);
  const auto& first = source.parts.front();
  if (first.input.kind != engine::SyncInput::Kind::api) return core::ok();
  FLEXI_TRY(const auto api, open_api(first.open));
  if (api) job.open_api = std::bind_front(open_api, first.open);
  return core::ok();
}

}  // namespace flexi::apps
