// SPDX-License-Identifier: Apache-2.0
#pragma once

// The port for conditions that do not stop a flow, but that its user should know of:
//
//   diagnostics().report("value-rounded"_code, "the column \"total\" rounds some values", "use a wider type");
//
// Every code is a row of conditions.inc. Only diagnostics.cpp includes that file, so a new code recompiles one unit,
// and a code without a row does not link. Report a condition whenever it is found: runtime::DiagnosticLog limits
// repetition.

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace flexi::core {

/// A `note` tells of a guess or a skipped check. Only a `warning` fails a strict copy.
enum class Severity { note, warning };
std::string_view to_string(Severity severity);

/// Which reports of one code, action and subject are news.
enum class Repeat {
  per_problem,  ///< a lasting state: each different problem
  per_subject,  ///< the problem names an example, such as a value: only the first
  per_event,    ///< each report, because it has happened again
  frequent,     ///< likewise, but different problems are counted together, because each poll may find one
};

/// A row of conditions.inc. The texts are Markdown, for the reference page.
struct Condition {
  std::string_view name;
  Severity severity;
  Repeat repeat;
  std::string_view meaning, remedy;
};
std::span<const Condition> all_conditions();

/// Refers to one of all_conditions().
class Code {
 public:
  static std::optional<Code> find(std::string_view name);
  const Condition* operator->() const { return condition_; }
  friend bool operator==(Code, Code) = default;

 private:
  explicit Code(const Condition& condition) : condition_(&condition) {}
  const Condition* condition_;
};

/// "subject: problem (phrase)" or "subject: problem. Sentences"
std::string diagnostic_text(const std::string& subject, const std::string& problem, const std::string& remedy);

struct Diagnostic {
  Code code;  ///< has the severity
  std::string problem;
  /// A phrase in lower case, or sentences without the last full stop. Empty: the reference page has the remedy.
  std::string remedy{};
  std::string subject{};  ///< an address, file or step; empty: that of the Diagnostics
  std::string action{};   ///< likewise
  /// What a command that stores its source's position appends to the remedy: how to discard that position.
  std::string_view restart_advice{};

  std::string text() const { return diagnostic_text(subject, problem, remedy); }
};

/// Lifetime/threads: any thread
class DiagnosticSink {
 public:
  virtual ~DiagnosticSink() = default;
  virtual void accept(Diagnostic diagnostic) = 0;
  virtual bool is_silenced(Code) const { return false; }
};

/// A sink, with the action and subject of whoever reports. Without a sink, reports are discarded.
/// Lifetime/threads: any thread; it shares the sink, because a probe that has timed out outlives its caller
class Diagnostics {
 public:
  Diagnostics() = default;
  explicit Diagnostics(std::shared_ptr<DiagnosticSink> sink, std::string action = {}, std::string subject = {})
      : sink_(std::move(sink)), action_(std::move(action)), subject_(std::move(subject)) {}

  Diagnostics for_action(std::string action) const { return Diagnostics(sink_, std::move(action), subject_); }
  Diagnostics about(std::string subject) const { return Diagnostics(sink_, action_, std::move(subject)); }
  /// False: a costly check can be skipped.
  bool is_enabled() const { return sink_ != nullptr; }
  /// Whether the user has accepted a condition that is otherwise refused.
  bool is_silenced(Code code) const { return sink_ && sink_->is_silenced(code); }

  void report(Diagnostic diagnostic) const;
  void report(Code code, std::string problem, std::string remedy = {}) const;

 private:
  std::shared_ptr<DiagnosticSink> sink_;
  std::string action_, subject_;
};

/// The base of sources, intakes and destinations. It has a field, so that no implementation can forget to keep it.
class Reporter {
 public:
  /// Called before any other use. The subject is the endpoint's name.
  void report_to(Diagnostics diagnostics) { diagnostics_ = std::move(diagnostics); }
  /// A member that is constructed before report_to() keeps this reference, not a copy.
  const Diagnostics& diagnostics() const { return diagnostics_; }

 private:
  Diagnostics diagnostics_;
};

template <std::size_t Size>
struct CodeName {
  consteval CodeName(const char (&literal)[Size]) { std::copy_n(literal, Size, text); }
  char text[Size]{};
};

/// If the linker misses this function, add the code to src/core/conditions.inc.
template <CodeName Name>
Code listed_code();

}  // namespace flexi::core

namespace flexi {

template <core::CodeName Name>
core::Code operator""_code() {
  return core::listed_code<Name>();
}

}  // namespace flexi
