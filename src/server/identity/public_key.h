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
std::optional<boost::json::object> part_of_token(std::string_view token, std::size_t part);
// Empty if the member is missing or no text.
std::string_view text_member(const boost::json::object& of, std::string_view name);
// A claim in seconds since 1970, which may have a fraction. Nothing if it is missing or no such time.
std::optional<Wall> time_member(const boost::json::object& of, std::string_view name);

// RS256, PS256, ES256 and their longer variants: not "none", and none with a shared key.
bool is_public_key_algorithm(std::string_view algorithm);

// Immutable, and thread-safe.
class PublicKey {
 public:
  // The keys for signatures in a JWK set, without RSA keys of less than 2048 bits. Nothing if the text is no JWK set.
  static std::optional<std::vector<PublicKey>> parse_set(std::string_view text);

  const std::string& id() const { return id_; }
  bool is_for(std::string_view algorithm) const;
  // Requires: is_for() the algorithm in the token's header. Keys and addresses in that header are ignored.
  bool has_signed(std::string_view token) const;
  bool operator==(const PublicKey& other) const { return material_ == other.material_; }

 private:
  struct Imported;
  std::string id_, type_, algorithm_;
  std::string material_;  // with its id and its algorithm
  std::shared_ptr<const Imported> imported_;
};

}  // namespace cc::identity
