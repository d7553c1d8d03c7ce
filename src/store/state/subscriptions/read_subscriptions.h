// Converts rows of the tables subscription and delivery.
#pragma once

#include "model/subscription.h"
#include "store/state/queries/read_grants.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {

// Without its owner, or the owner's permission, a subscription sends nothing. Refreshes continue: they have no details,
// and applications need them.
#define CC_SUBSCRIPTION_NEEDS_OWNER "form NOT LIKE 'spring-%'"
#define CC_SUBSCRIPTION_HAS_NO_OWNER "(owner LIKE 'deleted/%' OR owner IN (SELECT u.name FROM user u WHERE u.disabled))"
#define CC_SUBSCRIPTION_COLUMNS                                                                                  \
  "name, environment, application, events, form, language, shows_values, address, secret, created_by, created, " \
  "revision, made, position, until, attempts, failing_since, failure, owner, " CC_SUBSCRIPTION_NEEDS_OWNER       \
  ", " CC_SUBSCRIPTION_HAS_NO_OWNER
#define CC_DELIVERY_COLUMNS "first, last, changes, action, target, state, time, attempts, status, took, answer"

inline Subscription read_subscription(Database& database, const Rows& rows) {
  // The grants for a scope are deleted with it, but its subscriptions still report the deletion.
  const auto has_lost_permission = [&] {
    return rows.number(14) == 0 &&
           lacks_permission(database, rows.text(18), Permission::manage_applications, rows.view(1), rows.view(2));
  };
  return {.name = rows.text(0),
          .environment = rows.text(1),
          .application = rows.text(2),
          .events = CommasCodec::parse(rows.view(3)),
          .form = parse_message_form(rows.view(4)).value_or(MessageForm::webhook),
          .language = parse_language(rows.view(5)).value_or(Language::english),
          .shows_values = rows.flag(6),
          .address = rows.text(7),
          .secret = rows.text(8),
          .created_by = rows.text(9),
          .created = rows.time(10),
          .revision = rows.number(11),
          .made = rows.number(12),
          .position = rows.number(13),
          .until = rows.number(14),
          .failure = {.attempts = rows.number(15), .since = rows.time(16), .reason = rows.text(17)},
          .paused = rows.flag(19) && (rows.flag(20) || has_lost_permission())};
}

inline Delivery read_delivery(const Rows& rows) {
  return {.first = rows.number(0),
          .last = rows.number(1),
          .changes = rows.number(2),
          .action = rows.text(3),
          .target = rows.text(4),
          .state = parse_delivery_state(rows.view(5)).value_or(Delivery::State::failed),
          .time = rows.time(6),
          .attempts = rows.number(7),
          .status = static_cast<unsigned>(rows.number(8)),
          .took = std::chrono::milliseconds(rows.number(9)),
          .answer = rows.text(10)};
}

}  // namespace cc::state
