#include "server/service/changes/guard.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/notifications/options.h"
#include "server/notifications/outbound_client.h"
#include "server/service/changes/errors.h"
#include "server/service/secrets/errors.h"

namespace cc::service {
namespace {

constexpr std::string_view kRedactedSuffix = "/…";

// Other characters could end a line of the request.
bool is_header_safe(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c != 0x7f; });
}

Result<> encrypt_guard(const ServiceContext& services, const std::optional<Steps>& before, Guard& guard) {
  if (guard.prometheus_url.empty() == guard.webhook_url.empty()) return fail(errors::GuardAmbiguous{});
  if (guard.prometheus_url.empty() != guard.query.empty()) return fail(errors::GuardQueryIncomplete{});
  std::string& address = guard.prometheus_url.empty() ? guard.webhook_url : guard.prometheus_url;
  if (std::max(address.size(), guard.query.size()) > services.limits.max_comment_bytes)
    return fail(errors::GuardTooLong{.limit = services.limits.max_comment_bytes});
  const std::string token = std::exchange(guard.encrypted_credentials, {});
  if (address.ends_with(kRedactedSuffix)) {
    for (const Guard& stored : before ? before->guards : std::vector<Guard>()) {
      if (!token.empty() || stored.prometheus_url != guard.prometheus_url || stored.webhook_url != guard.webhook_url)
        continue;
      guard.encrypted_credentials = stored.encrypted_credentials;
      return {};
    }
    return fail(errors::GuardAddressShortened{});
  }
  // The messages quote neither, because they contain credentials.
  if (!is_header_safe(token) || token.size() > services.limits.max_comment_bytes) {
    return fail(errors::InvalidGuardToken{.limit = services.limits.max_comment_bytes});
  }
  // The leader checks the IP address when it connects.
  const notifications::OutboundOptions any_address{.address_policy = notifications::AddressPolicy::unchecked};
  if (!is_header_safe(address) || !notifications::validate_url(any_address, address))
    return fail(errors::InvalidGuardAddress{});
  if (services.notification_options != nullptr)
    TRYV(check_guard_host(services.notification_options->allowed_guard_hosts, address));
  if (!services.keyring) return fail(errors::EncryptionNotReady{});
  guard.encrypted_credentials =
      to_base64url(services.keyring->encrypt(kGuardEncryptionContext, address + '\n' + token));
  const std::string server = notifications::url_origin(address);
  const bool hides_something = !token.empty() || (address != server && address != server + '/');
  address = hides_something ? server + std::string(kRedactedSuffix) : server;
  return {};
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
  return fail(errors::GuardHostNotAllowed{.host = with_port});
}

Result<> prepare_steps(const ServiceContext& services, const std::optional<Steps>& before, Steps& steps) {
  constexpr std::size_t kMaxSteps = 50;
  const auto is_valid_duration = [](std::chrono::milliseconds duration) {
    return duration >= std::chrono::seconds(1) && duration <= std::chrono::hours(24 * 90);
  };
  if (steps.shares.size() > kMaxSteps) return fail(errors::TooManySteps{.limit = kMaxSteps});
  if (std::ranges::adjacent_find(steps.shares, std::ranges::greater_equal()) != steps.shares.end())
    return fail(errors::StepsNotIncreasing{});
  if (steps.shares.empty() && !steps.publish) return fail(errors::StepsMissing{});
  if (!is_valid_duration(steps.interval) || (steps.bake_time.count() != 0 && !is_valid_duration(steps.bake_time)))
    return fail(errors::InvalidStepDuration{});
  for (Guard& guard : steps.guards)
    TRYV(encrypt_guard(services, before, guard));
  return {};
}

void redact_guards(std::optional<Steps>& steps, bool may_see) {
  if (!steps) return;
  for (Guard& guard : steps->guards) {
    guard.encrypted_credentials.clear();
    if (!may_see) guard = {.stop_on_failure = guard.stop_on_failure};
  }
}

Result<GuardCredentials> decrypt_guard(const encryption::Keyring& keyring, const Guard& guard) {
  const auto decrypted =
      keyring.decrypt(kGuardEncryptionContext, from_base64url(guard.encrypted_credentials).value_or(""));
  if (!decrypted) return fail(errors::GuardNotDecryptable{});
  const std::string& text = decrypted->content;
  const std::size_t end = text.find('\n');
  return GuardCredentials{.url = text.substr(0, end), .token = text.substr(end + 1)};
}

}  // namespace cc::service
