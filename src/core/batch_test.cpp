// SPDX-License-Identifier: Apache-2.0
#include "core/batch.hpp"

#include <gtest/gtest.h>

#include <string>

namespace flexi::core {
namespace {

TEST(ExtendedEntry, KeepsItsStoredFormat) {
  const std::string stored = "\241\200\016\002id\002{}\020\013query.order\001\00217\013\007decimal\001\001,\005input";
  ASSERT_TRUE(Batch::parse(stored));
  const auto entry = Entry::decode(stored);
  EXPECT_EQ(entry.text_id, "id");
  EXPECT_EQ(entry.record.value, "{}");
  EXPECT_EQ(entry.origin.find("query.order"), "17");
  EXPECT_EQ(Headers{entry.cell_format}.find("decimal"), ",");
  EXPECT_EQ(entry.input_id, "input");
  EXPECT_EQ(entry.encode(), stored);
}

TEST(CellRuns, EndAtAnotherSchemaOrKindOfEntry) {
  const std::string_view schemas = "aaaabbbaa-aa";
  Batch added, extended;
  for (std::size_t i = 0; i < schemas.size(); ++i) {
    const std::string value(20 * i, 'v');
    const Entry entry{.record = {.value = value},
                      .position_id = {i, 7},
                      .schema = schemas.substr(i, 1),
                      .has_cells = schemas[i] != '-'};
    added.add(entry);
    if (!entry.has_cells || !extended.extend_cell_run(entry.schema, entry.position_id, value)) extended.add(entry);
  }
  ASSERT_EQ(extended.bytes(), added.bytes());
  for (const auto& batch : {added, extended, Batch::parse(std::string(added.bytes())).value()}) {
    std::string sizes;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      sizes += std::to_string(batch.cell_run_size(i));
      EXPECT_EQ(batch.value_bytes(i), std::string(20 * i, 'v'));
    }
    EXPECT_EQ(sizes, "132112121021");  // the entry that holds a schema is alone
  }
}

TEST(EntryWithSchema, KeepsItsStoredFormat) {
  using namespace std::string_literals;
  const auto stored = "\240\200\120\001a\003one"s + "\240\200\020\001b\003two" + "\040\001c" + "\240\200\040\001d\001" +
                      "\240\200\040\001e\000"s;
  Batch written;
  written.add({.text_id = "a", .schema = "one", .is_control = true});
  for (const auto& [id, schema] : {std::pair("b", "two"), {"c", ""}, {"d", "two"}, {"e", "one"}})
    written.add({.text_id = id, .schema = schema});
  EXPECT_EQ(written.bytes(), stored);

  const auto batch = Batch::parse(stored).value();
  EXPECT_TRUE(batch[0].is_control);
  EXPECT_FALSE(batch[4].is_control);
  EXPECT_EQ(batch[2].schema, "");
  EXPECT_EQ(batch[4].schema, "one");
  EXPECT_EQ(batch[3].encode(), "\240\200\020\001d\003two") << "a dead letter is stored alone";
  EXPECT_FALSE(Batch::parse("\240\200\040\001d\001")) << "it refers to a schema that the batch lacks";
}

}  // namespace
}  // namespace flexi::core
