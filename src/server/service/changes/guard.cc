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
#include "server/service/propose.h"
#include "server/service/secrets/errors.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

constexpr std::string_view kRedactedSuffix = "/…";

// Other characters could end a line of the request.
bool is_header_safe(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c != 0x7f; });
}

std::string& guard_address(Guard& guard) {
  return guard.prometheus_url.empty() ? guard.webhook_url : guard.prometheus_url;
}

Result<> encrypt_guard(const ServiceContext& services, const GuardCredentials& credentials, Guard& guard) {
  const auto& [address, token] = credentials;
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
  guard_address(guard) = hides_something ? server + std::string(kRedactedSuffix) : server;
  return {};
}

// Returns the guard that `request` alters, which is blank for a new one.
Result<Guard> find_altered_guard(const contract::GuardRequest& request, std::span<const Guard> own_guards,
                                 std::span<const Guard> policy_guards) {
  const std::string prometheus = request.prometheus_url.value_or(""), webhook = request.webhook_url.value_or("");
  if (!prometheus.empty() && !webhook.empty()) return fail(errors::GuardAmbiguous{});
  const bool is_shortened = (prometheus + webhook).ends_with(kRedactedSuffix);
  if (!is_shortened && !own_guards.empty()) return own_guards.front();
  if (!is_shortened)
    return prometheus.empty() && webhook.empty() && !policy_guards.empty() ? policy_guards.front() : Guard{};
  for (const std::span<const Guard> guards : {own_guards, policy_guards}) {
    for (const Guard& guard : guards) {
      if (guard.prometheus_url == prometheus && guard.webhook_url == webhook) return guard;
    }
  }
  return fail(errors::GuardAddressShortened{});
}

// Returns `guard` with the members of `request`.
Result<Guard> merge_guard(const ServiceContext& services, const contract::GuardRequest& request, Guard guard) {
  const Guard stored = guard;
  const std::string address = request.prometheus_url.value_or("") + request.webhook_url.value_or("");
  // The address of one kind of guard replaces that of the other.
  if (!address.empty()) guard.prometheus_url = guard.webhook_url = "";
  guard.prometheus_url = request.prometheus_url.value_or(guard.prometheus_url);
  guard.webhook_url = request.webhook_url.value_or(guard.webhook_url);
  guard.query = request.query.value_or(guard.prometheus_url.empty() ? "" : guard.query);
  if (const std::optional<std::string>& action = request.on_failure) {
    if (!action->empty() && *action != "pause" && *action != "stop") return fail(errors::InvalidOnFailure{});
    guard.stop_on_failure = *action == "stop";
  }
  if (guard.prometheus_url.empty() == guard.webhook_url.empty()) return fail(errors::GuardAmbiguous{});
  if (guard.prometheus_url.empty() != guard.query.empty()) return fail(errors::GuardQueryIncomplete{});
  if (std::max(address.size(), guard.query.size()) > services.limits.max_comment_bytes)
    return fail(errors::GuardTooLong{.limit = services.limits.max_comment_bytes});

  const bool has_new_address = !address.empty() && !address.ends_with(kRedactedSuffix);
  if (!has_new_address && !request.token) return guard;
  GuardCredentials credentials;
  if (!stored.encrypted_credentials.empty() && !(has_new_address && request.token)) {
    if (!services.keyring) return fail(errors::EncryptionNotReady{});
    TRY(credentials, decrypt_guard(*services.keyring, stored));
  }
  // Otherwise whoever can change the address could read the token. The addresses are not compared, because the answer
  // would confirm a guess of the stored one.
  if (!request.token && !credentials.token.empty()) return fail(errors::GuardTokenRequired{});
  if (has_new_address) credentials.url = address;
  credentials.token = request.token.value_or("");
  TRYV(encrypt_guard(services, credentials, guard));
  return guard;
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

Result<> prepare_steps(const ServiceContext& services, const contract::StepsRequest& request, Steps& steps,
                       std::span<const Guard> policy_guards) {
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
  if (steps.waits_for_restart) TRYV(require_command_version(services, state::kCommandVersion21, "wait_for_restart"));
  if (!request.guard) return {};
  if (!request.guard->value) {
    steps.guards.clear();
    return {};
  }
  TRY(Guard guard, find_altered_guard(*request.guard->value, steps.guards, policy_guards));
  TRY(guard, merge_guard(services, *request.guard->value, std::move(guard)));
  steps.guards = {std::move(guard)};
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
