// SPDX-License-Identifier: Apache-2.0
// What strangers send to a server, and servers to a client, as gob and as JSON: whole, and again in pieces.
#include <cstdlib>

#include "transports/rpc/go/first_bytes.hpp"
#include "transports/rpc/go/gob_shape.hpp"
#include "transports/rpc/go/server_codec.hpp"

namespace {

using namespace flexi::transports::rpc::go;

constexpr std::size_t kMaxBytes = 4096;

Takes lookup(std::string_view method) {
  return method == kLogInfo ? Takes::log : method == kActionsCall ? Takes::action : Takes::nothing;
}

/// @return what was understood, to be compared
std::string serve(ServerCodec& codec, std::string_view bytes, std::size_t piece) {
  std::string understood;
  ClientCall call;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    codec.incoming().append(bytes.substr(0, piece));
    for (auto step = ServerCodec::Step::call; step == ServerCodec::Step::call;) {
      step = codec.next(call);
      if (step == ServerCodec::Step::malformed) return understood;
      if (step != ServerCodec::Step::call) break;
      understood.append(call.head.method)
          .append(call.log.name)
          .append(call.log.data)
          .append(call.action.action)
          .append(call.action.payload)
          .append(call.problem);
      codec.answer(understood, call.head, call.log.data);
      codec.refuse(understood, call.head, "no", {"internal"});
    }
  }
  return understood;
}

void answer(std::string_view bytes) {
  GobReader reader(kMaxBytes);
  reader.incoming().append(bytes);
  for (;;) {
    ResponseHeader header;
    if (read_message(reader, header) != GobReader::Step::value) return;
    ActionReply reply;
    if (const auto step = read_message(reader, reply);
        step == GobReader::Step::need_more || step == GobReader::Step::malformed)
      return;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size > 2 * kMaxBytes) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  (void)protocol_of(bytes);
  (void)measure_connect(bytes);
  answer(bytes);
  for (auto make : {make_gob_codec, make_json_codec})
    if (serve(*make(kMaxBytes, lookup), bytes, size) != serve(*make(kMaxBytes, lookup), bytes, 7)) std::abort();
  return 0;
}
