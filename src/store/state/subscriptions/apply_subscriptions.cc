// Subscriptions to notifications, and their progress.

#include "model/encrypted_content.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_values.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"
#include "store/state/subscriptions/errors.h"
#include "store/state/subscriptions/subscription_rows.h"
#include "store/state/tables/environment_rows.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kMaxStoredDeliveries = 300;  // for each subscription and state

// Not found after its scope was deleted, even if its last messages are not delivered yet.
std::optional<Subscription> find_subscription(Database& db, const std::string& name) {
  RowCursor rows = db.query("SELECT " CC_SUBSCRIPTION_COLUMNS " FROM subscription WHERE name = ? AND until = 0", name);
  if (!rows.next()) return std::nullopt;
  return read_subscription(db, rows);
}

Result<Subscription> require_subscription(ApplyContext& context, const std::string& name) {
  auto found = find_subscription(context.db, name);
  if (!found) return fail(errors::SubscriptionNotFound{.name = name});
  return *std::move(found);
}

Result<> require_application(ApplyContext& context, const std::string& name) {
  if (application_exists(context.db, name)) return {};
  return fail(errors::ApplicationNotFound{.name = name});
}

// Returns the subscription as the command will store it, as far as the audit log shows it.
Result<Subscription> to_subscription(const log::PutSubscription& op) {
  TRY(const ReceiverType receiver_type, parse_receiver_type(op.receiver_type()));
  TRY(const NotificationLanguage language, parse_language(op.language()));
  return Subscription{.name = op.name(),
                      .environment = op.environment(),
                      .application = op.application(),
                      .events = CommaListCodec::parse(op.events()),
                      .receiver_type = receiver_type,
                      .language = language,
                      .include_values = op.include_values(),
                      .receiver_address = op.url(),
                      .secret = op.secret(),
                      .team = op.team()};
}

bool is_same(const Subscription& subscription, const log::PutSubscription& op) {
  return subscription.environment == op.environment() && subscription.application == op.application() &&
         subscription.team == op.team() && CommaListCodec::write(subscription.events) == op.events() &&
         to_string(subscription.receiver_type) == op.receiver_type() &&
         to_string(subscription.language) == op.language() && subscription.include_values == op.include_values() &&
         subscription.receiver_address == op.url() && subscription.secret == op.secret();
}

Result<> validate_subscription(ApplyContext& context, const log::PutSubscription& op) {
  if (!op.environment().empty()) TRYV(check_environment_exists(context, op.environment()));
  if (!op.application().empty()) TRYV(require_application(context, op.application()));
  if (!op.team().empty()) TRYV(check_team_exists(context, op.team()));
  TRYV(to_subscription(op));
  if (!is_encrypted(op.url()) || (!op.secret().empty() && !is_encrypted(op.secret())))
    return fail(errors::SubscriptionNotEncrypted{});
  return {};
}

// Each scope has its own limit, so its administrators cannot exhaust another scope's quota. The
// applications of a team share one, because the team can create more of them.
Result<> check_subscription_quota(ApplyContext& context, const log::PutSubscription& op) {
  const std::uint64_t max = op.application().empty() && op.team().empty() ? 1000 : 250;
  const std::uint64_t count = context.db.query_uint(
      "WITH own (name) AS (SELECT ?4 WHERE ?4 <> '' UNION SELECT team FROM application WHERE name = ?2 AND team <> '') "
      "SELECT count(*) FROM subscription WHERE environment = ?1 AND name <> ?3 AND until = 0 AND ((application = ?2 "
      "AND team = ?4) OR team IN own OR application IN (SELECT name FROM application WHERE team IN own))",
      op.environment(), op.application(), op.name(), op.team());
  if (count < max) return {};
  return fail(errors::TooManySubscriptions{.limit = max});
}

void remove_subscription(Database& db, const std::string& name) {
  db.execute("DELETE FROM subscription WHERE name = ?", name);
  db.execute("DELETE FROM delivery WHERE subscription = ?", name);
}

void put_delivery(Database& db, const std::string& subscription, const log::RecordDeliveries::Delivery& item) {
  db.execute("INSERT OR REPLACE INTO delivery VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", subscription,
             item.first_id(), item.last_id(), item.changes(), item.action(), item.target(), item.state(),
             item.time_ms(), item.attempts(), item.status(), item.duration_ms(), item.response());
}

// Removes the message that was failing: it was delivered or given up, is reported again, or does not match the
// subscription any more. Messages for which a retry was requested are not after the position.
void delete_failing_delivery(Database& db, const log::RecordDeliveries::Progress& progress) {
  db.execute(
      "DELETE FROM delivery WHERE subscription = ?1 AND state = 'waiting' AND first > (SELECT position FROM "
      "subscription WHERE name = ?1 AND made = ?2)",
      progress.subscription(), progress.created_revision());
}

void purge_deliveries(Database& db, const std::string& subscription) {
  for (const std::string state : {"delivered", "failed"}) {
    db.execute(
        "DELETE FROM delivery WHERE subscription = ?1 AND state = ?2 AND first <= (SELECT first FROM delivery "
        "WHERE subscription = ?1 AND state = ?2 ORDER BY first DESC LIMIT 1 OFFSET ?3)",
        subscription, state, kMaxStoredDeliveries);
  }
}

}  // namespace

