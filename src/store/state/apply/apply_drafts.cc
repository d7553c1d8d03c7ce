// Saves and discards drafts.
#include <fmt/format.h>

#include "model/errors.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/release_rows.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

// Contains neither size nor checksum of secret content, because short secrets can be guessed from them.
std::string describe(const ApplyContext& context, const std::optional<Draft>& draft, bool secret) {
  if (!draft) return "";
  std::string content;
  if (secret) {
    content = R"(,"secret":true)";
  } else if (context.cursor.keyring == 0) {
    content = fmt::format(R"(,"size":{},"md5":"{}")", draft->size, draft->md5);
  }
  return fmt::format(R"({{"revision":{},"base_version":{},"format":"{}"{}}})", draft->revision, draft->base_version,
                     to_string(draft->format), content);
}

void tell(log::Published& published, const Draft& draft) {
  published.set_key(draft.key);
  published.set_version(draft.base_version);
  published.set_revision(draft.revision);
  published.set_md5(draft.md5);
  published.set_format(std::string(to_string(draft.format)));
  published.set_size(draft.size);
}

}  // namespace

std::optional<Draft> find_draft(Database& database, const std::string& key) {
  Rows rows = select_columns<kDraftTable, ", content FROM draft WHERE key = ?">(database, key);
  if (!rows.next()) return std::nullopt;
  Draft draft = kDraftTable.read(rows);
  draft.content = rows.view(decltype(kDraftTable)::kColumns);
  return draft;
}

void discard(ApplyContext& context, const Draft& draft) {
  context.db.run("DELETE FROM draft WHERE key = ?", draft.key);
  const auto current = find_latest_release(context, draft.key);
  context.audit_change(AuditAction::draft_discard, draft.key,
                       describe(context, draft, draft.secret || (current && current->secret)), "");
}

Result<PlannedDraft> plan_draft(ApplyContext& context, const log::SaveDraft& what, bool secret) {
  PlannedDraft planned{.key = key_of(what.key()), .before = std::nullopt, .draft = {}};
  Draft& draft = planned.draft;
  draft.key = planned.key.to_string();
  TRYV(require_environment(context, planned.key.environment));
  TRY(draft.format, parse_format(what.format()));
  const std::optional<Draft>& before = planned.before = find_draft(context.db, draft.key);
  TRYV(check_draft(context, what.has_expected() ? &what.expected() : nullptr, what.only_own(), draft.key, before));

  const auto current = find_latest_release(context, draft.key);
  const Version newest = published(current) ? current->version : 0;
  draft.base_version = what.base_version();
  if (draft.base_version > newest) {
    return fail(errors::DraftBaseTooNew{.key = draft.key, .version = draft.base_version, .newest = newest});
  }
  TRYV(check_sealed(context, draft.key, what.content(), true));
  draft.content = what.content();
  draft.size = draft.content.size();
  draft.md5 = what.md5();
  draft.author = context.command.actor();
  // A draft that was written for a secret config stays secret, even if the config is not secret any more.
  draft.secret = secret || (before && before->secret) || (current && current->secret);
  return planned;
}

void store(ApplyContext& context, PlannedDraft& planned) {
  Draft& draft = planned.draft;
  draft.revision = context.revision();
  draft.time = context.now();
  // Not the cluster: a client with a list of labels reads from the first cluster that exists.
  ensure_application(context, planned.key.application);
  put_row<kDraftTable, "content">(context.db, draft, Blob{draft.content});
  if (!planned.before) context.outcome.set_created(true);
  tell(*context.outcome.add_published(), draft);
}

std::string describe_before(const ApplyContext& context, const PlannedDraft& planned) {
  return describe(context, planned.before, planned.draft.secret);
}

std::string describe_after(const ApplyContext& context, const PlannedDraft& planned) {
  return describe(context, planned.draft, planned.draft.secret);
}

Result<> apply(ApplyContext& context, const log::SaveDraft& what) {
  context.set_action(AuditAction::draft_save, key_of(what.key()).to_string());
  TRY(PlannedDraft planned, plan_draft(context, what, false));
  store(context, planned);
  context.audit_change(describe_before(context, planned), describe_after(context, planned));
  return {};
}

Result<> apply(ApplyContext& context, const log::DiscardDraft& what) {
  const std::string key = key_of(what.key()).to_string();
  context.set_action(AuditAction::draft_discard, key);
  auto before = find_draft(context.db, key);
  if (!before) return fail(errors::DraftNotFound{.key = key});
  TRYV(check_draft(context, what.has_expected() ? &what.expected() : nullptr, what.only_own(), key, before));
  discard(context, *before);
  before->revision = context.revision();
  tell(*context.outcome.add_published(), *before);
  return {};
}

}  // namespace cc::state
