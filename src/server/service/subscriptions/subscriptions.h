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

// Lists the subscriptions that the caller may manage, sorted by name.
Task<Result<Page<contract::SubscriptionResponse>>> list_subscriptions(ServiceContext& services,
                                                                      const RequestContext& ctx, PageRequest page);
Task<Result<contract::SubscriptionResponse>> read_subscription(ServiceContext& services, const RequestContext& ctx,
                                                               std::string name);

// Creates or updates a subscription. The signing secret is only returned on creation. A dry run returns an empty
// result.
Task<Result<PutResult<contract::PutSubscriptionResponse>>> put_subscription(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            contract::PutSubscriptionRequest request);
Task<Result<CommitResult>> delete_subscription(ServiceContext& services, const RequestContext& ctx, std::string name);

// Sends a test message from this node. If the receiver accepts it, the delivery that is currently failing is retried
// immediately.
Task<Result<contract::TestSubscriptionResponse>> test_subscription(ServiceContext& services, const RequestContext& ctx,
                                                                   std::string name);

// Lists a subscription's deliveries, latest first.
Task<Result<Page<NotificationDelivery>>> list_deliveries(ServiceContext& services, const RequestContext& ctx,
                                                         std::string subscription_name,
                                                         std::optional<NotificationDelivery::State> state,
                                                         PageRequest page);
// Schedules a retry of `delivery_ids`. If that is empty, retries all failed deliveries and the one that is currently
// failing.
Task<Result<CommitResult>> retry_deliveries(ServiceContext& services, const RequestContext& ctx,
                                            std::string subscription_name, std::vector<std::uint64_t> delivery_ids);

}  // namespace cc::service
