// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/copy_flow.hpp"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/start_check.hpp"
#include "apps/subset/subset_source.hpp"
#include "connectors/file/file_names.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/mirror_reader.hpp"
#include "tables/shared_owner.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/suspending_store.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::apps {

namespace {

/// Leaves out missing and invalid input, which ends the copy and is reported then.
auto notices_of_file_failures(const CopyObserver& observer) {
  return [notice = observer.notice, last = std::make_shared<std::string>()](const core::Error& error) {
    const bool ends_copy = error.kind == core::ErrorKind::invalid_argument || error.kind == core::ErrorKind::not_found;
    if ((ends_copy && error.detail.empty()) || *last == error.message) return;
    *last = error.message;
    notice("a source can't be read: " + error.message + (error.detail.empty() ? "" : " (" + error.detail + ")"));
  };
}

void read_only_subset(pipeline::SourceSpec& source, const std::string& url,
                      const std::vector<std::string>& conditions) {
  source.open = [open = std::move(source.open), url, conditions](const std::string& reader) {
    auto opened = open(reader);  // it checks the masks and steps
    if (opened) opened.value() = make_subset_source(url, reader, conditions);
    return opened;
  };
}

}  // namespace

void adapt_source(pipeline::SourceSpec& source, const CopyRecord& record, const CopyRequest& request,
                  const CopyAddresses& addresses, const CopyObserver& observer) {
  source.identity.name = "source";
  source.first_checkpoint = record.checkpoint;
  source.drain = request.drain || request.peek;
  source.limit = request.limit;
  source.notice = observer.notice;
  source.on_failure = observer.failure;
  const bool reads_files_once = addresses.source_path && addresses.is_finite;
  if (!observer.failure && observer.notices_failed_messages && reads_files_once)
    source.on_failure = notices_of_file_failures(observer);
  source.describe_position = nullptr;  // never shown, and each poll of the status would decode the checkpoint
  source.may_retain = false;           // only a server reports that, and asking takes a connection
  source.input_observer = request.input_observer;
  if (!request.subset.empty()) read_only_subset(source, addresses.from(), request.subset);
  if (!request.peek) return;
  source.resumes = false;
  source.open = [url = addresses.from()](const std::string&) -> core::Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(auto opened, open_source(url, "flexiconnect-peek", true));
    return std::move(opened.source);
  };
  add_start_check(source, addresses.action, addresses.action.from.front(), /*is_new=*/true);
}

std::string owner_of_copy(const CopyRecord& record) { return "copy " + record.instance; }

/// With the whole path, mirrors of different tables in different data folders have different slots.
std::string reader_of_mirror(const std::string& folder) {
  return std::string(tables::kMirrorReaderPrefix) +
         std::to_string(runtime::murmur64(connectors::file::absolute_path(folder)));
}

core::Result<void> restore_suspended(std::span<const std::shared_ptr<core::Destination>> destinations,
                                     const CopyRecord& record) {
  for (const auto& destination : destinations) {
    auto* table = dynamic_cast<tables::ReplaceableTable*>(destination.get());
    auto* store = table ? dynamic_cast<tables::SuspendingStore*>(&table->table_store()) : nullptr;
    if (!store || !destination->takes_control_events()) continue;
    FLEXI_TRY(store->restore_suspended(owner_of_copy(record), destination->diagnostics()));
  }
  return core::ok();
}

void set_owner(pipeline::DestinationSpec& destination, const CopyRecord& record) {
  destination.owner = owner_of_copy(record);
  if (tables::is_shared_owner(destination.owner))
    destination.ordered->set_fence(destination.owner, std::strtoull(record.restart.c_str(), nullptr, 10));
}

void use_collectors(pipeline::FlowSpec& flow, const CopyRequest& request) {
  for (std::size_t i = 0; i < request.collectors.size(); ++i) {
    if (!request.collectors[i]) continue;
    auto& destination = flow.destinations.at(i).ordered;
    request.collectors[i]->report_to(destination->diagnostics());
    destination = request.collectors[i];
  }
}

core::Result<std::string> reader_of_copy(const CopyAddresses& addresses, const CopyState& state) {
  if (addresses.is_mirror) return reader_of_mirror(state.folder());
  FLEXI_TRY(const auto source, drivers::Endpoint::parse(addresses.from()));
  // A source with a checkpoint keeps its name, or each restart would leave a replication slot behind.
  const auto restart =
      connector_of(source)->position == connectors::Connector::Position::checkpoint ? "" : state.record().restart;
  return "flexiconnect-" + std::filesystem::path(state.folder()).filename().string() +
         (restart.empty() ? "" : "-" + restart);
}

}  // namespace flexi::apps
