// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/json/extended_json.hpp"
#include "connectors/mongodb/migrations/mirrors.hpp"
#include "drivers/changes/change_event.hpp"
#include "drivers/changes/divergence_detector.hpp"

namespace flexi::connectors::mongodb {

/// A change as one entry of a write command.
struct Operation {
  enum class Kind { none, upsert, remove, truncate };
  Kind kind = Kind::none;
  core::Outgoing* outgoing = nullptr;
  MirroredTable* table = nullptr;
  drivers::changes::SourceMark mark{};
  Document entry{};
  /// Of an update or delete without a key: the filter for documents that equal the former row. Its entry has no `q`
  /// yet.
  std::optional<Document> match{};
};

/// The first operations that have the same kind and collection, as the entries of one command do.
std::span<const Operation> first_run(std::span<const Operation> operations);

/// Lifetime/threads: one thread
class OperationBuilder {
 public:
  OperationBuilder(const Address& address, const WriteOptions& options,
                   const drivers::changes::DivergenceDetector& divergence);

  /// @return invalid_argument if the record cannot be applied, whatever the destination's state
  core::Result<Operation> build(core::Outgoing& outgoing, Mirrors& mirrors);
  /// For each collection without a definition, the fields that its _id is made of.
  std::map<std::string, std::string>& keys() { return keys_; }
  const std::map<std::string, std::string>& keys() const { return keys_; }
  const JsonConverter& converter() const { return converter_; }

 private:
  using ChangeEvent = drivers::changes::ChangeEvent;

  core::Result<void> add_keyed(const ChangeEvent& event, Operation& operation);
  core::Result<void> add_keyless(const drivers::changes::KeylessChange& change, Operation& operation);
  core::Result<Document> id_of(const ChangeEvent& event, const MirroredTable& table);

  const Address& address_;
  const WriteOptions& options_;
  const drivers::changes::DivergenceDetector& divergence_;
  const std::vector<std::string> key_;
  JsonConverter converter_;
  drivers::changes::ChangeParser parser_;
  std::map<std::string, std::string> keys_;
};

}  // namespace flexi::connectors::mongodb
