#include "server/service/transfer/import.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "documents/formats/format.h"
#include "documents/import/export_manifest.h"
#include "documents/import/third_party_export.h"
#include "documents/search/plaintext_secrets.h"
#include "model/changes/errors.h"
#include "model/changes/gray_release.h"
#include "model/migration.h"
#include "server/service/authorization.h"
#include "server/service/changes/changes.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/transfer/import_file.h"
#include "server/service/transfer/migration.h"
#include "server/service/transfer/migration_plan.h"
#include "server/service/transfer/transfer_scope.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxDerivedTitleBytes = 190;
// For one I/O thread. Each import may hold SizeLimits::max_transfer_bytes in memory until it is committed.
constexpr unsigned kMaxConcurrentImports = 2;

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
// same request, and those that only the caller's active change creates, because that takes the change back.
void add_removed(const ServiceContext& services, const RequestContext& ctx, const std::string& prefix,
                 const ExportManifest& manifest, const std::vector<Change>& active, std::vector<ImportFile>& files,
                 ImportResult& result) {
  const std::string pipeline = pipeline_name(ctx);
  for (const auto& [name, config] : manifest.configs) {
    if (!config.removed || std::ranges::find(files, name, &ImportFile::name) != files.end()) continue;
    const auto address = ConfigAddress::parse(prefix + name);
    if (!address) continue;
    const ReleasePtr published = services.view.find(prefix + name);
    bool is_edited = false, is_own = false;
    for (const Change& change : active) {
      if (change.find_edit(*address) == nullptr) continue;
      is_edited = true;
      is_own = is_own || (pipeline.empty() ? ctx.caller->matches_actor(change.author) : change.pipeline == pipeline);
    }
    const bool is_deletion = published && (!published->deleted || (!is_edited && published->revision != 0));
    if (is_deletion) result.deleted_addresses.push_back(prefix + name);
    if (is_deletion || is_own) files.push_back({.address = *address, .name = name, .removed = true});
  }
}

// Takes out the removals of configs that are not the pipeline's. One that it has exported counts as its own. Blocks.
Result<> skip_foreign_removals(const state::Queries& queries, const identity::Caller& caller,
                               const std::string& pipeline, std::vector<ImportFile>& files, ImportResult& result) {
  std::set<ConfigAddress> foreign;
  for (const ImportFile& file : files) {
    if (!file.removed || !file.exists() || file.exported_revision.value_or(0) != 0 ||
        !caller.has_permission(Permission::read, file.address))
      continue;
    TRY(const std::string owner, queries.get_owning_pipeline(file.published->address_text));
    if (owner == pipeline) continue;
    foreign.insert(file.address);
    std::erase(result.deleted_addresses, file.published->address_text);
    result.not_deleted.push_back(file.published->address_text);
  }
  std::erase_if(files, [&](const ImportFile& file) { return foreign.contains(file.address); });
  return {};
}

