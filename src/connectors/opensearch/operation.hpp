// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/opensearch/options.hpp"
#include "drivers/changes/change_event.hpp"
#include "expressions/arena.hpp"

namespace flexi::connectors::opensearch {

/// What one record does to an index. It views the record and an arena.
struct Operation {
  enum class Kind { none, create, replace, remove, truncate };

  Kind kind = Kind::none;
  std::string_view index{}, id{}, routing{};
  std::string_view document{};           ///< on one line
  std::vector<std::string> unchanged{};  ///< fields that `document` lacks, and that keep their values

  /// Appends its lines of a bulk request.
  void append_to(std::string& body, std::int64_t version) const;
};

/// Why this is no valid name of an index. Empty: it is one.
std::string index_problem(std::string_view name);

/// Lifetime/threads: one thread
class OperationReader {
 public:
  /// @param index empty: each change goes to the index that is named after its table
  OperationReader(const Options& options, std::string index);

  /// @return invalid_argument if the record can never be stored
  core::Result<Operation> read(const core::Outgoing& outgoing);
  /// Copies the unchanged fields that an earlier version of the document has.
  void complete(Operation& operation, std::string_view earlier_document);
  /// Invalidates all operations.
  void clear() { arena_.clear(); }

 private:
  using Fields = std::span<const runtime::JsonMember>;

  core::Result<void> read_document(const core::Outgoing& outgoing, Operation& operation);
  core::Result<void> read_change(const core::Record& record, Operation& operation);
  core::Result<std::string_view> id_of(std::span<runtime::JsonMember> key);
  /// Leaves out `_id`, which the server refuses within a document.
  std::string_view document_of(Fields fields);
  std::string_view on_one_line(std::string_view json);

  const Options& options_;
  const std::string index_;
  const std::vector<std::string> key_names_;
  runtime::JsonMembers parser_;
  drivers::changes::ChangeParser changes_;
  expressions::Arena arena_;
  std::vector<runtime::JsonMember> key_;
  std::string buffer_;
};

}  // namespace flexi::connectors::opensearch
