#include "store/state/gray/gray_change_request.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// Whether the change request has the content of this gray release, such as one from an emergency that is approved now.
// `item`: that of its config.
bool has_gray_content(const ApplyContext& context, const log::PublishConfigs& configs, const log::ChangeItem& item,
                      const GrayRelease& gray) {
  const bool equal = std::ranges::any_of(configs.configs(), [&](const log::PublishConfigs::Item& config) {
    return config.sha256() == gray.sha256 && config.format() == to_string(gray.format) &&
           to_config_address(config.address()).to_string() == gray.address;
  });
  return equal &&
         (!gray.secret || can_compare_secrets(context, to_config_address(item.address()), gray.author, item.author()));
}

Result<> check_gray_item(ApplyContext& context, const StoredChangeRequest& request, const log::ChangeItem& item,
                         const log::PublishChangeRequest& op) {
  const std::string& name = op.gray().name();
  const std::string address = to_config_address(item.address()).to_string();
  if (item.remove()) {
    return fail(errors::GrayCannotDelete{.number = request.number, .key = address});
  }
  const auto current = find_latest_release(context, address);
  if (is_published(current) && item.has_secret() && item.secret() != current->is_secret) {
    return fail(errors::GrayCannotChangeSecrecy{.number = request.number, .key = address});
  }
  for (const GrayRelease& gray : find_gray_releases(context.db, address)) {
    if (gray.name != name || gray.change_request == request.number) continue;
    if (has_gray_content(context, op.configs(), item, gray)) continue;
    return fail(errors::GrayNameTaken{.key = address, .name = name, .number = request.number});
  }
  return {};
}

// Refuses gray releases that would leave a group, because other configs of the group are not in the change request.
Result<> check_groups_are_complete(ApplyContext& context, const StoredChangeRequest& request, const GrayGroup& group) {
  std::set<std::string> addresses;
  for (const log::ChangeItem& item : request.body.items())
    addresses.insert(to_config_address(item.address()).to_string());
  std::set<std::uint64_t> groups;
  for (const GrayRelease& member : group.members) {
    if (member.rule.group == 0 || !groups.insert(member.rule.group).second) continue;
    for (const GrayRelease& entry : find_gray_members(context.db, member.name, member.rule.group)) {
      if (addresses.contains(entry.address)) continue;
      return fail(
          errors::GrayReleaseHasOtherConfigs{.name = entry.name, .key = entry.address, .number = request.number});
    }
  }
  return {};
}

// The group of the gray releases that the change request starts or changes. An existing one keeps its instances if they
// were selected for a group, or if it stays alone.
Result<GrayGroup> group_to_start(ApplyContext& context, const StoredChangeRequest& request, const std::string& name) {
  GrayGroup group{.number = request.number};
  for (const log::ChangeItem& item : request.body.items()) {
    for (GrayRelease& entry : find_gray_releases(context.db, to_config_address(item.address()).to_string())) {
      if (entry.name == name) {
        group.members.push_back(std::move(entry));
      } else {
        group.add_other_rule(entry.rule);
      }
    }
  }
  if (group.members.empty()) return group;
  TRYV(check_groups_are_complete(context, request, group));
  const auto grouped =
      std::ranges::find_if(group.members, [](const GrayRelease& entry) { return entry.rule.group != 0; });
  group.prototype = grouped != group.members.end() ? *grouped : group.members.front();
  const std::uint64_t number = group.prototype->rule.group;
  if (number != 0 || request.body.items_size() == 1) group.number = number;
  return group;
}

}  // namespace

Result<std::vector<PlannedGrayRelease>> start_gray_releases(ApplyContext& context, const StoredChangeRequest& request,
                                                            const log::PublishChangeRequest& op) {
  const log::PutGrayRelease& gray = op.gray();
  for (const log::ChangeItem& item : request.body.items())
    TRYV(check_gray_item(context, request, item, op));
  TRY(const GrayGroup group, group_to_start(context, request, gray.name()));
  std::vector<PlannedGrayRelease> plans;
  for (const auto& config : op.configs().configs()) {
    TRY(PlannedGrayRelease planned, plan_gray_release(context, gray, config.address(), &config, group));
    TRYV(check_manual_gray_change(context, gray, planned));
    plans.push_back(std::move(planned));
  }
  for (PlannedGrayRelease& planned : plans)
    store_gray_release(context, planned);
  return plans;
}

void record_gray_stopped(ApplyContext& context, const std::vector<GrayRelease>& stopped, AuditAction action,
                         const std::string& reason) {
  std::set<std::uint64_t> recorded;
  for (const GrayRelease& gray : stopped) {
    if (gray.change_request == 0 || !recorded.insert(gray.change_request).second) continue;
    auto request = find_change_request_body(context.db, gray.change_request);
    if (!request || request->is_closed()) continue;
    const std::string& title = request->body.title();
    add_event(context, *request, audit_action_verb(action), reason.empty() ? gray.name : gray.name + ": " + reason);
    // The request can have newer contents.
    request->body.mutable_events()->rbegin()->set_revision(gray.reviewed_revision);
    context.audit_change(action, request->audit_target(), "",
                         format_event_details(*request, {{"title", title}, {"gray", gray.name}, {"text", reason}}));
    if (request->revision == gray.reviewed_revision) cancel_schedule(context, *request, "its gray release was stopped");
    write_change_request(context.db, *request);
  }
}

}  // namespace cc::state
