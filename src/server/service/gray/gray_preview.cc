#include "server/service/gray/gray_preview.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "model/gray.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/gray/gray.h"
#include "store/state/gray/gray_order.h"

namespace cc::service {
namespace {

using GrayReleasesByKey = std::map<std::string, std::vector<GrayRelease>>;

// The gray release as a change would store it, without a content.
Result<GrayRelease> previewed_release(const contract::PreviewedRule& wanted, const GrayReleasesByKey& running) {
  GrayRelease release{.key = {}, .name = wanted.name, .begun = std::numeric_limits<Revision>::max()};
  release.rule.group = wanted.change_request;
  std::vector<GrayRule> others;
  for (const auto& [key, of_config] : running) {
    for (const GrayRelease& each : of_config) {
      if (each.name == wanted.name) {
        release = each;
      } else {
        others.push_back(each.rule);
      }
    }
  }
  release.rule.labels = wanted.labels;
  release.rule.addresses = wanted.addresses;
  release.rule.members = wanted.members;
  TRYV(check_rule(release.rule));
  TRYV(allot(release.rule, wanted.percent ? wanted.percent->slots : 0, others));
  return release;
}

// The rules of the config that are tried before that of `previewed`.
std::vector<GrayMatcher> matchers_before(const GrayRelease& previewed, const std::string& key,
                                         std::vector<GrayRelease> running) {
  std::erase_if(running, [&](const GrayRelease& each) { return each.name == previewed.name; });
  running.push_back(previewed);
  state::sort_as_tried(running);
  std::vector<GrayMatcher> matchers;
  for (const GrayRelease& each : running) {
    if (each.name == previewed.name) break;
    matchers.emplace_back(each.rule, key);
  }
  return matchers;
}

}  // namespace

Task<Result<contract::GrayPreview>> preview_gray_release(Context& context, const Call& call,
                                                         contract::PreviewedRule wanted) {
  constexpr std::size_t kMaxInstances = 10'000;  // of one config
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::gray_list));
  GrayReleasesByKey running;
  for (const ConfigKey& key : wanted.keys) {
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::gray_list, key));
    CO_TRY(running[key.to_string()], co_await list_gray_releases(context, call, key.to_string(), false));
  }
  CO_TRY(const GrayRelease previewed, previewed_release(wanted, running));

  contract::GrayPreview preview;
  std::map<std::pair<std::string, std::string>, contract::PreviewedInstance> found;  // by name and address
  for (const auto& [key, of_config] : running) {
    const InstanceRange range{.key = key};
    CO_TRY(const InstanceListing listing, co_await list_instances(context, call, range, kMaxInstances));
    if (listing.may_lack_instances() || !listing.next.empty()) preview.incomplete = true;
    const GrayMatcher own(previewed.rule, key);
    const std::vector<GrayMatcher> earlier = matchers_before(previewed, key, of_config);
    for (const auto& each : listing.items) {
      if (each.state == InstanceState::lost) continue;
      const bool is_taken =
          std::ranges::any_of(earlier, [&](const GrayMatcher& other) { return other.matches(each.who); });
      contract::PreviewedInstance& shown = found[{each.member_name(), each.address}];
      shown.name = printable(each.member_name());
      shown.address = each.address;
      if (!is_taken && own.is_in_audience(each.who)) shown.matches = true;
      if (!is_taken && own.matches(each.who)) shown.selected = true;
    }
  }
  for (auto& [id, shown] : found)
    preview.items.push_back(std::move(shown));
  co_return preview;
}

}  // namespace cc::service
