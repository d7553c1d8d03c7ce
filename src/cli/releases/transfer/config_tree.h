// Reads and writes trees of configs, as a directory or a zip, for export and import.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "documents/import/third_party_export.h"

namespace cc::cli {

struct TreeReadOptions {
  std::string include_glob;                // only files whose name matches ("*.yml"); empty: all
  bool include_hidden = false;             // also read hidden files that are not in the manifest
  bool convert_third_party_layout = true;  // rename the files of other products' exports
};

struct ConfigTree {
  std::vector<ZipEntry> entries;  // by name
  ExportManifest manifest;        // the manifest in the directory
  // Skipped files, as text: "hidden: .git/, default/.a.swp".
  std::vector<std::string> skip_messages;
  std::string source_product = {};  // "Nacos" or "Apollo"; empty for our own export format
  // Names that exist in the directory but were not read, such as links to files outside of it. They can be directories.
  std::vector<std::string> unread_paths = {};
};

// Reads all regular files below `directory`. Follows links that stay below it. Returns not_found if the directory does
// not exist. Names use composed letters (NFC) on all file systems.
Result<ConfigTree> read_directory_tree(const Path& directory, const TreeReadOptions& options,
                                       const ImportTarget& target);
// Like read_directory_tree(), but reads the bytes of a zip file.
Result<ConfigTree> read_zip_tree(std::string_view zip, const TreeReadOptions& options, const ImportTarget& target);

// Returns true if the file stands for a secret config, and has only its mask.
bool is_masked_file(const ConfigTree& tree, const ZipEntry& file);
// Replaces the contents of the secret configs with the mask.
void mask_secret_files(ConfigTree& tree);
// Tells the user which files of an export have only the mask, and returns their names. `reveals`: --reveal was given.
std::vector<std::string> report_masked_files(const ConfigTree& tree, bool reveals);

// Creates directories and files, with secrets closed to others, and replaces existing files. Files of an earlier
// export are deleted if their config no longer exists and they were not edited; other files are unchanged. Returns
// invalid_argument, before anything is written, if one name is the directory of another.
Result<> write_directory_tree(const Path& directory, const ConfigTree& tree);
// Files that writing the tree would replace, but that were edited since an earlier export.
std::vector<std::string> find_modified_files(const Path& directory, const ConfigTree& tree);
// Returns the entries of an exported zip that were edited since the export.
std::vector<std::string> find_modified_zip_entries(std::string_view zip);
// Writes to a directory, to a file that ends in .zip, or as a zip to standard output ("-").
Result<> write_tree_to_destination(const std::string& destination, const ConfigTree& tree);

}  // namespace cc::cli
