// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/document_source.hpp"

#include <utility>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"
#include "tables/described_rows.hpp"
#include "tables/document_key.hpp"
#include "tables/extended_json.hpp"

namespace flexi::apps {

using core::Result;

namespace {

class DocumentSource final : public core::Source, public tables::DescribedRows {
 public:
  DocumentSource(std::unique_ptr<tables::Database> database, rows::Schema collection)
      : database_(std::move(database)), collection_(std::move(collection)),
        row_schema_{.columns = {rows::text_column(collection_.key.at(0), "")}, .key = collection_.key} {}

  bool redelivers() const override { return false; }
  Result<rows::Schema> describe_rows() override { return row_schema_; }

  Result<void> run(core::Intake& intake) override {
    const auto schema = row_schema_.str();
    return database_->read(collection_, {}, [&](std::string_view document) {
      const auto row = row_of(document);
      const bool has_room = intake.add({.value = row}, {.schema = schema});
      return has_room || intake.push();
    });
  }

 private:
  using Kind = runtime::JsonMember::Kind;

  std::string row_of(std::string_view document) {
    if (!parser_.parse(document)) return std::string(document);  // the destination refuses it
    runtime::JsonWriter json;
    json.begin_object();
    for (const auto& field : parser_.members()) write_value(json.key(field.name), field);
    return json.end_object().take();
  }

  void write_value(runtime::JsonWriter& json, const runtime::JsonMember& field) {
    const auto plain = field.kind == Kind::object ? extended_.convert(field, "", false) : std::nullopt;
    if (field.name == collection_.key.front()) json.value(tables::document_key(field));
    else if (plain && field.text.find("$number") != field.text.npos && runtime::is_json_number(*plain))
      json.raw(*plain);
    else if (plain) json.value(*plain);
    else if (field.kind == Kind::string) json.value(field.text);
    else json.raw(field.kind == Kind::null ? "null" : field.text);
  }

  const std::unique_ptr<tables::Database> database_;
  const rows::Schema collection_, row_schema_;
  runtime::JsonMembers parser_;
  tables::ExtendedJson extended_;
};

}  // namespace

std::unique_ptr<core::Source> make_document_source(std::unique_ptr<tables::Database> database,
                                                   rows::Schema collection) {
  return std::make_unique<DocumentSource>(std::move(database), std::move(collection));
}

}  // namespace flexi::apps
