// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Key final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    if (parser.accept("null")) return core::ok();
    FLEXI_TRY(key_, parser.argument());
    return core::ok();
  }

  /// A tombstone that kept its old key would delete another record.
  bool takes_tombstones() const override { return true; }

 private:
  core::Result<void> edit(Document& document) override {
    std::optional<std::string_view> key;
    if (key_) {
      FLEXI_TRY(key, key_.text(document));
    }
    document.set_key(key);
    return core::ok();
  }

  Argument key_;
};

}  // namespace

extern const Verb kKey{"key", "key EXPRESSION", make_step<Key>, Verb::Access::reads_fields};

}  // namespace flexi::steps
