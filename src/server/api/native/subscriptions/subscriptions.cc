// Subscriptions to notifications, and their deliveries.
#include "contract/subscriptions/subscriptions.h"

#include "server/api/native/routes.h"
#include "server/service/subscriptions/subscriptions.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

using contract::Removed;
using contract::SubscriptionName;

Task<Result<Reply<contract::ChangedSubscription>>> put_subscription(Context& context, const Call& call,
                                                                    contract::SubscriptionChange change) {
  CO_TRY(const auto put, co_await service::put_subscription(context, call, std::move(change)));
  Reply reply{put.item, head_of(put)};
  reply.head.headers.emplace_back("Cache-Control", "no-store");
  co_return reply;
}

Task<Result<Reply<Removed>>> delete_subscription(Context& context, const Call& call, SubscriptionName which) {
  CO_TRY(const auto done, co_await service::delete_subscription(context, call, which.name));
  co_return Reply{Removed{which.name, done.revision}, {.repeated = done.repeated}};
}

Task<Result<Reply<Removed>>> retry_deliveries(Context& context, const Call& call, contract::RetriedDeliveries retried) {
  const std::string& name = retried.subscription.name;
  CO_TRY(const auto done, co_await service::repeat_deliveries(context, call, name, std::move(retried.deliveries)));
  co_return Reply{Removed{name, done.revision}, {.repeated = done.repeated}};
}

}  // namespace

void add_subscription_routes(Routes& routes) {
  routes.serve(contract::kListSubscriptions, service::list_subscriptions);
  routes.serve(contract::kReadSubscription, [](Context& context, const Call& call, SubscriptionName which) {
    return service::read_subscription(context, call, std::move(which.name));
  });
  routes.serve(contract::kPutSubscription, put_subscription);
  routes.serve(contract::kDeleteSubscription, delete_subscription);
  routes.serve(contract::kTestSubscription, [](Context& context, const Call& call, SubscriptionName which) {
    return service::test_subscription(context, call, std::move(which.name));
  });
  routes.serve(contract::kListDeliveries,
               [](Context& context, const Call& call, const contract::DeliveryFilter& filter) {
                 return service::list_deliveries(context, call, filter.subscription.name, filter.state, filter.page);
               });
  routes.serve(contract::kRetryDeliveries, retry_deliveries);
}

}  // namespace cc::api::native
