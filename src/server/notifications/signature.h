// Signatures with which receivers verify messages. They contain the time `now`, so each attempt gets a new one.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc::notifications {

// Standard Webhooks (standardwebhooks.com): webhook-id, webhook-timestamp and webhook-signature, HMAC-SHA256 over
// "id.timestamp.body". requires: validate_webhook_secret()
std::vector<std::pair<std::string, std::string>> make_webhook_signature_headers(std::string_view secret,
                                                                                std::string_view message_id,
                                                                                Timestamp now, std::string_view body);
// A secret is "whsec_" followed by 24 to 64 bytes in Base64.
std::string generate_webhook_secret();
Result<> validate_webhook_secret(std::string_view secret);

// The query parameters for DingTalk: "&timestamp=…&sign=…".
std::string sign_dingtalk(std::string_view secret, Timestamp now);

// Members of the message body for Feishu.
struct FeishuSignature {
  std::string timestamp{}, sign{};
};
FeishuSignature sign_feishu(std::string_view secret, Timestamp now);

}  // namespace cc::notifications
