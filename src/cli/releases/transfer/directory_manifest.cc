#include "cli/releases/transfer/directory_manifest.h"

#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "base/crypto/crypto.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/credential_store.h"
#include "cli/i18n.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

Path canonical_directory(const Path& directory) {
  std::error_code error;
  Path path = std::filesystem::weakly_canonical(directory, error);
  if (error) path = std::filesystem::absolute(directory, error);
  return path.has_filename() ? path : path.parent_path();
}

// The directory with the revisions of exports.
Path export_state_dir() {
  return user_directory("XDG_STATE_HOME", ".local/state") / "exports";
}

// The file for an exported directory. Its name is computed from canonical_directory().
Path revisions_file_path(const Path& directory) {
  return export_state_dir() / (sha256_hex(directory.string()).substr(0, 32) + ".json");
}

// An extended attribute with the name of the revisions file, which is kept when the directory is moved.
constexpr const char* kExportIdXattr = "user.config-center.export";

std::string read_export_id(const Path& directory) {
  std::array<char, 64> name{};
  const ssize_t size = ::getxattr(directory.c_str(), kExportIdXattr, name.data(), name.size());
  std::string out(name.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return out.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == std::string::npos ? out : "";
}

// `directory` is canonical.
bool is_managed_in_git(const Path& directory) {
  return is_running_in_ci() || is_tracked_by_git(directory);
}

Result<std::string> read_revisions(const Path& directory) {
  if (auto text = read_file(directory / kExportManifestFileName)) {
    const bool has_revisions = !parse_manifest(*text).value_or(ExportManifest{}).origin.cluster_id.empty();
    if (has_revisions && !is_managed_in_git(directory)) return text;
  }
  if (const std::string name = read_export_id(directory); !name.empty())
    if (auto text = read_file(export_state_dir() / (name + ".json"))) return text;
  return read_file(revisions_file_path(directory));
}

// Deletes old revisions. A later export to the same directory creates them again.
void purge_old_revisions() {
  constexpr std::chrono::hours kRetention(24 * 365);
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(export_state_dir(), error)) {
    const auto written = file.last_write_time(error);
    if (!error && std::filesystem::file_time_type::clock::now() - written > kRetention)
      std::filesystem::remove(file.path(), error);
  }
}

struct Export {
  Path root;
  std::string part;  // The path of a subdirectory, or "".
  ExportManifest manifest;
};

// The directory may be a part of the export: dev/shop in an export of dev.
std::optional<Export> find_export(const Path& directory) {
  Path part;
  for (Path ancestor = canonical_directory(directory); ancestor.has_filename(); ancestor = ancestor.parent_path()) {
    if (const auto text = read_revisions(ancestor)) {
      auto manifest = parse_manifest(*text);
      if (!manifest) return std::nullopt;
      return Export{ancestor, part.generic_string(), *std::move(manifest)};
    }
    part = part.empty() ? ancestor.filename() : ancestor.filename() / part;
  }
  return std::nullopt;
}

// Leaves out the revisions, and what the names of the files show.
ExportManifest portable_manifest(const ExportManifest& manifest) {
  ExportManifest out;
  for (const auto& [name, manifest_entry] : manifest.configs) {
    const ManifestEntry entry{.format = manifest_entry.format,
                              .secret = manifest_entry.secret,
                              .declared_type = manifest_entry.declared_type,
                              .encrypted_data_key = manifest_entry.encrypted_data_key};
    if (is_hidden_path(name) || entry != ManifestEntry{.format = format_from_extension(name)})
      out.configs.emplace(name, entry);
  }
  return out;
}

// A checksum gives a short secret away.
bool has_secret_checksums(const ExportManifest& manifest) {
  return std::ranges::any_of(manifest.configs, [](const auto& entry) {
    const ManifestEntry& config = entry.second;
    return config.secret &&
           (!config.proposed_md5.empty() || (!config.md5.empty() && config.md5 != md5_hex(kSecretMask)));
  });
}

}  // namespace

Result<ExportManifest> read_directory_manifest(const Path& directory) {
  ExportManifest manifest;
  if (const auto text = read_file(directory / kExportManifestFileName)) {
    TRY(manifest, parse_manifest(*text));
  } else if (text.error().code != Code::not_found && std::filesystem::is_directory(directory)) {
    return fail(text.error());
  }
  if (!manifest.origin.cluster_id.empty()) {
    if (!is_managed_in_git(canonical_directory(directory))) return manifest;
    manifest = portable_manifest(manifest);
  }
  std::optional<Export> exported = find_export(directory);
  if (!exported) return manifest;
  ExportManifest revisions = exported->part.empty() ? std::move(exported->manifest)
                                                    : make_subdirectory_manifest(exported->part, exported->manifest);
  manifest.origin = std::move(revisions.origin);
  for (auto& [name, known] : revisions.configs) {
    const auto [it, is_new] = manifest.configs.emplace(name, known);
    if (!is_new && it->second.revision == 0) {
      it->second.revision = known.revision;
      it->second.md5 = std::move(known.md5);
      it->second.proposed_md5 = std::move(known.proposed_md5);
    }
  }
  return manifest;
}

Result<> write_directory_manifest(const Path& directory, const ExportManifest& manifest) {
  const Path file = directory / kExportManifestFileName;
  const ExportManifest stored =
      is_managed_in_git(canonical_directory(directory)) ? portable_manifest(manifest) : manifest;
  std::error_code error;
  // Replaces the manifest of an earlier export, even with an empty one.
  if (!stored.empty() || std::filesystem::exists(file, error))
    TRYV(write_file_or_stdout(file, serialize_manifest(stored), has_secret_checksums(stored)));

  const Path revisions = revisions_file_path(canonical_directory(directory));
  if (manifest.origin.cluster_id.empty()) {
    std::filesystem::remove(revisions, error);
    return {};
  }
  auto written = make_directories(revisions.parent_path(), 0700);
  if (written) written = write_file(revisions, serialize_manifest(manifest), 0600);
  if (written) {
    purge_old_revisions();
    const std::string name = random_id();
    std::filesystem::create_hard_link(revisions, export_state_dir() / (name + ".json"), error);
    // Does nothing if the file system has no attributes.
    if (!error) ::setxattr(directory.c_str(), kExportIdXattr, name.data(), name.size(), 0);
  }
  if (written) return {};
  return fail(Code::unavailable,
              tr("cannot save the revisions of this export, so an import will not detect newer changes: {}",
                 localize_error(written.error())));
}

Result<> update_directory_manifest(const Path& directory, const ExportManifest& manifest) {
  std::optional<Export> exported = find_export(directory);
  if (!exported || exported->part.empty()) return write_directory_manifest(directory, manifest);
  TRY(ExportManifest whole, read_directory_manifest(exported->root));
  std::erase_if(whole.configs, [&](const auto& entry) { return entry.first.starts_with(exported->part + "/"); });
  whole.configs.merge(prefix_manifest_paths(exported->part, manifest).configs);
  return write_directory_manifest(exported->root, whole);
}

}  // namespace cc::cli
