#include "server/backup/backup_catalog.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

// Suffixes of the files that record a verification or a trial restore of a backup.
constexpr std::string_view kVerifiedSuffix = ".verified", kRestoredSuffix = ".restored";
constexpr std::size_t kMaxMarkerBytes = 100;
constexpr std::size_t kDownloadChunkBytes = 8u << 20;  // bytes per request of a download

std::string marker_name(std::string_view name, std::string_view suffix) {
  return fmt::format("{}{}", name, suffix);
}

// Whether the error concerns only this file. Then the other files are still listed.
bool is_file_error(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

// The recorded time; nothing if there is no record or it is unreadable.
Result<std::optional<Timestamp>> read_marker_time(Storage& storage, const std::vector<FileInfo>& files,
                                                  const FileInfo& file, std::string_view suffix) {
  const std::string name = marker_name(file.name, suffix);
  if (std::ranges::find(files, name, &FileInfo::name) == files.end()) return std::nullopt;
  const auto text = storage.read_range(name, 0, kMaxMarkerBytes);
  if (!text && is_file_error(text.error())) return std::nullopt;
  if (!text) return fail(text.error());
  const std::string_view line = trim(*text);
  const auto marked_bytes = parse_uint(line.substr(0, line.find(' ')), "bytes");
  const auto time = parse_timestamp(line.substr(std::min(line.find(' ') + 1, line.size())));
  return marked_bytes && time && *marked_bytes == file.size_bytes ? std::optional(*time) : std::nullopt;
}

Result<std::uint64_t> stored_file_size(const StorageFileRef& file) {
  TRY(const auto files, file.storage->list_files());
  const auto found = std::ranges::find(files, file.name, &FileInfo::name);
  if (found == files.end()) return fail(errors::BackupFileNotFound{.file = file.location()});
  return found->size_bytes;
}

// Records the size of the verified file and the time. The size shows whether the file was replaced since.
Result<> write_marker(const StorageFileRef& file, std::string_view suffix, Timestamp now) {
  TRY(const std::uint64_t bytes, stored_file_size(file));
  return file.storage->put_text(marker_name(file.name, suffix), fmt::format("{} {}\n", bytes, format_timestamp(now)));
}

}  // namespace

Result<std::vector<StoredBackup>> list_backups(const std::shared_ptr<Storage>& storage, std::string_view encryption_key,
                                               Timestamp now) {
  TRY(const auto files, storage->list_files());
  std::vector<StoredBackup> backups;
  for (const FileInfo& file : files) {
    if (!file.name.ends_with(kFileExtension)) continue;
    StoredBackup entry{.file = {storage, file.name}, .size_bytes = file.size_bytes};
    if (auto manifest = read_manifest(entry.file, encryption_key)) {
      entry.manifest = *std::move(manifest);
    } else if (is_file_error(manifest.error())) {
      entry.is_incompatible = manifest.error().code == Code::invalid_argument;
      entry.read_error = std::move(manifest).error().message;
    } else {
      return fail(std::move(manifest).error());
    }
    TRY(entry.verified_at, read_marker_time(*storage, files, file, kVerifiedSuffix));
    TRY(entry.restore_tested_at, read_marker_time(*storage, files, file, kRestoredSuffix));
    backups.push_back(std::move(entry));
  }
  std::ranges::sort(backups, std::greater{}, [now](const StoredBackup& entry) {
    if (!entry.manifest) return std::tuple(false, Revision{0}, false, Timestamp::min(), entry.file.name);
    const Timestamp time = entry.manifest->created_at;
    return std::tuple(true, entry.manifest->state_summary.position.revision, time <= now, time, entry.file.name);
  });
  return backups;
}

bool is_in_timeline_history(const state::Timeline& timeline, const Manifest& manifest) {
  const state::Timeline& backup_timeline = manifest.state_summary.timeline;
  // A timeline without an id has no changes: its backup stands for the one that was restored.
  const bool is_unchanged = backup_timeline.id.empty() && !backup_timeline.ancestors.empty();
  const std::string& id = is_unchanged ? backup_timeline.ancestors.back().id : backup_timeline.id;
  const Timestamp time = is_unchanged ? backup_timeline.ancestors.back().ended_at : manifest.created_at;
  return id == timeline.id || std::ranges::any_of(timeline.ancestors, [&](const auto& entry) {
           return entry.id == id && time <= entry.ended_at;
         });
}

