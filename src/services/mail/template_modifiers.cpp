// SPDX-License-Identifier: Apache-2.0
// What with_link_modifiers() writes into templates. All that these emit is escaped for HTML.
#include <ctemplate/template_modifiers.h>

#include <algorithm>
#include <cctype>
#include <mutex>

#include "runtime/config/typed_values.hpp"
#include "runtime/url/percent_coding.hpp"
#include "services/mail/template_links.hpp"
#include "services/mail/text_edits.hpp"
#include "services/mail/text_links.hpp"

namespace flexi::services::mail {

namespace {

using ctemplate::ExpandEmitter;

/// The scheme of an address as a browser reads it, in lower case; empty: it has none. Source: URL Standard section 4.4
std::string scheme_of(std::string_view address) {
  std::string scheme;
  for (const char c : address) {
    if (c == '\t' || c == '\r' || c == '\n' || (scheme.empty() && static_cast<unsigned char>(c) <= ' ')) continue;
    if (c == ':') return scheme;
    if (!std::isalnum(static_cast<unsigned char>(c)) && c != '+' && c != '-' && c != '.') break;
    scheme += ascii_lower(c);
  }
  return {};
}

class Link final : public ctemplate::TemplateModifier {
 public:
  explicit Link(bool is_image) : is_image_(is_image) {}
  void Modify(const char* in, std::size_t size, const ctemplate::PerExpandData* data, ExpandEmitter* out,
              const std::string&) const override {
    const auto scheme = scheme_of({in, size});
    const bool runs = scheme == "javascript" || scheme == "vbscript" || scheme == "file";
    constexpr std::string_view kImage = "data:image/";
    const bool is_good_data =
        is_image_ && runtime::in_lower_case(std::string_view(in, std::min(size, kImage.size()))) == kImage;
    if (runs || (scheme == "data" && !is_good_data)) out->Emit(is_image_ ? "data:," : "#");
    else ctemplate::html_escape.Modify(in, size, data, out, "");
  }

 private:
  bool is_image_;
};

/// Writes what is neither a letter, a digit nor in `plain` as %XX.
class Encoded final : public ctemplate::TemplateModifier {
 public:
  explicit Encoded(std::string_view plain) : plain_(plain) {}
  void Modify(const char* in, std::size_t size, const ctemplate::PerExpandData*, ExpandEmitter* out,
              const std::string&) const override {
    for (std::size_t i = 0; i < size; ++i) {
      const auto c = static_cast<unsigned char>(in[i]);
      const bool encoded = runtime::leading_escape({in + i, size - i}).has_value();
      const bool letter = c < 0x80 && std::isalnum(c);
      if (c == '&' && plain_.contains('&')) out->Emit("&amp;");
      else if (encoded || letter || plain_.find(in[i]) != std::string_view::npos) out->Emit(in[i]);
      else out->Emit(runtime::percent_escape(in[i]));
    }
  }

 private:
  std::string_view plain_;
};

class Lines final : public ctemplate::TemplateModifier {
 public:
  void Modify(const char* in, std::size_t size, const ctemplate::PerExpandData* data, ExpandEmitter* out,
              const std::string&) const override {
    auto links_left = kMaxLinks;
    for (std::string_view rest(in, size); !rest.empty();) {
      const auto end = std::min(rest.find('\n'), rest.size());
      const auto line = rest.substr(0, end > 0 && end < rest.size() && rest[end - 1] == '\r' ? end - 1 : end);
      emit_line(line, links_left, data, out);
      if (end < rest.size()) out->Emit("<br>\n");
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }

 private:
  static constexpr std::size_t kMaxLinks = 1000;  // their tags count towards the inliner's limit

  static void emit_line(std::string_view line, std::size_t& links_left, const ctemplate::PerExpandData* data,
                        ExpandEmitter* out) {
    const auto escape = [&](std::string_view text) {
      ctemplate::html_escape.Modify(text.data(), text.size(), data, out, "");
    };
    for (auto link = find_link(line); !link.empty() && links_left > 0; link = find_link(line)) {
      --links_left;
      const auto begin = static_cast<std::size_t>(link.data() - line.data());
      escape(line.substr(0, begin));
      out->Emit("<a href=\"");
      escape(link);
      out->Emit("\">");
      escape(link);
      out->Emit("</a>");
      line.remove_prefix(begin + link.size());
    }
    escape(line);
  }
};

}  // namespace

void add_template_modifiers() {
  static std::once_flag once;
  std::call_once(once, [] {
    // ctemplate keeps pointers to them for as long as the process runs.
    ctemplate::AddXssSafeModifier("x-link", new Link(false));
    ctemplate::AddXssSafeModifier("x-link-image", new Link(true));
    ctemplate::AddXssSafeModifier("x-link-more", new Encoded("-._~/@!$&()*+,;="));
    ctemplate::AddXssSafeModifier("x-link-path", new Encoded("-._~/:@!$&()*+,;="));
    ctemplate::AddXssSafeModifier("x-link-parameter", new Encoded("-._~/:,!()*"));
    ctemplate::AddXssSafeModifier("x-link-query", &ctemplate::html_escape);
    ctemplate::AddXssSafeModifier("x-lines", new Lines());
  });
}

}  // namespace flexi::services::mail
