#include "server/identity/device_token.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::identity {
namespace {

constexpr std::size_t kDeviceBytes = 16;

std::string signature_of_device(std::string_view device, std::string_view user, std::string_view secret) {
  return to_base64url(hmac_sha256(secret, fmt::format("device\n{}\n{}", device, user)));
}

}  // namespace

std::string make_device_token(std::string_view user, std::string_view secret) {
  const std::string device = to_base64url(random_bytes(kDeviceBytes));
  return device + "." + signature_of_device(device, user, secret);
}

std::optional<std::string> device_of(std::string_view mark, std::string_view user, std::string_view secret) {
  const std::size_t dot = mark.find('.');
  if (secret.empty() || dot == std::string_view::npos) return std::nullopt;
  const std::string_view device = mark.substr(0, dot);
  if (!equal_in_constant_time(mark.substr(dot + 1), signature_of_device(device, user, secret))) return std::nullopt;
  return fmt::format("device {}", device);
}

}  // namespace cc::identity
