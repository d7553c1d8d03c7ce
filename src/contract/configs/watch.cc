#include "contract/configs/watch.h"

#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

// A table cannot say that an item has one of two forms.
constexpr std::string_view kWatchItemsSchema = R"({"maxItems": 10000, "items": {"oneOf": [
  {"type": "object", "required": ["address"], "properties": {"address": {"type": "string", "description": "The address of a config"},
    "revision": {"type": "integer", "minimum": 0,
      "description": "The revision that the client has; absent or 0: none"}}},
  {"type": "object", "required": ["prefix"], "properties": {
    "prefix": {"type": "string", "description": "The beginning of the addresses: prod/shop/"},
    "revision": {"type": "integer", "minimum": 0,
      "description": "The revision that the client has; absent or 0: none"}}}]}})";

Result<> validate_watch_item(const WatchItem& item) {
  if (item.address.has_value() == item.prefix.has_value()) return fail(errors::WatchItemOfNoSingleKind{});
  return {};
}

}  // namespace

RecordDescriptor describe(TypeTag<WatchItem> tag) {
  using T = WatchItem;
  return with_validator<T, validate_watch_item>(make_descriptor(tag, {}, member<&T::address>("address"),
                                                                member<&T::prefix>("prefix"),
                                                                member<&T::revision>("revision").default_if_absent()));
}

RecordDescriptor describe(TypeTag<WatchRequest> tag) {
  using T = WatchRequest;
  return make_descriptor(
      tag,
      {.name = "WatchRequest",
       .description = "The configs to watch. A prefix includes all configs whose addresses begin with it.",
       .example = R"({"wait": "30s", "items": [
                   {"address": "prod/order-service/default/application.yaml", "revision": 41},
                   {"prefix": "prod/shop/", "revision": 0}]})"},
      member<&T::wait_timeout>("wait", "How long to wait if nothing has changed: 30s, at most 5m. Default: do not wait")
          .omit_empty()
          .with_schema(R"({"examples": ["30s"]})"),
      member<&T::items>("items").with_schema(kWatchItemsSchema),
      member<&T::timeline>("timeline",
                           "X-Config-Timeline of the last response. With it, the wait ends early at a node that has "
                           "another timeline, is stale, or lacks the revisions of the items"),
      last_event_id_header<&T::last_event_id>());
}

RecordDescriptor describe(TypeTag<WatchResponse> tag) {
  return make_descriptor(
      tag,
      {.name = "Changes",
       .description = "The changes that the client does not have, oldest first; empty if the wait timed out"},
      member<&WatchResponse::revision>("revision", "The revision for the next request, for all items"),
      member<&WatchResponse::changes>("changes"));
}

}  // namespace cc::contract
