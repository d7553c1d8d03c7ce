#include "server/service/transfer/import.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/import/export_manifest.h"
#include "documents/import/third_party_export.h"
#include "documents/search/plaintext_secrets.h"
#include "model/gray.h"
#include "model/migration.h"
#include "model/rollout.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/transfer/migration.h"
#include "server/service/transfer/transfer_scope.h"

namespace cc::service {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxListedErrors = 100;
constexpr std::size_t kMaxQuotedCommentBytes = 80;
// For one I/O thread. Each import may hold SizeLimits::max_transfer_bytes in memory until it is committed.
constexpr unsigned kMaxConcurrentImports = 2;

// One file of an import.
struct ImportFile {
  ConfigAddress address;
  std::string name;  // in the zip
  std::string content{};
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;     // as marked in the manifest; see is_secret()
  ReleasePtr published{};  // the published release or tombstone; null: the config has never existed
  // 0 if the config did not exist at the time of the export. Unset if unknown or exported from another scope. In a
  // migration, the revision that was compared.
  std::optional<Revision> exported_revision{};
  ContentPolicy policy{};
  ContentCheckResult check_result{};
  bool removed = false;                               // not in the zip: the config will be deleted
  std::string declared_type{}, encrypted_data_key{};  // from the manifest
  log::PublishConfigs::Item history{};                // only `origin` and `history` are set

  bool exists() const { return published && !published->deleted; }
  bool is_secret() const { return secret || (published && published->is_secret); }
  Revision revision() const { return exists() ? published->revision : 0; }
  std::span<const ReleasePtr> gray_contents() const {
    if (!published || !published->gray_releases) return {};
    return published->gray_releases->contents();
  }
  // requires: exists()
  bool has_same_declarations() const {
    const std::string_view type = published->declared_type;
    return (declared_type.empty() || declared_type == (type.empty() ? to_string(format) : type)) &&
           (encrypted_data_key.empty() || encrypted_data_key == published->encrypted_data_key);
  }
  bool is_unchanged() const {
    if (removed) return !exists();
    return exists() && published->format == format && published->sha256 == check_result.sha256 &&
           (published->is_secret || !secret) && has_same_declarations();
  }
};

// Collects the errors of an import, file by file. File names are untrusted.
class ImportErrors {
 public:
  void add(std::string_view file, const Error& error) {
    if (++count_ > kMaxListedErrors) return;
    json::object entry{{"name", escape_unprintable(file)}};
    for (const auto& member : error_to_problem_json(error))
      entry[member.key()] = member.value();
    if (errors_.empty()) first_ = Error(error).with_context(escape_unprintable(file));
    errors_.push_back(std::move(entry));
  }

  // Fails with this reason when there are errors.
  template <class Reason>
  Result<> to_result(std::size_t files) const {
    if (errors_.empty()) return {};
    return fail(Reason{.count = count_, .total = files, .first = first_},
                json::serialize(json::object{{"count", count_}, {"errors", errors_}}));
  }

