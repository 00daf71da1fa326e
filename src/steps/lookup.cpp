// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <filesystem>
#include <unordered_map>

#include "core/diagnostics.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/path_pattern.hpp"
#include "expressions/json_parser.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/text/text_file.hpp"
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

/// The rows of a file as JSON, by the text of their key.
struct LookupTable {
  static constexpr std::size_t kMaxBytes = 256 << 20, kBytesPerRow = 100;
  std::unordered_map<std::string, std::string> rows{};
  Value::Cell cell = Value::Cell::no;
  std::size_t bytes = 0;

  core::Result<void> add(std::string_view key, const Value& row) {
    std::string json;
    FLEXI_TRY(append_json(json, row));
    bytes += key.size() + json.size() + kBytesPerRow;
    if (bytes > kMaxBytes)
      return core::invalid_argument("the table needs more than 256 MiB (use the step `call` instead)");
    if (rows.try_emplace(std::string(key), json).first->second == json) return core::ok();
    return core::invalid_argument("the key " + expressions::excerpt(key) + " occurs twice, with different values");
  }

  /// The file's `decimal` does not travel with a cell, so later steps and tables would read its 1.234 with a decimal
  /// point.
  static core::Result<void> check_separators(const Value& row, std::string_view decimal) {
    for (const auto& [name, literal, value] : row.members())
      if (decimal != "." && value.kind == Value::Kind::string && value.text.find('.') != value.text.npos &&
          runtime::is_json_number(value.text) && runtime::read_number(value.text, {.decimal = ","}))
        return core::invalid_argument(runtime::cell_problem(name, value.text,
                                                            "is ambiguous (add ?decimal=,&types=" + std::string(name) +
                                                                ":number, or ?decimal=. to keep it)"));
    return core::ok();
  }

  /// @param column none: the record is an object whose names are the keys
  core::Result<void> read(const core::Record& record, const core::Origin& origin, const std::optional<Path>& column) {
    if (!origin.defect.empty()) return core::invalid_argument(std::string(origin.defect));
    if (origin.is_csv_row) cell = Value::Cell::plain;
    expressions::Arena arena;
    const auto parsed = parse_json(record.value_bytes(), arena);
    if (!parsed || parsed.value().kind != Value::Kind::object)
      return core::invalid_argument("expected a CSV row or a JSON object");
    const auto& row = parsed.value();
    FLEXI_TRY(check_separators(row, core::Headers{origin.cell_format}.find("decimal").value_or(".")));
    if (column) {
      const auto* key = column->find(row);
      if (!key || key->is_container())
        return core::invalid_argument("there is no column " + column->text + " in " +
                                      expressions::excerpt(record.value_bytes()));
      return key->is_null() || key->text.empty() ? core::ok() : add(key->text, row);
    }
    if (origin.is_csv_row || !rows.empty())
      return core::invalid_argument("the file has rows, so name their key: add `by COLUMN`");
    for (const auto& member : row.members()) {
      FLEXI_TRY(add(member.name, member.value));
    }
    return core::ok();
  }
};

