#include "server/backup/backup.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <optional>
#include <ranges>

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/async/check_stop.h"
#include "base/crypto/crypto.h"
#include "base/system/thread_priority.h"
#include "server/backup/corruption_error.h"
#include "server/backup/encrypted_file.h"
#include "server/backup/errors.h"
#include "server/backup/local_storage.h"
#include "server/backup/scratch_directory.h"
#include "server/backup/wrapped_key.h"
#include "store/encryption/keyring.h"
#include "store/state/sqlite/snapshot.h"

namespace cc::backup {
namespace {

constexpr const char* kManifestEntry = "manifest.json";
constexpr const char* kStateEntry = "state.db";
constexpr const char* kDumpEntry = "archive.dump";
constexpr std::int64_t kMaxManifestBytes = 64u << 10;
constexpr std::size_t kBlockBytes = 64u << 10;
constexpr const char* kCompressionLevel = "1";  // for Zstandard: a higher level takes twice as long for 10 % less

using Entry = std::unique_ptr<archive_entry, decltype(&archive_entry_free)>;

struct FileChecksum {
  std::uint64_t bytes = 0;
  std::string sha256;
};
Result<FileChecksum> compute_file_checksum(const Path& file, const std::stop_token& stop) {
  FileChecksum out;
  Sha256 hash;
  TRYV(read_file_in_chunks(
      file,
      [&](std::string_view chunk) {
        hash.update(chunk);
        out.bytes += chunk.size();
        throttle_background_work();
      },
      stop));
  out.sha256 = to_hex(hash.finish());
  return out;
}

// --- writing ---

// Writes the tar archive inside the backup file.
class TarWriter {
 public:
  TarWriter(EncryptedFileWriter& destination, Timestamp time) : writer_(destination), time_(time) {}

  Result<> open() {
    archive* const a = tar_.get();
    archive_write_set_format_pax_restricted(a);
    const bool opened =
        archive_write_add_filter_zstd(a) == ARCHIVE_OK &&
        archive_write_set_filter_option(a, "zstd", "compression-level", kCompressionLevel) == ARCHIVE_OK &&
        archive_write_set_bytes_in_last_block(a, 1) == ARCHIVE_OK &&
        archive_write_open(a, this, nullptr, &TarWriter::write_callback, nullptr) == ARCHIVE_OK;
    return opened ? Result<>{} : last_error();
  }
  Result<> add_entry(const char* name, std::uint64_t size) {
    const Entry entry(archive_entry_new(), &archive_entry_free);
    archive_entry_set_pathname(entry.get(), name);
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size));
    archive_entry_set_filetype(entry.get(), AE_IFREG);
    archive_entry_set_perm(entry.get(), 0600);
    archive_entry_set_mtime(entry.get(), std::chrono::floor<std::chrono::seconds>(time_).time_since_epoch().count(), 0);
    return archive_write_header(tar_.get(), entry.get()) == ARCHIVE_OK ? Result<>{} : last_error();
  }
  Result<> write(std::string_view bytes) {
    const auto written = archive_write_data(tar_.get(), bytes.data(), bytes.size());
    return written == static_cast<la_ssize_t>(bytes.size()) ? Result<>{} : last_error();
  }
  Result<> finish() { return archive_write_close(tar_.get()) == ARCHIVE_OK ? Result<>{} : last_error(); }

 private:
  static la_ssize_t write_callback(archive*, void* self, const void* bytes, std::size_t size) {
    auto& tar = *static_cast<TarWriter*>(self);
    tar.status_ = tar.writer_.write({static_cast<const char*>(bytes), size});
    return tar.status_ ? static_cast<la_ssize_t>(size) : -1;
  }
  Result<> last_error() {
    if (!status_) return status_;
    const char* text = archive_error_string(tar_.get());
    return fail(Code::internal, fmt::format("packing a backup: {}", text != nullptr ? text : "unknown reason"));
  }

  EncryptedFileWriter& writer_;
  Timestamp time_;
  Result<> status_;
  std::unique_ptr<archive, decltype(&archive_write_free)> tar_{archive_write_new(), &archive_write_free};
};

// The size of all entries except the manifest.
std::uint64_t payload_bytes(const Manifest& manifest) {
  return manifest.state_bytes + (manifest.archive ? manifest.archive->dump_bytes : 0);
}

