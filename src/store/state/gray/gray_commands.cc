#include "store/state/gray/gray_commands.h"

#include <algorithm>
#include <set>
#include <utility>

#include "store/state/apply/change_rules.h"
#include "store/state/apply/json_text.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/gray/errors.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// Applies also where changes need no approvals.
Result<> check_request_current(ApplyContext& context, const GrayRelease& gray) {
  if (gray.change_request == 0) return {};
  const auto request = find_change_request_body(context.db, gray.change_request);
  if (!request || request->is_closed()) {
    const LocalizedMessage end = !request                         ? LocalizedMessage(errors::RequestWasDeleted{})
                                 : request->status == "published" ? LocalizedMessage(errors::RequestWasPublished{})
                                                                  : LocalizedMessage(errors::RequestWasWithdrawn{});
    return fail(errors::GrayChangeRequestClosed{.name = gray.name, .number = gray.change_request, .end = end});
  }
  if (request->revision != gray.reviewed_revision) {
    return fail(errors::GrayChangeRequestChanged{.name = gray.name, .number = gray.change_request});
  }
  if (request->status != "sent_back") return {};
  return fail(errors::GrayChangeRequestSentBack{.name = gray.name, .number = gray.change_request});
}

}  // namespace

Result<ConfigWithGray> find_config_with_gray(ApplyContext& context, const std::string& address,
                                             const std::string& name) {
  ConfigWithGray found{.address = address};
  auto current = find_latest_release(context, found.address);
  if (!is_published(current)) {
    return fail(errors::GrayNeedsPublishedConfig{.key = found.address});
  }
  found.current = *std::move(current);
  found.gray_releases = find_gray_releases(context.db, found.address);
  const auto selected = std::ranges::find(found.gray_releases, name, &GrayRelease::name);
  if (selected != found.gray_releases.end()) found.selected = *selected;
  return found;
}

std::unexpected<Error> gray_not_found_error(const std::string& address, const std::string& name) {
  return fail(errors::GrayReleaseNotFound{.key = address, .name = name});
}

Result<> check_gray_precondition(const log::Precondition& expected, const ConfigWithGray& gray_config,
                                 const std::string& name) {
  const Revision revision = gray_config.selected ? gray_config.selected->revision : 0;
  if (expected.must_exist() ? revision != 0 : expected.revision() == revision) return {};
  const std::string details = to_json_string({{"address", gray_config.address}, {"revision", revision}});
  if (!gray_config.selected)
    return fail(errors::ExpectedGrayReleaseMissing{.key = gray_config.address, .name = name}, details);
  if (expected.revision() == 0) {
    return fail(errors::GrayReleaseExists{.key = gray_config.address, .name = name}, details);
  }
  return fail(
      errors::GrayReleaseChanged{
          .name = name, .key = gray_config.address, .expected = expected.revision(), .revision = revision},
      details);
}

Result<> check_known_members(ApplyContext& context, const google::protobuf::RepeatedPtrField<log::ConfigAddress>& known,
                             const GrayGroup& group) {
  if (group.members.size() < 2) return {};
  std::set<std::string> addresses{group.members.front().address};
  for (const log::ConfigAddress& address : known)
    addresses.insert(to_config_address(address).to_string());
  const auto unknown =
      std::ranges::find_if(group.members, [&](const GrayRelease& entry) { return !addresses.contains(entry.address); });
  if (unknown == group.members.end()) return {};
  return context.reject_as_outdated(errors::ConfigGotGrayRelease{.key = unknown->address, .name = unknown->name});
}

void load_gray_review(ApplyContext& context, const GrayRelease& gray) {
  const bool is_known = context.review && context.review->change_request_number == gray.change_request &&
                        context.review->content_revision == gray.reviewed_revision;  // from another member of the group
  if (is_known) return;
  context.review.reset();
  if (gray.change_request == 0) return;
  const auto request = find_change_request_body(context.db, gray.change_request);
  if (request && request->revision == gray.reviewed_revision && request->status != "withdrawn" &&
      request->status != "published")
    context.review = build_review(context, *request);
}

Result<> check_can_expand(ApplyContext& context, const GrayRelease& gray, const LatestRelease& current,
                          Revision schema_revision) {
  const std::string& address = gray.address;
  TRYV(check_change_allowed(context, ConfigAddress::from_parts(split_config_address(address))));
  TRYV(check_request_current(context, gray));
  if (gray.base_release != current.number) {
    return fail(
        errors::GrayBaseChanged{
            .key = address, .name = gray.name, .base_version = gray.base_release, .version = current.number},
        to_json_string({{"address", address}, {"base_release", gray.base_release}, {"release", current.number}}));
  }
  return check_schemas_unchanged(context, address, std::max(schema_revision, gray.content_revision));
}

Timestamp step_deadline(const ApplyContext& context, const GraySteps& steps) {
  return steps.has_next_step() || steps.has_guard() ? context.now() + steps.interval : Timestamp{};
}

void update_gray_metadata(ApplyContext& context, const GrayRelease& gray) {
  context.db.execute(
      "UPDATE gray_release SET revision = ?, rule = ?, steps = ?, due = ?, held = ?, problem = ?, comment = ?, "
      "change_request = ?, reviewed = ?, steps_by = ? WHERE key = ? AND name = ?",
      gray.revision, serialize(gray.rule), serialize(gray.steps), to_unix_ms(gray.due_at), gray.paused, gray.problem,
      gray.comment, gray.change_request, gray.reviewed_revision, gray.steps_actor, gray.address, gray.name);
  context.touched_gray_configs.try_emplace(gray.address);
}

}  // namespace cc::state
