// Message formats of the receivers: the body within the limits of each service, and whether a response means success.
// docs/users/notifications.md links to their documentation.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "model/subscription.h"
#include "server/notifications/message_text.h"
#include "server/notifications/outbound_client.h"
#include "server/notifications/signature.h"

namespace cc::notifications {

// Limits of a service.
struct MessageLimits {
  std::size_t max_commits = 1;                // maximum number per message; 1: one message per change
  std::chrono::milliseconds min_interval{0};  // minimum interval between messages
};
MessageLimits message_limits(ReceiverType receiver_type) noexcept;

// JSON for the webhook of a chat. If it is too large, the least important parts are omitted.
std::string render_slack_body(const MessageText& text, NotificationLanguage language);
std::string render_ms_teams_body(const MessageText& text, NotificationLanguage language);
std::string render_dingtalk_body(const MessageText& text, NotificationLanguage language);
std::string render_wecom_body(const MessageText& text, NotificationLanguage language);
std::string render_feishu_body(const MessageText& text, NotificationLanguage language,
                               const FeishuSignature* signature);  // null: not signed

// Header and text of a mail. `message_id` is the same for all attempts.
std::string render_mail(const MessageText& text, NotificationLanguage language, const std::string& from,
                        const std::string& to, std::string_view message_id, Timestamp now);

enum class DeliveryVerdict {
  accepted,
  receiver_failed,   // retry: the receiver is unavailable, or its address or secret is wrong
  message_rejected,  // this message is invalid for the receiver; others can be accepted
};
struct DeliveryOutcome {
  DeliveryVerdict verdict = DeliveryVerdict::receiver_failed;
  std::chrono::seconds retry_after{0};  // minimum time before a retry
};
DeliveryOutcome classify_response(ReceiverType receiver_type, const OutboundResponse& response);

}  // namespace cc::notifications
