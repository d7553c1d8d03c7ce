#include "server/api/sso/login_state.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::api::sso {
namespace {

constexpr std::string_view kConsolePath = "/console/";

std::string compute_state_signature(std::string_view text, std::string_view secret) {
  return to_base64url(hmac_sha256(hmac_sha256(secret, "single sign-on"), text));
}

}  // namespace

LoginState make_login_state(std::string return_path, Timestamp now) {
  return {.oauth_state = to_base64url(random_bytes(16)),
          .nonce = to_base64url(random_bytes(16)),
          .code_verifier = to_base64url(random_bytes(32)),
          .return_path = std::move(return_path),
          .expires_at = now + kLoginTimeout};
}

std::string sign_login_state(const LoginState& state, std::string_view secret) {
  const std::string text = to_base64url(boost::json::serialize(
      boost::json::array{state.oauth_state, state.nonce, state.code_verifier, state.return_path,
                         state.expires_at.time_since_epoch().count(), state.cli_challenge, state.cli_port}));
  return text + "." + compute_state_signature(text, secret);
}

std::optional<LoginState> verify_login_state(std::string_view signed_state, std::string_view secret, Timestamp now) {
  const std::size_t dot = signed_state.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view content = signed_state.substr(0, dot);
  if (!constant_time_equals(signed_state.substr(dot + 1), compute_state_signature(content, secret)))
    return std::nullopt;
  // This installation has signed it, so the format is known.
  const boost::json::array parts = boost::json::parse(from_base64url(content).value_or("[]")).as_array();
  const auto part = [&](std::size_t index) { return std::string(parts.at(index).as_string()); };
  LoginState state{.oauth_state = part(0),
                   .nonce = part(1),
                   .code_verifier = part(2),
                   .return_path = part(3),
                   .expires_at = Timestamp(std::chrono::milliseconds(parts.at(4).as_int64())),
                   .cli_challenge = part(5),
                   .cli_port = parts.at(6).to_number<std::uint16_t>()};
  if (state.expires_at <= now) return std::nullopt;
  return state;
}

std::string sanitize_return_path(std::string_view requested_path) {
  const bool is_plain = std::ranges::all_of(requested_path, [](char c) { return c > ' ' && c < 0x7f && c != '\\'; });
  // Browsers resolve "..", also when it is encoded, and treat a backslash as a slash.
  const std::string path = percent_decode(requested_path.substr(0, requested_path.find_first_of("?#"))).value_or("..");
  const bool goes_up =
      path.contains('\\') || std::ranges::any_of(split(path, '/'), [](std::string_view part) { return part == ".."; });
  return std::string(is_plain && !goes_up && requested_path.starts_with(kConsolePath) && requested_path.size() <= 2000
                         ? requested_path
                         : kConsolePath);
}

}  // namespace cc::api::sso