// Removes masked files from the import: their secret configs stay unchanged.
std::vector<PublishedConfig> take_masked(std::vector<ImportFile>& files) {
  std::vector<PublishedConfig> masked;
  std::erase_if(files, [&](const ImportFile& file) {
    if (file.removed || !file.exists() || !file.published->is_secret || trim(file.content) != kSecretMask) return false;
    masked.push_back({.address = file.address.to_string(),
                      .release_number = file.published->number,
                      .revision = file.published->revision,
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
      if (*encrypted != file.content) file.original_content = std::exchange(file.content, *std::move(encrypted));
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

// Opening changes only needs the permission to edit drafts, and so does a dry run, which may precede that.
Permission import_permission(const RequestContext& ctx, const ImportParams& params, Permission change) {
  return ctx.dry_run || !params.title.empty() ? Permission::edit_draft : change;
}

Result<> authorize_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                          const std::vector<ImportFile>& files) {
  const Permission needed = import_permission(ctx, params, Permission::publish);
  std::set<std::string> applications;
  for (const ImportFile& file : files) {
    // A team that owns a shared config needs no permission for the application.
    const bool is_owned = ctx.caller->has_permission(needed, file.address) &&
                          !ctx.caller->has_permission(needed, params.environment, file.address.application);
    if (!file.address.application.empty() && !is_owned) applications.insert(file.address.application);
    if (file.removed)
      TRYV(authorize(services, ctx, import_permission(ctx, params, Permission::remove), AuditAction::config_import,
                     file.address));
  }
  for (const std::string& application : applications) {
    TRYV(authorize(services, ctx, needed, AuditAction::config_import,
                   import_export_address_prefix(params.environment, application), params.environment, application));
  }
  return {};
}

// `is_published`: whether it gets its release at once.
PublishedConfig preview_file(const ServiceContext& services, const identity::Caller& caller, const ImportFile& file,
                             bool is_published) {
  const bool unchanged = leaves_unchanged(caller, file);
  const ReleaseNumber latest = file.published ? file.published->number : 0;
  return {.address = file.address.to_string(),
          .release_number = unchanged      ? latest
                            : is_published ? latest + 1
                                           : 0,
          .revision = unchanged ? file.published->revision : 0,
          .md5 = file.check_result.md5,
          .sha256 = file.check_result.sha256,
          .unchanged = unchanged,
          .format = std::string(to_string(file.format)),
          .warnings = file.check_result.warnings,
          .overlays = find_overlays(services, log::Outcome(), file.address.to_string())};
}

// Whether an error concerns the state or the rules of one application, and not the input or the cluster.
bool is_application_refusal(const Error& error) {
  return (error.code == Code::conflict || error.code == Code::permission_denied) && !error.is<errors::Outdated>();
}

// Decides for each application whether its files are published, reviewed or refused, and proposes the commands. In a
// dry run, it only checks them.
class ImportRun {
 public:
  // `active`: the changes in the scope of the import. All arguments must outlive it.
  ImportRun(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
            const std::vector<ImportFile>& files, const std::vector<Change>& active, ImportResult& result)
      : services_(services),
        ctx_(ctx),
        params_(params),
        active_(active),
        result_(result),
        pipeline_(pipeline_name(ctx)) {
    for (const ImportFile& file : files) {
      files_.push_back(&file);
      applications_[file.address.application].push_back(&file);
    }
  }

  // Returns true if this is a retry that made the conflicting changes itself, so the state has its result. Any other
  // request fails the dry run, because its expected revisions are outdated.
  Task<bool> is_replay() const {
    if (ctx_.idempotency_key.empty() || !params_.title.empty()) co_return false;
    RequestContext dry = ctx_;
    dry.dry_run = true;
    co_return (co_await propose(services_, dry, make_command(files_))).has_value();
  }

  Task<Result<>> run() {
    Result<> published;
    if (params_.title.empty()) {
      published = co_await publish(ctx_, files_);
      if (!published && (params_.migration || !is_application_refusal(published.error()))) co_return published;
    }
    if (!published || !params_.title.empty()) CO_TRYV(co_await run_by_application());
    for (const Change& change : active_)
      CO_TRYV(refuse_if_failed(change.application, co_await drop_outdated_edits(change)));
    const bool has_effect = !result_.changes.empty() || !result_.superseded.empty() ||
                            std::ranges::any_of(committed_, [&](const ImportFile* file) { return differs(*file); });
    if (has_effect || refused_.empty()) co_return Result<>{};
    Error first = refused_.begin()->second;
    ImportErrors all;
    for (const auto& [application, error] : refused_)
      all.add(scope_of(application), error);
    if (refused_.size() > 1) first.details_json = all.to_details();
    co_return fail(std::move(first));
  }

  // Adds what no command has reported. A dry run also shows what the refused applications would get.
  void complete_result(bool has_failed) {
    const std::set<const ImportFile*> committed(committed_.begin(), committed_.end());
    for (const ImportFile* const file : files_) {
      const std::string& application = file->address.application;
      if (!ctx_.dry_run && refused_.contains(application) && !committed.contains(file)) {
        std::erase(result_.deleted_addresses, file->address.to_string());
      } else if (!file->removed && (ctx_.dry_run || !committed.contains(file))) {
        const auto change = std::ranges::find(result_.changes, application, &contract::ChangeStatus::application);
        const bool is_later = change != result_.changes.end();
        result_.published.push_back(preview_file(services_, *ctx_.caller, *file, !is_later));
        if (is_later && differs(*file)) result_.published.back().change = change->number;
        for (const Change& other : active_) {
          const Edit* const edit = other.find_edit(file->address);
          if (edit != nullptr && !keeps_own_content(other, *edit))
            std::erase(result_.published.back().overlays, other.number);
        }
      }
    }
    if (result_.revision == 0) result_.revision = services_.view.revision();
    if (has_failed) return;
    for (const auto& [application, error] : refused_)
      result_.refused_applications.push_back({.address = scope_of(application), .error = error});
  }

 private:
  using Files = std::vector<const ImportFile*>;
  enum class Decision : unsigned char { publish, review };

  bool differs(const ImportFile& file) const { return !leaves_unchanged(*ctx_.caller, file); }
  std::string scope_of(const std::string& application) const { return params_.environment + "/" + application; }
  bool may_publish(const ImportFile& file) const {
    return ctx_.caller->has_permission(file.permission(), file.address);
  }

  // The context for a further command of this request.
  RequestContext context_for(const std::string& part, bool dry_run = false) const {
    RequestContext ctx = ctx_;
    ctx.dry_run = ctx.dry_run || dry_run;
    ctx.idempotency_key = ctx.dry_run || ctx.idempotency_key.empty() ? "" : md5_hex(ctx.idempotency_key + "/" + part);
    return ctx;
  }

  Result<> refuse_if_failed(const std::string& application, Result<> result) {
    if (result || !is_application_refusal(result.error())) return result;
    refused_.emplace(application, std::move(result).error());
    return {};
  }

  log::Command make_command(const Files& files) const {
    log::Command command;
    log::PublishConfigs& publishing = *command.mutable_publish_configs();
    publishing.set_comment(params_.comment);
    publishing.set_action(std::string(to_string(AuditAction::config_import)));
    publishing.set_migration(params_.source);
    for (const ImportFile* const file : files) {
      auto& item = *publishing.add_configs();
      item = file->history;
      to_proto(file->address, *item.mutable_address());
      // The commit fails if the config has changed since the export, or since this check. With a title, that keeps a
      // file that seemed unchanged from being published without its review.
      if (const bool is_checked = file->exported_revision && !params_.force; is_checked || !params_.title.empty()) {
        to_proto(ExpectedRevision(is_checked && differs(*file) ? *file->exported_revision : file->revision()),
                 *item.mutable_expected());
      }
      if (file->removed) {
        item.set_remove(true);
        continue;
      }
      item.set_format(std::string(to_string(file->format)));
      item.set_declared_type(file->declared_type);
      item.set_encrypted_data_key(file->encrypted_data_key);
      mark_same_as_published(file->published, file->check_result, item);
      set_command_warnings(file->is_secret(), file->check_result.warnings, item);
      set_command_content(services_.keyring.get(), file->address, file->is_secret(), file->content, file->check_result,
                          item);
      if (file->secret) item.set_secret(true);
    }
    enable_skip_unchanged(services_, ctx_, publishing);
    return command;
  }

  Task<Result<>> publish(RequestContext ctx, const Files& files) {
    if (files.empty()) co_return Result<>{};
    CO_TRY(log::Outcome outcome, co_await propose(services_, ctx, make_command(files)));
    committed_ = files;
    if (ctx.dry_run) {
      result_.changes = to_change_statuses(outcome);
      result_.superseded.assign(outcome.superseded().begin(), outcome.superseded().end());
      co_return Result<>{};
    }
    WarningsByAddress warnings;
    std::set<std::string> removed;
    for (const ImportFile* const file : files) {
      if (file->removed) removed.insert(file->address.to_string());
      if (!file->check_result.warnings.empty())
        warnings.emplace(file->address.to_string(), file->check_result.warnings);
    }
    result_.omitted_history_count +=
        result_.imported_history_count - std::min(result_.imported_history_count, outcome.imported_releases());
    result_.imported_history_count = outcome.imported_releases();
    static_cast<PublishResult&>(result_) = to_publish_result(services_, ctx, std::move(outcome), std::move(warnings));
    std::erase_if(result_.published, [&](const PublishedConfig& item) { return removed.contains(item.address); });
    co_return Result<>{};
  }

  Task<Result<Decision>> decide(const std::string& application, const Files& files) const {
    RequestContext dry = context_for("", true);
    if (!params_.title.empty()) {
      // A pipeline that runs again must not ask for a second review of the change that it is rolling out.
      const auto is_own = [&](const Change& change) {
        return change.application == application && change.pipeline == pipeline_ && is_in_progress(change.state);
      };
      if (pipeline_.empty() || std::ranges::none_of(active_, is_own) ||
          !std::ranges::all_of(files, [&](const ImportFile* file) { return may_publish(*file); }))
        co_return Decision::review;
      const auto checked = co_await propose(services_, dry, make_command(files));
      const bool joins = checked && checked->changes_size() == 1 && checked->changes(0).number() != 0;
      co_return joins ? Decision::publish : Decision::review;
    }
    const auto checked = co_await propose(services_, dry, make_command(files));
    if (checked) co_return Decision::publish;
    if (pipeline_.empty() || params_.part) co_return fail(checked.error());
    Error cause = checked.error();
    if (cause.is<errors::PipelineUndoesChanges>()) {
      // That check comes before the policy, and is less strict for a change that people review.
      dry.ci_pipeline_run->force = true;
      if (auto forced = co_await propose(services_, dry, make_command(files)); !forced) cause = forced.error();
    }
    if (cause.is<errors::ReviewRequired>()) co_return Decision::review;
    co_return fail(checked.error());
  }

  Task<Result<>> run_by_application() {
    Files direct;
    std::vector<std::string> reviewed;
    for (const auto& [application, files] : applications_) {
      Result<Decision> decision = params_.title.empty() ? Decision::publish : Decision::review;
      if (std::ranges::any_of(files, [&](const ImportFile* file) { return differs(*file); })) {
        decision = co_await decide(application, files);
        if (decision == Decision::review) {
          const auto checked = co_await put_change(services_, context_for("", true), make_update(application));
          if (checked) reviewed.push_back(application);
          if (!checked) decision = fail(checked.error());
        }
      }
      if (!decision) {
        CO_TRYV(refuse_if_failed(application, fail(decision.error())));
        continue;
      }
      // Unchanged files tell the state that the pipeline has them, which ends its rollout of something else. If there
      // is a review, that ends it instead, so that the values which both have do not count as stopped.
      const auto superseded =
          *decision == Decision::review ? find_superseded(application) : std::vector<const Change*>();
      for (const ImportFile* const file : files) {
        if (std::ranges::any_of(superseded,
                                [&](const Change* change) { return change->find_edit(file->address) != nullptr; }))
          continue;
        if (*decision == Decision::publish || (!pipeline_.empty() && !differs(*file) && may_publish(*file) &&
                                               !(file->published && file->published->load_error)))
          direct.push_back(file);
      }
    }
    CO_TRYV(co_await publish(context_for("publish"), direct));
    for (const std::string& application : reviewed)
      CO_TRYV(refuse_if_failed(application, co_await open_for_review(application)));
    co_return Result<>{};
  }

  // --- open changes ---

  // Whether earlier runs have opened the change, and the commands of this one have not dealt with it.
  bool is_own_open_change(const Change& change) const {
    if (change.state != ChangeState::open || std::ranges::count(result_.superseded, change.number) != 0 ||
        std::ranges::count(result_.changes, change.number, &contract::ChangeStatus::number) != 0)
      return false;
    if (!pipeline_.empty()) return !params_.part && change.pipeline == pipeline_;
    return !params_.title.empty() && change.title == params_.title && ctx_.caller->matches_actor(change.author);
  }

  // Returns the edits in clusters for which this run has no files: they come from another directory.
  std::vector<contract::EditRequest> keep_other_edits(const Change& change) const {
    std::set<std::string> clusters;
    if (const auto files = applications_.find(change.application); files != applications_.end()) {
      for (const ImportFile* const file : files->second)
        clusters.insert(file->address.cluster);
    }
    std::vector<contract::EditRequest> kept;
    for (const Edit& edit : change.edits) {
      if (!clusters.contains(edit.address.cluster)) kept.push_back({.address = edit.address, .keep = true});
    }
    return kept;
  }

  bool is_own_rollout(const Change& change) const {
    return !pipeline_.empty() && change.pipeline == pipeline_ && is_in_progress(change.state) && change.is_rollout();
  }

  // Returns the rollouts of earlier runs that a review of the application's files ends at once. A stop needs no
  // approval.
  std::vector<const Change*> find_superseded(const std::string& application) const {
    const Files& files = applications_.at(application);
    const identity::Caller& caller = *ctx_.caller;
    std::vector<const Change*> found;
    for (const Change& change : active_) {
      if (change.application != application || !is_own_rollout(change)) continue;
      bool overlaps = false, is_same = true, may_stop = caller.matches_actor(change.author);
      for (const ImportFile* const file : files) {
        const Edit* const edit = change.find_edit(file->address);
        if (edit == nullptr) {
          is_same = is_same && !differs(*file);
          continue;
        }
        overlaps = true;
        may_stop = may_stop || caller.has_permission(Permission::publish, file->address);
        // Comparing with another author's secret would confirm a guess.
        is_same = is_same && edit->remove == file->removed &&
                  (file->removed || (edit->sha256 == file->check_result.sha256 && edit->format == file->format &&
                                     (!edit->masked || caller.matches_actor(edit->author))));
      }
      if (overlaps && !is_same && may_stop) found.push_back(&change);
    }
    return found;
  }

  ChangeUpdate make_update(const std::string& application) const {
    ChangeUpdate update;
    std::vector<std::string> reviewers;
    for (const Change& change : active_) {
      if (change.application != application || !is_own_open_change(change)) continue;
      update = {.number = change.number, .edits = keep_other_edits(change)};
      reviewers = change.reviewers;
    }
    for (const Change* const change : find_superseded(application))
      update.supersedes.push_back(change->number);
    const std::string_view subject = trim(std::string_view(params_.comment).substr(0, params_.comment.find('\n')));
    update.title = !params_.title.empty() ? params_.title
                   : subject.empty()      ? "Update " + application
                                          : escape_unprintable(subject, kMaxDerivedTitleBytes);
    if (!params_.comment.empty()) update.description = update.title == params_.comment ? "" : params_.comment;
    if (!params_.reviewers.empty()) {
      for (const std::string_view name : split(params_.reviewers, ',')) {
        if (std::ranges::count(reviewers, name) == 0) reviewers.emplace_back(name);
      }
      update.reviewers = std::move(reviewers);
    }
    for (const ImportFile* const file : applications_.at(application)) {
      if (!differs(*file)) continue;
      contract::EditRequest edit{.address = file->address, .remove = file->removed};
      if (!file->removed) {
        edit.content = file->original_content.value_or(file->content);
        edit.format = file->format;
        edit.allow_empty = params_.force || params_.migration;
        if (file->secret) edit.secret = true;
      }
      update.edits.push_back(std::move(edit));
    }
    std::ranges::sort(update.edits, {}, &contract::EditRequest::address);
    return update;
  }

  Task<Result<>> open_for_review(const std::string& application) {
    ChangeUpdate update = make_update(application);
    ChangeNumber number = update.number;
    const auto superseded = update.supersedes;
    if (!ctx_.dry_run) {
      CO_TRY(const ChangeResult opened,
             co_await put_change(services_, context_for("open/" + application), std::move(update)));
      number = opened.number;
    }
    result_.superseded.insert(result_.superseded.end(), superseded.begin(), superseded.end());
    result_.changes.push_back({.number = number, .environment = params_.environment, .application = application});
    co_return Result<>{};
  }

  // An open change must not publish what the files no longer have.
  Task<Result<>> drop_outdated_edits(const Change& change) {
    if (!is_own_open_change(change) || refused_.contains(change.application)) co_return Result<>{};
    ChangeUpdate update{.number = change.number, .edits = keep_other_edits(change)};
    if (update.edits.size() == change.edits.size()) co_return Result<>{};
    const RequestContext ctx = context_for("close/" + std::to_string(change.number));
    if (!update.edits.empty()) {
      CO_TRYV(co_await put_change(services_, ctx, std::move(update)));
      result_.changes.push_back(
          {.number = change.number, .environment = change.environment, .application = change.application});
      co_return Result<>{};
    }
    contract::ReviewChangeRequest close{
        .change = {.number = change.number}, .verdict = "close", .text = "nothing is left to change"};
    if (!ctx.dry_run) CO_TRYV(co_await review_change(services_, ctx, std::move(close), change.revision));
    result_.superseded.push_back(change.number);
    co_return Result<>{};
  }

  ServiceContext& services_;
  const RequestContext& ctx_;
  const ImportParams& params_;
  const std::vector<Change>& active_;
  ImportResult& result_;
  const std::string pipeline_;
  Files files_, committed_;
  std::map<std::string, Files> applications_;
  std::map<std::string, Error> refused_;  // by application
};

// A dry run is allowed with fewer permissions than the import, so it reports those that are missing.
Result<> check_may_publish(const identity::Caller& caller, const std::vector<ImportFile>& files) {
  for (const ImportFile& file : files) {
    if (!caller.has_permission(file.permission(), file.address))
      return caller.require_permission(file.permission(), file.address.environment, file.address.application);
  }
  return {};
}

}  // namespace

Task<Result<ImportResult>> import_configs(ServiceContext& services, const RequestContext& original_ctx,
                                          ImportParams params) {
  RequestContext ctx = original_ctx;
  if (!ctx.ci_pipeline_run && ctx.caller->kind == identity::Caller::Kind::access_key) ctx.ci_pipeline_run.emplace();
  if (ctx.ci_pipeline_run && params.force) ctx.ci_pipeline_run->force = true;
  if (params.migration) ctx.ci_pipeline_run.reset();  // it has its own comparison
  set_pipeline_directory(ctx, params.directory);
  const std::string prefix = import_export_address_prefix(params.environment, params.application);
  CO_TRYV(validate_name(params.environment, "environment"));
  if (!params.application.empty()) CO_TRYV(validate_name(params.application, "application"));
  // Checked before unpacking: without the permission, nothing in the zip is read.
  const Permission needed = import_permission(ctx, params, Permission::publish);
  CO_TRYV(authorize_in_any_scope(services, ctx, needed, AuditAction::config_import, params.environment,
                                 params.application, prefix));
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
  CO_TRY(const std::vector<Change> active,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_active_changes,
                              params.environment, params.application));
  add_removed(services, ctx, prefix, manifest, active, files, result);
  if (files.empty()) co_return fail(errors::ImportWithoutFiles{});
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
                                    : format_from_extension(file.address.name);
    file.policy = make_content_policy(services, file.address, file.is_secret());
    if (migration_source_product(params.source) == "spring")
      file.policy.detected_parsers = {*lint::resolve_parser("spring-boot")};
    if (listed != nullptr) {
      file.declared_type = listed->declared_type;
      file.encrypted_data_key = listed->encrypted_data_key;
      if (listed->declared_type == kApolloNamespaceConfigType) file.policy.is_from_apollo = true;
    }
    if (params.migration) file.exported_revision = file.revision();
    if (result.was_checked_for_conflicts) file.exported_revision = listed != nullptr ? listed->revision : 0;
  }
  if (const std::string pipeline = pipeline_name(ctx); !pipeline.empty() && !result.deleted_addresses.empty()) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
      return skip_foreign_removals(queries, *ctx.caller, pipeline, files, result);
    }));
  }
  CO_TRYV(authorize_import(services, ctx, params, files));
  const std::vector<PublishedConfig> masked = take_masked(files);
  // The response shows whether a file matches the secret, which counts as revealing it.
  for (const ImportFile& file : files) {
    if (!file.removed && file.exists() && file.published->is_secret)
      authorize_secret_reveal(ctx, file.published->address_text, file.published->number);
  }
  std::vector<state::ImportedRelease> earlier;
  if (params.migration && !params.force) {
    CO_TRY(earlier,
           co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_imported_releases, prefix));
  }
  Result<> losses, overwrites;
  CO_TRYV(co_await run_on_worker(
      services, ctx, WorkKind::parse,
      [&, keyring = services.keyring, users = services.user_directory](const Deadline& deadline) -> Result<> {
        if (params.migration && !params.force)
          overwrites = skip_locally_changed(keyring.get(), ctx, params, earlier, files, result);
        result.other_migration_sources = find_sibling_sources(*ctx.caller, params.source, earlier);
        if (!overwrites && !ctx.dry_run) return overwrites;
        treat_jsonc_as_text(files, manifest, result.imported_as_text);
        TRYV(validate_import_files(services.limits, keyring.get(), ctx, params.force, files, file_errors, deadline));
        TRYV(file_errors.to_result<errors::ImportFilesInvalid>(files.size()));
        if (!params.force) losses = check_data_loss(*ctx.caller, params.migration, files);
        find_plain_secrets(files, result);
        if (!params.title.empty()) return {};
        return add_histories(services.limits, services.queries.with_deadline(deadline), *users, keyring.get(), ctx,
                             params, manifest, files, result, deadline);
      }));
  if (!losses && (ctx.dry_run || losses.error().code != Code::conflict)) co_return fail(std::move(losses).error());
  WarningCollector effects;
  if (!params.migration) {
    for (const ImportFile& file : files) {
      if (file.removed) effects.add_deletion(file.address);
      if (!file.removed) effects.add_content(file.address, {file.format, file.content, file.is_secret()});
    }
    co_await effects.compare_with_published(services, ctx);
  }
  ImportRun run(services, ctx, params, files, active, result);
  if (!losses && !co_await run.is_replay()) co_return fail(std::move(losses).error());
  Result<> done;
  if (ctx.dry_run) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
      return check_import_export_scope_exists(queries, params.environment, "");
    }));
    done = overwrites && params.title.empty() ? check_may_publish(*ctx.caller, files) : overwrites;
  }
  if (done) done = co_await run.run();
  if (!done && !ctx.dry_run) co_return fail(std::move(done).error());
  run.complete_result(!done);
  for (WarningsByAddress found = effects.take_warnings(); PublishedConfig & config : result.published)
    std::ranges::move(found[config.address], std::back_inserter(config.warnings));
  if (!done) result.dry_run_rejection = std::move(done).error();
  result.published.insert(result.published.end(), masked.begin(), masked.end());
  co_return result;
}

}  // namespace cc::service