// Packs the files of `scratch` that the manifest names.
Result<> pack(const Manifest& manifest, const ScratchDirectory& scratch, const Path& file,
              std::string_view encryption_key, const ProgressCallback& on_progress,
              const CreateBackupOptions& options) {
  const std::string wrapped_key = encryption_key.empty() ? "" : wrap_key(encryption_key, options.recovery_hashes);
  TRY(EncryptedFileWriter writer, EncryptedFileWriter::create(file, encryption_key, wrapped_key));
  TarWriter tar(writer, manifest.created_at);
  TRYV(tar.open());
  const std::string text = manifest.encode();
  TRYV(tar.add_entry(kManifestEntry, text.size()));
  TRYV(tar.write(text));
  std::uint64_t done = 0;
  const auto add = [&](const char* name, const Path& from, std::uint64_t bytes) -> Result<> {
    TRYV(tar.add_entry(name, bytes));
    Result<> packed;
    TRYV(read_file_in_chunks(
        from,
        [&](std::string_view chunk) {
          if (packed) packed = tar.write(chunk);
          done += chunk.size();
          if (on_progress) on_progress(done, payload_bytes(manifest));
          throttle_background_work();
        },
        options.stop));
    return packed;
  };
  TRYV(add(kStateEntry, scratch.state_file(), manifest.state_bytes));
  if (manifest.archive && manifest.archive->has_dump())
    TRYV(add(kDumpEntry, scratch.dump_file(), manifest.archive->dump_bytes));
  TRYV(tar.finish());
  return writer.finish();
}

std::string backup_file_name(const Manifest& manifest) {
  return manifest.backup_name() + std::string(kFileExtension);
}

std::unexpected<Error> file_exists_error(const std::string& location) {
  return fail(errors::BackupFileExists{.file = location});
}

// Copies the current state, and creates the dump of the archive beside it.
Result<Manifest> collect_files(const CreateBackupOptions& options, const ScratchDirectory& scratch, Timestamp now) {
  {
    TRY(const auto snapshot, state::open_snapshot(options.state_file, options.stop));
    TRYV(snapshot->write_to(scratch.state_file()));
  }
  Manifest manifest{.product_version = CC_VERSION, .created_at = now, .node_id = options.node_id};
  TRY(manifest.state_summary, state::summarize_state(scratch.state_file()));
  TRY(const FileChecksum state, compute_file_checksum(scratch.state_file(), options.stop));
  manifest.state_bytes = state.bytes;
  manifest.state_sha256 = state.sha256;
  if (!options.write_archive_dump) return manifest;
  TRY(ArchiveSummary history, options.write_archive_dump(scratch.state_file(), scratch.dump_file()));
  std::error_code absent;
  if (std::filesystem::exists(scratch.dump_file(), absent)) {
    TRY(const FileChecksum dump, compute_file_checksum(scratch.dump_file(), options.stop));
    history.dump_bytes = dump.bytes;
    history.dump_sha256 = dump.sha256;
  }
  manifest.archive = std::move(history);
  return manifest;
}

// --- reading ---

class TarReader {
 public:
  TarReader(std::string location, EncryptedFileReader from)
      : location_(std::move(location)), reader_(std::move(from)) {}

  Result<> open() {
    archive* const a = tar_.get();
    const bool opened = archive_read_support_filter_zstd(a) == ARCHIVE_OK &&
                        archive_read_support_format_tar(a) == ARCHIVE_OK &&
                        archive_read_open(a, this, nullptr, &TarReader::read_callback, nullptr) == ARCHIVE_OK;
    return opened ? Result<>{} : last_error();
  }
  // Moves to the next entry, which must have this name. Returns its size.
  Result<std::int64_t> next_entry(std::string_view name) {
    archive_entry* entry = nullptr;
    if (archive_read_next_header(tar_.get(), &entry) != ARCHIVE_OK) return fail(last_error().error());
    const char* found = archive_entry_pathname(entry);
    if (found == nullptr || found != name) {
      return corruption_error(location_, errors::CorruptionEntryMissing{.entry = name});
    }
    return archive_entry_size(entry);
  }
  // The next bytes of the entry; empty at its end.
  Result<std::string_view> read() {
    const auto count = archive_read_data(tar_.get(), buffer_.data(), buffer_.size());
    if (count < 0) return fail(last_error().error());
    return std::string_view(buffer_.data(), static_cast<std::size_t>(count));
  }
  // Reads to the end of the file, which contains the checksum of everything before.
  Result<> finish() {
    archive_entry* entry = nullptr;
    const int found = archive_read_next_header(tar_.get(), &entry);
    if (found == ARCHIVE_OK) return corruption_error(location_, errors::CorruptionExtraEntry{});
    if (found != ARCHIVE_EOF) return last_error();
    while (true) {
      TRY(const std::string_view rest, reader_.read_chunk());
      if (rest.empty()) return {};
    }
  }

