#include "server/service/subscriptions/subscriptions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/name_check.h"
#include "server/notifications/delivery_attempt.h"
#include "server/notifications/events.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/key_rotation.h"
#include "server/service/subscriptions/errors.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Scope scope_of(const Subscription& subscription) {
  return {.environment = subscription.environment, .application = subscription.application, .team = {}};
}

bool may_manage(const identity::Caller& caller, const Subscription& subscription) {
  return caller.may_throughout(Permission::manage_applications, scope_of(subscription));
}

// The messages contain all changes in the scope, so the permission is required for the whole scope.
Result<> authorize_subscription(Context& context, const Call& call, const Subscription& subscription,
                                AuditAction action) {
  if (may_manage(*call.caller, subscription)) return {};
  TRYV(authorize(context, call, Permission::manage_applications, action, subscription.name, subscription.environment,
                 subscription.application));
  return fail(errors::SubscriptionScopeNotManaged{.scope = scope_of(subscription).to_string()});
}

contract::ShownSubscription shown(const sealing::Keyring* keyring, const Subscription& it) {
  const auto receiver = notifications::open_receiver(keyring, it);
  return {.name = it.name,
          .environment = it.environment,
          .application = it.application,
          .events = it.events,
          .form = std::string(to_string(it.form)),
          .language = std::string(to_string(it.language)),
          .shows_values = it.shows_values,
          .address = receiver ? notifications::shown_address(receiver->form, receiver->address) : std::string(),
          .is_signed = !it.secret.empty(),
          .created_by = it.created_by,
          .created = it.created,
          .paused = it.paused,
          .failing = it.failure.attempts != 0 ? std::optional(it.failure) : std::nullopt};
}

Task<Result<std::optional<Subscription>>> find_subscription(Context& context, const Call& call,
                                                            const std::string& name) {
  CO_TRY(auto all, co_await query_state(context, call, Work::query,
                                        [](const state::Queries& queries) { return queries.subscriptions(); }));
  const auto found = std::ranges::find(all, name, &Subscription::name);
  if (found == all.end()) co_return std::nullopt;
  co_return std::move(*found);
}

// A subscription that the caller may manage. The error does not show whether another one exists.
Task<Result<Subscription>> require_subscription(Context& context, const Call& call, const std::string& name,
                                                AuditAction action) {
  CO_TRYV(authorize_somewhere(context, call, Permission::manage_applications, action));
  CO_TRY(auto found, co_await find_subscription(context, call, name));
  if (!found) co_return fail(errors::UnknownSubscription{.name = name});
  CO_TRYV(
      hide_refusal(authorize_subscription(context, call, *found, action), errors::UnknownSubscription{.name = name}));
  co_return *std::move(found);
}

const notifications::Options& options_of(const Context& context) {
  static const notifications::Options kUsual{};
  return context.notifications == nullptr ? kUsual : *context.notifications;
}

Result<> check_place_of(const Context& context, const Subscription& subscription) {
  TRYV(check_new_name(subscription.name, "subscription", context.limits.name));
  if (!subscription.environment.empty()) TRYV(check_name(subscription.environment, "environment", context.limits.name));
  if (!subscription.application.empty()) TRYV(check_name(subscription.application, "application", context.limits.name));
  return notifications::check_events(subscription.events);
}

// The new subscription, with the decrypted receiver. `before`: the existing one, if any.
struct Planned {
  Subscription subscription;
  notifications::Receiver receiver;
  std::string new_secret;
};
Result<Planned> plan_subscription(const Context& context, const contract::SubscriptionChange& change,
                                  const std::optional<Subscription>& before) {
  Planned planned{.subscription = before.value_or(Subscription{.name = change.name}), .receiver = {}, .new_secret = {}};
  Subscription& it = planned.subscription;
  it.environment = change.environment.value_or(it.environment);
  it.application = change.application.value_or(it.application);
  it.events = change.events.value_or(before ? it.events : notifications::usual_events());
  it.form = change.form.value_or(it.form);
  it.language = change.language.value_or(it.language);
  it.shows_values = change.shows_values.value_or(it.shows_values);
  TRYV(check_place_of(context, it));
  if (before) {
    TRY(planned.receiver, notifications::open_receiver(context.keyring.get(), *before));
  }
  const bool other_form = before && before->form != it.form;
  if (!change.address && (!before || other_form)) return fail(errors::SubscriptionAddressMissing{});
  if (other_form) planned.receiver.secret.clear();
  planned.receiver.form = it.form;
  planned.receiver.language = it.language;
  planned.receiver.address = change.address.value_or(planned.receiver.address);
  planned.receiver.secret = change.secret.value_or(planned.receiver.secret);
  if (it.form == MessageForm::webhook && planned.receiver.secret.empty()) {
    planned.receiver.secret = notifications::make_webhook_secret();
    planned.new_secret = planned.receiver.secret;
  }
  TRYV(notifications::check_receiver(options_of(context), planned.receiver));
  return planned;
}

