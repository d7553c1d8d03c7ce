#include "server/identity/public_key.h"

#include <algorithm>
#include <array>

#include <boost/json.hpp>
#include <cjose/cjose.h>
#include <openssl/err.h>

#include "base/crypto/crypto.h"

namespace cc::identity {
namespace {

namespace json = boost::json;

constexpr std::size_t kFewestRsaBits = 2048;

std::optional<json::object> json_object_in(std::string_view text) {
  boost::system::error_code broken;
  json::value value = json::parse(text, broken);
  if (broken || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::string_view key_type_of(std::string_view algorithm) {
  constexpr std::array kRsa{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
  constexpr std::array kElliptic{"ES256", "ES384", "ES512"};
  if (std::ranges::find(kRsa, algorithm) != kRsa.end()) return "RSA";
  return std::ranges::find(kElliptic, algorithm) != kElliptic.end() ? "EC" : "";
}

}  // namespace

std::optional<json::object> part_of_token(std::string_view token, std::size_t part) {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  if (part == 1) token.remove_prefix(token.find('.') + 1);
  const auto text = from_base64url(token.substr(0, token.find('.')));
  return text ? json_object_in(*text) : std::nullopt;
}

std::string_view text_member(const json::object& of, std::string_view name) {
  const json::value* const value = of.if_contains(name);
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::optional<Wall> time_member(const json::object& of, std::string_view name) {
  const json::value* const value = of.if_contains(name);
  const double seconds = value != nullptr && value->is_number() ? value->to_number<double>() : -1;
  constexpr double kMax = 253'402'300'799;  // the year 9999
  if (!(seconds >= 0 && seconds <= kMax)) return std::nullopt;
  return Wall(std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000)));
}

bool is_public_key_algorithm(std::string_view algorithm) {
  return !key_type_of(algorithm).empty();
}

struct PublicKey::Imported {
  std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> key;
  std::size_t signature_bytes;
};

std::optional<std::vector<PublicKey>> PublicKey::parse_set(std::string_view text) {
  const auto set = json_object_in(text);
  const json::value* const list = set ? set->if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array()) return std::nullopt;
  std::vector<PublicKey> keys;
  for (const json::value& each : list->get_array()) {
    const json::object* const given = each.if_object();
    if (given == nullptr || text_member(*given, "use") == "enc") continue;
    PublicKey key;
    key.id_ = text_member(*given, "kid");
    key.type_ = text_member(*given, "kty");
    key.algorithm_ = text_member(*given, "alg");
    const bool is_rsa = key.type_ == "RSA";
    if (!is_rsa && key.type_ != "EC") continue;
    json::object material;
    for (const std::string_view name : {"kty", "kid", "alg", "n", "e", "crv", "x", "y"}) {
      if (const std::string_view value = text_member(*given, name); !value.empty()) material[name] = value;
    }
    key.material_ = json::serialize(material);
    Imported imported{
        .key = {cjose_jwk_import(key.material_.data(), key.material_.size(), nullptr), &cjose_jwk_release},
        .signature_bytes = 0};
    if (!imported.key) continue;
    const std::size_t bits = cjose_jwk_get_keysize(imported.key.get(), nullptr);
    if (is_rsa && bits < kFewestRsaBits) continue;
    imported.signature_bytes = (bits + 7) / 8 * (is_rsa ? 1 : 2);
    key.imported_ = std::make_shared<const Imported>(std::move(imported));
    keys.push_back(std::move(key));
  }
  ERR_clear_error();
  return keys;
}

bool PublicKey::is_for(std::string_view algorithm) const {
  return key_type_of(algorithm) == type_ && (algorithm_.empty() || algorithm_ == algorithm);
}

bool PublicKey::has_signed(std::string_view token) const {
  const auto signature = from_base64url(token.substr(token.rfind('.') + 1));
  if (!signature || signature->size() != imported_->signature_bytes) return false;
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> parsed(
      cjose_jws_import(token.data(), token.size(), nullptr), &cjose_jws_release);
  const bool is_right = parsed && cjose_jws_verify(parsed.get(), imported_->key.get(), nullptr);
  ERR_clear_error();  // the TLS connections of this thread would take the errors for their own
  return is_right;
}

}  // namespace cc::identity
