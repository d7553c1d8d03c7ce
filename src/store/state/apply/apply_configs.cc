// Publishes, deletes and rolls back configs.
#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/errors.h"
#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/imported_rows.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/apply/release_rows.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"

namespace cc::state {
namespace {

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
  release.md5 = one.opened() ? md5_hex(release.content.unguarded()) : draft->md5;
  release.sha256 = sha256_hex(release.content.unguarded());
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

// Sets the declared type and the data key, as PublishConfigs.One describes it. requires: `release` has all else
Result<> plan_declared(ApplyContext& context, const log::PublishConfigs::One& one,
                       const std::optional<LatestRelease>& before, Release& release) {
  release.declared_type = one.declared_type();
  release.encrypted_data_key = one.encrypted_data_key();
  if (!before || !release.encrypted_data_key.empty()) return {};
  if (release.rolled_back_from && release.declared_type.empty()) {
    Rows rows = context.db.query(
        "SELECT declared_type, encrypted_data_key FROM release WHERE config = ? AND version = ? AND deleted = 0",
        before->number, *release.rolled_back_from);
    if (rows.next()) {
      release.declared_type = rows.view(0).empty() ? to_string(release.format) : rows.view(0);
      release.encrypted_data_key = rows.view(1);
    } else if (!before->encrypted_data_key.empty()) {
      return fail(errors::DataKeyWouldBeLost{.key = release.key_text});
    }
  } else if (before->sha256 == release.sha256 || before->revision == one.same_as()) {
    release.encrypted_data_key = before->encrypted_data_key;
  }
  return {};
}

bool declares_the_same(const std::optional<LatestRelease>& before, const Release& release) {
  return before && before->declared_type == declared_type_after(before, release) &&
         before->encrypted_data_key == release.encrypted_data_key;
}

// `planned.release` has the key.
Result<> plan(ApplyContext& context, const log::PublishConfigs& what, const log::PublishConfigs::One& one,
              PlannedRelease& planned) {
  Release& release = planned.release;
  release.comment = what.comment();
  const std::string& key = release.key_text;
  TRYV(check_pipeline_is_current(context, key));
  planned.before = find_latest_release(context, key);
  planned.has_no_instances = one.has_no_instances();
  planned.abandons.assign(one.abandon_gray().begin(), one.abandon_gray().end());
  if (!published(planned.before)) {
    if (one.remove()) {
      planned.unchanged = true;
      return {};
    }
    if (!context.command.has_put_environment()) TRYV(require_environment(context, release.key.environment));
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
  TRYV(check_sealed(context, key, release.content.unguarded(), release.secret));
  if (release.secret && !(planned.before && planned.before->secret)) TRYV(check_gray_releases_are_secret(context, key));
  if (one.has_compared_with()) TRYV(check_compared(context, key, planned.before, one.compared_with()));
  TRYV(plan_imported_history(context, one, planned));
  if (one.has_flags()) planned.flags = one.flags();
  release.warnings = one.warnings();
  if (one.rolled_back_from() != 0) release.rolled_back_from = one.rolled_back_from();
  TRYV(plan_declared(context, one, planned.before, release));
  planned.has_same_text = (planned.before && planned.before->revision == one.same_text_as()) ||
                          (!release.secret && is_published(planned.before, release));
  const bool same_flags = !planned.flags || (planned.before && planned.before->flags == *planned.flags);
  planned.unchanged = what.skip_unchanged() && !one.always() && same_flags &&
                      is_published(planned.before, release, one.same_as()) &&
                      declares_the_same(planned.before, release);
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

// A change request for a rollback has no action of its own. Each of its configs is marked, also a deleted one.
bool is_rollback(const log::PublishConfigs& what) {
  const auto& all = what.configs();
  const auto goes_back = [](const log::PublishConfigs::One& one) { return one.rolled_back_from() != 0; };
  return what.action() == AuditAction::config_rollback || std::ranges::all_of(all, goes_back);
}

void write_planned(ApplyContext& context, AuditAction action, PlannedRelease& planned) {
  if (planned.unchanged) {
    if (published(planned.before)) add_unchanged(context, planned.release.key_text, *planned.before);
    mark_as_equal(context, planned.release.key_text);
    if (planned.draft) discard(context, *planned.draft);
    return;
  }
  const ConfigKey& key = planned.release.key;
  if (!published(planned.before)) {
    ensure_application_and_cluster(context, key.environment, key.application, key.cluster);
    context.outcome.set_created(true);
  }
  if (planned.draft) context.db.run("DELETE FROM draft WHERE key = ?", planned.release.key_text);
  planned.release.source = context.source_of(planned.release.key_text);
  const bool deleted = planned.release.deleted;
  if (planned.imported == nullptr) {
    add_release(context, planned.before, std::move(planned.release), planned.flags);
  } else {
    const auto latest = find_latest_release(context, planned.release.key_text);  // may be of its history
    add_release(context, latest, std::move(planned.release), planned.flags, 0, planned.by);
    context.outcome.mutable_published()->rbegin()->set_first(!planned.before);
  }
  if (!planned.at_once.empty())
    context.outcome.mutable_published()->rbegin()->set_at_once(std::string(planned.at_once));
  audit_release(context, deleted ? AuditAction::config_delete : action, planned.before);
}

// Publishes the checked configs, now or by a rollout, unless the rules of their environments refuse it.
Result<> commit_planned(ApplyContext& context, std::span<PlannedRelease> all, const RolloutGate::Commit& commit) {
  const AuditAction action = context.action();
  RolloutGate gate(context, commit);
  TRYV(gate.plan(all));
  gate.begin();
  // First, because the change log needs consecutive ids for the releases that clients get.
  for (PlannedRelease& planned : all)
    store_imported_history(context, planned);
  for (PlannedRelease& planned : all) {
    if (planned.rolls_out) continue;
    const std::string imported = commit.migration.empty() ? "" : planned.release.key_text;
    write_planned(context, action, planned);
    if (!imported.empty()) note_imported(context, imported, commit.migration);
  }
  gate.finish();
  if (!context.changed()) context.audit_unchanged();
  return {};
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
  return commit_planned(context, all,
                        {.comment = what.comment(),
                         .is_rollback = is_rollback(what),
                         .by_other_protocol = what.by_other_protocol(),
                         .migration = what.migration()});
}

Result<> apply(ApplyContext& context, const log::DeleteConfig& what) {
  PlannedRelease planned{.release = release_of(what.key()), .has_no_instances = what.has_no_instances()};
  const std::string key = planned.release.key_text;
  context.set_action(AuditAction::config_delete, key);
  TRY(planned.before, require_published(context, key));
  if (what.has_expected()) TRYV(check_expected(context, what.expected(), key, planned.before));
  make_tombstone(*planned.before, planned.release);
  planned.release.comment = what.comment();
  return commit_planned(context, {&planned, 1}, {});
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
  if (context.cursor.keyring != 0 && release.secret && !is_sealed(release.content.unguarded()) &&
      is_sealed(what.archived().content())) {
    release.content = what.archived().content();
    release.md5 = what.archived().md5();
    release.sha256 = what.archived().sha256();
  }
  TRYV(check_sealed(context, key, release.content.unguarded(), release.secret));
  if (release.secret && !before->secret) TRYV(check_gray_releases_are_secret(context, key));
  release.comment = what.comment();
  release.rolled_back_from = what.to_version();
  TRYV(plan_declared(context, what.archived(), before, release));
  const bool unchanged = what.skip_unchanged() && is_published(before, release) && declares_the_same(before, release);
  if (!unchanged) TRYV(check_schemas(context, key, what.archived().schemas()));
  PlannedRelease planned{.before = before, .release = std::move(release), .unchanged = unchanged};
  return commit_planned(context, {&planned, 1}, {.is_rollback = true});
}

}  // namespace cc::state
