// Gray releases.
#include "contract/gray/gray.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "server/api/native/gray/targeting.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/gray/gray_preview.h"

namespace cc::api::native {
namespace {

using contract::ShownGrayRelease;
using service::Call;
using service::Context;

// With the numbers of their instances. If these cannot be counted, all nodes are missing: the gray releases matter
// more.
Task<std::vector<ShownGrayRelease>> with_instances(Context& context, const Call& call,
                                                   std::vector<GrayRelease> releases) {
  std::vector<std::string> keys;
  keys.reserve(releases.size());
  for (const GrayRelease& each : releases)
    keys.push_back(each.key);
  auto counts = co_await service::count_instances(context, call, std::move(keys));
  if (!counts) {
    counts.emplace();
    for (const auto& server : context.group->status().servers)
      counts->missing_nodes.push_back(server.id);
  }
  std::map<std::pair<std::string, std::string>, StateCounts> states;  // by key and name
  std::set<std::string> watched;
  for (const service::InstanceCount& each : counts->items) {
    states[{each.key, each.gray}] += each.states;
    if (each.states.total() > each.states.unknown) watched.insert(each.key);
  }
  std::vector<ShownGrayRelease> shown;
  for (const GrayRelease& each : releases) {
    shown.push_back(contract::shown_gray_release(each, states[{each.key, each.name}]));
    shown.back().watched = watched.contains(each.key);
    shown.back().missing_nodes = counts->missing_nodes;
  }
  co_return shown;
}

Task<Result<Reply<ShownGrayRelease>>> put_gray(Context& context, const Call& call, contract::GrayChange wanted,
                                               http::Request& http) {
  CO_TRY(service::GrayChange change, gray_change_of(wanted.gray.name, wanted.targeting));
  CO_TRY(change.expected, expected_of(http));
  change.key = wanted.gray.key;
  change.content = std::move(wanted.content);
  change.format = wanted.format;
  change.comment = std::move(wanted.comment);
  change.held = wanted.held;
  change.force = wanted.force;
  change.may_be_empty = wanted.may_be_empty;
  CO_TRY(const service::ChangedGray changed, co_await service::put_gray_release(context, call, std::move(change)));
  if (call.dry_run) co_return Reply<ShownGrayRelease>{};
  const Call brief = service::with_short_deadline(context, call);
  ShownGrayRelease shown = (co_await with_instances(context, brief, {changed.release})).front();
  shown.warnings = contract::warnings_of(changed.warnings);
  shown.selects_no_instance = co_await service::selects_no_instance(context, brief, {shown.key}, wanted.gray.name);
  co_return Reply{std::move(shown), head_of(changed)};
}

Task<Result<Reply<contract::Published>>> promote_gray(Context& context, const Call& call, contract::GrayEnd end,
                                                      http::Request& http) {
  CO_TRY(const auto expected, expected_of(http));
  CO_TRY(const service::Change change,
         co_await service::promote_gray_release(context, call, end.gray.key, end.gray.name, end.comment, expected));
  co_return published_reply(change);
}

Task<Result<Reply<contract::AbandonedGray>>> abandon_gray(Context& context, const Call& call, contract::GrayEnd end,
                                                          http::Request& http) {
  CO_TRY(const auto expected, expected_of(http));
  CO_TRY(const service::Change change,
         co_await service::abandon_gray_release(context, call, end.gray.key, end.gray.name, end.comment, expected));
  co_return Reply{
      contract::AbandonedGray{end.gray.key.to_string(), end.gray.name, change.revision, change.together_with},
      {.repeated = change.repeated}};
}

Task<Result<contract::GrayList>> list_gray(Context& context, const Call& call, contract::GrayFilter filter) {
  const std::string where = filter.key.value_or(filter.prefix.value_or(""));
  CO_TRY(auto found, co_await service::list_gray_releases(context, call, where, !filter.key));
  co_return contract::GrayList{co_await with_instances(context, call, std::move(found))};
}

}  // namespace

Result<service::GrayChange> gray_change_of(const std::string& name, const contract::GrayTargeting& targeting) {
  service::GrayChange change{.key = {}, .name = name};
  if (targeting.percent) change.share = targeting.percent->slots;
  if (targeting.labels || targeting.addresses || targeting.members) {
    const std::vector<std::string> none;
    change.rule = GrayRule{.labels = targeting.labels.value_or(none),
                           .addresses = targeting.addresses.value_or(none),
                           .members = targeting.members.value_or(none)};
  }
  if (!targeting.steps) return change;
  change.steps.emplace();
  if (const auto& wanted = targeting.steps->wanted) {
    TRY(change.steps, contract::steps_of(wanted->plan));
    change.guard_token = wanted->token;
  }
  return change;
}

void add_gray_routes(Routes& routes) {
  // JSON needs up to six bytes for each byte of the content.
  const JsonLimits limits{.bytes = 6 * routes.context().limits.content + (1U << 20), .values = 3000};
  routes.serve(contract::kListGrayReleases, list_gray);
  routes.serve(contract::kPutGrayRelease, put_gray, {.limits = limits});
  routes.serve(contract::kPreviewGrayRelease, service::preview_gray_release,
               {.limits = {.bytes = 1U << 20, .values = 3000}});
  routes.serve(contract::kPromoteGrayRelease, promote_gray);
  routes.serve(contract::kAbandonGrayRelease, abandon_gray);
}

}  // namespace cc::api::native
