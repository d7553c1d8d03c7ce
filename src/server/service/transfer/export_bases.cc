#include "server/service/transfer/export_bases.h"

#include <algorithm>
#include <cstddef>

#include "documents/keys/flat_keys.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/interventions.h"

namespace cc::service {

Result<> find_export_bases(const state::Queries& queries, const identity::Caller& caller,
                           std::vector<ImportFile>& files) {
  constexpr std::size_t kMaxReleases = 100;
  for (ImportFile& file : files) {
    if (!file.is_outdated() || file.is_removal() || !file.exists()) continue;
    TRY(const auto page, queries.list_releases(file.edit.address, {.limit = kMaxReleases, .cursor = {}}));
    for (const ReleaseInfo& release : page.items) {
      if (release.deleted) break;
      if (release.revision == file.exported_revision) file.edit.base_release = release.number;
      if (release.revision <= file.exported_revision || is_written_by(caller, release)) break;
    }
  }
  return {};
}

Result<> check_export_conflicts(const identity::Caller& caller, const std::vector<ImportFile>& files,
                                const std::map<const ImportFile*, Error>& unmerged) {
  const bool has_edits =
      std::ranges::any_of(files, [&](const ImportFile& file) { return !leaves_unchanged(caller, file); });
  ImportErrors conflicts;
  for (const ImportFile& file : files) {
    if (!file.is_outdated()) continue;
    if (const auto failed = unmerged.find(&file); failed != unmerged.end()) {
      conflicts.add(file.name, can_flatten(file.format()) ? failed->second : newer_change_error(file));
    } else if (file.edit.base_release ? file.prepared.is_merged && !has_edits : !leaves_unchanged(caller, file)) {
      conflicts.add(file.name, newer_change_error(file));
    }
  }
  return conflicts.to_result<errors::ImportChangedSinceExport>(files.size());
}

}  // namespace cc::service