 private:
  std::size_t count_ = 0;
  json::array errors_;  // the first errors
  Error first_;
};

// Converts file names to config addresses. Invalid names are errors.
std::vector<ImportFile> to_import_files(std::vector<ZipEntry> entries, const std::string& prefix,
                                        ImportErrors& file_errors) {
  std::vector<ImportFile> files;
  std::set<ConfigAddress> seen;
  for (ZipEntry& entry : entries) {
    if (entry.name.ends_with('/')) continue;  // a directory
    auto address = ConfigAddress::parse(prefix + entry.name);
    if (!address) {
      file_errors.add(entry.name, address.error());
    } else if (!seen.insert(*address).second) {
      file_errors.add(entry.name, errors::ImportFileTwice{});
    }
    files.push_back({.address = address ? *std::move(address) : ConfigAddress{},
                     .name = std::move(entry.name),
                     .content = std::move(entry.content)});
  }
  return files;
}

// Adds the configs that the manifest marks as removed. Includes those already deleted, because a retry must produce the
// same request.
void add_removed(const ServiceContext& services, const std::string& prefix, const ExportManifest& manifest,
                 std::vector<ImportFile>& files) {
  for (const auto& [name, config] : manifest.configs) {
    if (!config.removed || std::ranges::find(files, name, &ImportFile::name) != files.end()) continue;
    const ReleasePtr published = services.view.find(prefix + name);
    if (!published) continue;
    files.push_back({.address = published->address, .name = name, .format = published->format, .removed = true});
  }
}

// Removes masked files from the import: their secret configs stay unchanged.
std::vector<PublishedConfig> take_masked(std::vector<ImportFile>& files) {
  std::vector<PublishedConfig> masked;
  std::erase_if(files, [&](const ImportFile& file) {
    if (file.removed || !file.exists() || !file.published->is_secret || trim(file.content) != kSecretMask) return false;
    masked.push_back({.address = file.address.to_string(),
                      .release_number = file.published->number,
                      .revision = file.published->revision,
                      .md5 = {},
                      .sha256 = {},
                      .unchanged = true,
                      .format = std::string(to_string(file.published->format))});
    return true;
  });
  return masked;
}

Revision max_manifest_revision(const ExportManifest& manifest) {
  Revision latest = 0;
  for (const auto& [name, config] : manifest.configs)
    latest = std::max(latest, config.revision);
  return latest;
}

// Describes the latest change of a config since the export: "alice published version 3 at 2026-12-21T08:00:00.000Z
// (hotfix)".
Error newer_change_error(const ImportFile& file) {
  if (!file.published) return errors::ImportConfigGone{};
  const Release& latest = *file.published;
  const std::string time = format_timestamp(latest.published_at);
  Error error = errors::ImportConfigPublished{.author = latest.author, .version = latest.number, .time = time};
  if (latest.deleted) error = errors::ImportConfigDeleted{.author = latest.author, .time = time};
  if (!latest.comment.empty())
    error = std::move(error).with_advice(
        errors::ImportReleaseComment{.comment = escape_unprintable(latest.comment, kMaxQuotedCommentBytes)});
  error.details_json = json::serialize(json::object{{"address", latest.address_text},
                                                    {"revision", latest.revision},
                                                    {"release", latest.number},
                                                    {"deleted", latest.deleted},
                                                    {"author", latest.author},
                                                    {"comment", latest.comment},
                                                    {"time", time}});
  return error;
}

bool is_hidden_from(const identity::Caller& caller, const ImportFile& file) {
  return file.is_secret() && !can_reveal_secret(caller, file.address);
}

// Whether the config already is as in the import. Always false for hidden content, because the caller could verify a
// guess of the secret.
bool leaves_unchanged(const identity::Caller& caller, const ImportFile& file) {
  return file.is_unchanged() && (file.removed || !is_hidden_from(caller, file));
}

// --- migrations ---

enum class ChangedSide { source_or_none, local, both, unknown };

bool was_imported(const encryption::Keyring* keyring, const state::ImportedRelease& last, const std::string& content) {
  return sha256_hex(content) == last.sha256 ||
         (keyring != nullptr && sha256_hex(keyring->encrypt(last.address, content)) == last.sha256);
}

// `last`: null if the config was never migrated. A caller who may not see the content learns nothing about it.
ChangedSide changed_side(const encryption::Keyring* keyring, const RequestContext& ctx, const ImportFile& file,
                         const state::ImportedRelease* last) {
  if (!file.published || (last == nullptr && !file.exists())) return ChangedSide::source_or_none;
  const bool is_hidden = is_hidden_from(*ctx.caller, file);
  const bool has_same_content = !is_hidden && file.exists() && file.published->sha256 == sha256_hex(file.content);
  // Publishing the same content again would end the rollout of another one.
  const auto is_rollout = [](const ReleasePtr& gray) { return parse_rollout_revision(gray->gray_name).has_value(); };
  if (has_same_content && std::ranges::any_of(file.gray_contents(), is_rollout)) return ChangedSide::local;
  if (last != nullptr && last->revision == file.revision()) return ChangedSide::source_or_none;
  if (is_hidden) return ChangedSide::unknown;
  const bool has_same_form = file.exists() && file.published->format == file.format && file.has_same_declarations();
  if (has_same_content) return last == nullptr || has_same_form ? ChangedSide::source_or_none : ChangedSide::local;
  if (last == nullptr) return ChangedSide::unknown;
  if (has_same_form && was_imported(keyring, *last, reveal_content(ctx, *file.published)))
    return ChangedSide::source_or_none;
  return was_imported(keyring, *last, file.content) ? ChangedSide::local : ChangedSide::both;
}

// For a config that the source no longer has.
bool can_be_removed(const ImportFile& file, std::string_view source, const state::ImportedRelease* last) {
  return last != nullptr && is_same_migration_source(last->source, source) && last->revision == file.revision() &&
         file.gray_contents().empty();
}

// Removes the files whose configs have changed only here, and names them in `result`. Returns conflict if another
// file would overwrite a change, unless such files are skipped too.
Result<> skip_locally_changed(const encryption::Keyring* keyring, const RequestContext& ctx, const ImportParams& params,
                              const std::vector<state::ImportedRelease>& earlier, std::vector<ImportFile>& files,
                              ImportResult& result) {
  const std::size_t count = files.size();
  ImportErrors changed, foreign;
  std::erase_if(files, [&](const ImportFile& file) {
    const std::string address = file.address.to_string();
    const auto keep = [&] {
      std::erase(result.deleted_addresses, address);
      if (!file.removed || file.exists()) result.skipped_addresses.push_back(address);
      return true;
    };
    const auto conflict = [&](ImportErrors& kind, const Error& error) {
      if (params.skip_conflicts) {
        result.conflicts.push_back({.address = address, .error = error});
      } else {
        kind.add(address, error);
      }
      return params.skip_conflicts;
    };
    const auto it = std::ranges::lower_bound(earlier, address, {}, &state::ImportedRelease::address);
    const state::ImportedRelease* const last = it != earlier.end() && it->address == address ? &*it : nullptr;
    if (file.removed) return !can_be_removed(file, params.source, last) && keep();
    if (last != nullptr && !is_same_migration_source(last->source, params.source))
      return file.exists() &&
             conflict(foreign, errors::ImportFromOtherSource{.earlier = last->source, .source = params.source});
    const ChangedSide side = changed_side(keyring, ctx, file, last);
    if (side == ChangedSide::source_or_none) return false;
    return side == ChangedSide::local ? keep() : conflict(changed, newer_change_error(file));
  });
  TRYV(foreign.to_result<errors::ImportMixesSources>(count));
  return changed.to_result<errors::ImportOverwritesLocalChanges>(count);
}

std::set<std::string> find_sibling_sources(const identity::Caller& caller, std::string_view source,
                                           const std::vector<state::ImportedRelease>& earlier) {
  std::set<std::string> others;
  for (const state::ImportedRelease& entry : earlier) {
    if (!is_same_migration_source(entry.source, source) &&
        migration_source_product(entry.source) == migration_source_product(source) &&
        caller.has_permission(Permission::read_draft, ConfigAddress::from_parts(split_config_address(entry.address))))
      others.insert(entry.source);
  }
  return others;
}

// Counts the earlier releases as a dry run reports them. requires: validate_import_files()
Result<> add_histories(const SizeLimits& limits, const encryption::Keyring* keyring, const RequestContext& ctx,
                       const ImportParams& params, const ExportManifest& manifest, std::vector<ImportFile>& files,
                       ImportResult& result, const Deadline& deadline) {
  for (ImportFile& file : files) {
    const ManifestEntry* const listed = manifest.find(file.name);
    if (listed == nullptr || file.removed || leaves_unchanged(*ctx.caller, file)) continue;
    const HistoryImport history{params.source, file.address, *listed, file.published.get(), file.is_secret()};
    TRY(const std::uint64_t missing,
        add_imported_history(limits, keyring, *ctx.caller, history, deadline, file.history));
    const auto taken = static_cast<std::uint64_t>(file.history.history_size());
    result.imported_history_count += taken;
    result.omitted_history_count += missing - taken;
  }
  return {};
}

// --- the checks and the command ---

// Rejects an import that would overwrite changes made since the export, or replace content with a blank file. A
// migration may do the latter, since that is what the other product serves.
Result<> check_data_loss(const identity::Caller& caller, bool is_migration, const std::vector<ImportFile>& files) {
  ImportErrors newer, blank;
  for (const ImportFile& file : files) {
    if (leaves_unchanged(caller, file)) continue;
    if (file.exported_revision && *file.exported_revision != file.revision())
      newer.add(file.name, newer_change_error(file));
    if (!is_migration && !file.removed && file.exists() && is_blank_text(file.content) &&
        !has_blank_content(*file.published)) {
      const ReleaseNumber release_number = file.published->number;
      if (is_hidden_from(caller, file)) {
        blank.add(file.name, errors::ImportBlankReplacesHidden{.version = release_number});
      } else {
        blank.add(file.name, errors::ImportBlankReplacesSize{.version = release_number,
                                                             .size = format_byte_size(file.published->content.size())});
      }
    }
  }
  TRYV(newer.to_result<errors::ImportChangedSinceExport>(files.size()));
  return blank.to_result<errors::ImportFilesBlank>(files.size());
}

// .NET and TypeScript use JSON with comments, which is not valid JSON. New configs of this type become text; existing
// JSON configs do not change their format.
void treat_jsonc_as_text(std::vector<ImportFile>& files, const ExportManifest& manifest,
                         std::vector<std::string>& keys) {
  for (ImportFile& file : files) {
    if (file.removed || file.format != ConfigFormat::json || file.exists() || manifest.find(file.name) != nullptr ||
        !is_json_with_comments(file.content)) {
      continue;
    }
    file.format = ConfigFormat::text;
    keys.push_back(file.address.to_string());
  }
}

// Published content is not checked against schemas that were saved later, so that they do not block the import of a
// whole directory. If the config changes before the commit, the state rejects the unchecked content.
ContentPolicy import_file_policy(const ImportFile& file, const identity::Caller& caller) {
  ContentPolicy policy = file.policy;
  if (!policy.schemas.empty() && !is_hidden_from(caller, file) && file.exists() &&
      file.published->format == file.format && file.published->sha256 == sha256_hex(file.content)) {
    policy.schemas.clear();
    policy.all_schemas = nullptr;
  }
  return policy;
}

Result<> validate_import_files(const SizeLimits& limits, const encryption::Keyring* keyring, const RequestContext& ctx,
                               bool force, std::vector<ImportFile>& files, ImportErrors& file_errors,
                               const Deadline& deadline) {
  for (ImportFile& file : files) {
    if (deadline.is_expired()) {
      return fail(errors::ImportCheckTimeout{});
    }
    if (file.removed || file.address.name.empty()) continue;  // already reported as an error
    if (auto fits = validate_content_size(limits, file.content, file.address.name); !fits) {
      file_errors.add(file.name, fits.error());
    } else if (auto not_masked = check_not_masked(file.content, file.address.name); file.is_secret() && !not_masked) {
      file_errors.add(file.name, not_masked.error());
    } else if (auto check_result = check_content(import_file_policy(file, *ctx.caller), file.format, file.content,
                                                 file.address.name, deadline);
               !check_result) {
      TRYV(check_deadline(deadline));
      file_errors.add(file.name, check_result.error());
    } else if (auto encrypted = preserve_encrypted_values(keyring, ctx, file.published, file.address, file.format,
                                                          file.content, to_plaintext_policy(force), deadline);
               !encrypted) {
      TRYV(check_deadline(deadline));
      file_errors.add(file.name, encrypted.error());
    } else {
      file.check_result = {.md5 = md5_hex(*encrypted),
                           .sha256 = sha256_hex(*encrypted),
                           .warnings = std::move(check_result->warnings),
                           .schema_revision = check_result->schema_revision};
      if (keyring != nullptr) file.check_result.base_revision = file.revision();
      file.content = *std::move(encrypted);
    }
  }
  return {};
}

// Scans only the first few megabytes, so that a hint cannot make a large import time out. Call validate_import_files()
// first.
void find_plain_secrets(const std::vector<ImportFile>& files, ImportResult& result) {
  std::size_t remaining_bytes = 4u << 20;
  for (const ImportFile& file : files) {
    if (file.removed || file.is_secret()) continue;
    const std::uint64_t cost = estimate_parse_cost(file.format, file.content, remaining_bytes);
    if (cost > remaining_bytes) continue;
    remaining_bytes -= cost;
    if (const auto found = find_plaintext_secrets(file.format, file.content); !found.empty())
      result.plaintext_secrets.emplace(file.address.to_string(), contract::to_plaintext_secrets(found));
  }
}

Result<std::vector<ZipEntry>> unpack(const SizeLimits& limits, std::string_view zip) {
  auto entries = read_zip(zip, limits.max_transfer_bytes);
  if (entries) return entries;
  Error error = std::move(entries).error();
  // The message may contain a file name. If that cannot be printed, the values are dropped with it.
  if (std::string sanitized = escape_unprintable(error.message); sanitized != error.message)
    error = {error.code, std::move(sanitized), std::move(error.details_json)};
  if (error.code == Code::exhausted) {
    error = std::move(error).with_advice(errors::ImportLimitAdvice{});
    error.details_json = boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_transfer_bytes}});
  }
  return fail(std::move(error));
}