class Lookup final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment& environment) {
    environment_ = &environment;
    FLEXI_TRY(key_, parser.argument("in"));
    FLEXI_TRY(parser.expect("in"));
    if (parser.peek().kind != Token::Kind::string) return parser.expected("a file's path in single quotes");
    FLEXI_TRY(path_, parser.name("a path"));
    if (const bool has_column = parser.accept("by"); has_column && parser.peek().kind == Token::Kind::field) {
      FLEXI_TRY(column_, parser.path());
    } else if (has_column) {
      FLEXI_TRY(const auto name, parser.name("a column"));
      column_ = Path{.text = name, .segments = {Path::Segment::named(name)}};
    }
    FLEXI_TRY(target_, parser.target());
    is_optional_ = parser.accept("optional");
    return core::ok();
  }

  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    return store(outputs.emplace_back(document), target_, expressions::kUnknown);
  }

  bool is_parallel() const override { return false; }

  core::Result<void> open() override {
    const auto version = current_version();
    LookupTable table;
    FLEXI_TRY(environment_->read_file(path_, [&](const core::Record& record, const core::Origin& origin) {
      auto added = table.read(record, origin, column_);
      if (!added) added.error().message.insert(0, path_ + ":" + std::to_string(origin.location.line) + ": ");
      return added;
    }));
    if (table.rows.empty()) environment_->diagnostics.report("lookup-empty"_code, path_ + " has no rows to look up");
    table_ = std::move(table);
    version_ = version;
    return core::ok();
  }

 private:
  /// The last modification of any file, and a digest of all names, times and sizes.
  using Version = std::pair<std::filesystem::file_time_type, std::uint64_t>;
  static constexpr std::chrono::seconds kCheckInterval{1};

  Version current_version() const {
    namespace fs = std::filesystem;
    // A '?' is a wildcard unless options follow it.
    const auto mark = path_.rfind('?');
    const auto path =
        runtime::expand_home(path_.substr(0, path_.find('=', mark) == std::string::npos ? path_.size() : mark));
    std::error_code ignored;
    std::string problem;  // open() reports it
    std::vector<std::string> files{path};
    if (!fs::is_regular_file(path, ignored))
      files = drivers::expand_pattern(fs::is_directory(path, ignored) ? path + "/**" : path, problem);
    Version version{fs::file_time_type::min(), 0};
    for (const auto& file : files) {
      const auto modified = fs::last_write_time(file, ignored);
      version.first = std::max(version.first, modified);
      version.second += runtime::murmur64(file + " " + std::to_string(modified.time_since_epoch().count()),
                                          fs::file_size(file, ignored));
    }
    return version;
  }

  core::Result<void> reload_if_changed() {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_check_) return core::ok();
    if (const auto version = current_version(); version != version_) {
      const auto file_now = std::filesystem::file_time_type::clock::now();
      // It may be half written.
      if (version.first > file_now - kCheckInterval && version.first <= file_now) return loaded_;
      if (const auto opened = open(); !opened) return loaded_ = core::unavailable(opened.error().message);
    }
    loaded_ = core::ok();
    next_check_ = now + kCheckInterval;
    return core::ok();
  }

  core::Result<void> edit(Document& document) override {
    FLEXI_TRY(reload_if_changed());
    FLEXI_TRY(const auto key, key_.evaluate(document));
    if (key.is_container()) return key_.error("the key is " + describe(key));
    const auto found = key.is_null() ? table_.rows.end() : table_.rows.find(std::string(key.text));
    if (found == table_.rows.end() && is_optional_) return core::ok();
    if (found == table_.rows.end())
      return key_.error("the key is " + describe(key) + ", which is not in " + path_ +
                        " (to pass such messages on, add `optional`)");
    FLEXI_TRY(auto row, parse_json(found->second, document.arena(), table_.cell));
    // A customer's `id` must not replace the order's.
    if (column_ && !target_) row = column_->erase(row, document.arena());
    if (!target_) {
      FLEXI_TRY(detect_replaced_field(document, row));
    }
    return store(document, target_, row);
  }

  core::Result<void> detect_replaced_field(Document& document, const Value& row) {
    if (has_replaced_field_ || !environment_->diagnostics.is_enabled() || row.kind != Value::Kind::object)
      return core::ok();
    FLEXI_TRY(const auto root, document.root());
    for (const auto& added : row.members())
      for (const auto& [name, literal, value] : root.members()) {
        if (name != added.name || value.is_null() ||
            (!value.is_container() && (value.text.empty() || value.text == added.value.text)))
          continue;
        has_replaced_field_ = true;
        environment_->diagnostics.report("lookup-replaces-field"_code,
                                         "the lookup in " + path_ + " replaces the message's field " +
                                             expressions::excerpt(name),
                                         "to keep both, put the row into a field of its own, such as `as $.found`");
        return core::ok();
      }
    return core::ok();
  }

  const Environment* environment_ = nullptr;
  Argument key_;
  std::string path_;
  std::optional<Path> column_, target_;
  bool is_optional_ = false, has_replaced_field_ = false;
  LookupTable table_;
  Version version_;
  core::Result<void> loaded_ = core::ok();
  std::chrono::steady_clock::time_point next_check_;
};

}  // namespace

extern const Verb kLookup{"lookup", "lookup KEY in 'FILE' [by COLUMN] [as $.name] [optional]", make_step<Lookup>};

}  // namespace flexi::steps
