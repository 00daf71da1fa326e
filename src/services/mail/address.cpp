// SPDX-License-Identifier: Apache-2.0
#include "services/mail/address.hpp"

#include <idn2.h>
#include <simdjson.h>

#include <algorithm>

#include "runtime/config/typed_values.hpp"

namespace flexi::services::mail {

namespace {

constexpr std::size_t kMaxAddressBytes = 254;
constexpr std::size_t kMaxLocalBytes = 64;
constexpr std::size_t kMaxNameBytes = 256;

bool is_alnum(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_atext(char c) { return is_alnum(c) || (c != '\0' && std::string_view("!#$%&'*+-/=?^_`{|}~").find(c) != std::string_view::npos); }

/// A character of several bytes that mail programs and word processors put beside addresses.
struct Stray {
  std::string_view bytes;
  bool blank;  ///< else it has no width, and goes
};
constexpr Stray kStrays[] = {
    {"\xc2\xa0", true},      {"\xe2\x80\x80", true},  {"\xe2\x80\x81", true},  {"\xe2\x80\x82", true},  {"\xe2\x80\x83", true},  {"\xe2\x80\x84", true},
    {"\xe2\x80\x85", true},  {"\xe2\x80\x86", true},  {"\xe2\x80\x87", true},  {"\xe2\x80\x88", true},  {"\xe2\x80\x89", true},  {"\xe2\x80\x8a", true},
    {"\xe2\x80\xaf", true},  {"\xe2\x81\x9f", true},  {"\xe3\x80\x80", true},  {"\xe2\x80\x8b", false}, {"\xe2\x81\xa0", false}, {"\xef\xbb\xbf", false},
    {"\xe2\x80\x8e", false}, {"\xe2\x80\x8f", false}, {"\xe2\x80\xaa", false}, {"\xe2\x80\xac", false}, {"\xe2\x81\xa8", false}, {"\xe2\x81\xa9", false}};

/// Blanks of every kind become plain ones, what nobody sees goes.
std::string with_plain_blanks(std::string_view text) {
  std::string plain;
  plain.reserve(text.size());
  for (std::size_t i = 0; i < text.size();) {
    const auto rest = text.substr(i);
    const bool plain_byte = static_cast<unsigned char>(text[i]) < 0xc2;
    const auto* stray = plain_byte ? std::end(kStrays) : std::find_if(std::begin(kStrays), std::end(kStrays), [&](auto& one) { return rest.starts_with(one.bytes); });
    if (stray == std::end(kStrays)) {
      plain += text[i++];
      continue;
    }
    if (stray->blank) plain += ' ';
    i += stray->bytes.size();
  }
  return plain;
}

bool separates(char c) { return c == ',' || c == ';'; }

/// A line end must stay, so that the address is refused.
std::string_view trim(std::string_view text) { return runtime::trimmed(text, " \t"); }

bool is_ascii_text(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

/// The C1 controls and the Unicode line ends, which no atom needs and some readers obey.
bool holds_odd_control(std::string_view text) {
  for (std::size_t i = 0; i + 1 < text.size(); ++i) {
    if (text[i] == '\xc2' && static_cast<unsigned char>(text[i + 1]) < 0xa0) return true;
    if (text.substr(i, 3) == "\xe2\x80\xa8" || text.substr(i, 3) == "\xe2\x80\xa9") return true;
  }
  return false;
}

/// Source: RFC 5322 section 3.2.3 (dot-atom-text), RFC 6532 section 3.2 (atext holds UTF8-non-ascii)
bool is_dot_atom(std::string_view text) {
  if (text.empty() || text.front() == '.' || text.back() == '.' || text.find("..") != std::string_view::npos) return false;
  return std::all_of(text.begin(), text.end(), [](char c) { return c == '.' || is_atext(c) || static_cast<unsigned char>(c) >= 0x80; }) &&
         !holds_odd_control(text);
}

/// @return empty where it is no domain
std::string domain_to_ascii(std::string_view domain) {
  if (is_ascii_text(domain)) return std::string(domain);
  const std::string text(domain);
  char* ascii = nullptr;
  if (idn2_to_ascii_8z(text.c_str(), &ascii, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) != IDN2_OK) return {};
  std::string out(ascii);
  idn2_free(ascii);
  return out;
}

/// @return empty where it is none
std::string read_addr_spec(std::string_view text) {
  const auto at = text.rfind('@');
  if (at == std::string_view::npos || at > kMaxLocalBytes || text.size() > kMaxAddressBytes || !is_dot_atom(text.substr(0, at))) return {};
  const auto domain = domain_to_ascii(text.substr(at + 1));
  if (!is_domain(domain) || at + 1 + domain.size() > kMaxAddressBytes) return {};
  return std::string(text.substr(0, at + 1)) + domain;
}

core::Error not_an_address(std::string_view field, std::string_view text) {
  // A long hostile text stays out of the answer; the cut may not split a UTF-8 sequence.
  std::size_t end = std::min<std::size_t>(text.size(), 100);
  while (end > 0 && end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return core::invalid_argument(std::string(field) + ": '" + std::string(text.substr(0, end)) +
                                "' is not an e-mail address; write user@example.com or Name <user@example.com>");
}

/// The name in front of <…>, unquoted. None where its quotes are not well-formed.
bool read_name(std::string_view text, std::string& name) {
  if (text.empty() || text.front() != '"') {
    if (text.find_first_of("\"<>") != std::string_view::npos) return false;
    name = text;
    return true;
  }
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') return i + 1 == text.size();
    if (text[i] == '\\' && ++i == text.size()) return false;
    name += text[i];
  }
  return false;
}

/// A list ends with a separator as often as not.
std::string_view without_separators(std::string_view text) {
  text = trim(text);
  while (!text.empty() && separates(text.front())) text = trim(text.substr(1));
  while (!text.empty() && separates(text.back())) text = trim(text.substr(0, text.size() - 1));
  return text;
}

/// Takes the next address off a list, up to the comma or semicolon behind it. What has no @ yet is the beginning of a name: Doe, Ann <ann@example.com>
std::string_view take_one(std::string_view& list) {
  bool quoted = false, has_at = false, has_text = false;
  std::size_t i = 0;
  for (; i < list.size(); ++i) {
    if (quoted && list[i] == '\\') ++i;
    else if (list[i] == '"') quoted = !quoted;
    else if (list[i] == '@') has_at = true;
    else if (separates(list[i]) && !quoted && (has_at || !has_text)) break;
    has_text |= i < list.size() && list[i] != ' ';
  }
  i = std::min(i, list.size());
  const auto one = list.substr(0, i);
  list.remove_prefix(std::min(i + 1, list.size()));
  return one;
}

}  // namespace

bool Address::is_ascii() const { return is_ascii_text(addr_spec); }

bool is_domain(std::string_view text) {
  if (text.empty() || text.size() > 253) return false;
  while (true) {
    const auto dot = text.find('.');
    const auto label = text.substr(0, dot);
    if (label.empty() || label.size() > 63 || label.front() == '-' || label.back() == '-') return false;
    if (!std::all_of(label.begin(), label.end(), [](char c) { return c == '-' || is_alnum(c); })) return false;
    if (dot == std::string_view::npos) return true;
    text.remove_prefix(dot + 1);
  }
}

core::Result<void> check_header_text(std::string_view field, std::string_view text, std::size_t max_bytes) {
  if (text.find_first_of(std::string_view("\r\n\0", 3)) != std::string_view::npos)
    return core::invalid_argument(std::string(field) + " must not contain line breaks or NUL");
  if (text.size() > max_bytes) return core::invalid_argument(std::string(field) + " must be at most " + std::to_string(max_bytes) + " bytes");
  if (!simdjson::validate_utf8(text.data(), text.size())) return core::invalid_argument(std::string(field) + " must be valid UTF-8");
  return core::ok();
}

core::Result<Address> parse_address(std::string_view field, std::string_view text) {
  FLEXI_TRY(check_header_text(field, text, kMaxAddressBytes + kMaxNameBytes + 8));
  const auto plain = with_plain_blanks(text);
  const auto whole = without_separators(plain);
  Address address;
  auto spec = whole;
  if (!whole.empty() && whole.back() == '>') {
    const auto open = whole.rfind('<');
    if (open == std::string_view::npos || !read_name(trim(whole.substr(0, open)), address.name)) return not_an_address(field, whole);
    spec = whole.substr(open + 1, whole.size() - open - 2);
  }
  address.addr_spec = read_addr_spec(spec);
  if (address.addr_spec.empty() || address.name.size() > kMaxNameBytes) return not_an_address(field, whole);
  return address;
}

core::Result<std::vector<Address>> parse_address_list(std::string_view field, std::string_view text) {
  std::vector<Address> addresses;
  for (auto rest = text; !rest.empty();) {
    const auto one = take_one(rest);
    if (without_separators(with_plain_blanks(one)).empty()) continue;
    if (addresses.size() == kMaxRecipients)
      return core::invalid_argument(std::string(field) + " may contain at most " + std::to_string(kMaxRecipients) + " addresses");
    FLEXI_TRY(auto address, parse_address(field, one));
    addresses.push_back(std::move(address));
  }
  if (addresses.empty()) return not_an_address(field, text);
  return addresses;
}

}  // namespace flexi::services::mail
