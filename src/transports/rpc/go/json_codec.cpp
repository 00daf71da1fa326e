// SPDX-License-Identifier: Apache-2.0
#include <deque>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "transports/rpc/go/server_codec.hpp"

namespace flexi::transports::rpc::go {

namespace {

/// `[{…}]` without the brackets: a method has one argument.
std::string_view only_element(std::string_view array) {
  const auto begin = array.find('['), end = array.rfind(']');
  return begin == std::string_view::npos || end == std::string_view::npos
             ? std::string_view()
             : array.substr(begin + 1, end - begin - 1);
}

/// Source: package net/rpc/jsonrpc, server.go
class JsonCodec final : public ServerCodec {
 public:
  JsonCodec(std::size_t max_bytes, MethodLookup lookup) : max_bytes_(max_bytes), lookup_(std::move(lookup)) {}

  Incoming& incoming() override { return incoming_; }
  bool in_call() override { return incoming_.size() != 0; }

  Step next(ClientCall& call) override {
    call.clear();
    texts_.clear();
    const auto size = frames_.measure(incoming_.view());
    if ((size == 0 ? incoming_.size() : size) > max_bytes_) {
      call.problem = "a request of more than " + std::to_string(max_bytes_) + " bytes";
      return Step::malformed;
    }
    if (size == 0) return Step::need_more;
    const auto request = incoming_.view().substr(0, size);
    const auto step = read(request, call);
    incoming_.drop(size);
    return step;
  }

  void answer(std::string& out, const CallHead& head, std::string_view text) override {
    runtime::JsonWriter result;
    result.value(text);
    write(out, head, result.take(), "null");
  }
  void answer(std::string& out, const CallHead& head, const ActionReply& reply) override {
    runtime::JsonWriter result;
    result.begin_object();
    for (auto& member : ActionReply::members())
      if (member.name != "Extra" || !reply.extra.empty())
        std::visit([&](auto at) { result.field(member.name, reply.*at); }, member.at);
    write(out, head, result.end_object().take(), "null");
  }
  void refuse(std::string& out, const CallHead& head, std::string_view message, const FailureBody&) override {
    runtime::JsonWriter error;
    error.value(message);
    write(out, head, "null", error.take());
  }

 private:
  Step read(std::string_view request, ClientCall& call) {
    const auto object = runtime::JsonObject::parse(request);
    if (!object) {
      call.problem = object.error().message;
      return Step::malformed;
    }
    const auto method = object.value().string("method");
    const auto params = object.value().json("params");
    call.head.id = runtime::text_of_field(request, "id");
    if (call.head.id.empty()) call.head.id = "null";
    if (method) call.head.method = method.value().value_or("");
    call.takes = method ? lookup_(call.head.method) : Takes::nothing;
    if (!method) call.problem = method.error().message;
    else if (call.takes == Takes::nothing) return Step::call;
    else if (!params || !params.value()) call.problem = "jsonrpc: request body missing params";
    else if (const auto arguments = runtime::JsonObject::parse(only_element(*params.value())); !arguments)
      call.problem = "params must be an array of one JSON object";
    else if (call.takes == Takes::log) read_members<WholeLog>(arguments.value(), call.log, call.problem);
    else read_members<ActionCall>(arguments.value(), call.action, call.problem);
    return Step::call;
  }

  /// As Go's decoder, which takes "name" for Name.
  template <class Members>
  void read_members(const runtime::JsonObject& object, auto& message, std::string& problem) {
    for (auto& member : Members::members()) {
      const auto name = object.has(member.name) ? std::string(member.name) : runtime::in_lower_case(member.name);
      if (member.extra && !object.string(name)) continue;
      std::visit([&](auto at) { read_member(object, name, message.*at, problem); }, member.at);
    }
  }
  void read_member(const runtime::JsonObject& object, const std::string& name, std::string_view& to,
                   std::string& problem) {
    auto text = object.string(name);
    if (!text) problem = text.error().message;
    else if (text.value()) to = texts_.emplace_back(std::move(*text.value()));
  }
  static void read_member(const runtime::JsonObject& object, const std::string& name, std::string& to,
                          std::string& problem) {
    auto text = object.string(name);
    if (!text) problem = text.error().message;
    else to = std::move(text.value()).value_or("");
  }
  static void read_member(const runtime::JsonObject& object, const std::string& name, bool& to, std::string& problem) {
    const auto flag = object.boolean(name);
    if (!flag) problem = flag.error().message;
    else to = flag.value().value_or(false);
  }
  static void read_member(const runtime::JsonObject& object, const std::string& name, std::int64_t& to,
                          std::string& problem) {
    const auto number = object.integer(name);
    if (!number) problem = number.error().message;
    else to = number.value().value_or(0);
  }
  static void read_member(const runtime::JsonObject&, const std::string&, std::uint64_t&, std::string&) {
  }  // only headers have such

  static void write(std::string& out, const CallHead& head, std::string_view result, std::string_view error) {
    out.append(R"({"id":)")
        .append(head.id)
        .append(R"(,"result":)")
        .append(result)
        .append(R"(,"error":)")
        .append(error)
        .append("}\n");
  }

  const std::size_t max_bytes_;
  const MethodLookup lookup_;
  Incoming incoming_;
  runtime::JsonFrames frames_;
  std::deque<std::string> texts_;  ///< what the last call's views look at
};

}  // namespace

std::unique_ptr<ServerCodec> make_json_codec(std::size_t max_bytes, MethodLookup lookup) {
  return std::make_unique<JsonCodec>(max_bytes, std::move(lookup));
}

}  // namespace flexi::transports::rpc::go
