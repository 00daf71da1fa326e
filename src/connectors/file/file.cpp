// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/file.hpp"

#include <algorithm>
#include <filesystem>

#include "connectors/file/checkpoint.hpp"
#include "connectors/file/templated_destination.hpp"

namespace flexi::connectors::file {

namespace {

std::string describe_marks(const std::string& checkpoint) {
  const auto marks = Checkpoint::decode(checkpoint).marks;
  if (marks.empty()) return "the beginning";
  const auto& last = *std::ranges::max_element(marks.rbegin(), marks.rend(), {}, [](auto& mark) { return std::pair(mark.position.offset > 0, mark.since); });
  const auto place = "after line " + std::to_string(last.position.lines) + ", byte " + std::to_string(last.position.offset);
  return marks.size() == 1 ? place : place + " of " + std::filesystem::path(last.name).filename().string();
}

}  // namespace

const Connector kConnector{
    .schemes = {"file"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_marks,
    .placement = Connector::Placement::host,
    .can_peek = true,
    .templates = &kTemplates,
    .summary = "Lines, CSV rows or JSON values of a file, a folder or a pattern; - is standard input or output",
    .example = "file:orders.csv?format=csv",
    .guarantees = "Order is kept. Each message is stored once, except on standard input, standard output and pipes, and with once=no."};

}  // namespace flexi::connectors::file
