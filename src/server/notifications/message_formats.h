// Message formats of the receivers: the body within the limits of each service, and whether a response means success.
// docs/users/notifications.md links to their documentation.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "model/subscription.h"
#include "server/notifications/change_text.h"
#include "server/notifications/http_and_mail_client.h"
#include "server/notifications/signature.h"

namespace cc::notifications {

// Limits of a service.
struct FormLimits {
  std::size_t commits = 1;             // maximum number per message; 1: one message per change
  std::chrono::milliseconds apart{0};  // minimum interval between messages
};
FormLimits limits_of(MessageForm form) noexcept;

// JSON for the webhook of a chat. If it is too large, the least important parts are omitted.
std::string slack_body(const Text& text, Language language);
std::string teams_body(const Text& text, Language language);
std::string dingtalk_body(const Text& text, Language language);
std::string wecom_body(const Text& text, Language language);
std::string feishu_body(const Text& text, Language language, const FeishuSignature* signature);  // null: not signed

// Header and text of a mail. `id` is the same for all attempts.
std::string mail_text(const Text& text, Language language, const std::string& from, const std::string& to,
                      std::string_view id, Wall now);

enum class Verdict {
  accepted,
  refused,          // retry: the receiver is unavailable, or its address or secret is wrong
  message_refused,  // this message is invalid for the receiver; others can be accepted
};
struct Judged {
  Verdict verdict = Verdict::refused;
  std::chrono::seconds wait{0};  // minimum time before a retry
};
Judged judge(MessageForm form, const OutgoingAnswer& answer);

}  // namespace cc::notifications
