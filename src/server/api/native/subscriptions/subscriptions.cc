// Subscriptions to notifications, and their deliveries.
#include "contract/subscriptions/subscriptions.h"

#include "server/api/native/routes.h"
#include "server/service/subscriptions/subscriptions.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

using contract::DeleteResponse;
using contract::SubscriptionRef;

Task<Result<Reply<contract::PutSubscriptionResponse>>> put_subscription(ServiceContext& services,
                                                                        const RequestContext& ctx,
                                                                        contract::PutSubscriptionRequest change) {
  CO_TRY(const auto put, co_await service::put_subscription(services, ctx, std::move(change)));
  Reply reply{put.item, make_reply_metadata(put)};
  reply.metadata.headers.emplace_back("Cache-Control", "no-store");
  co_return reply;
}

Task<Result<Reply<DeleteResponse>>> delete_subscription(ServiceContext& services, const RequestContext& ctx,
                                                        SubscriptionRef target) {
  CO_TRY(const auto result, co_await service::delete_subscription(services, ctx, target.name));
  co_return Reply{DeleteResponse{target.name, result.revision}, {.is_idempotent_replay = result.replayed}};
}

Task<Result<Reply<DeleteResponse>>> retry_deliveries(ServiceContext& services, const RequestContext& ctx,
                                                     contract::RetryDeliveriesRequest retried) {
  const std::string& name = retried.subscription.name;
  CO_TRY(const auto result, co_await service::retry_deliveries(services, ctx, name, std::move(retried.delivery_ids)));
  co_return Reply{DeleteResponse{name, result.revision}, {.is_idempotent_replay = result.replayed}};
}

}  // namespace

void add_subscription_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListSubscriptions, service::list_subscriptions);
  routes.add_route(contract::kReadSubscription,
                   [](ServiceContext& services, const RequestContext& ctx, SubscriptionRef target) {
                     return service::read_subscription(services, ctx, std::move(target.name));
                   });
  routes.add_route(contract::kPutSubscription, put_subscription);
  routes.add_route(contract::kDeleteSubscription, delete_subscription);
  routes.add_route(contract::kTestSubscription,
                   [](ServiceContext& services, const RequestContext& ctx, SubscriptionRef target) {
                     return service::test_subscription(services, ctx, std::move(target.name));
                   });
  routes.add_route(contract::kListDeliveries, [](ServiceContext& services, const RequestContext& ctx,
                                                 const contract::ListDeliveriesRequest& filter) {
    return service::list_deliveries(services, ctx, filter.subscription.name, filter.state, filter.page);
  });
  routes.add_route(contract::kRetryDeliveries, retry_deliveries);
}

}  // namespace cc::api::native
