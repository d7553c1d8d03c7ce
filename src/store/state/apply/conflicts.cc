#include "store/state/apply/conflicts.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

constexpr std::size_t kMaxQuotedCommentBytes = 80;

// The latest release or deletion of a config, as a message and as members of the error details.
struct LatestChange {
  LocalizedMessage message;  // "alice published version 3 at 2026-12-21T08:00:00.000Z (hotfix)"
  boost::json::object members;
};

LatestChange describe_latest_change(ApplyContext& context, const std::string& address) {
  RowCursor rows = context.db.query(
      "SELECT r.version, r.revision, r.deleted, r.author, r.comment, r.time FROM release r JOIN config c "
      "ON r.id = c.release WHERE c.key = ?",
      address);
  if (!rows.next()) return {.message = errors::ChangeNone{}, .members = {{"address", address}, {"revision", 0}}};
  const std::string author = rows.get_string(3), comment = rows.get_string(4),
                    time = format_timestamp(rows.get_timestamp(5));
  LocalizedMessage change = errors::ChangeDeleted{.author = author, .time = time};
  if (!rows.get_bool(2)) change = errors::ChangePublished{.author = author, .version = rows.get_uint(0), .time = time};
  if (!comment.empty())
    change =
        errors::ChangeWithComment{.change = change, .comment = escape_unprintable(comment, kMaxQuotedCommentBytes)};
  return {.message = std::move(change),
          .members = {{"address", address},
                      {"revision", rows.get_bool(2) ? 0 : rows.get_uint(1)},
                      {"release", rows.get_uint(0)},
                      {"deleted", rows.get_bool(2)},
                      {"author", author},
                      {"comment", comment},
                      {"time", time}}};
}

}  // namespace

Result<> check_config_precondition(ApplyContext& context, const log::Precondition& precondition,
                                   const std::string& address, const std::optional<LatestRelease>& latest_release) {
  const Revision revision = is_published(latest_release) ? latest_release->revision : 0;
  if (precondition.must_exist() ? revision != 0 : precondition.revision() == revision) return {};
  auto [change, details] = describe_latest_change(context, address);
  if (precondition.must_exist())
    return fail(errors::ExpectedConfigMissing{.key = address, .change = change}, to_json_string(details));
  details["expected"] = precondition.revision();
  if (precondition.revision() == 0) {
    return fail(errors::ConfigExists{.key = address, .revision = revision, .change = change}, to_json_string(details));
  }
  return fail(errors::ConfigChanged{.key = address, .expected = precondition.revision(), .change = change},
              to_json_string(details));
}

Result<> check_merged_revision(ApplyContext& context, Revision merged_revision, const std::string& address,
                               const std::optional<LatestRelease>& latest_release) {
  if (merged_revision == (is_published(latest_release) ? latest_release->revision : 0)) return {};
  return context.reject_as_outdated(errors::ConfigWasPublished{.key = address});
}

Result<> check_read_condition(ApplyContext& context, const log::PublishConfigs::ReadCondition& condition) {
  const std::string& text = condition.address();
  const auto check = [&](const std::string& address, Revision revision) -> Result<> {
    if (revision <= condition.revision()) return {};
    auto [change, details] = describe_latest_change(context, address);
    details["expected"] = condition.revision();
    return fail(errors::ConfigChangedSinceRead{.key = address, .expected = condition.revision(), .change = change},
                to_json_string(details));
  };
  if (!condition.is_prefix()) {
    const auto latest_release = find_latest_release(context, text);
    return check(text, latest_release ? latest_release->revision : 0);
  }
  // Revisions grow with the IDs of the releases, so one of them answers for a whole environment. No key has this byte.
  const Revision latest = context.db.query_uint(
      "SELECT revision FROM release WHERE id = (SELECT max(release) FROM config WHERE key >= ? AND key < ?)", text,
      text + '\xff');
  if (latest <= condition.revision()) return {};
  RowCursor rows = context.db.query(
      "SELECT c.key, r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key >= ? ORDER BY c.key",
      text);
  while (rows.next() && rows.get_string_view(0).starts_with(text))
    TRYV(check(rows.get_string(0), rows.get_uint(1)));
  return {};
}

Result<> check_draft_precondition(ApplyContext& context, const log::Precondition* precondition, bool require_own_draft,
                                  const std::string& address, const std::optional<Draft>& draft) {
  const Revision revision = draft ? draft->revision : 0;
  const bool satisfied = precondition == nullptr
                             ? !require_own_draft || !draft || draft->author == context.command.actor()
                         : precondition->must_exist() ? revision != 0
                                                      : precondition->revision() == revision;
  if (satisfied) return {};
  boost::json::object details{{"address", address}, {"revision", revision}};
  if (precondition != nullptr && !precondition->must_exist()) details["expected"] = precondition->revision();
  if (!draft) return fail(errors::ExpectedDraftMissing{.key = address}, to_json_string(details));
  const std::string time = format_timestamp(draft->saved_at);
  details["author"] = draft->author;
  details["time"] = time;
  return fail(errors::DraftChanged{.author = draft->author, .key = address, .time = time, .revision = revision},
              to_json_string(details));
}

Result<> check_draft_base_unchanged(ApplyContext& context, const Draft& draft,
                                    const std::optional<LatestRelease>& latest_release) {
  if (draft.base_release == (is_published(latest_release) ? latest_release->number : 0)) return {};
  auto [change, details] = describe_latest_change(context, draft.address);
  details["base_release"] = draft.base_release;
  const LocalizedMessage base = draft.base_release == 0 ? LocalizedMessage(errors::DraftBaseNone{})
                                                        : errors::DraftBaseVersion{.version = draft.base_release};
  return fail(errors::DraftBaseChanged{.key = draft.address, .base = base, .change = change}, to_json_string(details));
}

Result<> check_no_newer_encrypted_values(ApplyContext& context, const std::string& address,
                                         const std::optional<LatestRelease>& latest_release,
                                         Revision checked_revision) {
  if (!is_published(latest_release) || latest_release->revision == checked_revision) return {};
  const bool has_values = context.db.has_row(
      "SELECT 1 FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? AND "
      "instr(r.content, CAST('SEALED(' AS BLOB)) > 0",
      address);
  if (!has_values) return {};
  return context.reject_as_outdated(errors::ConfigWasPublished{.key = address});
}

}  // namespace cc::state
