#include "server/backup/backup_catalog.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

// Suffixes of the files that record a verification or a trial restore of a backup.
constexpr std::string_view kVerified = ".verified", kRestored = ".restored";
constexpr std::size_t kLongestNote = 100;
constexpr std::size_t kDownloaded = 8u << 20;  // bytes per request of a download

std::string note_of(std::string_view name, std::string_view ending) {
  return fmt::format("{}{}", name, ending);
}

// Records the size of the verified file and the time. The size shows whether the file was replaced since.
std::string note(std::uint64_t bytes, Wall time) {
  return fmt::format("{} {}\n", bytes, format_time(time));
}

// Whether the error concerns only this file. Then the other files are still listed.
bool is_of_the_file(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

// The recorded time; nothing if there is no record or it is unreadable.
Result<std::optional<Wall>> noted_at(Storage& storage, const std::vector<StoredFile>& files, const StoredFile& file,
                                     std::string_view ending) {
  const std::string name = note_of(file.name, ending);
  if (std::ranges::find(files, name, &StoredFile::name) == files.end()) return std::nullopt;
  const auto text = storage.get(name, 0, kLongestNote);
  if (!text && is_of_the_file(text.error())) return std::nullopt;
  if (!text) return fail(text.error());
  const std::string_view line = trim(*text);
  const auto noted = parse_uint(line.substr(0, line.find(' ')), "bytes");
  const auto time = parse_time(line.substr(std::min(line.find(' ') + 1, line.size())));
  return noted && time && *noted == file.bytes ? std::optional(*time) : std::nullopt;
}

Result<std::uint64_t> size_of(const File& file) {
  TRY(const auto files, file.storage->list());
  const auto found = std::ranges::find(files, file.name, &StoredFile::name);
  if (found == files.end()) return fail(errors::BackupFileNotFound{.file = file.where()});
  return found->bytes;
}

}  // namespace

Result<std::vector<StoredBackup>> list(const std::shared_ptr<Storage>& storage, std::string_view key, Wall now) {
  TRY(const auto files, storage->list());
  std::vector<StoredBackup> all;
  for (const StoredFile& file : files) {
    if (!file.name.ends_with(kEnding)) continue;
    StoredBackup one{.file = {storage, file.name}, .bytes = file.bytes};
    if (auto manifest = manifest_of(one.file, key)) {
      one.manifest = *std::move(manifest);
    } else if (is_of_the_file(manifest.error())) {
      one.foreign = manifest.error().code == Code::invalid_argument;
      one.error = std::move(manifest).error().message;
    } else {
      return fail(std::move(manifest).error());
    }
    TRY(one.verified, noted_at(*storage, files, file, kVerified));
    TRY(one.restored, noted_at(*storage, files, file, kRestored));
    all.push_back(std::move(one));
  }
  std::ranges::sort(all, std::greater{}, [now](const StoredBackup& each) {
    if (!each.manifest) return std::tuple(false, Revision{0}, false, Wall::min(), each.file.name);
    const Wall time = each.manifest->time;
    return std::tuple(true, each.manifest->contents.position.revision, time <= now, time, each.file.name);
  });
  return all;
}

bool is_in_history_of(const state::Timeline& timeline, const Manifest& backup) {
  const state::Timeline& its = backup.contents.timeline;
  // A timeline without an id has no changes: its backup stands for the one that was restored.
  const bool is_unchanged = its.id.empty() && !its.earlier.empty();
  const std::string& id = is_unchanged ? its.earlier.back().id : its.id;
  const Wall time = is_unchanged ? its.earlier.back().ended : backup.time;
  return id == timeline.id ||
         std::ranges::any_of(timeline.earlier, [&](const auto& each) { return each.id == id && time <= each.ended; });
}

const StoredBackup* latest_of(const std::vector<StoredBackup>& all) {
  const auto latest = std::ranges::find_if(all, [&](const StoredBackup& candidate) {
    return candidate.manifest && std::ranges::all_of(all, [&](const StoredBackup& each) {
             return !each.manifest || is_in_history_of(candidate.manifest->contents.timeline, *each.manifest);
           });
  });
  return latest == all.end() ? nullptr : &*latest;
}

void leave_out_others(std::vector<StoredBackup>& all, const state::Timeline& own) {
  std::erase_if(all, [&](const StoredBackup& each) {
    if (!each.manifest) return false;
    const state::Timeline& its = each.manifest->contents.timeline;
    if (!its.id.empty()) return its.id != own.id;
    // It was made between a restore and the start of the nodes.
    return its.earlier.size() != own.earlier.size() || !is_in_history_of(own, *each.manifest);
  });
}

Result<> note_verified(const File& file, Wall now) {
  TRY(const std::uint64_t bytes, size_of(file));
  return file.storage->put_text(note_of(file.name, kVerified), note(bytes, now));
}

Result<> note_restored(const File& file, Wall now) {
  TRYV(note_verified(file, now));
  TRY(const std::uint64_t bytes, size_of(file));
  return file.storage->put_text(note_of(file.name, kRestored), note(bytes, now));
}

Result<std::uint64_t> download(const File& file, const Path& to, const Progress& progress) {
  TRY(const std::uint64_t bytes, size_of(file));
  TRY(NewFile out, NewFile::create(to, 0600));
  std::uint64_t done = 0;
  while (done < bytes) {
    TRY(const std::string piece, file.storage->get(file.name, done, kDownloaded));
    if (piece.empty()) return fail(errors::BackupReplaced{.backup = file.where()});
    TRYV(out.write(piece));
    done += piece.size();
    if (progress) progress(done, bytes);
  }
  TRYV(out.finish());
  return done;
}

std::vector<StoredBackup> to_remove(const std::vector<StoredBackup>& all, const Retention& retention, const Age& age) {
  std::vector<StoredBackup> out;
  std::size_t good = 0;
  bool have_old = false;
  for (const StoredBackup& each : all) {
    if (!each.manifest) {
      if (good > 0 && !each.foreign) out.push_back(each);
      continue;
    }
    const bool old = age(each.manifest->contents.position.revision) >= retention.max_age;
    const bool stays = good == 0 || (good < retention.max_backups && !(old && have_old));
    if (!stays) out.push_back(each);
    if (!stays || !each.good()) continue;
    ++good;
    have_old = have_old || old;
  }
  return out;
}

Result<> remove(const StoredBackup& backup) {
  // Deletes the records last. If that fails, tidy() deletes them later. The reverse order could leave an unverified
  // backup.
  const auto& [storage, name] = backup.file;
  TRYV(storage->remove(name));
  TRYV(storage->remove(note_of(name, kVerified)));
  if (backup.restored) TRYV(storage->remove(note_of(name, kRestored)));
  return {};
}

Result<> tidy(Storage& storage) {
  TRYV(storage.tidy());
  TRY(const auto files, storage.list());
  for (const StoredFile& note : files) {
    for (const std::string_view ending : {kVerified, kRestored}) {
      if (!note.name.ends_with(ending)) continue;
      const std::string_view of = std::string_view(note.name).substr(0, note.name.size() - ending.size());
      if (!of.ends_with(kEnding) || std::ranges::find(files, of, &StoredFile::name) != files.end()) continue;
      TRYV(storage.remove(note.name));
    }
  }
  return {};
}

}  // namespace cc::backup
