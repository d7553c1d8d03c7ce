#include "store/state/gray/gray_change_request.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"

namespace cc::state {
namespace {

// Whether the change request has the content of this gray release, such as one from an emergency that is approved now.
// `item`: that of its config.
bool has_content_of(const ApplyContext& context, const log::PublishConfigs& configs, const log::ChangeItem& item,
                    const GrayRelease& gray) {
  const bool equal = std::ranges::any_of(configs.configs(), [&](const log::PublishConfigs::One& one) {
    return one.sha256() == gray.sha256 && one.format() == to_string(gray.format) &&
           key_of(one.key()).to_string() == gray.key;
  });
  return equal && (!gray.secret || may_compare(context, key_of(item.key()), gray.author, item.author()));
}

Result<> check_gray_item(ApplyContext& context, const StoredChangeRequest& request, const log::ChangeItem& item,
                         const log::PublishChangeRequest& what) {
  const std::string& name = what.gray().name();
  const std::string key = key_of(item.key()).to_string();
  if (item.remove()) {
    return fail(errors::GrayCannotDelete{.number = request.number, .key = key});
  }
  const auto current = find_latest_release(context, key);
  if (published(current) && item.has_secret() && item.secret() != current->secret) {
    return fail(errors::GrayCannotChangeSecrecy{.number = request.number, .key = key});
  }
  for (const GrayRelease& gray : find_gray_releases(context.db, key)) {
    if (gray.name != name || gray.change_request == request.number) continue;
    if (has_content_of(context, what.configs(), item, gray)) continue;
    return fail(errors::GrayNameTaken{.key = key, .name = name, .number = request.number});
  }
  return {};
}

// Refuses gray releases that would leave a group, because other configs of the group are not in the change request.
Result<> check_groups_are_complete(ApplyContext& context, const StoredChangeRequest& request, const GrayGroup& group) {
  std::set<std::string> keys;
  for (const log::ChangeItem& item : request.body.items())
    keys.insert(key_of(item.key()).to_string());
  std::set<std::uint64_t> groups;
  for (const GrayRelease& member : group.members) {
    if (member.rule.group == 0 || !groups.insert(member.rule.group).second) continue;
    for (const GrayRelease& each : find_gray_members(context.db, member.name, member.rule.group)) {
      if (keys.contains(each.key)) continue;
      return fail(errors::GrayReleaseHasOtherConfigs{.name = each.name, .key = each.key, .number = request.number});
    }
  }
  return {};
}

// The group of the gray releases that the change request starts or changes. An existing one keeps its instances if they
// were selected for a group, or if it stays alone.
Result<GrayGroup> group_to_start(ApplyContext& context, const StoredChangeRequest& request, const std::string& name) {
  GrayGroup group{.number = request.number};
  for (const log::ChangeItem& item : request.body.items()) {
    for (GrayRelease& each : find_gray_releases(context.db, key_of(item.key()).to_string())) {
      if (each.name == name) {
        group.members.push_back(std::move(each));
      } else {
        group.add_other(each.rule);
      }
    }
  }
  if (group.members.empty()) return group;
  TRYV(check_groups_are_complete(context, request, group));
  const auto of_group =
      std::ranges::find_if(group.members, [](const GrayRelease& each) { return each.rule.group != 0; });
  group.joined = of_group != group.members.end() ? *of_group : group.members.front();
  const std::uint64_t number = group.joined->rule.group;
  if (number != 0 || request.body.items_size() == 1) group.number = number;
  return group;
}

}  // namespace

Result<std::vector<PlannedGrayRelease>> start_gray_releases(ApplyContext& context, const StoredChangeRequest& request,
                                                            const log::PublishChangeRequest& what) {
  const log::PutGrayRelease& gray = what.gray();
  for (const log::ChangeItem& item : request.body.items())
    TRYV(check_gray_item(context, request, item, what));
  TRY(const GrayGroup group, group_to_start(context, request, gray.name()));
  std::vector<PlannedGrayRelease> all;
  for (const auto& one : what.configs().configs()) {
    TRY(PlannedGrayRelease planned, plan_gray_release(context, gray, one.key(), &one, group));
    TRYV(check_gray_by_hand(context, gray, planned));
    all.push_back(std::move(planned));
  }
  for (PlannedGrayRelease& planned : all)
    store_gray_release(context, planned);
  return all;
}

void note_stopped(ApplyContext& context, const std::vector<GrayRelease>& stopped, AuditAction action,
                  const std::string& reason) {
  std::set<std::uint64_t> noted;
  for (const GrayRelease& gray : stopped) {
    if (gray.change_request == 0 || !noted.insert(gray.change_request).second) continue;
    auto request = find_change_request_body(context.db, gray.change_request);
    if (!request || request->is_closed()) continue;
    const std::string& title = request->body.title();
    add_event(context, *request, verb_of(action), reason.empty() ? gray.name : gray.name + ": " + reason);
    request->body.mutable_events()->rbegin()->set_revision(gray.reviewed);  // the request can have newer contents
    context.audit_change(action, request->target(), "",
                         event_details(*request, {{"title", title}, {"gray", gray.name}, {"text", reason}}));
    if (request->revision == gray.reviewed) cancel_schedule(context, *request, "its gray release was stopped");
    write_change_request(context.db, *request);
  }
}

}  // namespace cc::state
