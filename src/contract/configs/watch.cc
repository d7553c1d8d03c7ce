#include "contract/configs/watch.h"

#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

Result<> check_watch_item(const WatchItem& item) {
  if (item.key.has_value() == item.prefix.has_value()) return fail(errors::WatchItemOfNoSingleKind{});
  return {};
}

}  // namespace

Record describe(Of<WatchItem> of) {
  using T = WatchItem;
  return checked_by<T, check_watch_item>(
      record(of, {.description = "Has either a key or a prefix"}, member<&T::key>("key", "A config key"),
             member<&T::prefix>("prefix", "The beginning of the keys: prod/shop/"),
             member<&T::revision>("revision", "The revision that the client has; absent or 0: none").defaulted()));
}

Record describe(Of<WatchRequest> of) {
  using T = WatchRequest;
  return record(
      of,
      {.name = "WatchRequest",
       .description = "The configs to watch. A prefix includes all keys that begin with it.",
       .example = R"({"wait": "30s", "items": [
                   {"key": "prod/order-service/default/application.yaml", "revision": 41},
                   {"prefix": "prod/shop/", "revision": 0}]})"},
      member<&T::wait>("wait", "How long to wait if nothing has changed: 30s, at most 5m. Default: do not wait")
          .if_set()
          .schema(R"({"examples": ["30s"]})"),
      member<&T::items>("items").schema(R"({"maxItems": 10000})"), last_event_header<&T::last_event>());
}

Record describe(Of<Changes> of) {
  return record(of,
                {.name = "Changes",
                 .description = "The changes that the client does not have, oldest first; empty after the time"},
                member<&Changes::revision>("revision", "The revision for the next request, for all items"),
                member<&Changes::changes>("changes"));
}

}  // namespace cc::contract
