// Subscriptions to notifications, and their deliveries (src/server/notifications). All functions require the permission
// `manage_applications` for the whole scope of the subscription.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/subscription.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// A subscription as callers see it: the address has no parts that can be secret.
struct ShownSubscription {
  Subscription subscription{};
  std::string address{};
  bool is_signed = false;
};

// Sorted by name; only those that the caller may manage.
Task<Result<Page<ShownSubscription>>> list_subscriptions(Context& context, const Call& call, PageRequest page);
Task<Result<ShownSubscription>> read_subscription(Context& context, const Call& call, std::string name);

// Absent members stay unchanged; a new subscription gets the defaults.
struct SubscriptionChange {
  std::string name{};
  std::optional<std::string> environment{}, application{};  // "": all
  std::optional<std::vector<std::string>> events{};
  std::optional<MessageForm> form{};
  std::optional<Language> language{};
  std::optional<bool> shows_values{};
  std::optional<std::string> address{}, secret{};
};
struct ChangedSubscription {
  ShownSubscription item{};
  std::string secret{};  // the new secret; "" if there is none, or it is unchanged
  bool created = false, repeated = false;
};
// With Call::dry_run the result is empty.
Task<Result<ChangedSubscription>> put_subscription(Context& context, const Call& call, SubscriptionChange change);
Task<Result<CommitResult>> delete_subscription(Context& context, const Call& call, std::string name);

// Sends a test message immediately, from this node. If the receiver accepts it, a message that it has not accepted
// before is sent again at once.
struct TestedSubscription {
  bool accepted = false;
  unsigned status = 0;  // 0: no response
  std::chrono::milliseconds took{0};
  std::string answer{};
};
Task<Result<TestedSubscription>> test_subscription(Context& context, const Call& call, std::string name);

// Latest first.
Task<Result<Page<Delivery>>> list_deliveries(Context& context, const Call& call, std::string name,
                                             std::optional<Delivery::State> state, PageRequest page);
// Schedules a retry of these deliveries; without any, of all failed ones and of the one that is failing now.
Task<Result<CommitResult>> repeat_deliveries(Context& context, const Call& call, std::string name,
                                             std::vector<std::uint64_t> deliveries);

}  // namespace cc::service
