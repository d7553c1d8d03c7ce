// Converts rows of the tables subscription and delivery.
#pragma once

#include "model/subscription.h"
#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/grant_rows.h"

namespace cc::state {

// A subscription is paused while its owner is deleted, disabled or unauthorized. Spring refreshes continue, because
// they carry no details and applications depend on them.
#define CC_SUBSCRIPTION_NEEDS_OWNER "form NOT LIKE 'spring-%'"
#define CC_SUBSCRIPTION_HAS_NO_OWNER "(owner LIKE 'deleted/%' OR owner IN (SELECT u.name FROM user u WHERE u.disabled))"
#define CC_SUBSCRIPTION_COLUMNS                                                                                  \
  "name, environment, application, events, form, language, shows_values, address, secret, created_by, created, " \
  "revision, made, position, until, attempts, failing_since, failure, owner, " CC_SUBSCRIPTION_NEEDS_OWNER       \
  ", " CC_SUBSCRIPTION_HAS_NO_OWNER                                                                              \
  ", (SELECT a.team FROM application a WHERE a.name = subscription.application), team"
#define CC_DELIVERY_COLUMNS "first, last, changes, action, target, state, time, attempts, status, took, answer"

// Returns the names in sorted order.
inline std::vector<std::string> read_team_applications(Database& database, const std::string& team) {
  return database.query_column("SELECT name FROM application WHERE team = ? ORDER BY name", team);
}

// Reads a row selected with CC_SUBSCRIPTION_COLUMNS.
inline Subscription read_subscription(Database& database, const RowCursor& cursor) {
  Subscription subscription{
      .name = cursor.get_string(0),
      .environment = cursor.get_string(1),
      .application = cursor.get_string(2),
      .events = CommaListCodec::parse(cursor.get_string_view(3)),
      .receiver_type = parse_receiver_type(cursor.get_string_view(4)).value_or(ReceiverType::webhook),
      .language = parse_language(cursor.get_string_view(5)).value_or(NotificationLanguage::english),
      .include_values = cursor.get_bool(6),
      .receiver_address = cursor.get_string(7),
      .secret = cursor.get_string(8),
      .created_by = cursor.get_string(9),
      .created_at = cursor.get_timestamp(10),
      .revision = cursor.get_uint(11),
      .create_revision = cursor.get_uint(12),
      .last_processed_audit_id = cursor.get_uint(13),
      .stop_after_audit_id = cursor.get_uint(14),
      .failure = {.attempt_count = cursor.get_uint(15),
                  .first_failed_at = cursor.get_timestamp(16),
                  .reason = cursor.get_string(17)},
      .team = cursor.get_string(22),
      .application_team = cursor.get_string(21)};
  // The grants for a scope are deleted with it, but its subscriptions still report the deletion.
  const auto has_lost_permission = [&] {
    return subscription.stop_after_audit_id == 0 &&
           is_user_denied(database, cursor.get_string(18), Permission::manage_applications, subscription.scope());
  };
  subscription.paused = cursor.get_bool(19) && (cursor.get_bool(20) || has_lost_permission());
  if (!subscription.team.empty()) subscription.team_applications = read_team_applications(database, subscription.team);
  return subscription;
}

// Reads a row selected with CC_DELIVERY_COLUMNS.
inline NotificationDelivery read_delivery(const RowCursor& cursor) {
  return {.first_audit_id = cursor.get_uint(0),
          .last_audit_id = cursor.get_uint(1),
          .change_count = cursor.get_uint(2),
          .action = cursor.get_string(3),
          .target = cursor.get_string(4),
          .state = parse_delivery_state(cursor.get_string_view(5)).value_or(NotificationDelivery::State::failed),
          .time = cursor.get_timestamp(6),
          .attempt_count = cursor.get_uint(7),
          .status_code = static_cast<unsigned>(cursor.get_uint(8)),
          .duration = std::chrono::milliseconds(cursor.get_uint(9)),
          .response = cursor.get_string(10)};
}

}  // namespace cc::state
