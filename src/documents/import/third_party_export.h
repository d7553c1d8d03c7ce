// Converts exports of other configuration centers to the tree of files of config-center: the zips of Nacos (1 to 3)
// and of Apollo's portal.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "model/name_mappings.h"

namespace cc {

// The target of an import. The first directories of the tree provide the levels that are empty here: applications,
// clusters.
struct ImportTarget {
  std::string environment, application, cluster;
  std::string shared_application = "application";  // readable by all applications; empty if there is none
  // Returns the mappings of the cluster. Only called for configs of Nacos, because it may send a request.
  std::function<Result<NameMappings>()> load_mappings = [] { return NameMappings(); };
};

// Renames the files, removes those that only hold metadata, and records their formats in `manifest`. Returns "Nacos" or
// "Apollo", or "" for any other tree, which is left unchanged. A tree with a manifest is never changed.
// * Nacos: each config goes where clients read it (nacos_import_address.h). Fails with invalid_argument if the target
// does
//   not allow that.
// * Apollo: if there are several environments or applications, uses the one named like the target, or fails with
//   invalid_argument. Public namespaces go to the shared application if the target names no application.
Result<std::string> convert_third_party_export(std::vector<ZipEntry>& files, ExportManifest& manifest,
                                               const ImportTarget& target);

// Maps the file name of each public namespace in an Apollo export ("TEST.common.properties") to the owning application.
std::map<std::string, std::string> find_apollo_public_namespace_owners(const std::vector<ZipEntry>& files);

// Whether the tree has the metadata file of a Nacos export. If so, removes it, and lists its formats by GROUP/dataId.
bool try_extract_nacos_metadata(std::vector<ZipEntry>& files, ExportManifest& manifest);

// The format of a config whose type in Nacos is `type`. Nacos also reports `text` if the user chose no type or an
// unsupported one, such as `yml`. In that case the file name decides, if the content is valid in that format.
ConfigFormat detect_nacos_format(const std::string& type, std::string_view name, std::string_view content);
// Likewise, assuming that the content is valid.
ConfigFormat expected_nacos_format(const std::string& type, std::string_view name);
// Whether Nacos stores the content of this config encrypted.
bool is_encrypted_in_nacos(std::string_view data_id);

// Whether the file, at the top of a tree, may be a metadata file of a Nacos export.
bool is_third_party_metadata(std::string_view name);

}  // namespace cc
