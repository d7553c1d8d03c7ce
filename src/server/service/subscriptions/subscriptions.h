// Subscriptions to notifications, and their deliveries (src/server/notifications). All functions require the permission
// `manage_applications` for the whole scope of the subscription.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/subscriptions/subscriptions.h"
#include "model/subscription.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Sorted by name; only those that the caller may manage.
Task<Result<Page<contract::SubscriptionResponse>>> list_subscriptions(ServiceContext& services,
                                                                      const RequestContext& ctx, PageRequest page);
Task<Result<contract::SubscriptionResponse>> read_subscription(ServiceContext& services, const RequestContext& ctx,
                                                               std::string name);

// With RequestContext::dry_run the result is empty.
Task<Result<PutResult<contract::PutSubscriptionResponse>>> put_subscription(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            contract::PutSubscriptionRequest request);
Task<Result<CommitResult>> delete_subscription(ServiceContext& services, const RequestContext& ctx, std::string name);

// Sends a test message immediately, from this node. If the receiver accepts it, a message that it has not accepted
// before is sent again at once.
Task<Result<contract::TestSubscriptionResponse>> test_subscription(ServiceContext& services, const RequestContext& ctx,
                                                                   std::string name);

// Latest first.
Task<Result<Page<NotificationDelivery>>> list_deliveries(ServiceContext& services, const RequestContext& ctx,
                                                         std::string name,
                                                         std::optional<NotificationDelivery::State> state,
                                                         PageRequest page);
// Schedules a retry of these deliveries; without any, of all failed ones and of the one that is failing now.
Task<Result<CommitResult>> retry_deliveries(ServiceContext& services, const RequestContext& ctx, std::string name,
                                            std::vector<std::uint64_t> delivery_ids);

}  // namespace cc::service
