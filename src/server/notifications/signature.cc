#include "server/notifications/signature.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/notifications/errors.h"

namespace cc::notifications {
namespace {

constexpr std::string_view kWebhookSecretPrefix = "whsec_";

std::string seconds_text(Timestamp now) {
  return std::to_string(std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count());
}

}  // namespace

std::vector<std::pair<std::string, std::string>> make_webhook_signature_headers(std::string_view secret,
                                                                                std::string_view message_id,
                                                                                Timestamp now, std::string_view body) {
  const std::string key = from_base64(secret.substr(kWebhookSecretPrefix.size())).value_or("");
  const std::string timestamp = seconds_text(now);
  const std::string signature = to_base64(hmac_sha256(key, fmt::format("{}.{}.{}", message_id, timestamp, body)));
  return {{"webhook-id", std::string(message_id)},
          {"webhook-timestamp", timestamp},
          {"webhook-signature", "v1," + signature}};
}

std::string generate_webhook_secret() {
  return std::string(kWebhookSecretPrefix) + to_base64(random_bytes(32));
}

Result<> validate_webhook_secret(std::string_view secret) {
  constexpr std::size_t kMin = 24, kMax = 64;
  if (secret.starts_with(kWebhookSecretPrefix)) {
    const auto key = from_base64(secret.substr(kWebhookSecretPrefix.size()));
    if (key && key->size() >= kMin && key->size() <= kMax) return {};
  }
  return fail(errors::WebhookSecretInvalid{});
}

std::string sign_dingtalk(std::string_view secret, Timestamp now) {
  const std::string timestamp = std::to_string(now.time_since_epoch().count());
  const std::string sign = to_base64(hmac_sha256(secret, fmt::format("{}\n{}", timestamp, secret)));
  return fmt::format("&timestamp={}&sign={}", timestamp, percent_encode(sign));
}

FeishuSignature sign_feishu(std::string_view secret, Timestamp now) {
  const std::string timestamp = seconds_text(now);
  return {.timestamp = timestamp, .sign = to_base64(hmac_sha256(fmt::format("{}\n{}", timestamp, secret), ""))};
}

}  // namespace cc::notifications
