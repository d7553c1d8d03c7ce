// Subscriptions to notifications, and their progress.
#include <fmt/format.h>

#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"
#include "store/state/subscriptions/errors.h"
#include "store/state/subscriptions/read_subscriptions.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kKeptDeliveries = 300;  // for each subscription and state

// Not found after its scope was deleted, even if its last messages are not delivered yet.
std::optional<Subscription> find_subscription(Database& db, const std::string& name) {
  Rows rows = db.query("SELECT " CC_SUBSCRIPTION_COLUMNS " FROM subscription WHERE name = ? AND until = 0", name);
  if (!rows.next()) return std::nullopt;
  return read_subscription(db, rows);
}

Result<Subscription> require_subscription(ApplyContext& context, const std::string& name) {
  auto found = find_subscription(context.db, name);
  if (!found) return fail(errors::SubscriptionNotFound{.name = name});
  return *std::move(found);
}

Result<> require_application(ApplyContext& context, const std::string& name) {
  if (context.db.query("SELECT 1 FROM application WHERE name = ?", name).next()) return {};
  return fail(errors::ApplicationNotFound{.name = name});
}

// Without the address, which often contains a token.
std::string describe_subscription(const std::string& environment, const std::string& application,
                                  const std::string& events, std::string_view form, std::string_view language) {
  return json_text({{"environment", environment},
                    {"application", application},
                    {"events", events},
                    {"form", form},
                    {"language", language}});
}

std::string joined(const std::vector<std::string>& events) {
  return fmt::format("{}", fmt::join(events, ","));
}

std::string describe(const Subscription& it) {
  return describe_subscription(it.environment, it.application, joined(it.events), to_string(it.form),
                               to_string(it.language));
}

bool is_same(const Subscription& it, const log::PutSubscription& what) {
  return it.environment == what.environment() && it.application == what.application() &&
         joined(it.events) == what.events() && to_string(it.form) == what.form() &&
         to_string(it.language) == what.language() && it.shows_values == what.shows_values() &&
         it.address == what.address() && it.secret == what.secret();
}

Result<> check(ApplyContext& context, const log::PutSubscription& what) {
  if (!what.environment().empty()) TRYV(require_environment(context, what.environment()));
  if (!what.application().empty()) TRYV(require_application(context, what.application()));
  TRYV(parse_message_form(what.form()));
  TRYV(parse_language(what.language()));
  if (!is_sealed(what.address()) || (!what.secret().empty() && !is_sealed(what.secret())))
    return fail(errors::SubscriptionNotEncrypted{});
  return {};
}

// Each scope has its own limit, so its administrators can use up only their own places.
Result<> check_room_for_subscription(ApplyContext& context, const log::PutSubscription& what) {
  const std::uint64_t max = what.application().empty() ? 1000 : 250;
  Rows rows = context.db.query(
      "SELECT count(*) FROM subscription WHERE environment = ? AND application = ? AND name <> ? AND until = 0",
      what.environment(), what.application(), what.name());
  if (!rows.next() || rows.number(0) < max) return {};
  return fail(errors::TooManySubscriptions{.limit = max});
}

void remove_subscription(Database& db, const std::string& name) {
  db.run("DELETE FROM subscription WHERE name = ?", name);
  db.run("DELETE FROM delivery WHERE subscription = ?", name);
}

void put_delivery(Database& db, const std::string& subscription, const log::RecordDeliveries::Delivery& one) {
  db.run("INSERT OR REPLACE INTO delivery VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", subscription, one.first(),
         one.last(), one.changes(), one.action(), one.target(), one.state(), one.time_ms(), one.attempts(),
         one.status(), one.took_ms(), one.answer());
}

// Removes the message that was failing: it was delivered or given up, is reported again, or does not match the
// subscription any more. Messages for which a retry was requested are not after the position.
void forget_failing(Database& db, const log::RecordDeliveries::Progress& progress) {
  db.run(
      "DELETE FROM delivery WHERE subscription = ?1 AND state = 'waiting' AND first > (SELECT position FROM "
      "subscription WHERE name = ?1 AND made = ?2)",
      progress.subscription(), progress.made());
}

void forget_deliveries(Database& db, const std::string& subscription) {
  db.run(
      "DELETE FROM delivery WHERE subscription = ?1 AND state = 'delivered' AND first <= (SELECT first FROM delivery "
      "WHERE subscription = ?1 AND state = 'delivered' ORDER BY first DESC LIMIT 1 OFFSET ?2)",
      subscription, kKeptDeliveries);
  db.run(
      "DELETE FROM delivery WHERE subscription = ?1 AND state = 'failed' AND first <= (SELECT first FROM delivery "
      "WHERE subscription = ?1 AND state = 'failed' ORDER BY first DESC LIMIT 1 OFFSET ?2)",
      subscription, kKeptDeliveries);
}

}  // namespace

