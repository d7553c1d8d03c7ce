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
#include "server/service/gray/gray.h"
#include "server/service/instances/instance_queries.h"
#include "store/state/gray/gray_order.h"

namespace cc::service {
namespace {

using GrayReleasesByAddress = std::map<std::string, std::vector<GrayRelease>>;

// The gray release as a change would store it, without a content.
Result<GrayRelease> previewed_release(const contract::GrayPreviewRequest& request,
                                      const GrayReleasesByAddress& running) {
  GrayRelease release{.address = {}, .name = request.name, .start_revision = std::numeric_limits<Revision>::max()};
  release.rule.group = request.change_request;
  std::vector<GrayRule> others;
  for (const auto& [address, releases] : running) {
    for (const GrayRelease& entry : releases) {
      if (entry.name == request.name) {
        release = entry;
      } else {
        others.push_back(entry.rule);
      }
    }
  }
  release.rule.labels = request.labels;
  release.rule.ip_ranges = request.ip_ranges;
  release.rule.members = request.members;
  TRY(release.rule, normalize_gray_rule(release.rule));
  TRYV(allocate_slots(release.rule, request.percent ? request.percent->slots : 0, others));
  return release;
}

// The rules of the config that are tried before that of `previewed`.
std::vector<GrayMatcher> matchers_before(const GrayRelease& previewed, const std::string& address,
                                         std::vector<GrayRelease> running) {
  std::erase_if(running, [&](const GrayRelease& entry) { return entry.name == previewed.name; });
  running.push_back(previewed);
  state::sort_by_precedence(running);
  std::vector<GrayMatcher> matchers;
  for (const GrayRelease& entry : running) {
    if (entry.name == previewed.name) break;
    matchers.emplace_back(entry.rule, address);
  }
  return matchers;
}

}  // namespace

Task<Result<contract::GrayPreview>> preview_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                         contract::GrayPreviewRequest request) {
  constexpr std::size_t kMaxInstances = 10'000;  // of one config
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::gray_list));
  GrayReleasesByAddress running;
  for (const ConfigAddress& address : request.configs) {
    CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::gray_list, address));
    CO_TRY(running[address.to_string()], co_await list_gray_releases(services, ctx, address.to_string(), false));
  }
  CO_TRY(const GrayRelease previewed, previewed_release(request, running));

  contract::GrayPreview preview;
  std::map<std::pair<std::string, std::string>, contract::GrayPreviewInstance> found;  // by name and address
  for (const auto& [address, releases] : running) {
    const InstanceQueryRange range{.address = address};
    CO_TRY(const InstancePage listing, co_await list_instances(services, ctx, range, kMaxInstances));
    if (listing.is_incomplete() || !listing.next_cursor.empty()) preview.incomplete = true;
    const GrayMatcher matcher(previewed.rule, address);
    const std::vector<GrayMatcher> earlier = matchers_before(previewed, address, releases);
    for (const auto& entry : listing.items) {
      if (entry.state == InstanceState::lost) continue;
      const bool is_taken =
          std::ranges::any_of(earlier, [&](const GrayMatcher& other) { return other.matches(entry.identity); });
      contract::GrayPreviewInstance& item = found[{entry.name_or_ip(), entry.ip}];
      item.name = escape_unprintable(entry.name_or_ip());
      item.ip = entry.ip;
      if (!is_taken && matcher.is_in_audience(entry.identity)) item.matches = true;
      if (!is_taken && matcher.matches(entry.identity)) item.selected = true;
    }
  }
  for (auto& [id, item] : found)
    preview.items.push_back(std::move(item));
  co_return preview;
}

}  // namespace cc::service
