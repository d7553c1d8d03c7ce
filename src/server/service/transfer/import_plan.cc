#include "server/service/transfer/import_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/search/plaintext_secrets.h"
#include "model/migration.h"
#include "server/service/checks/errors.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/transfer/export_bases.h"
#include "server/service/transfer/migration_plan.h"
#include "server/service/transfer/planned_policies.h"
#include "server/service/transfer/transfer_scope.h"
#include "server/service/writes/errors.h"
#include "server/service/writes/prepare_edit.h"

namespace cc::service {
namespace {

// Adds the configs that the manifest marks as removed. Includes those already deleted, because a retry must produce the
// same request, and those that only the caller's active change creates, because that takes the change back.
void add_removed(const ServiceContext& services, const RequestContext& ctx, const std::string& prefix,
                 const ExportManifest& manifest, const std::vector<Change>& active, std::vector<ImportFile>& files,
                 ImportResult& result) {
  const std::string pipeline = pipeline_name(ctx);
  std::set<std::string_view> removed;
  for (const auto& [name, config] : manifest.configs) {
    if (config.removed) removed.insert(name);
  }
  for (const ImportFile& file : files)
    removed.erase(file.name);
  for (const auto& [name, config] : manifest.configs) {
    if (!removed.contains(name)) continue;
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
    if (is_deletion || is_own) files.push_back({.name = name, .edit = {.address = *address, .source = Removal{}}});
  }
}

// Takes out the removals of configs that are not the pipeline's. One that it has exported counts as its own. Blocks.
Result<> skip_foreign_removals(const state::Queries& queries, const identity::Caller& caller,
                               const std::string& pipeline, std::vector<ImportFile>& files, ImportResult& result) {
  std::set<std::string> foreign;
  for (const ImportFile& file : files) {
    if (!file.is_removal() || !file.exists() || file.exported_revision.value_or(0) != 0 ||
        !caller.has_permission(Permission::read, file.edit.address))
      continue;
    TRY(const std::string owner, queries.get_owning_pipeline(file.published->address_text));
    if (owner == pipeline) continue;
    foreign.insert(file.published->address_text);
    result.not_deleted.push_back(file.published->address_text);
  }
  std::erase_if(result.deleted_addresses, [&](const std::string& address) { return foreign.contains(address); });
  std::erase_if(files, [&](const ImportFile& file) {
    return file.is_removal() && foreign.contains(file.edit.address.to_string());
  });
  return {};
}

// Removes masked files from the import: their secret configs stay unchanged.
std::vector<PublishedConfig> take_masked(std::vector<ImportFile>& files) {
  std::vector<PublishedConfig> masked;
  std::erase_if(files, [&](const ImportFile& file) {
    if (file.is_removal() || !file.exists() || !file.published->is_secret || trim(file.content().text) != kSecretMask)
      return false;
    masked.push_back({.address = file.edit.address.to_string(),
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

// JSON that is stored as text reaches no merge, and `apply` of 2.0.0 has stored it so if it had a comment. Blocks.
void take_text_as_json(std::vector<ImportFile>& files, const ExportManifest& manifest) {
  for (ImportFile& file : files) {
    if (!file.is_removal() && file.format() == ConfigFormat::text && manifest.find(file.name) == nullptr &&
        format_from_extension(file.name) == ConfigFormat::json &&
        validate_syntax(ConfigFormat::json, file.content().text))
      std::get<NewContent>(file.edit.source).format = ConfigFormat::json;
  }
}

// Scans only the first few megabytes, so that a hint cannot make a large import time out.
void find_plain_secrets(const std::vector<ImportFile>& files, ImportResult& result) {
  std::size_t remaining_bytes = 4u << 20;
  for (const ImportFile& file : files) {
    if (file.is_removal() || file.is_secret()) continue;
    const PreparedEdit& edit = file.prepared;
    const std::uint64_t cost = estimate_parse_cost(edit.format, edit.content, remaining_bytes);
    if (cost > remaining_bytes) continue;
    remaining_bytes -= cost;
    if (const auto found = find_plaintext_secrets(edit.format, edit.content); !found.empty())
      result.plaintext_secrets.emplace(file.edit.address.to_string(), contract::to_plaintext_secrets(found));
  }
}

class ImportPlanner {
 public:
  // The arguments must outlive it.
  ImportPlanner(ServiceContext& services, const RequestContext& ctx, const ImportParams& params, ImportBundle& bundle,
                ImportResult& result)
      : services_(services),
        ctx_(ctx),
        params_(params),
        bundle_(bundle),
        result_(result),
        prefix_(import_export_address_prefix(params.environment, params.application)),
        pipeline_(pipeline_name(ctx)) {}

  Task<Result<ImportPlan>> plan(bool is_reader) {
    plan_.options = {.edits = {.force = params_.force, .accepts_published = true},
                     .action = AuditAction::config_import,
                     .wants_warnings = false};
    if (migration_source_product(params_.source) == "spring")
      plan_.options.edits.detected_parsers = {*lint::resolve_parser("spring-boot")};
    plan_.files = std::move(bundle_.files);
    for (const contract::PlannedApplication& application : bundle_.access.applications)
      plan_.planned_applications.insert(application.name);
    plan_.has_planned_policies = !bundle_.access.applications.empty() || !bundle_.access.schemas.empty();
    CO_TRY(plan_.active,
           co_await query_state(services_, ctx_, WorkKind::sql_query, &state::Queries::list_active_changes,
                                params_.environment, params_.application));
    if (is_reader) std::erase_if(plan_.active, [](const Change& change) { return change.state == ChangeState::open; });
    add_removed(services_, ctx_, prefix_, bundle_.manifest, plan_.active, plan_.files, result_);
    if (plan_.files.empty() && bundle_.invalid_files.empty()) co_return fail(errors::ImportWithoutFiles{});
    CO_TRYV(co_await complete_edits());
    CO_TRYV(authorize_files());
    CO_TRYV(co_await compare_with_history());
    CO_TRYV(co_await prepare_files());
    if (plan_.export_conflict) co_return std::move(plan_);
    CO_TRYV(co_await run_on_worker(
        services_, ctx_, WorkKind::parse,
        [&, keyring = services_.keyring, users = services_.user_directory](const Deadline& deadline) -> Result<> {
          find_plain_secrets(plan_.files, result_);
          if (!params_.title.empty()) return {};
          return add_histories(services_.limits, services_.queries.with_deadline(deadline), *users, keyring.get(), ctx_,
                               params_, bundle_.manifest, plan_.files, result_, deadline);
        }));
    co_return std::move(plan_);
  }

 private:
  using Unmerged = std::map<const ImportFile*, Error>;

  struct FileProblems {
    ImportErrors invalid, blank;

    Result<> to_result(std::size_t file_count) const {
      TRYV(invalid.to_result<errors::ImportFilesInvalid>(file_count));
      return blank.to_result<errors::ImportFilesBlank>(file_count);
    }
  };

  // Adds what the manifest and the published configs say about the files.
  Task<Result<>> complete_edits() {
    const ExportManifest& manifest = bundle_.manifest;
    const ExportOrigin here{.cluster_id = services_.cluster_id, .scope = prefix_.substr(0, prefix_.size() - 1)};
    result_.was_checked_for_conflicts = !here.cluster_id.empty() && manifest.origin == here;
    // The export may have come from another node.
    if (const Revision latest = max_manifest_revision(manifest);
        result_.was_checked_for_conflicts && latest > services_.view.revision())
      CO_TRYV(co_await await_consistency(services_, ctx_.session, ctx_.deadline, {.min_revision = latest}));
    for (ImportFile& file : plan_.files)
      complete_edit(file, manifest.find(file.name));
    if (!pipeline_.empty() && !result_.deleted_addresses.empty()) {
      CO_TRYV(co_await query_state(services_, ctx_, WorkKind::sql_query, [&](const state::Queries& queries) {
        return skip_foreign_removals(queries, *ctx_.caller, pipeline_, plan_.files, result_);
      }));
    }
    for (ImportFile& file : plan_.files) {
      if (params_.force) file.exported_revision.reset();
      // The commit fails if the config changes after this check. With a title, that keeps a file that seemed unchanged
      // from being published without its review.
      if (file.exported_revision || !params_.title.empty()) file.edit.expected_revision = file.revision();
    }
    co_return Result<>{};
  }

  void complete_edit(ImportFile& file, const ManifestEntry* listed) const {
    ProposedEdit& edit = file.edit;
    file.published = services_.view.find(edit.address.to_string());
    if (params_.migration) file.exported_revision = file.revision();
    if (result_.was_checked_for_conflicts) file.exported_revision = listed != nullptr ? listed->revision : 0;
    auto* const content = std::get_if<NewContent>(&edit.source);
    if (content == nullptr) return;
    // A blank file of a migration is what the other product serves.
    content->allow_empty = params_.force || params_.migration;
    content->format = file.exists() ? file.published->format : format_from_extension(edit.address.name);
    if (listed == nullptr) return;
    content->format = listed->format;
    if (listed->secret) edit.secret = true;
    edit.declared_type = listed->declared_type;
    edit.encrypted_data_key = listed->encrypted_data_key;
  }

  Result<> authorize_files() {
    // Opening changes needs only the permission to edit drafts, and so does a dry run, which may precede that.
    for (const ImportFile& file : plan_.files) {
      const bool only_proposes = !pipeline_.empty() &&
                                 !ctx_.caller->has_permission(file.permission(), file.edit.address) &&
                                 ctx_.caller->has_permission(Permission::edit_draft, file.edit.address);
      TRYV(authorize_edit(services_, ctx_, file.edit,
                          {.action = AuditAction::config_import,
                           .is_proposal = ctx_.dry_run || !params_.title.empty() || only_proposes}));
    }
    plan_.masked = take_masked(plan_.files);
    // The response shows whether a file matches the secret, which counts as revealing it.
    for (const ImportFile& file : plan_.files) {
      if (!file.is_removal() && file.exists() && file.published->is_secret)
        authorize_secret_reveal(ctx_, file.published->address_text, file.published->number);
    }
    return {};
  }

  // Takes out the files that a migration skips, and finds the bases of an export.
  Task<Result<>> compare_with_history() {
    co_return co_await run_on_worker(
        services_, ctx_, WorkKind::parse, [&, keyring = services_.keyring](const Deadline& deadline) -> Result<> {
          const state::Queries queries = services_.queries.with_deadline(deadline);
          if (params_.migration && !params_.force) {
            TRY(const auto earlier, queries.list_imported_releases(prefix_));
            result_.other_migration_sources = find_sibling_sources(*ctx_.caller, params_.source, earlier);
            Result<> compared = skip_locally_changed(keyring.get(), ctx_, params_, earlier, plan_.files, result_);
            if (!compared && !ctx_.dry_run) return compared;
            if (!compared) plan_.migration_conflict = std::move(compared).error();
          }
          if (plan_.has_planned_policies) TRYV(policies_.load(std::move(bundle_.access), plan_.files, deadline));
          take_text_as_json(plan_.files, bundle_.manifest);
          // A pipeline's files say all that its configs should have, even where a commit takes back an earlier one.
          return pipeline_.empty() ? find_export_bases(queries, *ctx_.caller, plan_.files) : Result<>();
        });
  }

  // Returns the key of a file in `problems_`: its application, or "" if its problem fails the whole import. A file
  // outside any application may have been moved there by mistake, and pruning would then delete its config.
  std::string find_affected_application(const std::string& name) const {
    if (!isolates_invalid_files(ctx_, params_)) return "";
    if (!params_.application.empty()) return params_.application;
    const std::string directory = name.substr(0, name.find('/'));
    return directory != name && validate_name(directory, "application") ? directory : "";
  }

  Task<Result<>> prepare_files() {
    for (const auto& [name, error] : bundle_.invalid_files)
      problems_[find_affected_application(name)].invalid.add(name, error);
    CO_TRY(Unmerged unmerged, co_await prepare_each_file());
    if (!problems_.empty()) {
      CO_TRYV(leave_out_invalid_applications());
      // The remaining files have moved, and their edits point into them.
      CO_TRY(unmerged, co_await prepare_each_file());
      if (!problems_.empty()) CO_TRYV(problems_.begin()->second.to_result(plan_.files.size()));
    }
    if (Result<> checked = check_export_conflicts(*ctx_.caller, plan_.files, unmerged); !checked)
      plan_.export_conflict = std::move(checked).error();
    co_return Result<>{};
  }

  // Adds to `problems_`.
  Task<Result<Unmerged>> prepare_each_file() {
    std::vector<const ProposedEdit*> edits;
    edits.reserve(plan_.files.size());
    for (const ImportFile& file : plan_.files)
      edits.push_back(&file.edit);
    std::function<void(ContentPolicy&)> adjust = [this](ContentPolicy& policy) { policies_.apply_to(policy); };
    auto results = co_await prepare_edits(services_, ctx_, edits, plan_.options.edits, std::move(adjust));
    if (!results && results.error().code == Code::timeout) co_return fail(errors::ImportCheckTimeout{});
    CO_TRYV(results);
    Unmerged unmerged;
    for (auto result = results->begin(); ImportFile& file : plan_.files) {
      Result<PreparedEdit> prepared = std::move(*result++);
      if (prepared) {
        file.prepared = *std::move(prepared);
        if (file.prepared.is_merged)
          result_.merged_bases[file.edit.address.to_string()] = file.edit.base_release.value_or(0);
      } else if (prepared.error().is<errors::EditConflict>()) {
        unmerged.emplace(&file, std::move(prepared).error());
      } else if (prepared.error().is<errors::EmptyContentReplacesVersion>()) {
        problems_[find_affected_application(file.name)].blank.add(
            file.name, errors::ImportBlankReplacesRelease{.version = file.published ? file.published->number : 0});
      } else {
        problems_[find_affected_application(file.name)].invalid.add(file.name, prepared.error());
      }
    }
    co_return unmerged;
  }

  // Takes all their edits out of the plan, including removals, and empties `problems_`.
  Result<> leave_out_invalid_applications() {
    std::map<std::string, std::size_t> counts;
    for (const ImportFile& file : plan_.files)
      ++counts[find_affected_application(file.name)];
    for (const auto& invalid : bundle_.invalid_files)
      ++counts[find_affected_application(invalid.first)];
    counts[""] = plan_.files.size() + bundle_.invalid_files.size();
    for (const auto& [application, problems] : std::exchange(problems_, {})) {
      Result<> refusal = problems.to_result(counts[application]);
      if (application.empty()) return refusal;
      plan_.invalid_applications.emplace(application, std::move(refusal).error());
    }
    std::erase_if(plan_.files, [&](const ImportFile& file) {
      return plan_.invalid_applications.contains(file.edit.address.application);
    });
    std::erase_if(result_.deleted_addresses, [&](const std::string& address) {
      return plan_.invalid_applications.contains(std::string(split_config_address(address).application));
    });
    return {};
  }

  ServiceContext& services_;
  const RequestContext& ctx_;
  const ImportParams& params_;
  ImportBundle& bundle_;
  ImportResult& result_;
  const std::string prefix_, pipeline_;
  ImportPlan plan_;
  PlannedPolicies policies_;
  std::map<std::string, FileProblems> problems_;
};

}  // namespace

bool isolates_invalid_files(const RequestContext& ctx, const ImportParams& params) {
  return !pipeline_name(ctx).empty() && !params.part;
}

Task<Result<ImportPlan>> plan_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                                     ImportBundle bundle, bool is_reader, ImportResult& result) {
  ImportPlanner planner(services, ctx, params, bundle, result);
  co_return co_await planner.plan(is_reader);
}

}  // namespace cc::service