void end_subscriptions(ApplyContext& context, const std::string& environment, const std::string& application) {
  context.db.run(
      "UPDATE subscription SET until = ?1, revision = ?2 WHERE until = 0 AND ((?3 <> '' AND environment = ?3) OR "
      "(?4 <> '' AND application = ?4))",
      context.cursor.last_audit, context.revision(), environment, application);
}

Result<> apply(ApplyContext& context, const log::PutSubscription& what) {
  const auto before = find_subscription(context.db, what.name());
  context.set_action(before ? AuditAction::subscription_update : AuditAction::subscription_create, what.name());
  if ((before ? before->revision : 0) != what.after())
    return context.refuse_outdated(errors::SubscriptionWasChanged{.name = what.name()});
  TRYV(check(context, what));
  TRYV(check_room_for_subscription(context, what));
  context.outcome.set_created(!before);
  if (before && is_same(*before, what) && !before->paused) {
    context.audit_unchanged();
    return {};
  }
  const std::string after =
      describe_subscription(what.environment(), what.application(), what.events(), what.form(), what.language());
  context.audit_change(before ? describe(*before) : "", after);
  if (before) {
    context.db.run(
        "UPDATE subscription SET environment = ?, application = ?, events = ?, form = ?, language = ?, shows_values = "
        "?, address = ?, secret = ?, revision = ? WHERE name = ?",
        what.environment(), what.application(), what.events(), what.form(), what.language(), what.shows_values(),
        Blob{what.address()}, Blob{what.secret()}, context.revision(), what.name());
    // The new scope can be beyond the permissions of the owner.
    if (before->paused || before->address != what.address() || find_subscription(context.db, what.name())->paused)
      context.db.run("UPDATE subscription SET owner = ? WHERE name = ?", context.command.actor(), what.name());
    return {};
  }
  remove_subscription(context.db, what.name());  // a deleted one that still sends its last messages
  context.db.run("INSERT INTO subscription VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, 0, '', ?)",
                 what.name(), what.environment(), what.application(), what.events(), what.form(), what.language(),
                 what.shows_values(), Blob{what.address()}, Blob{what.secret()}, context.command.actor(),
                 context.command.time_ms(), context.revision(), context.revision(), context.cursor.last_audit,
                 context.command.actor());
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteSubscription& what) {
  context.set_action(AuditAction::subscription_delete, what.name());
  TRY(const Subscription before, require_subscription(context, what.name()));
  remove_subscription(context.db, what.name());
  context.audit_change(describe(before), "");
  return {};
}

Result<> apply(ApplyContext& context, const log::RepeatDeliveries& what) {
  context.set_action(AuditAction::subscription_retry, what.name());
  TRY(const Subscription subscription, require_subscription(context, what.name()));
  for (const std::uint64_t first : what.deliveries()) {
    if (!context.db.query("SELECT 1 FROM delivery WHERE subscription = ? AND first = ?", what.name(), first).next()) {
      return fail(errors::DeliveryNotFound{.name = what.name(), .number = first, .kept = kKeptDeliveries});
    }
  }
  int repeated = 0;
  for (const std::uint64_t first : what.deliveries())
    repeated += context.db.run("UPDATE delivery SET state = 'waiting' WHERE subscription = ? AND first = ?",
                               what.name(), first);
  if (what.deliveries().empty()) {
    repeated = context.db.run("UPDATE delivery SET state = 'waiting' WHERE subscription = ? AND state = 'failed'",
                              what.name());
    // The leader sends the message that is failing now as soon as the revision of the subscription changes.
    if (subscription.failure.attempts != 0) ++repeated;
  }
  if (repeated == 0) {
    context.audit_unchanged();
    return {};
  }
  context.db.run("UPDATE subscription SET revision = ? WHERE name = ?", context.revision(), what.name());
  context.audit_change("", json_text({{"deliveries", repeated}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::RecordDeliveries& what) {
  for (const auto& one : what.progress()) {
    const std::string& name = one.subscription();
    forget_failing(context.db, one);
    const int known = context.db.run(
        "UPDATE subscription SET position = max(position, ?), attempts = ?, failing_since = ?, failure = ? WHERE name "
        "= ? AND made = ?",
        one.position(), one.attempts(), one.failing_since_ms(), one.failure(), name, one.made());
    if (known == 0) continue;
    for (const auto& delivery : one.deliveries())
      put_delivery(context.db, name, delivery);
    if (!one.deliveries().empty()) forget_deliveries(context.db, name);
    if (context.db.query("SELECT 1 FROM subscription WHERE name = ? AND until <> 0 AND position >= until", name).next())
      remove_subscription(context.db, name);
  }
  return {};
}

}  // namespace cc::state
