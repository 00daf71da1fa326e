// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/connection.hpp"
#include "core/destination.hpp"
#include "drivers/changes/event_format.hpp"
#include "tables/ownership.hpp"

namespace flexi::connectors::mongodb {

inline constexpr std::chrono::seconds kWriteTimeout{4};
/// A command takes no further documents once it has this many bytes. With its envelope, it must not exceed the size of
/// a document by much.
inline constexpr std::size_t kCommandBytes = 4 << 20;

struct WriteOptions {
  std::string apply = "documents", payload{}, key{}, fractions = "double";
  std::string upsert = "no";
  bool create = false;
  drivers::changes::AppliedFormat events{};
  tables::ClearOptions clearing{};

  void describe(runtime::OptionVisitor& v) {
    v.field("apply", apply, "documents, or changes: messages are change events, which become upserts and deletes",
            {.one_of = "documents, changes"});
    v.field("key", key,
            "The fields, separated by commas, that make up _id; by default a document's own _id, or else the message's "
            "id or the change's key");
    v.field("upsert", upsert,
            "yes: replace a document that has the same _id; or fields, separated by commas: merge the message into the "
            "document that has the same values there");
    v.field("payload", payload, "Store each message as a string in this field, so that it need not be a JSON object");
    v.field("fractions", fractions,
            "double: a fraction is a double if that keeps its digits; decimal: it is always a Decimal128",
            {.one_of = "double, decimal"});
    v.field("create", create,
            "With apply=changes: create the source's collections and indexes, follow its migrations, and clear a "
            "collection at its snapshot");
    events.describe(v);
    clearing.describe(v);
  }
};

/// Checks the address and the login.
core::Result<std::string> probe_destination(const Address& address);

/// For `apply=changes`.
std::unique_ptr<core::Destination> make_change_destination(Address address, const WriteOptions& options);

}  // namespace flexi::connectors::mongodb
