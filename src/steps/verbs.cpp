// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "steps/step.hpp"

namespace flexi::steps {

extern const Verb kWhere, kSet, kRemove, kSelect, kSplit, kKey, kHeader, kText, kParse, kLookup, kCall;

std::span<const Verb* const> all_verbs() {
  static constexpr std::array kVerbs{&kWhere,  &kSet,  &kRemove, &kSelect, &kSplit, &kKey,
                                     &kHeader, &kText, &kParse,  &kLookup, &kCall};
  return kVerbs;
}

}  // namespace flexi::steps
