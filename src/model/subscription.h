// Subscriptions to notifications, and their deliveries: plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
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
std::string_view to_string(ReceiverType receiver_type) noexcept;  // "spring-refresh"
Result<ReceiverType> parse_receiver_type(std::string_view text);

enum class NotificationLanguage { english, chinese };
std::string_view to_string(NotificationLanguage language) noexcept;  // "en", "zh"
Result<NotificationLanguage> parse_language(std::string_view text);

struct Subscription {
  std::string name{};
  std::string environment{}, application{};  // empty for all
  std::vector<std::string> events{};         // event groups, see server/notifications/events.h
  ReceiverType receiver_type = ReceiverType::webhook;
  NotificationLanguage language = NotificationLanguage::english;
  bool include_values = true;                // messages contain the values of changed keys, not only the names
  std::string receiver_address{}, secret{};  // encrypted; the secret can be empty
  std::string created_by{};
  Timestamp created_at{};
  Revision revision = 0;         // revision of its latest change
  Revision create_revision = 0;  // revision of its creation: distinguishes it from an earlier one with the same name

  std::uint64_t last_processed_audit_id = 0;  // audit records up to this id are delivered, failed or do not match
  std::uint64_t final_audit_id =
      0;  // set after its scope was deleted: the last record that it gets; 0 if there is no end

  // The failures of the current message.
  struct FailureState {
    std::uint64_t attempt_count = 0;  // 0 if there was no failure
    Timestamp first_failed_at{};
    std::string reason{};
    bool operator==(const FailureState&) const = default;
  } failure;

  bool paused = false;  // the user who set its address may no longer manage it; changes are skipped
};

// A message that was delivered, has failed, or is sent again.
struct NotificationDelivery {
  // waiting: the receiver does not accept it at the moment, or a user has requested a retry.
  enum class State { delivered, failed, waiting, unknown };  // unknown: only in a client, from a newer server
  std::uint64_t first_audit_id = 0, last_audit_id = 0;       // range of its audit records
  std::uint64_t change_count = 1;                            // number of changes in the message
  std::string action{}, target{};                            // action and target of the first change
  State state = State::delivered;
  Timestamp time{};
  std::uint64_t attempt_count = 1;
  unsigned status_code = 0;               // status code of HTTP or SMTP; 0 if there was no response
  std::chrono::milliseconds duration{0};  // duration of the last attempt
  std::string response{};                 // beginning of the response, or the reason why there was none
};
std::string_view to_string(NotificationDelivery::State state) noexcept;
Result<NotificationDelivery::State> parse_delivery_state(std::string_view text);

}  // namespace cc
