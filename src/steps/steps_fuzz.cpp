// SPDX-License-Identifier: Apache-2.0
// The input is a record on its first line, and a step on each further line.

#include <cstdlib>
#include <sstream>

#include "core/source.hpp"
#include "expressions/json_parser.hpp"
#include "expressions/template.hpp"
#include "runtime/text/json.hpp"
#include "steps/chain.hpp"

namespace {

using namespace flexi;

struct CountingSink final : core::Steps::Sink {
  bool finish(const core::Entry&, std::span<const core::Steps::Output>) override { return ++outcomes > 0; }
  void reject(const core::Entry&, core::Error) override { ++outcomes; }
  int outcomes = 0;
};

void check_json(const std::string& record) {
  expressions::Arena arena;
  const auto parsed = expressions::parse_json(record, arena);
  std::string printed;
  if (parsed && !record.starts_with('\xEF') &&
      !(runtime::is_json(record) && append_json(printed, parsed.value()) && runtime::is_json(printed)))
    std::abort();
  if (!parsed && record.size() < expressions::kMaxDepth && runtime::is_json(record)) std::abort();
  const expressions::Projection nothing;
  if (expressions::parse_json(record, arena, {}, &nothing).has_value() != parsed.has_value()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::istringstream input(std::string(reinterpret_cast<const char*>(data), size));
  std::string record;
  std::getline(input, record);
  check_json(record);
  const core::Entry entry{.record = {.value = record}};
  std::vector<std::string> texts;
  for (std::string line; std::getline(input, line);) texts.push_back(line);

  for (const auto& text : texts)
    if (const auto address = expressions::Template::compile(text, [](auto, auto&) { return core::ok(); }))
      (void)address.value()->render(entry, "fuzz");
  const auto answer = [&record](auto, auto, auto done) { done(core::Reply{.data = record}); };
  const auto chain =
      steps::Chain::compile(texts, {.service = [&answer](auto&) { return steps::Environment::Service(answer); },
                                    .read_file = [&entry](auto&, auto& visit) { return visit(entry.record, {}); }});
  if (CountingSink sink; chain && chain.value()->run({&entry, 1}, sink) && sink.outcomes != 1) std::abort();
  return 0;
}
