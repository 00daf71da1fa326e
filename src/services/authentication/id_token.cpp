// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/id_token.hpp"

#include <jwt.h>
#include <openssl/core_names.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <simdjson.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "runtime/text/base64.hpp"
#include "services/authentication/account_rules.hpp"

namespace flexi::services::authentication {

namespace {

template <class T, auto Free>
using Owned = std::unique_ptr<T, std::integral_constant<decltype(Free), Free>>;

/// Reads members of any JSON leniently: one of another type counts as absent.
class Claims {
 public:
  explicit Claims(const std::string& json) : root_(parser_.parse(json)) {}
  simdjson::simdjson_result<simdjson::dom::element> operator[](std::string_view name) const { return root_[name]; }

 private:
  simdjson::dom::parser parser_;
  simdjson::simdjson_result<simdjson::dom::element> root_;
};

std::string claim_text(const simdjson::simdjson_result<simdjson::dom::element>& member) {
  std::string_view text;
  return member.get(text) ? std::string() : std::string(text);
}

std::optional<double> claim_number(const simdjson::simdjson_result<simdjson::dom::element>& member) {
  double number = 0;
  return member.get(number) ? std::nullopt : std::optional(number);
}

std::string key_bytes(simdjson::dom::element jwk, std::string_view name) {
  return runtime::base64_decode_any(claim_text(jwk[name])).value_or("");
}

Owned<BIGNUM, BN_free> big_number(const std::string& bytes) {
  return Owned<BIGNUM, BN_free>(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                                          static_cast<int>(bytes.size()), nullptr));
}

/// Empty if it is no usable key. Source: RFC 7518 section 6
std::string pem_of_jwk(simdjson::dom::element jwk, bool is_rsa) {
  constexpr int kLeastRsaBits = 2048;
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
  const auto modulus = big_number(key_bytes(jwk, "n")), exponent = big_number(key_bytes(jwk, "e"));
  const auto point = "\x04" + key_bytes(jwk, "x") + key_bytes(jwk, "y");
  if (!builder || !modulus || !exponent) return {};
  if (is_rsa) {
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  } else {
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  }
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, is_rsa ? "RSA" : "EC",
                                                                                  nullptr));
  EVP_PKEY* made = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1) return {};
  if (EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) return {};
  const Owned<EVP_PKEY, EVP_PKEY_free> key(made);
  const Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
  if ((is_rsa && EVP_PKEY_get_bits(made) < kLeastRsaBits) || !out || PEM_write_bio_PUBKEY(out.get(), made) != 1)
    return {};
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

core::Error invalid_id_token(std::string reason) {
  return core::unauthenticated("the provider's ID token is not valid", std::move(reason));
}

/// A token for further audiences too must say that it was issued to our client.
bool is_for_client(const Claims& claims, std::string_view client_id) {
  const auto party = claim_text(claims["azp"]);
  if (!party.empty() && party != client_id) return false;
  simdjson::dom::array listed;
  if (claims["aud"].get(listed)) return claim_text(claims["aud"]) == client_id;
  if (listed.size() > 1 && party.empty()) return false;
  for (std::size_t i = 0; i < listed.size(); ++i)
    if (claim_text(listed.at(i)) == client_id) return true;
  return false;
}

}  // namespace

std::vector<ProviderKey> read_provider_keys(const std::string& jwks) {
  const Claims set(jwks);
  simdjson::dom::array listed;
  std::vector<ProviderKey> keys;
  if (set["keys"].get(listed)) return keys;
  for (const simdjson::dom::element jwk : listed) {
    const auto use = claim_text(jwk["use"]);
    const bool is_rsa = claim_text(jwk["kty"]) == "RSA";
    if ((!use.empty() && use != "sig") || (!is_rsa && claim_text(jwk["crv"]) != "P-256")) continue;
    if (auto pem = pem_of_jwk(jwk, is_rsa); !pem.empty())
      keys.push_back({.id = claim_text(jwk["kid"]), .pem = std::move(pem), .is_rsa = is_rsa});
  }
  return keys;
}

core::Result<std::string> verify_id_token(const std::string& token, const std::vector<ProviderKey>& keys) {
  const Claims header(runtime::base64_decode_any(token.substr(0, token.find('.'))).value_or(""));
  const auto algorithm = claim_text(header["alg"]), key_id = claim_text(header["kid"]);
  const bool is_rsa = algorithm == "RS256" || algorithm == "RS384" || algorithm == "RS512";
  if (!is_rsa && algorithm != "ES256") return invalid_id_token("its algorithm is not RS256, RS384, RS512 or ES256");
  for (const auto& key : keys) {
    if (key.is_rsa != is_rsa || (!key_id.empty() && key.id != key_id)) continue;
    jwt_t* read = nullptr;
    const int failure = ::jwt_decode(&read, token.c_str(), reinterpret_cast<const unsigned char*>(key.pem.data()),
                                     static_cast<int>(key.pem.size()));
    const Owned<jwt_t, jwt_free> jwt(read);
    // The library reads the header again, and takes the last of two members where we take the first.
    if (failure != 0 || !jwt || algorithm != ::jwt_alg_str(::jwt_get_alg(read))) continue;
    const Owned<char, &::free> claims(::jwt_get_grants_json(read, nullptr));
    if (claims) return std::string(claims.get());
  }
  return invalid_id_token("none of the provider's keys has signed it");
}

ProviderProfile ProviderProfile::of(const std::string& claims) {
  const Claims read(claims);
  const auto name = [&read](std::string_view claim) {
    const auto text = claim_text(read[claim]);
    return check_person_name(claim, text) ? text : std::string();
  };
  ProviderProfile profile{.subject = name("sub"),
                          .email = claim_text(read["email"]),
                          .first_name = name("given_name"),
                          .last_name = name("family_name")};
  profile.has_email_verified = !read["email_verified"].error() && !read["email_verified"].is_null();
  if (read["email_verified"].get(profile.is_email_verified))
    profile.is_email_verified = claim_text(read["email_verified"]) == "true";
  return profile;
}

core::Result<ProviderProfile> check_id_claims(const std::string& claims, const ExpectedClaims& expected,
                                              core::Timestamp now) {
  constexpr double kLeewaySeconds = 60;
  const Claims read(claims);
  const auto seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
  const auto issuer = claim_text(read["iss"]);
  // Google may omit the scheme.
  if (issuer != expected.issuer && "https://" + issuer != expected.issuer)
    return invalid_id_token("iss is not the issuer");
  if (!is_for_client(read, expected.client_id)) return invalid_id_token("aud or azp is not client_id");
  if (claim_number(read["exp"]).value_or(0) + kLeewaySeconds < seconds)
    return invalid_id_token("exp has passed: check the clocks");
  if (claim_number(read["nbf"]).value_or(0) - kLeewaySeconds > seconds)
    return invalid_id_token("nbf has not come: check the clocks");
  if (claim_text(read["nonce"]) != expected.nonce) return invalid_id_token("nonce is not this login's");
  auto profile = ProviderProfile::of(claims);
  if (profile.subject.empty()) return invalid_id_token("sub is missing, or is not one line of at most 255 bytes");
  const auto logged_in_at = std::clamp(claim_number(read["auth_time"]).value_or(seconds), 0.0, seconds);
  profile.logged_in_at = std::chrono::system_clock::from_time_t(static_cast<std::time_t>(logged_in_at));
  return profile;
}

}  // namespace flexi::services::authentication