 private:
  static la_ssize_t read_callback(archive* a, void* self, const void** bytes) {
    auto& tar = *static_cast<TarReader*>(self);
    auto chunk = tar.reader_.read_chunk();
    if (!chunk) {
      tar.status_ = fail(std::move(chunk).error());
      archive_set_error(a, EIO, "it is unreadable");
      return -1;
    }
    *bytes = chunk->data();
    return static_cast<la_ssize_t>(chunk->size());
  }
  Result<> last_error() {
    if (!status_) return status_;
    const char* text = archive_error_string(tar_.get());
    return text != nullptr ? corruption_error(location_, text)
                           : corruption_error(location_, errors::CorruptionUnknown{});
  }

  std::string location_;
  EncryptedFileReader reader_;
  Result<> status_;
  std::array<char, kBlockBytes> buffer_{};
  std::unique_ptr<archive, decltype(&archive_read_free)> tar_{archive_read_new(), &archive_read_free};
};

Result<std::unique_ptr<TarReader>> open_tar(const StorageFileRef& file, std::string_view encryption_key) {
  TRY(EncryptedFileReader reader, EncryptedFileReader::open(file, encryption_key));
  auto tar = std::make_unique<TarReader>(file.location(), std::move(reader));
  TRYV(tar->open());
  return tar;
}

Result<Manifest> read_manifest_entry(TarReader& tar) {
  TRY(const std::int64_t size, tar.next_entry(kManifestEntry));
  if (size < 0 || size > kMaxManifestBytes) return fail(errors::BackupManifestCorrupt{.how = errors::CorruptionSize{}});
  std::string text;
  while (true) {
    TRY(const std::string_view chunk, tar.read());
    if (chunk.empty()) break;
    text += chunk;
  }
  return Manifest::decode(text);
}

// Reads the whole file, and writes the state and the dump, if any, to the files that are not null.
Result<Manifest> read_all(const StorageFileRef& file, std::string_view encryption_key, FileWriter* state_file,
                          FileWriter* dump_file, const ProgressCallback& on_progress) {
  TRY(const auto tar, open_tar(file, encryption_key));
  TRY(Manifest manifest, read_manifest_entry(*tar));
  std::uint64_t done = 0;
  const auto read_entry = [&](const char* name, FileWriter* destination) -> Result<FileChecksum> {
    TRYV(tar->next_entry(name));
    Sha256 hash;
    FileChecksum out;
    while (true) {
      TRY(const std::string_view chunk, tar->read());
      if (chunk.empty()) break;
      hash.update(chunk);
      out.bytes += chunk.size();
      if (destination != nullptr) TRYV(destination->write(chunk));
      done += chunk.size();
      if (on_progress) on_progress(done, payload_bytes(manifest));
      throttle_background_work();
    }
    out.sha256 = to_hex(hash.finish());
    return out;
  };
  TRY(const FileChecksum state, read_entry(kStateEntry, state_file));
  if (state.bytes != manifest.state_bytes || state.sha256 != manifest.state_sha256)
    return corruption_error(file.location(), errors::CorruptionState{});
  if (const auto& history = manifest.archive; history && history->has_dump()) {
    TRY(const FileChecksum dump, read_entry(kDumpEntry, dump_file));
    if (dump.bytes != history->dump_bytes || dump.sha256 != history->dump_sha256)
      return corruption_error(file.location(), errors::CorruptionDump{});
  }
  TRYV(tar->finish());
  return manifest;
}

}  // namespace