log::Command put_command(const sealing::Keyring& keyring, const Planned& planned) {
  const Subscription& it = planned.subscription;
  log::Command command;
  auto& what = *command.mutable_put_subscription();
  what.set_name(it.name);
  what.set_environment(it.environment);
  what.set_application(it.application);
  what.set_events(fmt::format("{}", fmt::join(it.events, ",")));
  what.set_form(std::string(to_string(it.form)));
  what.set_language(std::string(to_string(it.language)));
  what.set_shows_values(it.shows_values);
  what.set_address(notifications::seal_address(keyring, it.name, planned.receiver.address));
  if (!planned.receiver.secret.empty())
    what.set_secret(notifications::seal_secret(keyring, it.name, planned.receiver.secret));
  what.set_after(it.revision);
  return command;
}

// After the receiver has accepted a test, the leader sends the message that is failing now, and does not wait for the
// next attempt.
Task<> repeat_failing(Context& context, Call call, const Subscription& subscription) {
  if (subscription.failure.attempts == 0) co_return;
  const auto waiting = co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return queries.deliveries(subscription.name, Delivery::State::waiting, {.limit = 1, .cursor = {}});
  });
  if (!waiting || waiting->items.empty() || waiting->items.front().first <= subscription.position) co_return;
  call.idempotency_key.clear();  // that of the test
  // If this fails, the message is sent later.
  static_cast<void>(co_await repeat_deliveries(context, call, subscription.name, {waiting->items.front().first}));
}

}  // namespace

Task<Result<Page<contract::ShownSubscription>>> list_subscriptions(Context& context, const Call& call,
                                                                   PageRequest page) {
  CO_TRYV(authorize_somewhere(context, call, Permission::manage_applications, AuditAction::subscription_list));
  CO_TRY(const auto all, co_await query_state(context, call, Work::query,
                                              [](const state::Queries& queries) { return queries.subscriptions(); }));
  CO_TRY(auto found, page_by_name(
                         all, page, [](const Subscription& one) -> const std::string& { return one.name; },
                         [&](const Subscription& one) { return may_manage(*call.caller, one); }));
  Page<contract::ShownSubscription> out{.items = {}, .next = std::move(found.next)};
  for (const Subscription& each : found.items)
    out.items.push_back(shown(context.keyring.get(), each));
  co_return out;
}

Task<Result<contract::ShownSubscription>> read_subscription(Context& context, const Call& call, std::string name) {
  CO_TRY(const auto found, co_await require_subscription(context, call, name, AuditAction::subscription_read));
  co_return shown(context.keyring.get(), found);
}

