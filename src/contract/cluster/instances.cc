#include "contract/cluster/instances.h"

#include "contract/errors.h"

namespace cc::contract {
namespace {

Result<> check_instance_filter(const InstanceFilter& filter) {
  if (filter.key && filter.prefix) return fail(errors::KeyWithPrefix{});
  return {};
}

}  // namespace

Record describe(Of<Instance> of) {
  using T = Instance;
  return record(
      of,
      {.name = "Instance", .example = R"({"key": "prod/order-service/default/application.yaml", "address": "10.0.0.7",
          "client": "order-service/2.1", "protocol": "config-center", "version": 3, "revision": 42,
          "behind": false, "seen": "2026-01-02T03:04:05.678Z", "instance": "order-3",
          "gray": "canary", "node": 1})"},
      member<&T::key>("key"),
      member<&T::address>("address",
                          "The address by which gray releases select the instance: the one that it sends, otherwise "
                          "that of its connection"),
      member<&T::client>("client", "The User-Agent of the client"),
      member<&T::name>("instance", "The name of the instance in X-Config-Instance; can be empty"),
      member<&T::protocol>("protocol", "config-center, or the product whose protocol it uses, such as apollo"),
      member<&T::version>("version", "The release of the config that the instance has"),
      member<&T::revision>("revision"),
      member<&T::gray>("gray",
                       "The gray release that the instance has; empty: the content published for all instances"),
      member<&T::behind>("behind", "Whether there is a newer release"),
      member<&T::seen>("seen", "The time of its latest request"),
      member<&T::node>("node", "The node that got this request").if_set(),
      member<&T::site>("site", "The site of that node; absent: the default site").if_set());
}

Record describe(Of<InstancePage> of) {
  using T = InstancePage;
  return record(of, about_page(record_of<Instance>()), member<&T::items>("items"),
                member<&T::next>("next", "The cursor for the next page").if_set(),
                member<&T::missing_nodes>("missing_nodes", kMissingNodes).if_set());
}

Record describe(Of<InstanceCountsRequest> of) {
  using T = InstanceCountsRequest;
  return record(of, {},
                in_query<&T::key>("key", "The config", R"("prod/order-service/default/application.yaml")").required());
}

Record describe(Of<InstanceCount> of) {
  using T = InstanceCount;
  return record(of, {.name = "InstanceCount"}, member<&T::version>("version"),
                member<&T::gray>("gray", "The gray release; empty: the content published for all instances"),
                member<&T::instances>("instances", "The number of instances with a request within 15 minutes"),
                member<&T::active>("active", "Those with a request within 6 minutes; clients ask at least every five"));
}

Record describe(Of<InstanceCounts> of) {
  using T = InstanceCounts;
  return record(
      of, {.name = "InstanceCounts", .example = R"({"items": [{"version": 3, "gray": "", "instances": 18, "active": 17},
          {"version": 3, "gray": "canary", "instances": 2, "active": 2}]})"},
      member<&T::items>("items"), member<&T::missing_nodes>("missing_nodes", kMissingNodes).if_set());
}

Record describe(Of<InstanceFilter> of) {
  using T = InstanceFilter;
  return checked_by<T, check_instance_filter>(
      record(of, {}, in_query<&T::key>("key", "Only instances that read this config"),
             in_query<&T::prefix>("prefix", "Only instances that read configs whose addresses begin with this"),
             flat<&T::page>()));
}

}  // namespace cc::contract
