// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/copy_addresses.hpp"

#include <algorithm>
#include <filesystem>

#include "apps/copy/copy_folder.hpp"
#include "apps/copy/upsert_check.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/file/folder_store.hpp"
#include "connectors/file/journal.hpp"
#include "connectors/file/open_file.hpp"
#include "formats/container_formats.hpp"
#include "formats/file_format.hpp"
#include "formats/foreign_formats.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

using connectors::Connector;
using core::Result;
using drivers::Endpoint;

namespace {

bool path_exists(const std::string& path) { return connectors::file::status_of(path).has_value(); }

std::optional<std::string> option_of(const Endpoint& endpoint, std::string_view name) {
  for (const auto& [option, value] : endpoint.options)
    if (option == name) return value;
  return std::nullopt;
}

/// In `copy *.csv out.jsonl`, the shell turns all inputs but the first into destinations.
Result<void> refuse_expanded_pattern(const CopyRequest& request) {
  for (std::size_t i = 0; is_plain_path(request.from) && i + 1 < request.to.size(); ++i) {
    const auto& path = request.to[i];
    if (connector_claiming(path)) continue;
    const auto status = connectors::file::status_of(path);
    if (is_plain_path(path) && status && status->is_regular && status->size > 0 &&
        !path_exists(connectors::file::journal_path(path)))
      return core::invalid_argument(path + " exists, and would be " +
                                    (request.job.replace ? "replaced" : "appended to") +
                                    ". If it is an input, quote the pattern or name "
                                    "the folder; if it is a destination, write file:" +
                                    path + "?format=auto");
  }
  return core::ok();
}

/// Whether it is known before the first message. Otherwise, the destination rejects each row.
bool copies_rows(const CopyRequest& request, const Endpoint& source) {
  const auto may_make_text = [](const std::string& step) {
    constexpr std::string_view kRowSteps[] = {"where ", "select ", "remove ", "set $."};
    return std::ranges::none_of(kRowSteps, [&step](auto verb) { return step.starts_with(verb); });
  };
  if (!request.shape.empty() || std::ranges::any_of(request.steps, may_make_text)) return false;
  if (source.scheme != "file") return connector_of(source)->open_database != nullptr;
  const auto format = option_of(source, "format").value_or("");
  return formats::container_format(format, source.path) ||
         formats::format_named(format, source.path) != formats::Format::lines;
}

Result<void> refuse_foreign_formats(const CopyRequest& request, const Endpoint& source) {
  for (const auto& text : request.to) {
    if (!is_plain_path(runtime::MaskedTemplate(text).text)) continue;
    FLEXI_TRY(const auto to, Endpoint::parse(sample_address(address_of_argument(text))));
    if (option_of(to, "format") != "auto") continue;  // it names its format, or a connector has claimed it
    const auto foreign = formats::foreign_format_of_path(to.path);
    if (foreign && (!foreign->is_text || copies_rows(request, source)))
      return core::invalid_argument(text + ": " + foreign->refusal);
  }
  return core::ok();
}

Result<void> check_files(const CopyRequest& request, const CopyAddresses& addresses) {
  if (connector_claiming(request.rejects))
    return core::invalid_argument("--rejects names a database, which it would overwrite");
  for (const auto& entry : addresses.action.to) {
    const auto path = file_path_of(entry.url);
    FLEXI_TRY(const auto templated, AddressTemplate::of(entry.url));
    if (!path && !file_path_of(sample_address(entry.url))) continue;
    if (!request.rejects.empty() &&
        (path ? connectors::file::real_path(*path) == connectors::file::real_path(request.rejects)
              : templated->is_read_by("file:" + runtime::percent_encode_only(request.rejects, "%?"))))
      return core::invalid_argument("--rejects names a destination, which it would overwrite");
    if (request.job.replace && !is_table_folders(entry.url)) continue;  // its present content does not matter
    FLEXI_TRY(const auto destination, check_destination(entry.url));
    if (const auto writable = destination->probe(); !writable && !addresses.follows) return writable.error();
  }
  if (!request.rejects.empty() && addresses.source_path &&
      connectors::file::would_read(*addresses.source_path, request.rejects))
    return core::invalid_argument("--rejects names a file that the source reads: name a file elsewhere");
  return core::ok();
}

/// Only a lock is worth waiting for.
Result<void> check_database_files(const CopyAddresses& addresses) {
  for (const auto& entry : addresses.action.to) {
    FLEXI_TRY(const auto endpoint, Endpoint::parse(entry.url));
    if (const auto* connector = connector_of(endpoint); !connector || !connector->claims_path) continue;
    FLEXI_TRY(const auto destination, check_destination(entry.url));
    if (const auto probed = destination->probe(); !probed && probed.error().kind != core::ErrorKind::unavailable)
      return probed.error();
  }
  return core::ok();
}

/// Asks the server before the state is deleted: a source that keeps no history would be left with a group that it
/// cannot read.
Result<void> check_history(const CopyAddresses& addresses) {
  FLEXI_TRY(const auto opened, open_source(addresses.from(), "flexiconnect-peek", true));
  if (const auto probed = opened.source->probe(); !probed && probed.error().kind == core::ErrorKind::invalid_argument)
    return probed.error();
  return core::ok();
}

}  // namespace