const StoredBackup* find_latest_backup(const std::vector<StoredBackup>& backups) {
  const auto latest = std::ranges::find_if(backups, [&](const StoredBackup& candidate) {
    return candidate.manifest && std::ranges::all_of(backups, [&](const StoredBackup& entry) {
             return !entry.manifest ||
                    is_in_timeline_history(candidate.manifest->state_summary.timeline, *entry.manifest);
           });
  });
  return latest == backups.end() ? nullptr : &*latest;
}

void filter_by_timeline(std::vector<StoredBackup>& backups, const state::Timeline& timeline) {
  std::erase_if(backups, [&](const StoredBackup& entry) {
    if (!entry.manifest) return false;
    const state::Timeline& backup_timeline = entry.manifest->state_summary.timeline;
    if (!backup_timeline.id.empty()) return backup_timeline.id != timeline.id;
    // It was made between a restore and the start of the nodes.
    return backup_timeline.ancestors.size() != timeline.ancestors.size() ||
           !is_in_timeline_history(timeline, *entry.manifest);
  });
}

Result<> mark_verified(const StorageFileRef& file, Timestamp now) {
  return write_marker(file, kVerifiedSuffix, now);
}

Result<> mark_restore_tested(const StorageFileRef& file, Timestamp now) {
  TRYV(mark_verified(file, now));
  return write_marker(file, kRestoredSuffix, now);
}

Result<std::uint64_t> download_backup(const StorageFileRef& file, const Path& destination,
                                      const ProgressCallback& on_progress) {
  TRY(const std::uint64_t bytes, stored_file_size(file));
  TRY(FileWriter out, FileWriter::create(destination, 0600));
  std::uint64_t done = 0;
  while (done < bytes) {
    TRY(const std::string chunk, file.storage->read_range(file.name, done, kDownloadChunkBytes));
    if (chunk.empty()) return fail(errors::BackupReplaced{.backup = file.location()});
    TRYV(out.write(chunk));
    done += chunk.size();
    if (on_progress) on_progress(done, bytes);
  }
  TRYV(out.finish());
  return done;
}

std::vector<StoredBackup> select_expired_backups(const std::vector<StoredBackup>& backups,
                                                 const RetentionPolicy& retention,
                                                 const RevisionAgeFn& get_revision_age) {
  std::vector<StoredBackup> out;
  std::size_t verified_count = 0;
  bool have_old = false;
  bool lacks_history = true;  // each backup that is kept so far has failed to read the archive
  for (const StoredBackup& entry : backups) {
    if (!entry.manifest) {
      if (verified_count > 0 && !entry.is_incompatible) out.push_back(entry);
      continue;
    }
    const bool old = get_revision_age(entry.manifest->state_summary.position.revision) >= retention.max_age;
    const auto& history = entry.manifest->archive;
    const bool keep = verified_count == 0 || (verified_count < retention.max_backups && !(old && have_old)) ||
                      (lacks_history && history && history->has_dump());
    if (!keep) out.push_back(entry);
    if (!keep || !entry.is_verified()) continue;
    ++verified_count;
    have_old = have_old || old;
    lacks_history = lacks_history && history && !history->position_read_error.empty();
  }
  return out;
}

Result<> remove_backup(const StoredBackup& backup) {
  // The verification records go last; if that fails, remove_orphaned_files() deletes them later. The reverse order
  // could leave an unverified backup.
  const auto& [storage, name] = backup.file;
  TRYV(storage->remove(name));
  TRYV(storage->remove(marker_name(name, kVerifiedSuffix)));
  if (backup.restore_tested_at) TRYV(storage->remove(marker_name(name, kRestoredSuffix)));
  return {};
}

Result<> remove_orphaned_files(Storage& storage) {
  TRYV(storage.remove_stale_uploads());
  TRY(const auto files, storage.list_files());
  for (const FileInfo& marker : files) {
    for (const std::string_view suffix : {kVerifiedSuffix, kRestoredSuffix}) {
      if (!marker.name.ends_with(suffix)) continue;
      const std::string_view backup_name = std::string_view(marker.name).substr(0, marker.name.size() - suffix.size());
      if (!backup_name.ends_with(kFileExtension) ||
          std::ranges::find(files, backup_name, &FileInfo::name) != files.end())
        continue;
      TRYV(storage.remove(marker.name));
    }
  }
  return {};
}

}  // namespace cc::backup
