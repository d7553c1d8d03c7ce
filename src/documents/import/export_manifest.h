// The manifest of an exported tree of files. It lists each exported config with its format, its revision, and whether
// it is secret, because the files alone do not contain that. Hidden files that it does not list are not imported.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/zip.h"
#include "model/types.h"

namespace cc {

// At the top of the tree. No config of an environment or an application can have this path: their paths include a
// directory.
constexpr std::string_view kExportManifestFileName = ".config-center.json";

constexpr std::string_view kDeletionMd5Sentinel = "deleted";

// A release in another product.
struct ThirdPartyRelease {
  std::string author{};
  Timestamp time{};  // the epoch if unknown
  std::string comment{};
  std::string content{}, encrypted_data_key{};  // only set in `earlier_releases`
  bool is_rollback = false;                     // to the latest release with this content
  bool is_deletion = false;                     // only in `earlier_releases`
  bool operator==(const ThirdPartyRelease&) const = default;
};

struct ManifestEntry {
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;
  Revision revision = 0;  // revision of the export; 0 if it is unknown or the config did not exist
  std::string md5 = {};   // MD5 of the exported content; empty if unknown
  bool removed = false;   // the file was removed, and the config must be deleted
  // MD5 of newer content that was proposed for review or saved as a draft, or kDeletionMd5Sentinel. Empty
  // if nothing was proposed.
  std::string proposed_md5 = {};
  std::string declared_type = {}, encrypted_data_key = {};  // as in ReleaseInfo
  // Only in a migration: the release that has the content of the file, and those before it, oldest first.
  ThirdPartyRelease release = {};
  std::vector<ThirdPartyRelease> earlier_releases = {};
  bool operator==(const ManifestEntry&) const = default;
};

// The origin of the revisions. They are only valid for that cluster and scope.
struct ExportOrigin {
  std::string cluster_id;  // id of the cluster; empty if the manifest has no revisions
  std::string scope;       // "dev", "dev/shop" or "dev/shop/default": the exported part
  bool operator==(const ExportOrigin&) const = default;
};

struct ExportManifest {
  ExportOrigin origin;
  std::map<std::string, ManifestEntry, std::less<>> configs;  // by name in the tree
  bool empty() const { return configs.empty() && origin.cluster_id.empty(); }
  const ManifestEntry* find(std::string_view name) const;
  bool operator==(const ExportManifest&) const = default;
};

// Whether a segment of the name begins with a dot.
bool is_hidden_path(std::string_view path);
// Whether it is a file of an operating system: .DS_Store, __MACOSX/…, ._name, Thumbs.db, desktop.ini.
bool is_os_metadata_file(std::string_view name);
// Removes these files from a tree, except the ones in the manifest, and returns their names.
std::vector<std::string> remove_os_metadata_files(std::vector<ZipEntry>& files, const ExportManifest& manifest);

// prefix_manifest_paths() returns the manifest for a larger tree that contains this tree in `directory`.
// make_subdirectory_manifest() returns the manifest for the part of a tree in `directory`. Both adapt the scope of the
// origin.
ExportManifest prefix_manifest_paths(std::string_view directory, ExportManifest manifest);
ExportManifest make_subdirectory_manifest(std::string_view directory, const ExportManifest& manifest);

// Returns JSON such as:
//   {"from": {"cluster_id": "…", "place": "dev/shop"},
//    "configs": {"default/.env": "text",
//                "default/a.json": {"format": "json", "secret": true, "revision": 7, "md5": "…"}}}
std::string serialize_manifest(const ExportManifest& manifest);
// Fails with invalid_argument, naming the file, if the text is not a manifest.
Result<ExportManifest> parse_manifest(std::string_view text);

// Removes the manifest from a tree and returns it; empty if there is none.
Result<ExportManifest> extract_manifest(std::vector<ZipEntry>& files);

}  // namespace cc