Task<Result<PutResult<contract::ChangedSubscription>>> put_subscription(Context& context, const Call& call,
                                                                        contract::SubscriptionChange change) {
  CO_TRYV(authorize_somewhere(context, call, Permission::manage_applications, AuditAction::subscription_put));
  if (!context.keyring) co_return fail(no_encryption_yet());
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    CO_TRY(const auto before, co_await find_subscription(context, call, change.name));
    // Only a request that could create a subscription shows that the name is taken.
    const bool is_hidden = before && !may_manage(*call.caller, *before);
    CO_TRY(const Planned planned,
           plan_subscription(context, change, is_hidden ? std::optional<Subscription>() : before));
    CO_TRYV(authorize_subscription(context, call, planned.subscription, AuditAction::subscription_put));
    if (is_hidden && !authorize_subscription(context, call, *before, AuditAction::subscription_put)) {
      co_return fail(errors::SubscriptionNameTaken{.name = change.name});
    }
    outcome = co_await propose(context, call, put_command(*context.keyring, planned));
  } while (co_await retry.must_retry(context, call, outcome));
  if (!outcome) co_return fail(std::move(outcome).error());
  if (call.dry_run) co_return PutResult<contract::ChangedSubscription>{};
  // Read again, because its secret can be that of an earlier request with the same idempotency key.
  CO_TRY(const auto now, co_await find_subscription(context, call, change.name));
  if (!now) co_return fail(errors::SubscriptionDeletedMeanwhile{});
  PutResult<contract::ChangedSubscription> out{.item = {shown(context.keyring.get(), *now), {}},
                                               .created = outcome->created(),
                                               .repeated = outcome->repeated_request()};
  if (outcome->created()) {
    CO_TRY(const auto receiver, notifications::open_receiver(context.keyring.get(), *now));
    out.item.secret = receiver.secret;
  }
  co_return out;
}

Task<Result<CommitResult>> delete_subscription(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize_somewhere(context, call, Permission::manage_applications, AuditAction::subscription_delete));
  log::Command command;
  command.mutable_delete_subscription()->set_name(name);
  Call dry = call;
  dry.dry_run = true;
  const bool accepted = (co_await propose_done(context, dry, command)).has_value();
  CO_TRY(const auto found, co_await find_subscription(context, call, name));
  // Accepted although there is no such subscription: the request is repeated, and the log has its first result.
  if (!found && !accepted) co_return fail(errors::UnknownSubscription{.name = name});
  if (found)
    CO_TRYV(hide_refusal(authorize_subscription(context, call, *found, AuditAction::subscription_delete),
                         errors::UnknownSubscription{.name = name}));
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<contract::TestedSubscription>> test_subscription(Context& context, const Call& call, std::string name) {
  CO_TRY(const Subscription found, co_await require_subscription(context, call, name, AuditAction::subscription_test));
  if (context.notifications == nullptr || !context.notifications->enabled)
    co_return fail(errors::NotificationsDisabledOnNode{});
  CO_TRY(const auto receiver, notifications::open_receiver(context.keyring.get(), found));
  const notifications::Change change{.record = {.time = context.clock.wall(),
                                                .actor = call.caller->name,
                                                .address = {},
                                                .request_id = call.request_id,
                                                .action = std::string(to_string(AuditAction::subscription_test)),
                                                .target = name,
                                                .outcome = "done",
                                                .message = {},
                                                .before = {},
                                                .after = {}}};
  const auto send_test = [&](const Deadline&) -> Result<contract::TestedSubscription> {
    notifications::Sender sender(options_of(context), context.cluster_id, context.clock);
    const auto attempt = sender.send(receiver, {&change, 1}, "test-" + call.request_id, {});
    return contract::TestedSubscription{
        .accepted = attempt.accepted(), .status = attempt.status, .took = attempt.took, .answer = attempt.answer};
  };
  CO_TRY(const contract::TestedSubscription tested, co_await on_worker(context, call, Work::outgoing, send_test));
  if (tested.accepted) co_await repeat_failing(context, call, found);
  co_return tested;
}

Task<Result<Page<Delivery>>> list_deliveries(Context& context, const Call& call, std::string name,
                                             std::optional<Delivery::State> state, PageRequest page) {
  CO_TRYV(co_await require_subscription(context, call, name, AuditAction::subscription_read));
  co_return co_await query_state(context, call, Work::query,
                                 [&](const state::Queries& queries) { return queries.deliveries(name, state, page); });
}

Task<Result<CommitResult>> repeat_deliveries(Context& context, const Call& call, std::string name,
                                             std::vector<std::uint64_t> deliveries) {
  CO_TRYV(co_await require_subscription(context, call, name, AuditAction::subscription_retry));
  log::Command command;
  command.mutable_repeat_deliveries()->set_name(name);
  for (const std::uint64_t each : deliveries)
    command.mutable_repeat_deliveries()->add_deliveries(each);
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
