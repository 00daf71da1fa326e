// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/charsets.hpp"

#include <algorithm>

#include "runtime/text/hex.hpp"

namespace flexi::connectors::mysql::changes {

using core::Result;

namespace {

std::string conversion_sql(const Charset& charset, std::string_view text) {
  return "CONVERT(CONVERT(x'" + runtime::to_hex(text) + "' USING " + charset.name + ") USING utf8mb4)";
}

}  // namespace

bool is_ascii(std::string_view text) {
  char bits = 0;
  for (const char c : text) bits = static_cast<char>(bits | c);
  return (bits & 0x80) == 0;
}

Result<const Charset*> Charsets::of_collation(std::uint64_t id) {
  if (const auto known = by_collation_.find(id); known != by_collation_.end()) return &known->second;
  const std::string collations =
      connection_.is_mariadb() && connection_.server_version() >= 101000
          ? "collation_character_set_applicability"
          : "collations";
  FLEXI_TRY(const auto rows,
            connection_.query("SELECT character_set_name, maxlen FROM information_schema." + collations +
                              " JOIN information_schema.character_sets USING (character_set_name) WHERE id = " +
                              std::to_string(id)));
  if (rows.empty())
    return core::invalid_argument("the binary log has the collation " + std::to_string(id) +
                                  ", which the server does not know");
  const auto& name = rows[0][0];
  Charset charset{.name = name,
                  .needs_conversion = name != "binary" && !name.starts_with("utf8"),
                  .extends_ascii = name != "ucs2" && name != "swe7" && !name.starts_with("utf16") && name != "utf32"};
  if (charset.needs_conversion && rows[0][1] == "1") {
    std::string sql;
    for (int byte = 0; byte < 256; ++byte)
      sql += (byte == 0 ? "SELECT IFNULL(" : ", IFNULL(") +
             conversion_sql(charset, std::string(1, static_cast<char>(byte))) + ", '?')";
    FLEXI_TRY(const auto converted, connection_.query(sql));
    charset.characters = converted.at(0);
  }
  return &by_collation_.emplace(id, std::move(charset)).first->second;
}

Result<void> Charsets::to_utf8(const Charset& charset, std::string& text) {
  if (!charset.needs_conversion || text.empty() || (charset.extends_ascii && is_ascii(text))) return core::ok();
  if (charset.characters.empty()) {
    FLEXI_TRY(auto rows, connection_.query("SELECT " + conversion_sql(charset, text)));
    if (rows.at(0).at(0).empty())
      return core::invalid_argument("the server cannot convert a value from " + charset.name);
    text = std::move(rows[0][0]);
    return core::ok();
  }
  buffer_.clear();
  for (const char c : text) buffer_ += charset.characters.at(static_cast<unsigned char>(c));
  text.swap(buffer_);
  return core::ok();
}

}  // namespace flexi::connectors::mysql::changes