// A dry run only needs the permission to edit drafts, because its result can become a change request.
Permission import_permission(const RequestContext& ctx, Permission change) {
  return ctx.dry_run ? Permission::edit_draft : change;
}

Result<> authorize_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                          const std::vector<ImportFile>& files) {
  std::set<std::string> applications;
  for (const ImportFile& file : files) {
    // A team that owns a shared config needs no permission for the application.
    const Permission needed = import_permission(ctx, Permission::publish);
    const bool is_owned = ctx.caller->has_permission(needed, file.address) &&
                          !ctx.caller->has_permission(needed, params.environment, file.address.application);
    if (!file.address.application.empty() && !is_owned) applications.insert(file.address.application);
    if (file.removed)
      TRYV(authorize(services, ctx, import_permission(ctx, Permission::remove), AuditAction::config_import,
                     file.address));
  }
  for (const std::string& application : applications) {
    TRYV(authorize(services, ctx, import_permission(ctx, Permission::publish), AuditAction::config_import,
                   import_export_address_prefix(params.environment, application), params.environment, application));
  }
  return {};
}

PublishResult preview_import(const ServiceContext& services, const identity::Caller& caller,
                             const std::vector<ImportFile>& files) {
  PublishResult change{.published = {}, .revision = services.view.revision()};
  for (const ImportFile& file : files) {
    if (file.removed) continue;
    const bool unchanged = leaves_unchanged(caller, file);
    const ReleaseNumber release_number = file.published ? file.published->number : 0;
    change.created = change.created || !file.published;
    change.published.push_back({.address = file.address.to_string(),
                                .release_number = unchanged ? release_number : release_number + 1,
                                .revision = unchanged ? file.published->revision : 0,
                                .md5 = file.check_result.md5,
                                .sha256 = file.check_result.sha256,
                                .unchanged = unchanged,
                                .format = std::string(to_string(file.format)),
                                .warnings = file.check_result.warnings});
    change.published.back().gray_releases = gray_release_names(services, change.published.back().address);
  }
  return change;
}

