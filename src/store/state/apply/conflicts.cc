#include "store/state/apply/conflicts.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"

namespace cc::state {
namespace {

constexpr std::size_t kQuotedComment = 80;  // bytes

// The newest release or deletion of a config, as a sentence and as members of the details.
struct NewestChange {
  Phrase sentence;  // "alice published version 3 at 2026-12-21T08:00:00.000Z (hotfix)"
  boost::json::object members;
};

NewestChange newest_change(ApplyContext& context, const std::string& key) {
  Rows rows = context.db.query(
      "SELECT r.version, r.revision, r.deleted, r.author, r.comment, r.time FROM release r JOIN config c "
      "ON r.id = c.release WHERE c.key = ?",
      key);
  if (!rows.next()) return {.sentence = errors::ChangeNone{}, .members = {{"key", key}, {"revision", 0}}};
  const std::string author = rows.text(3), comment = rows.text(4), time = format_time(rows.time(5));
  Phrase change = errors::ChangeDeleted{.author = author, .time = time};
  if (!rows.flag(2)) change = errors::ChangePublished{.author = author, .version = rows.number(0), .time = time};
  if (!comment.empty())
    change = errors::ChangeWithComment{.change = change, .comment = printable(comment, kQuotedComment)};
  return {.sentence = std::move(change),
          .members = {{"key", key},
                      {"revision", rows.flag(2) ? 0 : rows.number(1)},
                      {"version", rows.number(0)},
                      {"deleted", rows.flag(2)},
                      {"author", author},
                      {"comment", comment},
                      {"time", time}}};
}

}  // namespace

Result<> check_expected(ApplyContext& context, const log::Expected& expected, const std::string& key,
                        const std::optional<LatestRelease>& current) {
  const Revision revision = published(current) ? current->revision : 0;
  if (expected.any() ? revision != 0 : expected.revision() == revision) return {};
  auto [change, details] = newest_change(context, key);
  if (expected.any()) return fail(errors::ExpectedConfigMissing{.key = key, .change = change}, json_text(details));
  details["expected"] = expected.revision();
  if (expected.revision() == 0) {
    return fail(errors::ConfigExists{.key = key, .revision = revision, .change = change}, json_text(details));
  }
  return fail(errors::ConfigChanged{.key = key, .expected = expected.revision(), .change = change}, json_text(details));
}

Result<> check_read(ApplyContext& context, const log::PublishConfigs::Read& read) {
  const std::string& text = read.text();
  const auto check = [&](const std::string& key, Revision revision) -> Result<> {
    if (revision <= read.revision()) return {};
    auto [change, details] = newest_change(context, key);
    details["expected"] = read.revision();
    return fail(errors::ConfigChangedSinceRead{.key = key, .expected = read.revision(), .change = change},
                json_text(details));
  };
  if (!read.prefix()) {
    const auto current = find_latest_release(context, text);
    return check(text, current ? current->revision : 0);
  }
  Rows rows = context.db.query(
      "SELECT c.key, r.revision FROM config c JOIN release r ON r.id = c.release WHERE c.key >= ? ORDER BY c.key",
      text);
  while (rows.next() && rows.view(0).starts_with(text))
    TRYV(check(rows.text(0), rows.number(1)));
  return {};
}

Result<> check_draft(ApplyContext& context, const log::Expected* expected, bool only_own, const std::string& key,
                     const std::optional<Draft>& draft) {
  const Revision revision = draft ? draft->revision : 0;
  const bool in_order = expected == nullptr ? !only_own || !draft || draft->author == context.command.actor()
                        : expected->any()   ? revision != 0
                                            : expected->revision() == revision;
  if (in_order) return {};
  boost::json::object details{{"key", key}, {"revision", revision}};
  if (expected != nullptr && !expected->any()) details["expected"] = expected->revision();
  if (!draft) return fail(errors::ExpectedDraftMissing{.key = key}, json_text(details));
  const std::string time = format_time(draft->time);
  details["author"] = draft->author;
  details["time"] = time;
  return fail(errors::DraftChanged{.author = draft->author, .key = key, .time = time, .revision = revision},
              json_text(details));
}

Result<> check_base(ApplyContext& context, const Draft& draft, const std::optional<LatestRelease>& current) {
  if (draft.base_version == (published(current) ? current->version : 0)) return {};
  auto [change, details] = newest_change(context, draft.key);
  details["base_version"] = draft.base_version;
  const Phrase base = draft.base_version == 0 ? Phrase(errors::DraftBaseNone{})
                                              : errors::DraftBaseVersion{.version = draft.base_version};
  return fail(errors::DraftBaseChanged{.key = draft.key, .base = base, .change = change}, json_text(details));
}

Result<> check_compared(ApplyContext& context, const std::string& key, const std::optional<LatestRelease>& before,
                        Revision with) {
  if (!published(before) || before->revision == with) return {};
  const bool has_values = context.db
                              .query(
                                  "SELECT 1 FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? AND "
                                  "instr(r.content, CAST('SEALED(' AS BLOB)) > 0",
                                  key)
                              .next();
  if (!has_values) return {};
  return context.refuse_outdated(errors::ConfigWasPublished{.key = key});
}

}  // namespace cc::state
