// Queries for subscriptions and their deliveries.
#include <limits>

#include "store/state/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/subscriptions/subscription_rows.h"

namespace cc::state {
namespace {

constexpr char kDeliveryCursor = 'm';

}  // namespace

Result<std::vector<Subscription>> Queries::list_subscriptions() const {
  return query([](Database& db) -> Result<std::vector<Subscription>> {
    std::vector<Subscription> found;
    RowCursor rows = db.query("SELECT " CC_SUBSCRIPTION_COLUMNS " FROM subscription WHERE until = 0 ORDER BY name");
    while (rows.next())
      found.push_back(read_subscription(db, rows));
    return found;
  });
}

Result<Page<NotificationDelivery>> Queries::list_deliveries(const std::string& subscription_name,
                                                            std::optional<NotificationDelivery::State> state,
                                                            const PageRequest& page) const {
  TRY(const std::uint64_t before,
      decode_numeric_cursor(page, kDeliveryCursor, std::numeric_limits<std::int64_t>::max()));
  const std::string state_filter(state ? to_string(*state) : "");
  return query([&](Database& db) -> Result<Page<NotificationDelivery>> {
    if (!db.has_row("SELECT 1 FROM subscription WHERE name = ? AND until = 0", subscription_name))
      return fail(errors::SubscriptionNotFound{.name = subscription_name});
    Page<NotificationDelivery> found;
    RowCursor rows =
        db.query("SELECT " CC_DELIVERY_COLUMNS
                 " FROM delivery WHERE subscription = ?1 AND first < ?2 AND (?3 = '' OR state = ?3) ORDER BY "
                 "first DESC",
                 subscription_name, before, state_filter);
    const auto name = [](const NotificationDelivery& delivery) { return std::to_string(delivery.first_audit_id); };
    while (rows.next() && try_add_to_page(found, page.limit, kDeliveryCursor, read_delivery(rows), name)) {
    }
    return found;
  });
}

}  // namespace cc::state
