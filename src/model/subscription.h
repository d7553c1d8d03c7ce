// Value types for notification subscriptions and their delivery records.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/roles.h"
#include "model/types.h"

namespace cc {

// The kind of receiver, which defines the format of messages: docs/users/notifications.md.
enum class ReceiverType {
  webhook,
  slack,
  teams,
  dingtalk,
  wecom,
  feishu,
  email,
  spring_refresh,
  spring_bus_refresh,
};
std::string_view to_string(ReceiverType receiver_type) noexcept;  // For example, "spring-refresh".
Result<ReceiverType> parse_receiver_type(std::string_view text);

enum class NotificationLanguage { english, chinese };
std::string_view to_string(NotificationLanguage language) noexcept;  // Returns "en" or "zh".
Result<NotificationLanguage> parse_language(std::string_view text);

struct Subscription {
  std::string name{};
  std::string environment{}, application{};  // Empty matches all.
  std::vector<std::string> events{};         // Names of event groups. See server/notifications/events.h.
  ReceiverType receiver_type = ReceiverType::webhook;
  NotificationLanguage language = NotificationLanguage::english;
  bool include_values = true;                // Whether messages show the values of changed keys, or only their names.
  std::string receiver_address{}, secret{};  // Both are encrypted. The secret may be empty.
  std::string created_by{};
  Timestamp created_at{};
  Revision revision = 0;         // The revision of the last update.
  Revision create_revision = 0;  // Distinguishes this subscription from an earlier one with the same name.

  // Every audit record up to this ID has been delivered, has failed, or did not match.
  std::uint64_t last_processed_audit_id = 0;
  // Once the subscription's scope has been deleted, the ID of the last record to deliver. Otherwise 0.
  std::uint64_t stop_after_audit_id = 0;

  // Tracks failed attempts to deliver the current message.
  struct FailureState {
    std::uint64_t attempt_count = 0;  // 0 if no attempt has failed.
    Timestamp first_failed_at{};
    std::string reason{};
    bool operator==(const FailureState&) const = default;
  } failure;

  // True while the user who set the receiver's address lacks permission to manage the subscription. Changes are
  // skipped.
  bool paused = false;
  std::string team{};  // In place of `application`, selects the applications that this team has.

  // These follow from the applications, and are not stored.
  std::vector<std::string> team_applications{};  // Those of `team`, sorted.
  std::string application_team{};                // The team of `application`, if it has one.

  AccessScope scope() const { return {.environment = environment, .application = application, .team = team}; }
};

// The delivery record of one message.
struct NotificationDelivery {
  // A message is `waiting` while the receiver does not accept it, or after a user requested a retry. Only clients use
  // `unknown`, for a state introduced by a newer server.
  enum class State { delivered, failed, waiting, unknown };
  std::uint64_t first_audit_id = 0, last_audit_id = 0;  // The range of audit records that the message covers.
  std::uint64_t change_count = 1;
  std::string action{}, target{};  // Taken from the message's first change.
  State state = State::delivered;
  Timestamp time{};
  std::uint64_t attempt_count = 1;
  unsigned status_code = 0;               // The HTTP or SMTP status, or 0 if there was no response.
  std::chrono::milliseconds duration{0};  // How long the last attempt took.
  std::string response{};                 // The start of the response, or the reason why there was none.
};
std::string_view to_string(NotificationDelivery::State state) noexcept;
Result<NotificationDelivery::State> parse_delivery_state(std::string_view text);

}  // namespace cc
