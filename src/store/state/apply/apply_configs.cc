// Publishes, deletes and rolls back configs.
#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/encrypted_content.h"
#include "model/errors.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/imported_history.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/changes/publish.h"
#include "store/state/errors.h"
#include "store/state/tables/draft_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

Result<> fill_from_draft(ApplyContext& context, const log::PublishConfigs::Item& item, PlannedRelease& planned) {
  Release& release = planned.release;
  const std::string& address = release.address_text;
  auto draft = find_draft(context.db, address);
  if (!draft) return fail(errors::NoDraftToPublish{.key = address});
  if (item.has_expected_draft()) TRYV(check_draft_precondition(context, &item.expected_draft(), false, address, draft));
  if (item.require_current_base() && !item.has_expected() && !item.has_merged_revision())
    TRYV(check_draft_base_unchanged(context, *draft, planned.before));
  // Both must be equal: the same bytes may be valid YAML and invalid JSON.
  if (item.md5() != draft->md5 || item.format() != to_string(draft->format)) {
    return fail(errors::DraftSavedMeanwhile{.key = address});
  }
  release.format = draft->format;
  release.content = item.has_draft_content() ? item.content() : std::exchange(draft->content, {});
  release.md5 = item.has_draft_content() ? md5_hex(release.content.unchecked_bytes()) : draft->md5;
  release.sha256 = sha256_hex(release.content.unchecked_bytes());
  if (draft->author != context.command.actor()) release.draft_author = draft->author;
  planned.draft = std::move(draft);
  return {};
}

Result<LatestRelease> require_published(ApplyContext& context, const std::string& address) {
  auto current = find_latest_release(context, address);
  if (!current) return fail(errors::ConfigNotFound{.key = address});
  if (current->deleted) {
    return fail(errors::ConfigAlreadyDeleted{.key = address, .revision = current->revision});
  }
  return *std::move(current);
}

void make_tombstone(const LatestRelease& current, Release& release) {
  release.deleted = true;
  release.format = parse_format(current.format).value_or(ConfigFormat::text);
  release.is_secret = current.is_secret;
}

// Returns true if the same content is already published. `same_content_revision` identifies a release with the
// same plaintext, whose ciphertext can differ after a key rotation.
bool is_already_published(const std::optional<LatestRelease>& current, const Release& release,
                          Revision same_content_revision = 0) {
  return is_published(current) && (current->sha256 == release.sha256 || current->revision == same_content_revision) &&
         current->format == to_string(release.format) && current->is_secret == release.is_secret;
}

// Sets the declared type and the data key as described in PublishConfigs.Item. The rest of `release` must be filled in.
Result<> plan_declared_type(ApplyContext& context, const log::PublishConfigs::Item& item,
                            const std::optional<LatestRelease>& before, Release& release) {
  release.declared_type = item.declared_type();
  release.encrypted_data_key = item.encrypted_data_key();
  if (!before || !release.encrypted_data_key.empty()) return {};
  if (release.rolled_back_from && release.declared_type.empty()) {
    RowCursor rows = context.db.query(
        "SELECT declared_type, encrypted_data_key FROM release WHERE config = ? AND version = ? AND deleted = 0",
        before->config_id, *release.rolled_back_from);
    if (rows.next()) {
      release.declared_type = rows.get_string_view(0).empty() ? to_string(release.format) : rows.get_string_view(0);
      release.encrypted_data_key = rows.get_string_view(1);
    } else if (!before->encrypted_data_key.empty()) {
      return fail(errors::DataKeyWouldBeLost{.key = release.address_text});
    }
  } else if (before->sha256 == release.sha256 || before->revision == item.same_content_revision()) {
    release.encrypted_data_key = before->encrypted_data_key;
  }
  return {};
}

bool has_same_declared_type(const std::optional<LatestRelease>& before, const Release& release) {
  return before && before->declared_type == resolve_declared_type(before, release) &&
         before->encrypted_data_key == release.encrypted_data_key;
}

