#include "server/service/transfer/migration_plan.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/migration.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/transfer/migration.h"
#include "store/state/apply/source_time_mark.h"

namespace cc::service {
namespace {

enum class ChangedSide { source_or_none, local, both, unknown };

bool was_imported(const encryption::Keyring* keyring, const state::ImportedRelease& last, const std::string& content) {
  return sha256_hex(content) == last.sha256 ||
         (keyring != nullptr && sha256_hex(keyring->encrypt(last.address, content)) == last.sha256);
}

// `last`: null if the config was never migrated. A caller who may not see the content learns nothing about it.
ChangedSide changed_side(const encryption::Keyring* keyring, const RequestContext& ctx, const ImportFile& file,
                         const state::ImportedRelease* last) {
  if (!file.published || file.published->revision == 0 || (last == nullptr && !file.exists()))
    return ChangedSide::source_or_none;
  const bool is_hidden = is_hidden_from(*ctx.caller, file);
  const bool has_same_content =
      !is_hidden && file.exists() && file.published->sha256 == sha256_hex(file.content().text);
  if (last != nullptr && last->revision == file.revision()) return ChangedSide::source_or_none;
  if (is_hidden) return ChangedSide::unknown;
  const bool has_same_form = file.exists() && file.published->format == file.format() && file.has_same_declarations();
  if (has_same_content) return last == nullptr || has_same_form ? ChangedSide::source_or_none : ChangedSide::local;
  if (last == nullptr) return ChangedSide::unknown;
  if (has_same_form && was_imported(keyring, *last, reveal_content(ctx, *file.published)))
    return ChangedSide::source_or_none;
  return was_imported(keyring, *last, file.content().text) ? ChangedSide::local : ChangedSide::both;
}

// For a config that the source no longer has.
bool can_be_removed(const ImportFile& file, std::string_view source, const state::ImportedRelease* last) {
  return last != nullptr && is_same_migration_source(last->source, source) && last->revision == file.revision() &&
         (!file.published || !file.published->overlay || file.published->overlay->changes().empty());
}

// Returns when the source made the release, by its own clock, or else when it was published here.
Result<Timestamp> find_source_time(const state::Queries& queries, const Release& release) {
  const std::string name = state::source_time_mark_name(release.address_text, release.revision);
  TRY(const auto marks, queries.list_import_marks(name, {.limit = 1, .cursor = {}}));
  if (marks.items.empty() || marks.items.front().name != name) return release.published_at;
  const auto time_ms = parse_uint(marks.items.front().value, name);
  return time_ms ? Timestamp(std::chrono::milliseconds(*time_ms)) : release.published_at;
}

// Whether the source has replaced the current release, although it serves the same content again. requires: there is
// one
bool has_newer_releases(const HistoryImport& history) {
  const auto is_current = [&](const ThirdPartyRelease& release) {
    return sha256_hex(release.content) == history.current_release->sha256;
  };
  return history.manifest_entry.release.time > history.current_source_time &&
         std::ranges::any_of(history.manifest_entry.earlier_releases, is_current);
}

}  // namespace

Result<> skip_locally_changed(const encryption::Keyring* keyring, const RequestContext& ctx, const ImportParams& params,
                              const std::vector<state::ImportedRelease>& earlier, std::vector<ImportFile>& files,
                              ImportResult& result) {
  const std::size_t count = files.size();
  ImportErrors changed, foreign;
  std::set<std::string> not_deleted;
  std::erase_if(files, [&](const ImportFile& file) {
    const std::string address = file.edit.address.to_string();
    const auto keep = [&] {
      if (file.is_removal()) not_deleted.insert(address);
      if (!file.is_removal() || file.exists()) result.skipped_addresses.push_back(address);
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
    if (file.is_removal()) return !can_be_removed(file, params.source, last) && keep();
    if (last != nullptr && !is_same_migration_source(last->source, params.source))
      return file.exists() &&
             conflict(foreign,
                      errors::ImportFromOtherSource{
                          .earlier = last->source, .source = params.source, .migration = migration_name(last->source)});
    const ChangedSide side = changed_side(keyring, ctx, file, last);
    if (side == ChangedSide::source_or_none) return false;
    return side == ChangedSide::local ? keep() : conflict(changed, newer_change_error(file));
  });
  std::erase_if(result.deleted_addresses, [&](const std::string& address) { return not_deleted.contains(address); });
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

Result<> add_histories(const SizeLimits& limits, const state::Queries& queries, const identity::UserDirectory& users,
                       const encryption::Keyring* keyring, const RequestContext& ctx, const ImportParams& params,
                       const ExportManifest& manifest, std::vector<ImportFile>& files, ImportResult& result,
                       const Deadline& deadline) {
  for (ImportFile& file : files) {
    const ManifestEntry* const listed = manifest.find(file.name);
    if (listed == nullptr || file.is_removal()) continue;
    HistoryImport history{params.source, file.edit.address, *listed, file.published.get(), file.is_secret()};
    if (file.published && !listed->earlier_releases.empty()) {
      TRY(history.current_source_time, find_source_time(queries, *file.published));
    }
    const bool is_same_content = leaves_unchanged(*ctx.caller, file);
    if (is_same_content && !has_newer_releases(history)) continue;
    TRY(const std::uint64_t missing,
        add_imported_history(limits, keyring, *ctx.caller, history, deadline, file.history));
    if (is_same_content) {
      // A rollback skips the steps, so the history takes no content that has not passed them.
      const bool needs_steps =
          ctx.emergency_reason.empty() &&
          users.requires_steps(file.edit.address.environment, file.edit.address.application, file.edit.address.name);
      const bool is_complete =
          !file.history.origin().author().empty() && (missing == 0 || !file.history.history().empty());
      if (is_complete && !needs_steps) {
        file.history.set_force_release(true);
      } else {
        file.history.Clear();
      }
    }
    const auto taken = static_cast<std::uint64_t>(file.history.history_size());
    result.imported_history_count += taken;
    result.omitted_history_count += missing - taken;
  }
  return {};
}

}  // namespace cc::service