services::broker::CustomActionOptions action_of(const CopyRequest& request) {
  auto action = request.configured;
  action.job = request.job;
  action.from.resize(1);
  action.from.front().url = address_of_argument(request.from);
  action.to.resize(request.to.size());
  for (std::size_t i = 0; i < request.to.size(); ++i) action.to[i].url = address_of_argument(request.to[i]);
  return action;
}

Result<CopyAddresses> CopyAddresses::of(const CopyRequest& request) {
  FLEXI_TRY(refuse_expanded_pattern(request));
  CopyAddresses addresses{.is_mirror = request.is_mirror};
  auto& action = addresses.action;
  action = action_of(request);
  FLEXI_TRY(const auto source, Endpoint::parse(addresses.from()));
  action.steps = request.steps;
  action.when = request.when;
  action.shape = request.shape;
  action.retention = {};
  if (const auto problems = check_endpoints({{kCopyAction, action}}); !problems.empty())
    return core::invalid_argument(problems.front().message);

  if (std::ranges::any_of(action.to, [](auto& entry) { return is_own_service(entry.url); }))
    return core::invalid_argument("action:, log: and mail: are a server's own services: name them in the `to` of one "
                                  "of its actions (docs/guides/flows.md)");
  const auto& connector = *connector_of(source);
  const bool is_pipe = connector.reads_pipe(source);
  addresses.source_path = file_path_of(addresses.from());
  addresses.reads_pipe = is_pipe;
  addresses.reads_stdin = is_pipe && source.path == "-";
  addresses.follows = runtime::parse_switch(option_of(source, "follow").value_or("no")).value_or(false);
  addresses.writes_stdout =
      std::ranges::any_of(action.to, [](auto& entry) { return canonical_address(entry.url) == "file:-"; });
  addresses.has_reader_group = connector.position == Connector::Position::reader_group;
  addresses.is_finite =
      (option_of(source, "follow") && !addresses.follows) || (connector.is_finite && connector.is_finite(source));
  addresses.can_restart = !is_pipe && (connector.position == Connector::Position::checkpoint ||
                                       (addresses.has_reader_group && !option_of(source, "group")));
  if (request.peek && (!connector.can_peek || (is_pipe && !addresses.reads_stdin)))
    return source.wrong("cannot be peeked without side effects: what is read is taken from other readers. To take a "
                        "few messages, use --limit without --peek");
  if (request.restart && !addresses.can_restart)
    return source.wrong(option_of(source, "group")
                            ? "--restart does not move a group that others may share: name a new group instead"
                            : "cannot be read again, so --restart does not apply");
  FLEXI_TRY(request.restart && addresses.has_reader_group ? check_history(addresses) : core::ok());
  FLEXI_TRY(refuse_foreign_formats(request, source));
  FLEXI_TRY(check_files(request, addresses));
  FLEXI_TRY(check_database_files(addresses));
  FLEXI_TRY(check_upsert_keys(addresses));
  return addresses;
}

services::broker::CustomActionOptions CopyAddresses::identifying_action() const {
  auto identifying = action;
  if (is_mirror) identifying.from.front().url = runtime::without_query(canonical_address(from()));
  return identifying;
}

std::vector<std::string> CopyAddresses::journalled_outputs() const {
  std::vector<std::string> paths;
  for (const auto& entry : action.to) {
    const auto path = file_path_of(entry.url);
    if (is_table_folders(entry.url)) continue;
    if (path && !connectors::file::part_suffix(Endpoint::parse(entry.url).value()).empty()) continue;  // a folder
    if (path &&
        runtime::parse_switch(option_of(Endpoint::parse(entry.url).value(), "once").value_or("yes")).value_or(true))
      paths.push_back(*path);
  }
  return paths;
}

}  // namespace flexi::apps