// Makes the commit fail with conflict if the config has changed since this check, or since the export.
void set_import_precondition(const identity::Caller& caller, const ImportFile& file, log::PublishConfigs::Item& item) {
  if (!file.exported_revision) return;
  to_proto(ExpectedRevision(leaves_unchanged(caller, file) ? file.revision() : *file.exported_revision),
           *item.mutable_expected());
}

log::Command make_import_command(const ServiceContext& services, const RequestContext& ctx, ImportParams& params,
                                 std::vector<ImportFile>& files) {
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(std::move(params.comment));
  publishing.set_action(std::string(to_string(AuditAction::config_import)));
  publishing.set_migration(params.source);
  for (ImportFile& file : files) {
    auto& item = *publishing.add_configs();
    item = std::move(file.history);
    to_proto(file.address, *item.mutable_address());
    if (!params.force) set_import_precondition(*ctx.caller, file, item);
    if (file.removed) {
      item.set_remove(true);
      continue;
    }
    item.set_format(std::string(to_string(file.format)));
    item.set_declared_type(file.declared_type);
    item.set_encrypted_data_key(file.encrypted_data_key);
    mark_same_as_published(file.published, file.check_result, item);
    set_command_warnings(file.is_secret(), file.check_result.warnings, item);
    set_command_content(services.keyring.get(), file.address, file.is_secret(), std::move(file.content),
                        std::move(file.check_result), item);
    if (file.secret) item.set_secret(true);
  }
  enable_skip_unchanged(services, ctx, publishing);
  return command;
}

