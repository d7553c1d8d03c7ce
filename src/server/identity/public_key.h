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

// Decodes a token's header (index 0) or claims (index 1) without verifying anything.
std::optional<boost::json::object> decode_jwt_segment(std::string_view token, std::size_t segment_index);
// Returns "" if the member is missing or not a string.
std::string_view get_string_member(const boost::json::object& object, std::string_view name);
// Reads a time in possibly fractional Unix seconds. Returns nullopt if the member is missing or invalid.
std::optional<Timestamp> find_timestamp_claim(const boost::json::object& claims, std::string_view name);

// Returns true for RS256, PS256, ES256 and their longer variants, and false for "none" and shared-key algorithms.
bool is_public_key_algorithm(std::string_view algorithm);

// Immutable, and thread-safe.
class PublicKey {
 public:
  // Returns the signing keys in a JWK set, skipping RSA keys under 2048 bits, or nullopt if `text` is not a JWK set.
  static std::optional<std::vector<PublicKey>> parse_jwks(std::string_view text);

  const std::string& id() const { return id_; }
  bool supports_algorithm(std::string_view algorithm) const;
  // Requires supports_algorithm() for the algorithm in the token's header. Keys and URLs in that header are ignored.
  bool verify_signature(std::string_view jwt) const;
  bool operator==(const PublicKey& other) const { return jwk_ == other.jwk_; }

 private:
  struct Impl;
  std::string id_, type_, algorithm_;
  std::string jwk_;  // with its id and its algorithm
  std::shared_ptr<const Impl> impl_;
};

}  // namespace cc::identity
