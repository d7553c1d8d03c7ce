#include "server/service/gray/gray_guard.h"

#include <algorithm>
#include <optional>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/notifications/options.h"
#include "server/notifications/outbound_client.h"
#include "server/service/gray/errors.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::service {
namespace {

constexpr std::string_view kRedactedSuffix = "/…";

// Other characters could end a line of the request.
bool is_header_safe(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c != 0x7f; });
}

}  // namespace

Result<> check_guard_host(std::string_view hosts, const std::string& url) {
  if (trim(hosts).empty()) return {};
  const std::string server = notifications::url_origin(url);
  const std::size_t scheme = server.find("://");
  std::string with_port = scheme == std::string::npos ? std::string() : server.substr(scheme + 3);
  if (!with_port.contains(':') || with_port.ends_with(']')) with_port += server.starts_with("https:") ? ":443" : ":80";
  const std::string host = with_port.substr(0, with_port.rfind(':'));
  for (const std::string_view item : split(hosts, ',')) {
    const std::string_view listed = trim(item);
    if (!listed.empty() && (equals_ignore_case(listed, host) || equals_ignore_case(listed, with_port))) return {};
  }
  return fail(errors::GrayGuardHostNotAllowed{.host = with_port});
}

Result<> encrypt_guard(const ServiceContext& services, const GraySteps& before, const std::string& token,
                       GraySteps& steps) {
  if (!steps.has_guard()) {
    if (token.empty()) return {};
    return fail(errors::GrayGuardMissingForToken{});
  }
  std::string& address = steps.prometheus_url.empty() ? steps.webhook_url : steps.prometheus_url;
  if (address.ends_with(kRedactedSuffix)) {
    if (!token.empty() || steps.prometheus_url != before.prometheus_url || steps.webhook_url != before.webhook_url)
      return fail(errors::GrayGuardAddressShortened{});
    steps.encrypted_guard = before.encrypted_guard;
    return {};
  }
  // The messages quote neither, because they contain credentials.
  if (!is_header_safe(token) || token.size() > services.limits.max_comment_bytes) {
    return fail(errors::InvalidGrayGuardToken{.limit = services.limits.max_comment_bytes});
  }
  // The leader checks the IP address when it connects.
  const notifications::OutboundOptions any_address{.address_policy = notifications::AddressPolicy::unchecked};
  if (!is_header_safe(address) || !notifications::validate_url(any_address, address))
    return fail(errors::InvalidGrayGuardAddress{});
  if (services.notification_options != nullptr)
    TRYV(check_guard_host(services.notification_options->allowed_guard_hosts, address));
  if (!services.keyring) return fail(encryption_not_ready_error());
  steps.encrypted_guard = to_base64url(services.keyring->encrypt(kGuardEncryptionContext, address + '\n' + token));
  const std::string server = notifications::url_origin(address);
  const bool hides_something = !token.empty() || (address != server && address != server + '/');
  address = hides_something ? server + std::string(kRedactedSuffix) : server;
  return {};
}

Result<GuardCredentials> decrypt_guard(const encryption::Keyring& keyring, const GraySteps& steps) {
  const auto decrypted = keyring.decrypt(kGuardEncryptionContext, from_base64url(steps.encrypted_guard).value_or(""));
  if (!decrypted) return fail(errors::GrayGuardNotDecryptable{});
  const std::string& text = decrypted->content;
  const std::size_t end = text.find('\n');
  return GuardCredentials{.url = text.substr(0, end), .token = text.substr(end + 1)};
}

}  // namespace cc::service
