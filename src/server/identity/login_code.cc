#include "server/identity/login_code.h"

#include <cstdint>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::identity {
namespace {

std::string append_code_signature(std::string_view content, std::string_view challenge, std::string_view secret) {
  const std::string signature =
      hmac_sha256(hmac_sha256(secret, "login code"), fmt::format("{}.{}", content, challenge));
  return fmt::format("{}.{}", content, to_base64url(signature));
}

}  // namespace

std::string compute_pkce_challenge(std::string_view verifier) {
  return to_base64url(sha256(verifier));
}

bool is_valid_pkce_challenge(std::string_view text) {
  const auto bytes = from_base64url(text);
  return bytes && bytes->size() == 32 && to_base64url(*bytes) == text;
}

std::string sign_login_code(const LoginCode& code, std::string_view challenge, std::string_view secret) {
  // The server is last, because a request chooses it.
  const std::string content = fmt::format("{}\n{}\n{}\n{}", code.token_epoch, code.issued_at.time_since_epoch().count(),
                                          code.user, code.server_url);
  return append_code_signature(to_base64url(content), challenge, secret);
}

std::optional<LoginCode> parse_login_code(std::string_view signed_code) {
  const std::size_t dot = signed_code.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string content = from_base64url(signed_code.substr(0, dot)).value_or("");
  const std::vector<std::string_view> parts = split(content, '\n');
  if (parts.size() != 4) return std::nullopt;
  const auto epoch = parse_uint(parts[0], "epoch"), issued_at = parse_uint(parts[1], "time");
  if (!epoch || !issued_at) return std::nullopt;
  return LoginCode{.server_url = std::string(parts[3]),
                   .user = std::string(parts[2]),
                   .token_epoch = *epoch,
                   .issued_at = Timestamp(std::chrono::milliseconds(static_cast<std::int64_t>(*issued_at)))};
}

std::optional<LoginCode> verify_login_code(std::string_view signed_code, std::string_view verifier,
                                           std::string_view secret, Timestamp now) {
  const std::string expected =
      append_code_signature(signed_code.substr(0, signed_code.find('.')), compute_pkce_challenge(verifier), secret);
  if (secret.empty() || !constant_time_equals(signed_code, expected)) return std::nullopt;
  auto code = parse_login_code(signed_code);
  if (code && code->issued_at + kLoginCodeLifetime <= now) return std::nullopt;
  return code;
}

}  // namespace cc::identity
