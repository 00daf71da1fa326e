// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace flexi::core {

/// A text of a payload, by its name on every wire and in every file. Who reads, writes, checks or measures payloads
/// goes by these.
template <class Owner>
struct TextField {
  std::string_view name;
  std::string Owner::* text;
  /// Not of the contract: left out where it is empty, so that what older versions wrote, and what they know a message
  /// by, stays what it was.
  bool extra = false;
};

/// Payload of action "auth".
struct Credentials {
  std::string email;
  std::string password;
  friend bool operator==(const Credentials&, const Credentials&) = default;
};
inline constexpr TextField<Credentials> kCredentialsTexts[] = {{"email", &Credentials::email},
                                                               {"password", &Credentials::password}};

/// Payload of action "log".
struct LogEntry {
  std::string name;
  std::string data;
  std::string severity{};  ///< in the sender's words
  std::string fields{};    ///< a JSON object; the logger stores it in the form of services/logger/log_fields.hpp
  friend bool operator==(const LogEntry&, const LogEntry&) = default;
};
inline constexpr TextField<LogEntry> kLogTexts[] = {{"name", &LogEntry::name},
                                                    {"data", &LogEntry::data},
                                                    {"severity", &LogEntry::severity, true},
                                                    {"fields", &LogEntry::fields, true}};
/// Whether it is a short extra text, which stores index and readers filter by.
constexpr bool is_label(const TextField<LogEntry>& field) { return field.extra && field.text != &LogEntry::fields; }

/// A file that goes with a mail.
struct Attachment {
  std::string name;            ///< as the recipient sees it
  std::string content_type{};  ///< empty: application/octet-stream
  std::string content{};       ///< its bytes
  /// Of an inline image, which the HTML part shows as <img src="cid:…">; empty: a file beside the text.
  std::string content_id{};
  friend bool operator==(const Attachment&, const Attachment&) = default;
};

/// Payload of action "mail". Addresses are lists with commas between.
struct Mail {
  std::string from;  ///< empty: the configured sender
  std::string to;
  std::string subject;
  std::string message;  ///< may be empty with a template or with html
  std::string cc{};
  std::string bcc{};            ///< recipients that the message does not name
  std::string reply_to{};       ///< empty: none
  std::string template_name{};  ///< of the mail service's own templates; empty: the default pair
  std::string data{};           ///< a JSON object for the template; empty: none
  std::vector<Attachment> attachments{};
  std::string html{};  ///< the HTML part, in place of a template; empty: none
  friend bool operator==(const Mail&, const Mail&) = default;
};

inline constexpr TextField<Mail> kMailTexts[] = {
    {"from", &Mail::from},
    {"to", &Mail::to},
    {"subject", &Mail::subject},
    {"message", &Mail::message},
    {"cc", &Mail::cc, true},
    {"bcc", &Mail::bcc, true},
    {"reply_to", &Mail::reply_to, true},
    {"template", &Mail::template_name, true},
    {"data", &Mail::data, true},
    {"html", &Mail::html, true}};

constexpr auto& texts_of(const Credentials&) { return kCredentialsTexts; }
constexpr auto& texts_of(const LogEntry&) { return kLogTexts; }
constexpr auto& texts_of(const Mail&) { return kMailTexts; }

/// Payload of every other action (administration, and what a user's configuration routes): one JSON value as text.
struct Json {
  std::string text = "{}";         ///< as the caller wrote it: he may have signed it
  bool compared_by_value = false;  ///< under one key: spaces, and how a number is written, make no other payload of it
  friend bool operator==(const Json& a, const Json& b) { return a.text == b.text; }
};

/// What a request carries: Json, Credentials, a LogEntry or a Mail. Copies share it until one of them is edited, so
/// that a retry, another way or a second destination costs the same whatever its size.
/// Lifetime/threads: a value; each copy may be used by another thread
class Payload {
 public:
  /// Json{}, as is one that was moved from.
  Payload() = default;
  // NOLINTBEGIN(google-explicit-constructor): each is a payload
  Payload(Json json);
  Payload(Credentials credentials);
  Payload(LogEntry entry);
  Payload(Mail mail);
  // NOLINTEND(google-explicit-constructor)

  /// @return null where it is something else
  template <class T>
  const T* get_if() const {
    return std::get_if<T>(&value());
  }
  /// Throws where it is something else.
  template <class T>
  const T& get() const {
    return std::get<T>(value());
  }
  /// As get(), to be changed or moved from before the next copy is made. Earlier copies keep what they have.
  template <class T>
  T& edit() {
    return std::get<T>(own_value());
  }
  decltype(auto) visit(auto&& visitor) const { return std::visit(visitor, value()); }
  /// Which of the four it is. Digests that are stored depend on it.
  std::size_t index() const { return value().index(); }

  friend bool operator==(const Payload& a, const Payload& b) { return a.value() == b.value(); }

 private:
  using Value = std::variant<Json, Credentials, LogEntry, Mail>;
  // No std::shared_ptr: its use_count() does not say that other threads have finished reading.
  struct Shared : boost::intrusive_ref_counter<Shared> {
    template <class T>
    Shared(std::in_place_t, T&& from) : value(std::forward<T>(from)) {}
    Value value;
  };

  static const Value& empty_json();
  const Value& value() const { return shared_ ? shared_->value : empty_json(); }
  Value& own_value();

  boost::intrusive_ptr<Shared> shared_;
};

}  // namespace flexi::core
