#include "cli/releases/transfer/folder_manifest.h"

#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <utility>

#include "base/crypto/crypto.h"
#include "cli/administration/credentials.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

Path full_path(const Path& folder) {
  std::error_code error;
  Path place = std::filesystem::weakly_canonical(folder, error);
  if (error) place = std::filesystem::absolute(folder, error);
  return place.has_filename() ? place : place.parent_path();
}

// The folder with the revisions of exports.
Path exports() {
  const char* given = std::getenv("XDG_STATE_HOME");
  const Path base = given != nullptr && *given != '\0' ? Path(given) : home() / ".local" / "state";
  return base / "config-center" / "exports";
}

// The file for an exported folder. Its name is computed from full_path().
Path revisions_of(const Path& folder) {
  return exports() / (sha256_hex(folder.string()).substr(0, 32) + ".json");
}

// An extended attribute with the name of the revisions file, which is kept when the folder is moved.
constexpr const char* kAttribute = "user.config-center.export";

std::string export_named_by(const Path& folder) {
  std::array<char, 64> name{};
  const ssize_t size = ::getxattr(folder.c_str(), kAttribute, name.data(), name.size());
  std::string out(name.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return out.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == std::string::npos ? out : "";
}

Result<std::string> read_revisions(const Path& folder) {
  if (const std::string name = export_named_by(folder); !name.empty())
    if (auto text = read_file(exports() / (name + ".json"))) return text;
  return read_file(revisions_of(folder));
}

// Deletes old revisions. A later export to the same folder creates them again.
void forget_old_revisions() {
  constexpr std::chrono::hours kKept(24 * 365);
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(exports(), error)) {
    const auto written = file.last_write_time(error);
    if (!error && std::filesystem::file_time_type::clock::now() - written > kKept)
      std::filesystem::remove(file.path(), error);
  }
}

// The revisions of the folder, or of a parent folder: dev/shop in an export of dev.
std::optional<ExportManifest> exported_revisions(const Path& folder) {
  Path part;
  for (Path at = full_path(folder); at.has_filename(); at = at.parent_path()) {
    if (const auto text = read_revisions(at)) {
      auto listing = read_manifest(*text);
      if (!listing) return std::nullopt;
      return part.empty() ? *std::move(listing) : manifest_of_folder(part.generic_string(), *listing);
    }
    part = part.empty() ? at.filename() : at.filename() / part;
  }
  return std::nullopt;
}

// Keeps only the information that is stored in the folder itself.
ExportManifest of_names(const ExportManifest& listing) {
  ExportManifest out;
  for (const auto& [name, listed] : listing.configs) {
    const ManifestEntry kept{.format = listed.format,
                             .secret = listed.secret,
                             .declared_type = listed.declared_type,
                             .encrypted_data_key = listed.encrypted_data_key};
    if (is_hidden(name) || kept != ManifestEntry{.format = format_of_name(name)}) out.configs.emplace(name, kept);
  }
  return out;
}

}  // namespace

Result<ExportManifest> read_folder_listing(const Path& folder) {
  ExportManifest listing;
  if (const auto text = read_file(folder / kManifestFile)) {
    TRY(listing, read_manifest(*text));
  } else if (text.error().code != Code::not_found && std::filesystem::is_directory(folder)) {
    return fail(text.error());
  }
  auto revisions = exported_revisions(folder);
  if (!revisions) return listing;
  if (listing.origin.cluster_id.empty()) listing.origin = std::move(revisions->origin);
  for (auto& [name, known] : revisions->configs) {
    const auto [at, is_new] = listing.configs.emplace(name, known);
    if (!is_new && at->second.revision == 0) {
      at->second.revision = known.revision;
      at->second.md5 = std::move(known.md5);
      at->second.proposed = std::move(known.proposed);
    }
  }
  return listing;
}

Result<> write_folder_listing(const Path& folder, const ExportManifest& listing) {
  const Path file = folder / kManifestFile;
  const ExportManifest names = of_names(listing);
  std::error_code error;
  // Replaces the manifest of an earlier export, even with an empty one.
  if (!names.empty() || std::filesystem::exists(file, error)) TRYV(write_output_file(file, write_manifest(names)));

  const Path revisions = revisions_of(full_path(folder));
  if (listing.origin.cluster_id.empty()) {
    std::filesystem::remove(revisions, error);
    return {};
  }
  auto kept = make_directories(revisions.parent_path(), 0700);
  if (kept) kept = write_file(revisions, write_manifest(listing), 0600);
  if (kept) {
    forget_old_revisions();
    const std::string name = random_id();
    std::filesystem::create_hard_link(revisions, exports() / (name + ".json"), error);
    // Does nothing if the file system has no attributes.
    if (!error) ::setxattr(folder.c_str(), kAttribute, name.data(), name.size(), 0);
  }
  if (kept) return {};
  return fail(Code::unavailable,
              translated("cannot save the revisions of this export, so an import will not detect newer changes: {}",
                         translated_error(kept.error())));
}

}  // namespace cc::cli
