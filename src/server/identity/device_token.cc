#include "server/identity/device_token.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::identity {
namespace {

constexpr std::size_t kDeviceBytes = 16;

std::string sign_device(std::string_view device, std::string_view user, std::string_view secret) {
  return to_base64url(hmac_sha256(secret, fmt::format("device\n{}\n{}", device, user)));
}

}  // namespace

std::string make_device_token(std::string_view user, std::string_view secret) {
  const std::string device = to_base64url(random_bytes(kDeviceBytes));
  return device + "." + sign_device(device, user, secret);
}

std::optional<std::string> verify_device_token(std::string_view token, std::string_view user, std::string_view secret) {
  const std::size_t dot = token.find('.');
  if (secret.empty() || dot == std::string_view::npos) return std::nullopt;
  const std::string_view device = token.substr(0, dot);
  if (!constant_time_equals(token.substr(dot + 1), sign_device(device, user, secret))) return std::nullopt;
  return fmt::format("device {}", device);
}

}  // namespace cc::identity
