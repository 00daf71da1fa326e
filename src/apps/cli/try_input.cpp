// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/try_input.hpp"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/client/exchange.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/net/origin_names.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps::cli {

namespace {

/// Of a sample file. A larger one is not a single message.
constexpr std::size_t kMaxSampleBytes = 64 << 20;

class SampleCollector {
 public:
  SampleCollector(const TryInput& input, const std::string& host, const core::Diagnostics& diagnostics)
      : input_(input), host_(host), diagnostics_(diagnostics) {}

  core::Result<void> add(core::Record record, const core::Origin& origin) {
    std::string headers(record.headers.encoded), names;
    for (const std::string_view pair : input_.headers)
      core::append_header(headers, {pair.substr(0, pair.find('=')), pair.substr(pair.find('=') + 1)});
    for (const std::string_view pair : input_.origin)
      core::append_header(names, {runtime::net::normalized_origin_name(pair.substr(0, pair.find('='))),
                                  pair.substr(pair.find('=') + 1)});
    for (const auto& [name, value] :
         {std::pair("file", origin.file), {"topic", origin.topic}, {"sender", origin.sender}, {"host", host_}})
      if (!value.empty()) core::append_header(names, {name, value});
    record.headers.encoded = headers;
    if (!input_.key.empty()) record.key = input_.key;
    batch.add({.record = record,
               .position_id = {.position = batch.size()},
               .location = origin.location,
               .is_csv_row = origin.is_csv_row,
               .defect = origin.defect,
               .origin = {names},
               .cell_format = origin.cell_format,
               .accepted_at = std::chrono::system_clock::now()});
    return core::ok();
  }

  core::Result<void> read(const std::string& url) { return read({.url = url}, false); }

  core::Result<void> read(const runtime::NamedAddress& source, bool public_only) {
    return read_source(source, {.visit = std::bind_front(&SampleCollector::add, this),
                                .limit = input_.limit,
                                .diagnostics = diagnostics_,
                                .public_only = public_only});
  }

  /// Text that came through a pipe is read as a file, so that it takes the same path.
  core::Result<void> read_text(const std::string& text, const std::string& extension, const std::string& options) {
    std::error_code ignored;
    auto path = (std::filesystem::temp_directory_path(ignored) / "flexiconnect-XXXXXX").string() + extension;
    const int file = ::mkstemps(path.data(), static_cast<int>(extension.size()));
    if (file < 0 || ::close(file) != 0)
      return core::unavailable(path + " cannot be created (set TMPDIR to a writable folder)");
    // It is closed first, or the source would wait for its writer to end the last line.
    const bool is_written = (std::ofstream(path, std::ios::binary) << text << std::flush).good();
    auto result = is_written ? read("file:" + path + options) : core::unavailable(path + " cannot be written");
    std::filesystem::remove(path, ignored);
    return result;
  }

  core::Batch batch;

 private:
  const TryInput& input_;
  const std::string& host_;
  const core::Diagnostics& diagnostics_;
};

/// The options of a file source that say how its files are written: "?format=csv".
std::string format_options(const std::string& url) {
  std::string query;
  for (const auto endpoint = drivers::Endpoint::parse(url); const auto& [name, value] : endpoint.value().options)
    if (name != "follow" && name != "start" && name != "shared") runtime::append_parameter(query, name, value);
  return query;
}

core::Result<void> read_sample(const TryInput& input, const services::broker::CustomActionOptions& action,
                               SampleCollector& collector) {
  std::error_code error;
  const auto status = std::filesystem::status(input.file, error);
  if (input.file != "-" && (!exists(status) || is_directory(status)))
    return collector.read(address_of_argument(input.file));
  const bool is_file = input.file != "-" && is_regular_file(status);
  const bool is_large = is_file && std::filesystem::file_size(input.file, error) > kMaxSampleBytes;
  std::ostringstream buffer;
  if (input.file == "-") buffer << std::cin.rdbuf();
  else if (std::ifstream in(input.file, std::ios::binary); !is_large && !(buffer << in.rdbuf()))
    return core::invalid_argument(input.file + " can't be read, or is empty");
  const auto text = std::move(buffer).str();
  const auto whole = runtime::trimmed(text);

  const auto source =
      std::ranges::find_if(action.from, [](auto& entry) { return file_path_of(entry.url).has_value(); });
  const bool has_source = source != action.from.end(), is_json = runtime::is_json(whole);
  const auto options = has_source ? format_options(source->url) : "?format=auto";
  // A hook or caller sends text as one message. One JSON value is one message too, unless the source's format may
  // unpack it.
  const bool has_records =
      is_json ? has_source && !action.steps.empty() && options.contains("format=") && !options.contains("sv")
              : !action.from.empty() || runtime::is_json(whole.substr(0, whole.find('\n')));
  if (!is_large && (input.is_whole || !has_records))
    return collector.add({.value = whole}, {.file = is_file ? std::string_view(input.file) : ""});
  if (!is_file)
    return collector.read_text(text,
                               has_source && !is_json
                                   ? std::filesystem::path(*file_path_of(source->url)).extension().string()
                                   : "",
                               options);
  const auto address = address_of_argument(input.file);
  return collector.read(std::string(runtime::without_query(address)) + options);
}

}  // namespace

core::Result<core::Batch> TryInput::read(const services::broker::CustomActionOptions& action, const std::string& host,
                                         const core::Diagnostics& diagnostics) const {
  for (const auto* pairs : {&headers, &origin})
    for (const auto& pair : *pairs)
      if (!pair.contains('=')) return core::invalid_argument("--header and --origin take NAME=VALUE, not " + pair);
  SampleCollector collector(*this, host, diagnostics);
  if (is_live && action.from.empty())
    return core::invalid_argument("--live needs an action with a source: name a file, or a retained message with --id");
  for (const auto& source : is_live ? action.from : std::vector<runtime::NamedAddress>()) {
    FLEXI_TRY(collector.read(source, action.public_only));
  }
  FLEXI_TRY(is_live ? core::ok() : read_sample(*this, action, collector));
  if (collector.batch.empty()) return core::not_found((is_live ? "the source" : file) + " has no message");
  if (collector.batch.size() >= limit && limit > 1)
    std::cerr << "only the first " << limit << " messages are tried (--limit changes that)\n";
  return std::move(collector.batch);
}

}  // namespace flexi::apps::cli
