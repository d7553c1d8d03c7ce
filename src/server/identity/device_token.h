// A signed token that a login stores in the browser. It only proves that the user has logged in on this device
// before. With it, wrong passwords from other devices at the same address do not lock the user out.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cc::identity {

// Signed with `secret`. Does not expire.
std::string make_device_token(std::string_view user, std::string_view secret);
// Returns the device's identity, which the lockout uses instead of the IP, or nullopt if the token is invalid or
// belongs to another user.
std::optional<std::string> verify_device_token(std::string_view token, std::string_view user, std::string_view secret);

}  // namespace cc::identity
