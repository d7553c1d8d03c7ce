// Publishes, deletes and rolls back configs.
#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/release_rows.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_rows.h"

namespace cc::state {
namespace {

// One config of a publish, after it was checked.
struct PlannedRelease {
  std::optional<LatestRelease> before;
  Release release;
  std::optional<Draft> draft;          // the published draft, without content
  std::optional<std::uint64_t> flags;  // absent: unchanged
  bool unchanged = false;
};

void audit_release(ApplyContext& context, AuditAction action, const std::optional<LatestRelease>& before) {
  const Release& release = *context.cursor.changes.events.back().release;
  context.audit_change(action, release.key_text, state::describe(before), state::describe(release));
}

Result<> fill_from_draft(ApplyContext& context, const log::PublishConfigs::One& one, PlannedRelease& planned) {
  Release& release = planned.release;
  const std::string& key = release.key_text;
  auto draft = find_draft(context.db, key);
  if (!draft) return fail(errors::NoDraftToPublish{.key = key});
  if (one.has_expected_draft()) TRYV(check_draft(context, &one.expected_draft(), false, key, draft));
  if (one.only_on_base() && !one.has_expected()) TRYV(check_base(context, *draft, planned.before));
  // Both must be equal: the same bytes may be valid YAML and invalid JSON.
  if (one.md5() != draft->md5 || one.format() != to_string(draft->format)) {
    return fail(errors::DraftSavedMeanwhile{.key = key});
  }
  release.format = draft->format;
  release.content = one.opened() ? one.content() : std::exchange(draft->content, {});
  release.md5 = one.opened() ? md5_hex(release.content) : draft->md5;
  release.sha256 = sha256_hex(release.content);
  if (draft->author != context.command.actor()) release.draft_author = draft->author;
  planned.draft = std::move(draft);
  return {};
}

Result<LatestRelease> require_published(ApplyContext& context, const std::string& key) {
  auto current = find_latest_release(context, key);
  if (!current) return fail(errors::ConfigNotFound{.key = key});
  if (current->deleted) {
    return fail(errors::ConfigAlreadyDeleted{.key = key, .revision = current->revision});
  }
  return *std::move(current);
}

void make_tombstone(const LatestRelease& current, Release& release) {
  release.deleted = true;
  release.format = parse_format(current.format).value_or(Format::text);
  release.secret = current.secret;
}

// Whether the same content is already published. `same_as`: the revision of a secret release that has the same content.
// After a change of the encryption key, its encrypted bytes are others.
bool is_published(const std::optional<LatestRelease>& current, const Release& release, Revision same_as = 0) {
  return published(current) &&
         (current->sha256 == release.sha256 || (release.secret && current->revision == same_as)) &&
         current->format == to_string(release.format) && current->secret == release.secret;
}

// `planned.release` has the key.
Result<> plan(ApplyContext& context, const log::PublishConfigs& what, const log::PublishConfigs::One& one,
              PlannedRelease& planned) {
  Release& release = planned.release;
  release.comment = what.comment();
  const std::string& key = release.key_text;
  planned.before = find_latest_release(context, key);
  if (!published(planned.before)) {
    if (one.remove()) {
      planned.unchanged = true;
      return {};
    }
    TRYV(require_environment(context, release.key.environment));
  }
  if (one.has_expected()) TRYV(check_expected(context, one.expected(), key, planned.before));
  if (one.remove()) {
    make_tombstone(*planned.before, release);
    return {};
  }
  if (one.from_draft()) {
    TRYV(fill_from_draft(context, one, planned));
  } else {
    TRY(release.format, parse_format(one.format()));
    release.content = one.content();
    release.md5 = one.md5().empty() ? md5_hex(one.content()) : one.md5();
    release.sha256 = one.sha256().empty() ? sha256_hex(one.content()) : one.sha256();
  }
  if (context.reviewed) {
    const auto author = context.reviewed->authors.find(key);
    if (author != context.reviewed->authors.end() && author->second != context.command.actor())
      release.draft_author = author->second;
  }
  release.secret = one.has_secret()
                       ? one.secret()
                       : (planned.before && planned.before->secret) || (planned.draft && planned.draft->secret);
  TRYV(check_sealed(context, key, release.content, release.secret));
  if (release.secret && !(planned.before && planned.before->secret)) TRYV(check_gray_releases_are_secret(context, key));
  if (one.has_compared_with()) TRYV(check_compared(context, key, planned.before, one.compared_with()));
  if (one.has_flags()) planned.flags = one.flags();
  release.warnings = one.warnings();
  if (one.rolled_back_from() != 0) release.rolled_back_from = one.rolled_back_from();
  const bool same_flags = !planned.flags || (planned.before && planned.before->flags == *planned.flags);
  planned.unchanged =
      what.skip_unchanged() && !one.always() && same_flags && is_published(planned.before, release, one.same_as());
  return planned.unchanged ? Result<>() : check_schemas(context, key, one.schemas());
}

// The longest common prefix of all keys, up to a '/'; for a single config its key.
std::string common_prefix(const std::vector<PlannedRelease>& all) {
  if (all.empty()) return "";
  std::string common = all.front().release.key_text;
  for (const PlannedRelease& each : all) {
    const std::string& key = each.release.key_text;
    if (key == common) continue;
    const auto [end, unused] = std::ranges::mismatch(common, key);
    common.resize(static_cast<std::size_t>(end - common.begin()));
    common.resize(common.rfind('/') == std::string::npos ? 0 : common.rfind('/') + 1);
  }
  return common;
}

void add_unchanged(ApplyContext& context, const std::string& key, const LatestRelease& current) {
  log::Published& published = *context.outcome.add_published();
  published.set_key(key);
  published.set_version(current.version);
  published.set_revision(current.revision);
  published.set_md5(current.md5);
  published.set_sha256(current.sha256);
  published.set_format(current.format);
  published.set_size(current.size);
  published.set_unchanged(true);
}

void note_imported(ApplyContext& context, const log::PublishConfigs& what) {
  for (const auto& one : what.configs()) {
    const std::string key = key_of(one.key()).to_string();
    const auto current = find_latest_release(context, key);
    if (published(current))
      context.db.run("INSERT OR REPLACE INTO imported VALUES (?, ?, ?)", key, current->revision, current->sha256);
  }
}

}  // namespace

Result<> apply(ApplyContext& context, const log::PublishConfigs& what) {
  const AuditAction action = find_audit_action(what.action()).value_or(AuditAction::config_publish);
  std::vector<PlannedRelease> all;
  std::set<std::string> keys;
  all.reserve(static_cast<std::size_t>(what.configs_size()));
  for (const auto& one : what.configs()) {
    PlannedRelease& planned = all.emplace_back();
    planned.release = release_of(one.key());
    const std::string& key = planned.release.key_text;
    context.set_action(action, key);
    if (what.configs_size() > 1 && !keys.insert(key).second) return fail(errors::ConfigGivenTwice{.key = key});
    TRYV(plan(context, what, one, planned));
  }

  for (const auto& read : what.reads())
    TRYV(check_read(context, read));

  context.set_action(action, common_prefix(all));
  for (const PlannedRelease& planned : all) {
    if (!planned.unchanged) TRYV(check_change_allowed(context, planned.release.key.environment));
  }
  for (PlannedRelease& planned : all) {
    const ConfigKey& key = planned.release.key;
    if (planned.unchanged) {
      if (published(planned.before)) add_unchanged(context, planned.release.key_text, *planned.before);
      if (planned.draft) discard(context, *planned.draft);
    } else {
      if (!published(planned.before)) {
        ensure_application_and_cluster(context, key.environment, key.application, key.cluster);
        context.outcome.set_created(true);
      }
      if (planned.draft) context.db.run("DELETE FROM draft WHERE key = ?", planned.release.key_text);
      const bool deleted = planned.release.deleted;
      add_release(context, planned.before, std::move(planned.release), planned.flags);
      audit_release(context, deleted ? AuditAction::config_delete : action, planned.before);
    }
  }
  if (what.migration()) note_imported(context, what);
  if (!context.changed()) context.audit_unchanged();
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteConfig& what) {
  Release tombstone = release_of(what.key());
  const std::string key = tombstone.key_text;
  context.set_action(AuditAction::config_delete, key);
  TRY(const std::optional<LatestRelease> before, require_published(context, key));
  if (what.has_expected()) TRYV(check_expected(context, what.expected(), key, before));
  TRYV(check_change_allowed(context, tombstone.key.environment));
  make_tombstone(*before, tombstone);
  tombstone.comment = what.comment();
  add_release(context, before, std::move(tombstone));
  audit_release(context, AuditAction::config_delete, before);
  return {};
}

Result<> apply(ApplyContext& context, const log::RollBackConfig& what) {
  Release release = release_of(what.key());
  const std::string key = release.key_text;
  context.set_action(AuditAction::config_rollback, key);
  const auto before = find_latest_release(context, key);
  if (!before) return fail(errors::ConfigNotFound{.key = key});
  TRYV(require_environment(context, release.key.environment));
  if (what.has_expected()) TRYV(check_expected(context, what.expected(), key, before));
  {
    Rows rows =
        select_releases<" FROM release WHERE release.config = ? AND release.version = ? AND release.deleted = 0">(
            context.db, before->number, what.to_version());
    if (rows.next()) {
      const ReleasePtr old = read_release(context.db, rows, key);
      release.format = old->format;
      release.secret = old->secret;
      release.content = old->content;
      release.md5 = old->md5;
      release.sha256 = old->sha256;
    } else if (what.has_archived()) {
      TRY(release.format, parse_format(what.archived().format()));
      release.secret = what.archived().secret();
      release.content = what.archived().content();
      release.md5 = what.archived().md5();
      release.sha256 = what.archived().sha256();
    } else {
      return fail(errors::RollbackVersionNotFound{.key = key, .version = what.to_version(), .newest = before->version});
    }
  }
  // A rollback neither publishes a secret content nor makes a secret config public.
  release.secret = release.secret || before->secret;
  // An old version may be unencrypted here, from before the config was secret.
  if (context.cursor.keyring != 0 && release.secret && !is_sealed(release.content) &&
      is_sealed(what.archived().content())) {
    release.content = what.archived().content();
    release.md5 = what.archived().md5();
    release.sha256 = what.archived().sha256();
  }
  TRYV(check_sealed(context, key, release.content, release.secret));
  if (release.secret && !before->secret) TRYV(check_gray_releases_are_secret(context, key));
  release.comment = what.comment();
  release.rolled_back_from = what.to_version();
  if (what.skip_unchanged() && is_published(before, release)) {
    add_unchanged(context, key, *before);
    context.audit_unchanged();
    return {};
  }
  TRYV(check_change_allowed(context, release.key.environment));
  TRYV(check_schemas(context, key, what.archived().schemas()));
  context.outcome.set_created(!published(before));
  if (!published(before))
    ensure_application_and_cluster(context, release.key.environment, release.key.application, release.key.cluster);
  add_release(context, before, std::move(release));
  audit_release(context, AuditAction::config_rollback, before);
  return {};
}

}  // namespace cc::state
