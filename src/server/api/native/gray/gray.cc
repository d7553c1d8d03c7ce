// Gray releases.
#include "contract/gray/gray.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "server/api/native/gray/targeting.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/gray/gray_preview.h"
#include "server/service/instances/instance_queries.h"

namespace cc::api::native {
namespace {

using contract::GrayReleaseResponse;
using service::RequestContext;
using service::ServiceContext;

// With the numbers of their instances. If these cannot be counted, all nodes are missing: the gray releases matter
// more.
Task<std::vector<GrayReleaseResponse>> with_instances(ServiceContext& services, const RequestContext& ctx,
                                                      std::vector<GrayRelease> releases) {
  std::vector<std::string> addresses;
  addresses.reserve(releases.size());
  for (const GrayRelease& item : releases)
    addresses.push_back(item.address);
  auto counts = co_await service::count_instances(services, ctx, std::move(addresses));
  if (!counts) {
    counts.emplace();
    for (const auto& server : services.raft_cluster->status().members)
      counts->missing_nodes.push_back(server.id);
  }
  std::map<std::pair<std::string, std::string>, InstanceStateCounts> states;  // by key and name
  std::set<std::string> watched;
  for (const service::ReleaseInstanceCounts& item : counts->items) {
    states[{item.address, item.gray_name}] += item.state_counts;
    if (item.state_counts.total() > item.state_counts.unknown) watched.insert(item.address);
  }
  std::vector<GrayReleaseResponse> response;
  for (const GrayRelease& item : releases) {
    response.push_back(contract::to_gray_release_response(item, states[{item.address, item.name}]));
    response.back().watched = watched.contains(item.address);
    response.back().missing_nodes = counts->missing_nodes;
  }
  co_return response;
}

Task<Result<Reply<GrayReleaseResponse>>> put_gray(ServiceContext& services, const RequestContext& ctx,
                                                  contract::PutGrayReleaseRequest params, http::Request& http) {
  CO_TRY(service::GrayChange change, make_gray_change(params.gray.name, params.targeting));
  CO_TRY(change.expected, parse_precondition(http));
  change.address = params.gray.address;
  change.content = std::move(params.content);
  change.format = params.format;
  change.comment = std::move(params.comment);
  change.paused = params.paused;
  change.force = params.force;
  change.allow_empty = params.allow_empty;
  CO_TRY(const service::GrayChangeResult changed, co_await service::put_gray_release(services, ctx, std::move(change)));
  if (ctx.dry_run) co_return Reply<GrayReleaseResponse>{};
  const RequestContext brief = service::with_short_fan_out_deadline(services, ctx);
  GrayReleaseResponse response = (co_await with_instances(services, brief, {changed.release})).front();
  response.warnings = contract::to_warnings(changed.warnings);
  response.selects_no_instance =
      co_await service::selects_no_instance(services, brief, {response.address}, params.gray.name);
  co_return Reply{std::move(response), make_reply_metadata(changed)};
}

Task<Result<Reply<contract::PublishResponse>>> promote_gray(ServiceContext& services, const RequestContext& ctx,
                                                            contract::EndGrayReleaseRequest end, http::Request& http) {
  CO_TRY(const auto expected, parse_precondition(http));
  CO_TRY(const service::PublishResult change,
         co_await service::promote_gray_release(services, ctx, end.gray.address, end.gray.name, end.comment, expected));
  co_return make_publish_reply(change);
}

Task<Result<Reply<contract::AbandonGrayReleaseResponse>>> abandon_gray(ServiceContext& services,
                                                                       const RequestContext& ctx,
                                                                       contract::EndGrayReleaseRequest end,
                                                                       http::Request& http) {
  CO_TRY(const auto expected, parse_precondition(http));
  CO_TRY(const service::PublishResult change,
         co_await service::abandon_gray_release(services, ctx, end.gray.address, end.gray.name, end.comment, expected));
  co_return Reply{contract::AbandonGrayReleaseResponse{end.gray.address.to_string(), end.gray.name, change.revision,
                                                       change.other_gray_release_addresses},
                  {.is_idempotent_replay = change.replayed}};
}

Task<Result<contract::ListGrayReleasesResponse>> list_gray(ServiceContext& services, const RequestContext& ctx,
                                                           contract::GrayFilter filter) {
  const std::string address_or_prefix = filter.address.value_or(filter.prefix.value_or(""));
  CO_TRY(auto found, co_await service::list_gray_releases(services, ctx, address_or_prefix, !filter.address));
  co_return contract::ListGrayReleasesResponse{co_await with_instances(services, ctx, std::move(found))};
}

}  // namespace

Result<service::GrayChange> make_gray_change(const std::string& name, const contract::GrayTargeting& targeting) {
  service::GrayChange change{.address = {}, .name = name};
  if (targeting.percent) change.share = targeting.percent->slots;
  if (targeting.labels || targeting.ip_ranges || targeting.members) {
    const std::vector<std::string> none;
    change.rule = GrayRule{.labels = targeting.labels.value_or(none),
                           .ip_ranges = targeting.ip_ranges.value_or(none),
                           .members = targeting.members.value_or(none)};
  }
  if (!targeting.steps) return change;
  change.steps.emplace();
  if (const auto& params = targeting.steps->value) {
    TRY(change.steps, contract::to_gray_steps(params->plan));
    change.guard_token = params->token;
  }
  return change;
}

void add_gray_release_routes(RouteRegistry& routes) {
  // JSON needs up to six bytes for each byte of the content.
  const JsonLimits limits{.max_bytes = 6 * routes.services().limits.max_content_bytes + (1U << 20), .max_values = 3000};
  routes.add_route(contract::kListGrayReleases, list_gray);
  routes.add_route(contract::kPutGrayRelease, put_gray, {.json_limits = limits});
  routes.add_route(contract::kPreviewGrayRelease, service::preview_gray_release,
                   {.json_limits = {.max_bytes = 1U << 20, .max_values = 3000}});
  routes.add_route(contract::kPromoteGrayRelease, promote_gray);
  routes.add_route(contract::kAbandonGrayRelease, abandon_gray);
}

}  // namespace cc::api::native
