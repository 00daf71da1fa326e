// SPDX-License-Identifier: Apache-2.0
#include "connectors/otlp/request_parser.hpp"

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <string>

#include "formats/logs/log_text.hpp"
#include "opentelemetry/logs.pb.h"
#include "runtime/text/json.hpp"

namespace flexi::connectors::otlp {

namespace protobuf = google::protobuf;
using flexiconnect::otlp::ExportRequest;

namespace {

// An empty message has two bytes on the wire, and about this many in memory.
constexpr std::int64_t kParsedRecordBytes = 128, kParsedMessageBytes = 48, kParsedUnknownBytes = 16;
constexpr std::int64_t kBaseBudgetBytes = 32 << 20, kBudgetPerByte = 8;

/// Subtracts the memory that a message needs from the budget.
/// @return false: it is malformed, or the budget is negative
bool charge_message(protobuf::io::CodedInputStream& input, const protobuf::Descriptor& type, std::int64_t& budget) {
  using Wire = protobuf::internal::WireFormatLite;
  budget -= &type == flexiconnect::otlp::LogRecord::descriptor() ? kParsedRecordBytes : kParsedMessageBytes;
  for (auto tag = input.ReadTag(); tag != 0 && budget >= 0; tag = input.ReadTag()) {
    const auto* field = type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
    const auto wire_type = Wire::GetTagWireType(tag);
    const bool is_sized = wire_type == Wire::WIRETYPE_LENGTH_DELIMITED;
    if (!field || wire_type != Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field->type())))
      budget -= is_sized ? kParsedMessageBytes : kParsedUnknownBytes;
    if (!is_sized || !field || !field->message_type()) {
      if (wire_type == Wire::WIRETYPE_START_GROUP || !Wire::SkipField(&input, tag)) return false;
      continue;
    }
    const auto limit = input.ReadLengthAndPushLimit();
    if (!input.IncrementRecursionDepth() || !charge_message(input, *field->message_type(), budget) ||
        !input.DecrementRecursionDepthAndPopLimit(limit))
      return false;
  }
  return budget >= 0;
}

/// @return whether it has a record
bool rename_former_fields(ExportRequest& request) {
  bool has_records = false;
  for (auto& resource : *request.mutable_resource_logs()) {
    if (resource.scope_logs().empty())
      resource.mutable_scope_logs()->Swap(resource.mutable_instrumentation_library_logs());
    for (auto& scope : *resource.mutable_scope_logs()) {
      if (!scope.has_scope() && scope.has_instrumentation_library())
        scope.mutable_scope()->Swap(scope.mutable_instrumentation_library());
      if (scope.log_records().empty()) scope.mutable_log_records()->Swap(scope.mutable_logs());
      has_records = has_records || !scope.log_records().empty();
    }
  }
  return has_records;
}

/// @return whether it has a record
core::Result<bool> parse_binary(std::string_view bytes, ExportRequest& request) {
  const auto size = static_cast<int>(bytes.size());
  protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()), size);
  auto budget = kBaseBudgetBytes + kBudgetPerByte * size;
  if (charge_message(input, *ExportRequest::descriptor(), budget) && request.ParseFromArray(bytes.data(), size))
    return rename_former_fields(request);
  if (budget < 0) return core::overloaded("the request has too many records and attributes: send smaller batches");
  return core::invalid_argument("the body is not an ExportLogsServiceRequest");
}

constexpr std::size_t kEscapeBytes = 6;
constexpr unsigned kHighSurrogates = 0xD800, kLowSurrogates = 0xDC00, kSurrogateMask = 0xFC00;

bool starts_with_surrogate(std::string_view text, unsigned range) {
  unsigned unit = 0;
  if (text.size() >= kEscapeBytes && text.starts_with("\\u"))
    std::from_chars(text.data() + 2, text.data() + kEscapeBytes, unit, 16);
  return (unit & kSurrogateMask) == range;
}

/// Senders cut long strings in the middle of a character, which must not fail the other records. Half a surrogate pair
/// and a byte that is not UTF-8 are spelt out, as in other logs.
std::string with_valid_unicode(std::string_view json) {
  const auto is_ascii = [](unsigned char c) { return c < 0x80; };
  std::string out, buffer;
  out.reserve(json.size());
  for (std::size_t size = 0; !json.empty(); json.remove_prefix(std::min(size, json.size()))) {
    if (!is_ascii(json.front())) {
      size = static_cast<std::size_t>(std::ranges::find_if(json, is_ascii) - json.begin());
      const auto text = json.substr(0, size);
      for (const char c : runtime::is_utf8(text) ? text : formats::logs::as_log_text(text, buffer))
        out.append(c == '\\' ? 2 : 1, c);
    } else if (json.front() != '\\') {
      size = static_cast<std::size_t>(std::ranges::find_if(json, [&](char c) { return c == '\\' || !is_ascii(c); }) -
                                      json.begin());
      out += json.substr(0, size);
    } else {
      const bool is_high = starts_with_surrogate(json, kHighSurrogates);
      const bool is_pair = is_high && starts_with_surrogate(json.substr(kEscapeBytes), kLowSurrogates);
      const bool is_half = !is_pair && (is_high || starts_with_surrogate(json, kLowSurrogates));
      size = is_pair ? 2 * kEscapeBytes : is_half ? kEscapeBytes : 2;
      if (is_half) out += '\\';
      out += json.substr(0, size);
    }
  }
  return out;
}

core::Result<std::string> json_to_binary(std::string_view json) {
  const std::string prefix = "type.googleapis.com";
  const std::unique_ptr<protobuf::util::TypeResolver>
      resolver(protobuf::util::NewTypeResolverForDescriptorPool(prefix, protobuf::DescriptorPool::generated_pool()));
  protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::string binary;
  const auto status =
      protobuf::util::JsonToBinaryString(resolver.get(),
                                         prefix + "/" + std::string(ExportRequest::descriptor()->full_name()),
                                         with_valid_unicode(json), &binary, options);
  if (!status.ok())
    return core::invalid_argument("the body is not an ExportLogsServiceRequest in JSON: " +
                                  std::string(status.message()).substr(0, 200));
  return binary;
}

}  // namespace

core::Result<void> parse_request(std::string_view bytes, Encoding encoding, ExportRequest& request) {
  if (encoding == Encoding::protobuf) {
    FLEXI_TRY(parse_binary(bytes, request));
    return core::ok();
  }
  FLEXI_TRY(const auto binary, json_to_binary(bytes));
  FLEXI_TRY(const bool has_records, parse_binary(binary, request));
  // Unknown fields are ignored, so anything else would be accepted and dropped.
  if (request.resource_logs().empty() && bytes.contains('"') && !bytes.contains("\"resourceLogs\""))
    return core::invalid_argument("the body has no resourceLogs");
  if (!has_records && bytes.contains("\"body\""))
    return core::invalid_argument("the records must be in resourceLogs[].scopeLogs[].logRecords[]");
  return core::ok();
}

}  // namespace flexi::connectors::otlp