// Returns true if this import is a retry that made the conflicting changes itself, so the state has its result. Any
// other request fails the dry run, because its expected revisions are outdated.
Task<bool> is_replayed_import(ServiceContext& services, const RequestContext& ctx, const log::Command& command) {
  if (ctx.idempotency_key.empty()) co_return false;
  RequestContext dry = ctx;
  dry.dry_run = true;
  co_return (co_await propose(services, dry, command)).has_value();
}

// Adds the rejection or the rollout to the preview. ctx.dry_run must be set.
Task<> preview_import_rules(ServiceContext& services, const RequestContext& ctx, ImportParams& params,
                            std::vector<ImportFile>& files, ImportResult& result) {
  for (const ImportFile& file : files) {
    const Permission needed = file.removed ? Permission::remove : Permission::publish;
    if (ctx.caller->has_permission(needed, file.address)) continue;
    const auto allowed = ctx.caller->require_permission(needed, file.address.environment, file.address.application);
    result.dry_run_rejection = allowed.error();
    co_return;
  }
  const auto outcome = co_await propose(services, ctx, make_import_command(services, ctx, params, files));
  if (!outcome) {
    result.dry_run_rejection = outcome.error();
    co_return;
  }
  result.rollout = to_rollout_status(*outcome);
  const std::set<std::string> rolling(outcome->rollout().addresses().begin(), outcome->rollout().addresses().end());
  for (PublishedConfig& item : result.published) {
    if (rolling.contains(item.address)) item.release_number = 0;
  }
}

}  // namespace

