// SPDX-License-Identifier: Apache-2.0
#include <optional>

#include "transports/rpc/go/gob_shape.hpp"
#include "transports/rpc/go/gob_writer.hpp"
#include "transports/rpc/go/server_codec.hpp"

namespace flexi::transports::rpc::go {

namespace {

class GobCodec final : public ServerCodec {
 public:
  GobCodec(std::size_t max_bytes, MethodLookup lookup) : reader_(max_bytes), lookup_(std::move(lookup)) {}

  Incoming& incoming() override { return reader_.incoming(); }
  bool in_call() override { return head_ || incoming().size() != 0; }

  Step next(ClientCall& call) override {
    call.clear();
    if (!head_) {
      RequestHeader header;
      const auto step = read_message(reader_, header);
      if (step != GobReader::Step::value) return ended(step, call);
      head_ = {std::string(header.method), header.seq, {}};
    }
    call.takes = lookup_(head_->method);
    const auto step = read_arguments(call);
    if (step == GobReader::Step::need_more) return Step::need_more;
    call.head = std::move(*head_);
    head_.reset();
    if (step == GobReader::Step::malformed) return ended(step, call);
    if (step == GobReader::Step::mismatch) call.problem = reader_.problem();
    return Step::call;
  }

  void answer(std::string& out, const CallHead& head, std::string_view text) override {
    writer_.write(out, ResponseHeader{head.method, head.seq, {}});
    writer_.write(out, text);
  }
  void answer(std::string& out, const CallHead& head, const ActionReply& reply) override {
    writer_.write(out, ResponseHeader{head.method, head.seq, {}});
    writer_.write(out, reply);
  }
  void refuse(std::string& out, const CallHead& head, std::string_view message, const FailureBody& failure) override {
    writer_.write(out, ResponseHeader{head.method, head.seq, message});
    writer_.write(out, failure);
  }

 private:
  GobReader::Step read_arguments(ClientCall& call) {
    if (call.takes == Takes::log) return read_as<WholeLog>(reader_, call.log);
    if (call.takes == Takes::action) return read_message(reader_, call.action);
    return reader_.next({});
  }
  Step ended(GobReader::Step step, ClientCall& call) const {
    if (step == GobReader::Step::need_more) return Step::need_more;
    call.problem = reader_.problem();
    return Step::malformed;
  }

  GobReader reader_;
  GobWriter writer_;
  const MethodLookup lookup_;
  std::optional<CallHead> head_;  ///< of a call whose arguments have not come yet
};

}  // namespace

std::unique_ptr<ServerCodec> make_gob_codec(std::size_t max_bytes, MethodLookup lookup) {
  return std::make_unique<GobCodec>(max_bytes, std::move(lookup));
}

}  // namespace flexi::transports::rpc::go
