// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/password_spellings.hpp"

#include <string.h>

#include <algorithm>

#include "runtime/text/unicode.hpp"
#include "services/authentication/password_hasher.hpp"

namespace flexi::services::authentication {

namespace {

void overwrite(std::string& text) { ::explicit_bzero(text.data(), text.size()); }

}  // namespace

PasswordSpellings::PasswordSpellings(std::string typed) {
  texts_.reserve(3);  // none is moved, and left behind
  auto composed = runtime::composed(typed), decomposed = runtime::decomposed(typed);
  for (auto* text : {&typed, &composed, &decomposed}) {
    // bcrypt would take a longer one for its beginning.
    const bool possible = text->size() <= PasswordHasher::kMaxPasswordBytes;
    if (possible && std::find(texts_.begin(), texts_.end(), *text) == texts_.end()) texts_.push_back(*text);
    overwrite(*text);
  }
}

PasswordSpellings::~PasswordSpellings() {
  for (auto& text : texts_) overwrite(text);
}

std::string new_password(std::string typed) {
  auto composed = runtime::composed(typed);
  overwrite(typed);
  return composed;
}

}  // namespace flexi::services::authentication