void end_subscriptions(ApplyContext& context, const std::string& environment, const std::string& application) {
  context.db.execute(
      "UPDATE subscription SET until = ?1, revision = ?2 WHERE until = 0 AND ((?3 <> '' AND environment = ?3) OR "
      "(?4 <> '' AND application = ?4))",
      context.apply_state.last_audit_id, context.get_or_assign_revision(), environment, application);
}

Result<> apply(ApplyContext& context, const log::PutSubscription& op) {
  const auto before = find_subscription(context.db, op.name());
  context.set_audit_action(before ? AuditAction::subscription_update : AuditAction::subscription_create, op.name());
  if ((before ? before->revision : 0) != op.expected_revision())
    return context.reject_as_outdated(errors::SubscriptionWasChanged{.name = op.name()});
  TRYV(validate_subscription(context, op));
  TRYV(check_subscription_quota(context, op));
  context.outcome.set_created(!before);
  if (before && is_same(*before, op) && !before->paused) return context.accept_as_no_op();
  audit_put(context, context.audit_action(), op.name(), before, *to_subscription(op));
  if (before) {
    context.db.execute(
        "UPDATE subscription SET environment = ?, application = ?, events = ?, form = ?, language = ?, shows_values = "
        "?, address = ?, secret = ?, team = ?, revision = ? WHERE name = ?",
        op.environment(), op.application(), op.events(), op.receiver_type(), op.language(), op.include_values(),
        Blob{op.url()}, Blob{op.secret()}, op.team(), context.get_or_assign_revision(), op.name());
    // The new scope can be beyond the permissions of the owner.
    if (before->paused || before->receiver_address != op.url() || find_subscription(context.db, op.name())->paused)
      context.db.execute("UPDATE subscription SET owner = ? WHERE name = ?", context.find_responsible_user(),
                         op.name());
    return {};
  }
  remove_subscription(context.db, op.name());  // a deleted one that still sends its last messages
  context.db.execute("INSERT INTO subscription VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, 0, '', ?, ?)",
                     op.name(), op.environment(), op.application(), op.events(), op.receiver_type(), op.language(),
                     op.include_values(), Blob{op.url()}, Blob{op.secret()}, context.find_responsible_user(),
                     context.command.time_ms(), context.get_or_assign_revision(), context.get_or_assign_revision(),
                     context.apply_state.last_audit_id, context.find_responsible_user(), op.team());
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteSubscription& op) {
  context.set_audit_action(AuditAction::subscription_delete, op.name());
  TRY(const Subscription before, require_subscription(context, op.name()));
  remove_subscription(context.db, op.name());
  context.audit_change(format_audit_values(context, to_audit_values(before)), "");
  return {};
}

Result<> apply(ApplyContext& context, const log::RetryDeliveries& op) {
  context.set_audit_action(AuditAction::subscription_retry, op.name());
  TRY(const Subscription subscription, require_subscription(context, op.name()));
  for (const std::uint64_t first : op.deliveries()) {
    if (!context.db.has_row("SELECT 1 FROM delivery WHERE subscription = ? AND first = ?", op.name(), first)) {
      return fail(errors::DeliveryNotFound{.name = op.name(), .number = first, .kept = kMaxStoredDeliveries});
    }
  }
  int retried = 0;
  for (const std::uint64_t first : op.deliveries())
    retried += context.db.execute("UPDATE delivery SET state = 'waiting' WHERE subscription = ? AND first = ?",
                                  op.name(), first);
  if (op.deliveries().empty()) {
    retried = context.db.execute("UPDATE delivery SET state = 'waiting' WHERE subscription = ? AND state = 'failed'",
                                 op.name());
    // The leader sends the message that is failing now as soon as the revision of the subscription changes.
    if (subscription.failure.attempt_count != 0) ++retried;
  }
  if (retried == 0) return context.accept_as_no_op();
  context.db.execute("UPDATE subscription SET revision = ? WHERE name = ?", context.get_or_assign_revision(),
                     op.name());
  context.audit_change("", to_json_string({{"deliveries", retried}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::RecordDeliveries& op) {
  for (const auto& item : op.progress()) {
    const std::string& name = item.subscription();
    delete_failing_delivery(context.db, item);
    const int known = context.db.execute(
        "UPDATE subscription SET position = max(position, ?), attempts = ?, failing_since = ?, failure = ? WHERE name "
        "= ? AND made = ?",
        item.position(), item.attempts(), item.failing_since_ms(), item.failure(), name, item.created_revision());
    if (known == 0) continue;
    for (const auto& delivery : item.deliveries())
      put_delivery(context.db, name, delivery);
    if (!item.deliveries().empty()) purge_deliveries(context.db, name);
    if (context.db.has_row("SELECT 1 FROM subscription WHERE name = ? AND until <> 0 AND position >= until", name))
      remove_subscription(context.db, name);
  }
  return {};
}

}  // namespace cc::state
