#include "cli/releases/transfer/directory_manifest.h"

#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "base/crypto/crypto.h"
#include "cli/credential_store.h"
#include "cli/i18n.h"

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

Result<std::string> read_revisions(const Path& directory) {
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

// The revisions of the directory, or of a parent directory: dev/shop in an export of dev.
std::optional<ExportManifest> find_exported_revisions(const Path& directory) {
  Path part;
  for (Path ancestor = canonical_directory(directory); ancestor.has_filename(); ancestor = ancestor.parent_path()) {
    if (const auto text = read_revisions(ancestor)) {
      auto manifest = parse_manifest(*text);
      if (!manifest) return std::nullopt;
      return part.empty() ? *std::move(manifest) : make_subdirectory_manifest(part.generic_string(), *manifest);
    }
    part = part.empty() ? ancestor.filename() : ancestor.filename() / part;
  }
  return std::nullopt;
}

// Keeps only the information that is stored in the directory itself.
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

}  // namespace

Result<ExportManifest> read_directory_manifest(const Path& directory) {
  ExportManifest manifest;
  if (const auto text = read_file(directory / kExportManifestFileName)) {
    TRY(manifest, parse_manifest(*text));
  } else if (text.error().code != Code::not_found && std::filesystem::is_directory(directory)) {
    return fail(text.error());
  }
  auto revisions = find_exported_revisions(directory);
  if (!revisions) return manifest;
  if (manifest.origin.cluster_id.empty()) manifest.origin = std::move(revisions->origin);
  for (auto& [name, known] : revisions->configs) {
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
  const ExportManifest portable = portable_manifest(manifest);
  std::error_code error;
  // Replaces the manifest of an earlier export, even with an empty one.
  if (!portable.empty() || std::filesystem::exists(file, error))
    TRYV(write_output_file(file, serialize_manifest(portable)));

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

}  // namespace cc::cli
