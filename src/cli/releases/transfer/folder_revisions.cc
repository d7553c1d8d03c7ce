#include "cli/releases/transfer/folder_revisions.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/releases/transfer/folder_manifest.h"
#include "contract/cluster/nodes.h"
#include "contract/configs/releases.h"

namespace cc::cli {
namespace {

// The listing of a folder that was exported from `where`; otherwise an empty one.
Result<ExportManifest> listing_of_export(const Path& folder, std::string_view where) {
  std::error_code error;
  if (!std::filesystem::is_directory(folder, error)) return ExportManifest{};
  TRY(ExportManifest listing, read_folder_listing(folder));
  if (listing.origin.cluster_id.empty() || listing.origin.place != where) return ExportManifest{};
  return listing;
}

std::string name_in_folder(std::string_view where, const std::string& key) {
  return key.substr(where.size() + 1);
}

// What the folder is based on: the published content if `is_current`, otherwise the proposed one.
Result<> note_config(ManifestEntry& listed, const contract::ImportedConfig& config, bool is_current) {
  TRY(listed.format, parse_format(config.format));
  listed.proposed = is_current ? "" : config.md5;
  if (is_current) {
    listed.revision = config.revision;
    listed.md5 = config.md5;
  }
  return {};
}

// The release with the proposed content, or the proposed deletion, that is newer than the folder. 0: there is none.
Result<Revision> published_proposal(Session& session, const std::string& key, const ManifestEntry& listed) {
  TRY(const ConfigKey config, parse_key(key));
  TRY(const auto history, session.call(contract::kReadHistory, {.key = config, .page = {.limit = 100}}));
  for (const ReleaseInfo& release : history.items) {
    if (release.revision <= listed.revision) break;
    if (listed.proposed == (release.deleted ? std::string(kProposedDeletion) : release.md5)) return release.revision;
  }
  return 0;
}

// The revisions of the published configs by key.
Result<std::map<std::string, Revision>> current_revisions(Session& session, const std::string& place) {
  TRY(const Where where, parse_where(place));
  TRY(const auto configs, session.list(contract::kListConfigs, {where}));
  std::map<std::string, Revision> current;
  for (const contract::Config& each : configs)
    current.emplace(each.key, each.revision);
  return current;
}

}  // namespace

Result<> note_revisions(const Path& folder, std::string_view where, const contract::Imported& outcome) {
  TRY(ExportManifest listing, listing_of_export(folder, where));
  if (listing.origin.cluster_id.empty() || !outcome.compared) return {};
  for (const contract::ImportedConfig& each : outcome.published)
    TRYV(note_config(listing.configs[name_in_folder(where, each.key)], each, each.version != 0 || each.unchanged));
  for (const std::string& key : outcome.deleted)
    listing.configs.erase(name_in_folder(where, key));
  return write_folder_listing(folder, listing);
}

Result<> note_proposal(const Path& folder, std::string_view where, const contract::Imported& outcome) {
  TRY(ExportManifest listing, listing_of_export(folder, where));
  if (listing.origin.cluster_id.empty() || !outcome.compared) return {};
  for (const contract::ImportedConfig& each : outcome.published)
    TRYV(note_config(listing.configs[name_in_folder(where, each.key)], each, each.unchanged));
  for (const std::string& key : outcome.deleted) {
    const auto listed = listing.configs.find(name_in_folder(where, key));
    if (listed != listing.configs.end()) listed->second.proposed = kProposedDeletion;
  }
  return write_folder_listing(folder, listing);
}

Result<> note_drafts(const Path& folder, std::string_view where, const std::vector<NotedDraft>& drafts) {
  TRY(ExportManifest listing, listing_of_export(folder, where));
  if (listing.origin.cluster_id.empty() || drafts.empty()) return {};
  for (const NotedDraft& each : drafts) {
    ManifestEntry& listed = listing.configs[name_in_folder(where, each.key)];
    listed.format = each.format;
    listed.proposed = each.md5;
  }
  return write_folder_listing(folder, listing);
}

Result<> renew_revisions(Session& session, const Path& folder) {
  std::error_code error;
  if (!std::filesystem::is_directory(folder, error)) return {};
  TRY(ExportManifest listing, read_folder_listing(folder));
  if (std::ranges::none_of(listing.configs, [](const auto& each) { return !each.second.proposed.empty(); })) return {};
  TRY(const auto node, session.call(contract::kReadCluster));
  if (node.cluster_id != listing.origin.cluster_id) return {};
  TRY(const auto current, current_revisions(session, listing.origin.place));
  bool changed = false;
  for (auto next = listing.configs.begin(); next != listing.configs.end();) {
    const auto at = next++;
    ManifestEntry& listed = at->second;
    if (listed.proposed.empty()) continue;
    const std::string key = fmt::format("{}/{}", listing.origin.place, at->first);
    const auto now = current.find(key);
    if (listed.revision == (now == current.end() ? 0 : now->second)) continue;
    TRY(const Revision published, published_proposal(session, key, listed));
    if (published == 0) continue;
    changed = true;
    if (listed.proposed == kProposedDeletion) {
      listing.configs.erase(at);
    } else {
      listed.revision = published;
      listed.md5 = std::exchange(listed.proposed, {});
    }
  }
  return changed ? write_folder_listing(folder, listing) : Result<>();
}

}  // namespace cc::cli
