#include "store/state/gray/gray_commands.h"

#include <algorithm>
#include <set>
#include <utility>

#include "store/state/apply/change_rules.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/gray/errors.h"

namespace cc::state {
namespace {

// Applies also where changes need no approvals.
Result<> check_request_stands(ApplyContext& context, const GrayRelease& gray) {
  if (gray.change_request == 0) return {};
  const auto request = find_change_request_body(context.db, gray.change_request);
  if (!request || request->is_closed()) {
    const Phrase end = !request                         ? Phrase(errors::RequestWasDeleted{})
                       : request->status == "published" ? Phrase(errors::RequestWasPublished{})
                                                        : Phrase(errors::RequestWasWithdrawn{});
    return fail(errors::GrayChangeRequestClosed{.name = gray.name, .number = gray.change_request, .end = end});
  }
  if (request->revision != gray.reviewed) {
    return fail(errors::GrayChangeRequestChanged{.name = gray.name, .number = gray.change_request});
  }
  if (request->status != "sent_back") return {};
  return fail(errors::GrayChangeRequestSentBack{.name = gray.name, .number = gray.change_request});
}

}  // namespace

Result<ConfigWithGray> find_config_with_gray(ApplyContext& context, const std::string& key, const std::string& name) {
  ConfigWithGray found{.key = key};
  auto current = find_latest_release(context, found.key);
  if (!published(current)) {
    return fail(errors::GrayNeedsPublishedConfig{.key = found.key});
  }
  found.current = *std::move(current);
  found.all = find_gray_releases(context.db, found.key);
  const auto named = std::ranges::find(found.all, name, &GrayRelease::name);
  if (named != found.all.end()) found.named = *named;
  return found;
}

std::unexpected<Error> no_such_gray_release(const std::string& key, const std::string& name) {
  return fail(errors::GrayReleaseNotFound{.key = key, .name = name});
}

Result<> check_expected_gray(const log::Expected& expected, const ConfigWithGray& of, const std::string& name) {
  const Revision revision = of.named ? of.named->revision : 0;
  if (expected.any() ? revision != 0 : expected.revision() == revision) return {};
  const std::string details = json_text({{"key", of.key}, {"revision", revision}});
  if (!of.named) return fail(errors::ExpectedGrayReleaseMissing{.key = of.key, .name = name}, details);
  if (expected.revision() == 0) {
    return fail(errors::GrayReleaseExists{.key = of.key, .name = name}, details);
  }
  return fail(
      errors::GrayReleaseChanged{.name = name, .key = of.key, .expected = expected.revision(), .revision = revision},
      details);
}

Result<> check_known_members(ApplyContext& context, const google::protobuf::RepeatedPtrField<log::Key>& known,
                             const GrayGroup& group) {
  if (group.members.size() < 2) return {};
  std::set<std::string> keys{group.members.front().key};
  for (const log::Key& key : known)
    keys.insert(key_of(key).to_string());
  const auto unknown =
      std::ranges::find_if(group.members, [&](const GrayRelease& each) { return !keys.contains(each.key); });
  if (unknown == group.members.end()) return {};
  return context.refuse_outdated(errors::ConfigGotGrayRelease{.key = unknown->key, .name = unknown->name});
}

void take_approvals(ApplyContext& context, const GrayRelease& gray) {
  const bool is_known = context.reviewed && context.reviewed->number == gray.change_request &&
                        context.reviewed->contents == gray.reviewed;  // from another member of the group
  if (is_known) return;
  context.reviewed.reset();
  if (gray.change_request == 0) return;
  const auto request = find_change_request_body(context.db, gray.change_request);
  if (request && request->revision == gray.reviewed && request->status != "withdrawn" && request->status != "published")
    context.reviewed = review_of(context, *request);
}

Result<> check_may_reach_more(ApplyContext& context, const GrayRelease& gray, const LatestRelease& current,
                              Revision schemas) {
  const std::string& key = gray.key;
  TRYV(check_change_allowed(context, ConfigKey::of(parts_of(key))));
  TRYV(check_request_stands(context, gray));
  if (gray.base_version != current.version) {
    return fail(
        errors::GrayBaseChanged{
            .key = key, .name = gray.name, .base_version = gray.base_version, .version = current.version},
        json_text({{"key", key}, {"base_version", gray.base_version}, {"version", current.version}}));
  }
  return check_schemas(context, key, std::max(schemas, gray.content_revision));
}

Wall end_of_step(const ApplyContext& context, const GraySteps& steps) {
  return steps.goes_on() || steps.has_guard() ? context.now() + steps.every : Wall{};
}

void write_without_content(ApplyContext& context, const GrayRelease& gray) {
  context.db.run(
      "UPDATE gray_release SET revision = ?, rule = ?, steps = ?, due = ?, held = ?, problem = ?, comment = ?, "
      "change_request = ?, reviewed = ?, steps_by = ? WHERE key = ? AND name = ?",
      gray.revision, to_text(gray.rule), to_text(gray.steps), milliseconds(gray.due), gray.held, gray.problem,
      gray.comment, gray.change_request, gray.reviewed, gray.steps_by, gray.key, gray.name);
}

}  // namespace cc::state