Result<CreateBackupResult> create_backup(const CreateBackupOptions& options, const Path& destination,
                                         std::string_view encryption_key, Timestamp now,
                                         const ProgressCallback& on_progress) {
  const auto require_absent = [](const Path& file) -> Result<> {
    std::error_code absent;
    if (!std::filesystem::exists(std::filesystem::symlink_status(file, absent))) return {};
    return file_exists_error(file.string());
  };
  std::error_code error;
  const bool is_directory = std::filesystem::is_directory(destination, error);
  if (!is_directory) TRYV(require_absent(destination));
  TRY(const ScratchDirectory scratch, ScratchDirectory::create(options.scratch_dir));
  TRY(const Manifest manifest, collect_files(options, scratch, now));
  const Path file = is_directory ? destination / backup_file_name(manifest) : destination;
  TRYV(require_absent(file));
  const Path temp_file = file.string() + std::string(kTempSuffix);
  std::filesystem::remove(temp_file, error);  // left by a killed process
  TRYV(pack(manifest, scratch, temp_file, encryption_key, on_progress, options));
  const std::uint64_t bytes = std::filesystem::file_size(temp_file, error);
  if (auto moved = move_file(temp_file, file); !moved) {
    std::filesystem::remove(temp_file, error);
    return fail(std::move(moved).error());
  }
  return CreateBackupResult{.manifest = manifest, .file = make_local_file_ref(file), .size_bytes = bytes};
}

Result<CreateBackupResult> create_backup(const CreateBackupOptions& options,
                                         const std::shared_ptr<Storage>& destination, std::string_view encryption_key,
                                         Timestamp now, const ProgressCallback& on_progress,
                                         const ProgressCallback& on_upload_progress) {
  TRY(const ScratchDirectory scratch, ScratchDirectory::create(options.scratch_dir));
  TRY(const Manifest manifest, collect_files(options, scratch, now));
  const StorageFileRef file{destination, backup_file_name(manifest)};
  TRY(const auto existing, destination->list_files());
  if (std::ranges::find(existing, file.name, &FileInfo::name) != existing.end())
    return file_exists_error(file.location());
  TRYV(pack(manifest, scratch, scratch.backup_file(), encryption_key, on_progress, options));
  std::error_code error;
  const std::uint64_t bytes = std::filesystem::file_size(scratch.backup_file(), error);
  std::filesystem::remove(scratch.state_file(), error);  // frees the space before a long upload
  std::filesystem::remove(scratch.dump_file(), error);
  TRYV(destination->put_file(file.name, scratch.backup_file(), on_upload_progress));
  return CreateBackupResult{.manifest = manifest, .file = file, .size_bytes = bytes};
}

Result<Manifest> read_manifest(const StorageFileRef& file, std::string_view encryption_key) {
  TRY(const auto tar, open_tar(file, encryption_key));
  return read_manifest_entry(*tar);
}

Result<> require_archive_dump(const Manifest& manifest, const std::string& backup_name) {
  if (manifest.archive && manifest.archive->has_dump()) return {};
  return fail(errors::BackupWithoutHistory{.backup = backup_name});
}

Result<Manifest> extract_backup(const StorageFileRef& file, std::string_view encryption_key, const Path& state_file,
                                const ProgressCallback& on_progress, const Path& archive_dump_file) {
  TRY(FileWriter state, FileWriter::create(state_file, 0600));
  if (archive_dump_file.empty()) {
    TRY(Manifest manifest, read_all(file, encryption_key, &state, nullptr, on_progress));
    TRYV(state.finish());
    return manifest;
  }
  TRY(FileWriter dump_file, FileWriter::create(archive_dump_file, 0600));
  TRY(Manifest manifest, read_all(file, encryption_key, &state, &dump_file, on_progress));
  TRYV(require_archive_dump(manifest, file.location()));
  TRYV(state.finish());
  TRYV(dump_file.finish());
  return manifest;
}

Result<Manifest> extract_archive_dump(const StorageFileRef& file, std::string_view encryption_key,
                                      const Path& dump_file, const ProgressCallback& on_progress) {
  TRY(FileWriter out, FileWriter::create(dump_file, 0600));
  TRY(Manifest manifest, read_all(file, encryption_key, nullptr, &out, on_progress));
  TRYV(require_archive_dump(manifest, file.location()));
  TRYV(out.finish());
  return manifest;
}

