#include "server/service/gray/gray_guard.h"

#include <algorithm>
#include <optional>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/sealed.h"
#include "server/notifications/http_and_mail_client.h"
#include "server/notifications/options.h"
#include "server/service/gray/errors.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::service {
namespace {

constexpr std::string_view kHiddenPartOfGuard = "/…";

// Other characters could end a line of the request.
bool fits_into_request(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c != 0x7f; });
}

}  // namespace

Result<> check_guard_host(std::string_view hosts, const std::string& url) {
  if (trim(hosts).empty()) return {};
  const std::string server = notifications::server_of(url);
  const std::size_t scheme = server.find("://");
  std::string with_port = scheme == std::string::npos ? std::string() : server.substr(scheme + 3);
  if (!with_port.contains(':') || with_port.ends_with(']')) with_port += server.starts_with("https:") ? ":443" : ":80";
  const std::string host = with_port.substr(0, with_port.rfind(':'));
  for (const std::string_view each : split(hosts, ',')) {
    const std::string_view listed = trim(each);
    if (!listed.empty() && (equal_ignoring_case(listed, host) || equal_ignoring_case(listed, with_port))) return {};
  }
  return fail(errors::GrayGuardHostNotAllowed{.host = with_port});
}

Result<> seal_guard(const Context& context, const GraySteps& before, const std::string& token, GraySteps& steps) {
  if (!steps.has_guard()) {
    if (token.empty()) return {};
    return fail(errors::GrayGuardMissingForToken{});
  }
  std::string& address = steps.prometheus.empty() ? steps.webhook : steps.prometheus;
  if (address.ends_with(kHiddenPartOfGuard)) {
    if (!token.empty() || steps.prometheus != before.prometheus || steps.webhook != before.webhook)
      return fail(errors::GrayGuardAddressShortened{});
    steps.sealed_guard = before.sealed_guard;
    return {};
  }
  // The messages quote neither, because they contain credentials.
  if (!fits_into_request(token) || token.size() > context.limits.comment) {
    return fail(errors::InvalidGrayGuardToken{.limit = context.limits.comment});
  }
  // The leader checks the IP address when it connects.
  const notifications::OutgoingOptions any_address{.address_policy = notifications::AddressPolicy::unchecked};
  if (!fits_into_request(address) || !notifications::check_url(any_address, address))
    return fail(errors::InvalidGrayGuardAddress{});
  if (context.notifications != nullptr) TRYV(check_guard_host(context.notifications->guard_hosts, address));
  if (!context.keyring) return fail(no_encryption_yet());
  steps.sealed_guard = to_base64url(context.keyring->seal(kPlaceOfGuard, address + '\n' + token));
  const std::string server = notifications::server_of(address);
  const bool hides_something = !token.empty() || (address != server && address != server + '/');
  address = hides_something ? server + std::string(kHiddenPartOfGuard) : server;
  return {};
}

Result<GuardAccess> open_guard(const sealing::Keyring& keyring, const GraySteps& steps) {
  const auto opened = keyring.open(kPlaceOfGuard, from_base64url(steps.sealed_guard).value_or(""));
  if (!opened) return fail(errors::GrayGuardNotDecryptable{});
  const std::string& text = opened->content;
  const std::size_t end = text.find('\n');
  return GuardAccess{.url = text.substr(0, end), .token = text.substr(end + 1)};
}

}  // namespace cc::service