Task<Result<ImportResult>> import_configs(ServiceContext& services, const RequestContext& original_ctx,
                                          ImportParams params) {
  RequestContext ctx = original_ctx;
  if (!ctx.ci_pipeline_run && ctx.caller->kind == identity::Caller::Kind::access_key) ctx.ci_pipeline_run.emplace();
  if (ctx.ci_pipeline_run && params.force) ctx.ci_pipeline_run->force = true;
  if (params.migration) ctx.ci_pipeline_run.reset();  // it has its own comparison
  const std::string prefix = import_export_address_prefix(params.environment, params.application);
  CO_TRYV(validate_name(params.environment, "environment"));
  if (!params.application.empty()) CO_TRYV(validate_name(params.application, "application"));
  // Checked before unpacking: without the permission, nothing in the zip is read.
  const Permission needed = import_permission(ctx, Permission::publish);
  if (!ctx.caller->has_permission_anywhere(needed, params.environment, params.application))
    CO_TRYV(
        authorize(services, ctx, needed, AuditAction::config_import, prefix, params.environment, params.application));
  CO_TRYV(validate_text_field(services.limits, params.comment, "comment"));

  CO_TRY(const WorkerSlot slot,
         WorkerSlot::acquire(services.import_queue_usage, kMaxConcurrentImports, ctx.quota_owner()));
  const ImportTarget target{.environment = params.environment,
                            .application = params.application,
                            .cluster = {},
                            .shared_application = services.user_directory->auth_policy().shared_application,
                            .load_mappings = [mappings = services.mappings] { return *mappings; }};
  ImportErrors file_errors;
  ExportManifest manifest;
  ImportResult result;
  CO_TRY(
      std::vector<ImportFile> files,
      co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline&) -> Result<std::vector<ImportFile>> {
        TRY(auto entries, unpack(services.limits, params.zip));
        // A retry may pack the same files again, with other times and in another order.
        for (const ZipEntry& entry : entries) {
          ctx.request_fingerprint += keyed_hash64(services.jwt_secret + entry.name, entry.content);
          if (!services.previous_jwt_secret.empty())
            ctx.previous_request_fingerprint += keyed_hash64(services.previous_jwt_secret + entry.name, entry.content);
        }
        TRY(manifest, extract_manifest(entries));
        result.ignored_files = remove_os_metadata_files(entries, manifest);
        TRYV(convert_third_party_export(entries, manifest, target));
        return to_import_files(std::move(entries), prefix, file_errors);
      }));
  params.zip = {};
  CO_TRYV(validate_migration(params, manifest));
  if (params.migration && params.source.empty()) params.source = kUnknownMigrationSource;
  add_removed(services, prefix, manifest, files);
  if (files.empty()) co_return fail(errors::ImportWithoutFiles{});
  CO_TRYV(authorize_import(services, ctx, params, files));
  const ExportOrigin local_origin{.cluster_id = services.cluster_id, .scope = prefix.substr(0, prefix.size() - 1)};
  result.was_checked_for_conflicts = !local_origin.cluster_id.empty() && manifest.origin == local_origin;
  if (result.was_checked_for_conflicts &&
      max_manifest_revision(manifest) > services.view.revision()) {  // the export came from another node
    CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline,
                                       {.min_revision = max_manifest_revision(manifest)}));
  }
  for (ImportFile& file : files) {
    file.published = services.view.find(file.address.to_string());
    const ManifestEntry* const listed = manifest.find(file.name);
    file.secret = listed != nullptr && listed->secret;
    file.format = listed != nullptr ? listed->format
                  : file.exists()   ? file.published->format
                                    : detect_format(file.address.name, file.content);
    file.policy = make_content_policy(services, file.address, file.is_secret());
    if (migration_source_product(params.source) == "spring")
      file.policy.detected_parsers = {*lint::resolve_parser("spring-boot")};
    if (listed != nullptr) {
      file.declared_type = listed->declared_type;
      file.encrypted_data_key = listed->encrypted_data_key;
      if (listed->declared_type == kApolloNamespaceConfigType) file.policy.is_from_apollo = true;
    }
    if (file.removed) result.deleted_addresses.push_back(file.address.to_string());
    if (params.migration) file.exported_revision = file.revision();
    if (result.was_checked_for_conflicts) file.exported_revision = listed != nullptr ? listed->revision : 0;
  }
  const std::vector<PublishedConfig> masked = take_masked(files);
  // The response shows whether a file matches the secret, which counts as revealing it.
  for (const ImportFile& file : files) {
    if (!file.removed && file.exists() && file.published->is_secret)
      authorize_secret_reveal(ctx, file.published->address_text, file.published->number);
  }
  const auto add_masked = [&] { result.published.insert(result.published.end(), masked.begin(), masked.end()); };
  std::vector<state::ImportedRelease> earlier;
  if (params.migration && !params.force) {
    CO_TRY(earlier, co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
             return queries.list_imported_releases(prefix);
           }));
  }
  Result<> losses, overwrites;
  CO_TRYV(co_await run_on_worker(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
        if (params.migration && !params.force)
          overwrites = skip_locally_changed(keyring.get(), ctx, params, earlier, files, result);
        result.other_migration_sources = find_sibling_sources(*ctx.caller, params.source, earlier);
        if (!overwrites && !ctx.dry_run) return overwrites;
        treat_jsonc_as_text(files, manifest, result.imported_as_text);
        TRYV(validate_import_files(services.limits, keyring.get(), ctx, params.force, files, file_errors, deadline));
        TRYV(file_errors.to_result<errors::ImportFilesInvalid>(files.size()));
        if (!params.force) losses = check_data_loss(*ctx.caller, params.migration, files);
        find_plain_secrets(files, result);
        return add_histories(services.limits, keyring.get(), ctx, params, manifest, files, result, deadline);
      }));
  if (!losses && (ctx.dry_run || losses.error().code != Code::conflict)) co_return fail(std::move(losses).error());
  if (ctx.dry_run) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
      return check_import_export_scope_exists(queries, params.environment, "");
    }));
    static_cast<PublishResult&>(result) = preview_import(services, *ctx.caller, files);
    add_masked();
    co_await preview_import_rules(services, ctx, params, files, result);
    if (!overwrites) result.dry_run_rejection = std::move(overwrites).error();
    co_return result;
  }
  WarningsByAddress warnings;
  for (const ImportFile& file : files) {
    if (!file.check_result.warnings.empty()) warnings.emplace(file.address.to_string(), file.check_result.warnings);
  }
  log::Command command = make_import_command(services, ctx, params, files);
  if (!losses && !co_await is_replayed_import(services, ctx, command)) co_return fail(std::move(losses).error());
  CO_TRY(log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  result.omitted_history_count +=
      result.imported_history_count - std::min(result.imported_history_count, outcome.imported_releases());
  result.imported_history_count = outcome.imported_releases();
  static_cast<PublishResult&>(result) = to_publish_result(services, ctx, std::move(outcome), std::move(warnings));
  std::erase_if(result.published, [&](const PublishedConfig& item) {
    return std::ranges::find(result.deleted_addresses, item.address) != result.deleted_addresses.end();
  });
  add_masked();
  co_return result;
}

}  // namespace cc::service