Result<UpgradeInventory> read_upgrade_inventory(const StorageFileRef& file, std::string_view encryption_key,
                                                const Path& scratch_dir, const ProgressCallback& on_progress) {
  TRY(const ScratchDirectory temp, ScratchDirectory::create(scratch_dir));
  TRYV(extract_backup(file, encryption_key, temp.state_file(), on_progress));
  UpgradeInventory all;
  TRY(all.features, state::read_used_features_from_file(temp.state_file()));
  TRY(all.releases, state::read_configs_from_file(temp.state_file(), ""));
  TRY(const std::string wrapped, state::read_wrapped_keyring_from_file(temp.state_file()));
  if (wrapped.empty()) return all;
  all.are_secrets_decrypted = encryption::can_unwrap_keyring(wrapped, encryption_key);
  if (!all.are_secrets_decrypted) return all;
  TRY(const auto keyring, encryption::Keyring::unwrap(wrapped, std::vector{std::string(encryption_key)}));
  for (ReleasePtr& release : all.releases) {
    TRY(release, encryption::decrypt_release(&keyring, std::move(release)));
  }
  return all;
}

namespace {

// Reads all that a node reads when it starts. Fails with the names of the configs that it could not serve.
Result<> load_like_a_node(const Path& state_file, std::string_view encryption_key, const std::string& backup,
                          const std::stop_token& stop) {
  constexpr std::size_t kMaxNamedConfigs = 10;
  TRY(const auto state, state::State::open(state_file, {}, stop));
  TRYV(state->read_identity_data());
  TRYV(state->read_schemas());
  TRYV(state->read_name_mappings());
  // A backup that is not encrypted as a whole can be verified without the key, except for its secrets.
  TRY(const std::string wrapped, state->read_wrapped_keyring());
  std::optional<encryption::Keyring> keyring;
  if (!wrapped.empty() && encryption::can_unwrap_keyring(wrapped, encryption_key)) {
    TRY(keyring, encryption::Keyring::unwrap(wrapped, std::vector{std::string(encryption_key)}));
  }
  std::vector<std::string> unloadable;
  TRY(const auto reader, state->open_release_reader());
  TRYV(reader->read_all([&](Release& stored, std::string_view) {
    ReleasePtr release = std::make_shared<const Release>(std::move(stored));
    if (keyring) release = encryption::decrypt_release_or_mark(&*keyring, release);
    if (release->load_error) unloadable.push_back(release->address_text);
    throttle_background_work();
    return check_not_stopped(stop);
  }));
  if (unloadable.empty()) return {};
  return fail(errors::BackupHasUnloadableConfigs{
      .backup = backup,
      .count = unloadable.size(),
      .addresses = fmt::to_string(fmt::join(unloadable | std::views::take(kMaxNamedConfigs), ", "))});
}

}  // namespace

Result<Manifest> verify_backup(const StorageFileRef& file, std::string_view encryption_key, VerifyLevel level,
                               const Path& scratch_dir, const ProgressCallback& on_progress,
                               const ArchiveDumpVerifier& dump_verifier, const std::stop_token& stop) {
  if (level == VerifyLevel::checksums) return read_all(file, encryption_key, nullptr, nullptr, on_progress);
  TRY(const ScratchDirectory temp, ScratchDirectory::create(scratch_dir));
  TRY(const Manifest header, read_manifest(file, encryption_key));
  const bool reads_dump = dump_verifier && header.archive && header.archive->has_dump();
  TRY(Manifest manifest,
      extract_backup(file, encryption_key, temp.state_file(), on_progress, reads_dump ? temp.dump_file() : Path()));
  TRY(const state::StateSummary contents, state::verify_state(temp.state_file(), stop));
  if (!(contents == manifest.state_summary)) return corruption_error(file.location(), errors::CorruptionCounts{});
  TRYV(load_like_a_node(temp.state_file(), encryption_key, file.location(), stop));
  if (reads_dump) TRYV(dump_verifier(manifest, temp.dump_file()));
  return manifest;
}

}  // namespace cc::backup
