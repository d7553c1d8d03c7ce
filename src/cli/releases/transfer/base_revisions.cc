#include "cli/releases/transfer/base_revisions.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/address.h"
#include "cli/configs/git_source.h"
#include "cli/releases/transfer/directory_manifest.h"
#include "cli/releases/transfer/import_request.h"
#include "contract/cluster/nodes.h"
#include "contract/configs/releases.h"

namespace cc::cli {
namespace {

// The manifest of a directory that was exported from `scope`; otherwise an empty one.
Result<ExportManifest> load_export_manifest(const Path& directory, std::string_view scope) {
  std::error_code error;
  if (!std::filesystem::is_directory(directory, error)) return ExportManifest{};
  TRY(ExportManifest manifest, read_directory_manifest(directory));
  if (manifest.origin.cluster_id.empty() || manifest.origin.scope != scope) return ExportManifest{};
  return manifest;
}

std::string path_relative_to_scope(std::string_view scope, const std::string& address) {
  return address.substr(scope.size() + 1);
}

// What the directory is based on: the published content if `is_current`, otherwise the proposed one.
Result<> update_manifest_entry(ManifestEntry& manifest_entry, const contract::ImportedConfig& config, bool is_current) {
  TRY(manifest_entry.format, parse_format(config.format));
  manifest_entry.proposed_md5 = is_current ? "" : config.md5;
  if (is_current) {
    manifest_entry.revision = config.revision;
    manifest_entry.md5 = config.md5;
  }
  return {};
}

// The release with the proposed content, or the proposed deletion, that is newer than the directory. 0: there is none.
Result<Revision> find_published_proposal(Session& session, const std::string& address,
                                         const ManifestEntry& manifest_entry) {
  TRY(const ConfigAddress config, parse_config_address(address));
  TRY(const auto history, session.call(contract::kReadReleaseHistory, {.address = config, .page = {.limit = 100}}));
  for (const ReleaseInfo& release : history.items) {
    if (release.revision <= manifest_entry.revision) break;
    if (manifest_entry.proposed_md5 == (release.deleted ? std::string(kDeletionMd5Sentinel) : release.md5))
      return release.revision;
  }
  return 0;
}

struct ExportedFile {
  Path directory;
  std::string name;
  ExportManifest manifest;  // Of `directory`. It has a revision for `name`.
};

std::optional<ExportedFile> find_exported_file(const Path& file, const ConfigAddress& address) {
  std::error_code error;
  if (is_running_in_ci() || !std::filesystem::is_regular_file(file, error)) return std::nullopt;
  ExportedFile out{std::filesystem::absolute(file, error).parent_path(), file.filename().string(), {}};
  out.manifest = read_directory_manifest(out.directory).value_or(ExportManifest{});
  const ManifestEntry* const manifest_entry = out.manifest.find(out.name);
  if (manifest_entry == nullptr || manifest_entry->revision == 0 ||
      out.manifest.origin.scope + "/" + out.name != address.to_string())
    return std::nullopt;
  return out;
}

}  // namespace

Result<std::map<std::string, Revision>> fetch_current_revisions(Session& session, const std::string& scope) {
  TRY(const AddressFilter filter, parse_address_filter(scope));
  TRY(const auto configs, session.list_all(contract::kListConfigs, {filter}));
  std::map<std::string, Revision> current;
  for (const contract::ConfigInfo& config : configs)
    current.emplace(config.address, config.revision);
  return current;
}

Result<> record_imported_revisions(const Path& directory, std::string_view scope,
                                   const contract::ImportResponse& import_result) {
  TRY(ExportManifest manifest, load_export_manifest(directory, scope));
  if (manifest.origin.cluster_id.empty() || !import_result.was_conflict_checked) return {};
  for (const contract::ImportedConfig& config : import_result.published) {
    const std::string name = path_relative_to_scope(scope, config.address);
    if (config.base_release == 0) {
      TRYV(update_manifest_entry(manifest.configs[name], config, config.release_number != 0 || config.unchanged));
      continue;
    }
    // The file still lacks what it was merged with, so it keeps its base. But the next export may replace it.
    TRY(const std::string content, read_file(directory / name));
    manifest.configs[name].md5 = md5_hex(content);
  }
  for (const std::string& address : import_result.deleted) {
    const auto manifest_entry = manifest.configs.find(path_relative_to_scope(scope, address));
    if (manifest_entry == manifest.configs.end()) continue;
    if (is_unpublished(import_result, address)) {
      manifest_entry->second.proposed_md5 = kDeletionMd5Sentinel;
    } else {
      manifest.configs.erase(manifest_entry);
    }
  }
  return update_directory_manifest(directory, manifest);
}

Result<> record_saved_drafts(const Path& directory, std::string_view scope, const std::vector<DraftDigest>& drafts) {
  TRY(ExportManifest manifest, load_export_manifest(directory, scope));
  if (manifest.origin.cluster_id.empty() || drafts.empty()) return {};
  for (const DraftDigest& draft : drafts) {
    ManifestEntry& manifest_entry = manifest.configs[path_relative_to_scope(scope, draft.address)];
    manifest_entry.format = draft.format;
    manifest_entry.proposed_md5 = draft.md5;
  }
  return update_directory_manifest(directory, manifest);
}

Result<std::optional<Revision>> find_exported_revision(Session& session, const Path& file,
                                                       const ConfigAddress& address) {
  const std::optional<ExportedFile> exported = find_exported_file(file, address);
  if (!exported) return std::nullopt;
  TRY(const auto node, session.call(contract::kReadNodeStatus));
  if (node.cluster_id != exported->manifest.origin.cluster_id) return std::nullopt;
  return exported->manifest.find(exported->name)->revision;
}

Result<> record_published_file(const Path& file, const ConfigAddress& address, Revision revision,
                               std::string_view content) {
  std::optional<ExportedFile> exported = find_exported_file(file, address);
  if (!exported) return {};
  ManifestEntry& manifest_entry = exported->manifest.configs.at(exported->name);
  manifest_entry.revision = revision;
  manifest_entry.md5 = md5_hex(content);
  return update_directory_manifest(exported->directory, exported->manifest);
}

Result<> refresh_base_revisions(Session& session, const Path& directory) {
  std::error_code error;
  if (!std::filesystem::is_directory(directory, error)) return {};
  TRY(ExportManifest manifest, read_directory_manifest(directory));
  if (std::ranges::none_of(manifest.configs, [](const auto& entry) { return !entry.second.proposed_md5.empty(); }))
    return {};
  TRY(const auto node, session.call(contract::kReadNodeStatus));
  if (node.cluster_id != manifest.origin.cluster_id) return {};
  TRY(const auto current, fetch_current_revisions(session, manifest.origin.scope));
  bool changed = false;
  for (auto next = manifest.configs.begin(); next != manifest.configs.end();) {
    const auto it = next++;
    ManifestEntry& manifest_entry = it->second;
    if (manifest_entry.proposed_md5.empty()) continue;
    const std::string address = fmt::format("{}/{}", manifest.origin.scope, it->first);
    const auto found = current.find(address);
    if (manifest_entry.revision == (found == current.end() ? 0 : found->second)) continue;
    TRY(const Revision published, find_published_proposal(session, address, manifest_entry));
    if (published == 0) continue;
    changed = true;
    if (manifest_entry.proposed_md5 == kDeletionMd5Sentinel) {
      manifest.configs.erase(it);
    } else {
      manifest_entry.revision = published;
      manifest_entry.md5 = std::exchange(manifest_entry.proposed_md5, {});
    }
  }
  return changed ? update_directory_manifest(directory, manifest) : Result<>();
}

}  // namespace cc::cli
