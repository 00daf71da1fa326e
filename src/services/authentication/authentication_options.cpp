// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/account_rules.hpp"
#include "services/authentication/authentication_service.hpp"

namespace flexi::services::authentication {

using namespace std::chrono_literals;

void AuthenticationOptions::describe(runtime::OptionVisitor& visitor) {
  visitor.group("passwords", "How passwords are hashed and checked", passwords);
  visitor.group("lockout", "How long an account must wait after failed logins", lockout);
  visitor.field("min_password_length", min_password_length, "Minimum length of a new password, in characters", {.least = 8, .most = 64, .audience = runtime::kEveryday});
  visitor.field("common_passwords_file", common_passwords_file, "File with further common passwords to refuse, one per line");
  visitor.field("wide_password_column", wide_password_column, "Set this after widening PostgreSQL's password column for Argon2id (docs/guides/accounts.md)");
  visitor.field("token_key_file", token_key_file,
                "File with the key that signs login tokens: a secret of at least 32 bytes, or a PEM private key (P-256 or RSA). Empty: a single process generates one, and a separate service issues no tokens",
                {.audience = runtime::kEveryday});
  visitor.field("token_lifetime", token_lifetime, "How long a token is valid", {.least = 1min, .most = 30 * 24h, .audience = runtime::kEveryday});
  visitor.field("token_issuer", token_issuer, "The issuer (iss) of the tokens", {.never_empty = true});
  visitor.field("administrators", administrators, "E-mail addresses of the users whose tokens may read and administer", {.audience = runtime::kEveryday});
  visitor.field("entry_timeout", entry_timeout, "Longest time that a login waits for its log entry", {.least = 1ms, .most = 1min, .audience = runtime::kInternal});
}

runtime::Problems AuthenticationOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  runtime::append_problems(problems, "passwords", passwords.validate());
  runtime::append_problems(problems, "lockout", lockout.validate());
  if (token_issuer.empty() || token_issuer.size() > 200) problems.push_back({"token_issuer", "must be 1 to 200 characters"});
  for (auto& email : administrators)
    if (!check_email(email)) problems.push_back({"administrators", "\"" + email + "\" is not an e-mail address"});
  return problems;
}

runtime::Problems AuthenticationOptions::validate_for_contract_table() const {
  if (!passwords.uses_argon2() || wide_password_column) return {};
  return {{"passwords.algorithm",
           "argon2id hashes have about 100 characters, too many for the column users.password varchar(60): run the migration "
           "schemas/postgres/optional/widen_password.sql once, then set authentication.wide_password_column = true"}};
}

}  // namespace flexi::services::authentication
