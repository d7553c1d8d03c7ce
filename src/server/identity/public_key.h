// The public keys with which other systems sign JSON Web Tokens (RFC 7515, 7517).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include "base/clock.h"

namespace cc::identity {

// The JSON object in the first (0: header) or second (1: claims) part of a token. Nothing is verified.
std::optional<boost::json::object> decode_jwt_segment(std::string_view token, std::size_t index);
// Empty if the member is missing or no text.
std::string_view get_string_member(const boost::json::object& object, std::string_view name);
// A claim in seconds since 1970, which may have a fraction. Nothing if it is missing or no such time.
std::optional<Timestamp> get_time_member(const boost::json::object& object, std::string_view name);

// RS256, PS256, ES256 and their longer variants: not "none", and none with a shared key.
bool is_public_key_algorithm(std::string_view algorithm);

// Immutable, and thread-safe.
class PublicKey {
 public:
  // The keys for signatures in a JWK set, without RSA keys of less than 2048 bits. Nothing if the text is no JWK set.
  static std::optional<std::vector<PublicKey>> parse_jwks(std::string_view text);

  const std::string& id() const { return id_; }
  bool supports_algorithm(std::string_view algorithm) const;
  // Requires: supports_algorithm() the algorithm in the token's header. Keys and addresses in that header are ignored.
  bool verify_signature(std::string_view token) const;
  bool operator==(const PublicKey& other) const { return jwk_ == other.jwk_; }

 private:
  struct Impl;
  std::string id_, type_, algorithm_;
  std::string jwk_;  // with its id and its algorithm
  std::shared_ptr<const Impl> impl_;
};

}  // namespace cc::identity