// Validates `item` and fills in `planned`, whose release must already have its address. Writes nothing.
Result<> plan_release(ApplyContext& context, const log::PublishConfigs& op, const log::PublishConfigs::Item& item,
                      PlannedRelease& planned) {
  Release& release = planned.release;
  release.comment = item.comment().empty() ? op.comment() : item.comment();
  const std::string& address = release.address_text;
  TRYV(check_unchanged_since_ci_check(context, address));
  planned.before = find_latest_release(context, address);
  planned.has_no_instances = item.has_no_instances();
  planned.overwrites = !item.has_expected() && !item.from_draft() && !item.has_merged_revision();
  planned.is_up_to_date = item.has_merged_revision();
  planned.is_merged = item.is_merged();
  release.provenance_json = context.command.source();
  if (!is_published(planned.before)) {
    if (item.remove()) {
      planned.unchanged = true;
      return {};
    }
    if (!context.command.has_put_environment()) TRYV(check_environment_exists(context, release.address.environment));
    TRYV(check_application_name(context, release.address.environment, release.address.application));
  }
  if (item.has_expected()) TRYV(check_config_precondition(context, item.expected(), address, planned.before));
  if (item.has_merged_revision()) TRYV(check_merged_revision(context, item.merged_revision(), address, planned.before));
  if (item.remove()) {
    make_tombstone(*planned.before, release);
    return {};
  }
  if (item.from_draft()) {
    TRYV(fill_from_draft(context, item, planned));
  } else {
    TRY(release.format, parse_format(item.format()));
    release.content = item.content();
    release.md5 = item.md5().empty() ? md5_hex(item.content()) : item.md5();
    release.sha256 = item.sha256().empty() ? sha256_hex(item.content()) : item.sha256();
  }
  release.is_secret = item.has_secret()
                          ? item.secret()
                          : (planned.before && planned.before->is_secret) || (planned.draft && planned.draft->secret);
  TRYV(check_content_encryption(context, address, release.content.unchecked_bytes(), release.is_secret));
  if (item.has_compared_revision())
    TRYV(check_no_newer_encrypted_values(context, address, planned.before, item.compared_revision()));
  TRYV(plan_imported_history(context, item, planned));
  if (item.has_flags()) planned.flags = item.flags();
  release.warnings_json = item.warnings();
  if (item.rolled_back_from() != 0) release.rolled_back_from = item.rolled_back_from();
  TRYV(plan_declared_type(context, item, planned.before, release));
  planned.has_same_text = (planned.before && planned.before->revision == item.same_plaintext_revision()) ||
                          (!release.is_secret && is_already_published(planned.before, release));
  const bool same_flags = !planned.flags || (planned.before && planned.before->consul_flags == *planned.flags);
  planned.unchanged = op.skip_unchanged() && !item.force_release() && same_flags &&
                      is_already_published(planned.before, release, item.same_content_revision()) &&
                      has_same_declared_type(planned.before, release);
  return planned.unchanged ? Result<>() : check_schemas_unchanged(context, address, item.schema_revision());
}

// Returns the longest common prefix of the addresses that ends with '/', or the whole address of a single config.
std::string common_prefix(const std::vector<PlannedRelease>& plans) {
  if (plans.empty()) return "";
  std::string common = plans.front().release.address_text;
  for (const PlannedRelease& plan : plans) {
    const std::string& address = plan.release.address_text;
    if (address == common) continue;
    const auto [end, unused] = std::ranges::mismatch(common, address);
    common.resize(static_cast<std::size_t>(end - common.begin()));
    common.resize(common.rfind('/') == std::string::npos ? 0 : common.rfind('/') + 1);
  }
  return common;
}

}  // namespace

Result<std::vector<PlannedRelease>> plan_releases(ApplyContext& context, const log::PublishConfigs& op) {
  std::vector<PlannedRelease> plans;
  std::set<std::string> addresses;
  plans.reserve(static_cast<std::size_t>(op.configs_size()));
  for (const auto& item : op.configs()) {
    PlannedRelease& planned = plans.emplace_back();
    planned.release = make_empty_release(to_config_address(item.address()));
    const std::string& address = planned.release.address_text;
    context.set_audit_action(context.audit_action(), address);
    if (op.configs_size() > 1 && !addresses.insert(address).second)
      return fail(errors::ConfigGivenTwice{.key = address});
    TRYV(plan_release(context, op, item, planned));
  }
  return plans;
}

