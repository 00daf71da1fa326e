// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/message_reader.hpp"

#include "formats/avro/binary.hpp"

namespace flexi::formats::avro {

core::Result<Decoder*> MessageReader::decoder_for(std::uint32_t id) {
  constexpr std::size_t kBytesPerEntry = 1'024;
  if (const auto found = decoders_.find(id); found != decoders_.end()) return &found->second;
  FLEXI_TRY(auto writer, registry_.by_id(id));
  const auto former_id = latest_.id;
  if (choice_.is_latest) {  // a new id may be a new version, whose fields the former one would drop
    FLEXI_TRY(latest_, registry_.latest(choice_.subject));
    if (!latest_.schema) return registry_.missing(choice_.subject);
  }
  if (latest_.id != former_id || cached_bytes_ > kMaxSchemaBytes) {
    decoders_.clear();
    cached_bytes_ = 0;
  }
  const auto& reader = choice_.is_latest ? latest_.schema : choice_.fixed;
  cached_bytes_ += kBytesPerEntry + writer->text().size() + (reader ? reader->text().size() : 0);
  return &decoders_.try_emplace(id, std::move(writer), reader).first->second;
}

core::Result<ContainerRecord> MessageReader::read(std::string_view message) {
  if (message.size() < kPrefixBytes || message.front() != 0)
    return core::invalid_argument(
        "it is not Avro in Confluent's format, which begins with a zero byte and a schema id");
  std::uint32_t id = 0;
  for (const unsigned char byte : message.substr(1, kPrefixBytes - 1)) id = id << 8 | byte;
  message.remove_prefix(kPrefixBytes);
  FLEXI_TRY(auto* decoder, decoder_for(id));
  std::string sized;
  if (decoder->writer().root().kind == Kind::bytes) {
    append_bytes(sized, message);
    message = sized;
  }
  const auto record = decoder->decode(message, json_);
  const std::string_view problem =
      !record            ? record.error().message
      : !message.empty() ? "data follows the Avro record, so it has another schema"
                         : record.value().defect;
  if (!problem.empty()) return core::invalid_argument("schema " + std::to_string(id) + ": " + std::string(problem));
  return record.value();
}

}  // namespace flexi::formats::avro
