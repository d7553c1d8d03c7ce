#include "server/api/sso/login_state.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::api::sso {
namespace {

constexpr std::string_view kStart = "/console/";

std::string signature_of_state(std::string_view text, std::string_view secret) {
  return to_base64url(hmac_sha256(hmac_sha256(secret, "single sign-on"), text));
}

}  // namespace

LoginState new_login_state(std::string page, Wall now) {
  return {.state = to_base64url(random_bytes(16)),
          .nonce = to_base64url(random_bytes(16)),
          .verifier = to_base64url(random_bytes(32)),
          .page = std::move(page),
          .expires = now + kLoginTime};
}

std::string sign_login_state(const LoginState& state, std::string_view secret) {
  const std::string text = to_base64url(boost::json::serialize(
      boost::json::array{state.state, state.nonce, state.verifier, state.page, state.expires.time_since_epoch().count(),
                         state.challenge, state.port}));
  return text + "." + signature_of_state(text, secret);
}

std::optional<LoginState> read_login_state(std::string_view text, std::string_view secret, Wall now) {
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view content = text.substr(0, dot);
  if (!equal_in_constant_time(text.substr(dot + 1), signature_of_state(content, secret))) return std::nullopt;
  // This installation has signed it, so the format is known.
  const boost::json::array parts = boost::json::parse(from_base64url(content).value_or("[]")).as_array();
  const auto part = [&](std::size_t index) { return std::string(parts.at(index).as_string()); };
  LoginState state{.state = part(0),
                   .nonce = part(1),
                   .verifier = part(2),
                   .page = part(3),
                   .expires = Wall(std::chrono::milliseconds(parts.at(4).as_int64())),
                   .challenge = part(5),
                   .port = parts.at(6).to_number<std::uint16_t>()};
  if (state.expires <= now) return std::nullopt;
  return state;
}

std::string page_of_console(std::string_view wanted) {
  const bool is_plain = std::ranges::all_of(wanted, [](char c) { return c > ' ' && c < 0x7f && c != '\\'; });
  // Browsers resolve "..", also when it is encoded, and treat a backslash as a slash.
  const std::string path = percent_decode(wanted.substr(0, wanted.find_first_of("?#"))).value_or("..");
  const bool goes_up =
      path.contains('\\') || std::ranges::any_of(split(path, '/'), [](std::string_view part) { return part == ".."; });
  return std::string(is_plain && !goes_up && wanted.starts_with(kStart) && wanted.size() <= 2000 ? wanted : kStart);
}

}  // namespace cc::api::sso