Result<> apply(ApplyContext& context, const log::PublishConfigs& op) {
  const AuditAction action = find_audit_action(op.action()).value_or(AuditAction::config_publish);
  context.set_audit_action(action, "");
  TRY(std::vector<PlannedRelease> plans, plan_releases(context, op));
  for (const auto& read : op.read_conditions())
    TRYV(check_read_condition(context, read));

  context.set_audit_action(action, common_prefix(plans));
  return commit_changes(context, plans,
                        {.title = op.comment(),
                         .from_compat_protocol = op.from_compat_protocol(),
                         .migration = op.migration(),
                         .targeting = op.has_targeting() ? &op.targeting() : nullptr,
                         .supersedes = {op.supersedes().begin(), op.supersedes().end()},
                         .failure = op.has_failure() ? &op.failure() : nullptr});
}

Result<> apply(ApplyContext& context, const log::DeleteConfig& op) {
  PlannedRelease planned{.release = make_empty_release(to_config_address(op.address())),
                         .has_no_instances = op.has_no_instances()};
  const std::string address = planned.release.address_text;
  context.set_audit_action(AuditAction::config_delete, address);
  TRY(planned.before, require_published(context, address));
  TRYV(check_unchanged_since_ci_check(context, address));
  if (op.has_expected()) TRYV(check_config_precondition(context, op.expected(), address, planned.before));
  make_tombstone(*planned.before, planned.release);
  planned.release.comment = op.comment();
  planned.release.provenance_json = context.command.source();
  planned.overwrites = !op.has_expected();
  return commit_changes(context, {&planned, 1}, {.title = op.comment()});
}

// The logs of release 2.0.0 have this command. A rollback is now a PublishConfigs.
Result<> apply(ApplyContext& context, const log::RollBackConfig& op) {
  Release release = make_empty_release(to_config_address(op.address()));
  const std::string address = release.address_text;
  context.set_audit_action(AuditAction::config_rollback, address);
  const auto before = find_latest_release(context, address);
  if (!before) return fail(errors::ConfigNotFound{.key = address});
  TRYV(check_environment_exists(context, release.address.environment));
  TRYV(check_application_name(context, release.address.environment, release.address.application));
  if (op.has_expected()) TRYV(check_config_precondition(context, op.expected(), address, before));
  {
    RowCursor rows =
        select_releases<" FROM release WHERE release.config = ? AND release.version = ? AND release.deleted = 0">(
            context.db, before->config_id, op.target_release());
    if (rows.next()) {
      const ReleasePtr old = read_release(context.db, rows, address);
      release.format = old->format;
      release.is_secret = old->is_secret;
      release.content = old->content;
      release.md5 = old->md5;
      release.sha256 = old->sha256;
    } else if (op.has_archived()) {
      TRY(release.format, parse_format(op.archived().format()));
      release.is_secret = op.archived().secret();
      release.content = op.archived().content();
      release.md5 = op.archived().md5();
      release.sha256 = op.archived().sha256();
    } else {
      return fail(
          errors::RollbackVersionNotFound{.key = address, .version = op.target_release(), .newest = before->number});
    }
  }
  // A rollback neither publishes a secret content nor makes a secret config public.
  release.is_secret = release.is_secret || before->is_secret;
  // The stored release may be unencrypted if it predates the config becoming secret.
  if (context.apply_state.keyring_generation != 0 && release.is_secret &&
      !is_encrypted(release.content.unchecked_bytes()) && is_encrypted(op.archived().content())) {
    release.content = op.archived().content();
    release.md5 = op.archived().md5();
    release.sha256 = op.archived().sha256();
  }
  TRYV(check_content_encryption(context, address, release.content.unchecked_bytes(), release.is_secret));
  release.comment = op.comment();
  release.provenance_json = context.command.source();
  release.rolled_back_from = op.target_release();
  TRYV(plan_declared_type(context, op.archived(), before, release));
  const bool unchanged =
      op.skip_unchanged() && is_already_published(before, release) && has_same_declared_type(before, release);
  if (!unchanged) TRYV(check_schemas_unchanged(context, address, op.archived().schema_revision()));
  PlannedRelease planned{.before = before, .release = std::move(release), .unchanged = unchanged};
  return commit_changes(context, {&planned, 1}, {.title = op.comment()});
}

}  // namespace cc::state
