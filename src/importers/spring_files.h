// Spring Cloud Config: maps the files of a configuration repository to configs, and addresses a running server.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/zip.h"
#include "documents/keys/flat_keys.h"
#include "importers/source.h"
#include "importers/source_client.h"

namespace cc::importers {

constexpr std::string_view kSpringSharedApplication = "application";  // Spring's name of the files for all applications
constexpr std::string_view kDefaultProfile = "default";

// A document is a file from which Spring's server takes keys. It serves all others only as plain files.
struct FileNameParts {
  std::string_view stem, extension;  // "shop-dev", ".yml"; both are empty for a plain file
};
// `path` may include directories.
FileNameParts split_file_name(std::string_view path);
// "application-dev.yml"; "application.yml" for an empty profile.
std::string spring_config_name(std::string_view profile, std::string_view extension);
// The inverse of spring_config_name(). Returns nullopt if Spring clients get no keys from a config with this name.
std::optional<std::string_view> parse_spring_profile(std::string_view name);
// Returns an empty result if the file is not a valid document.
FlatDocuments parse_spring_documents(std::string_view path, std::string_view content);

//   application[-PROFILE].yml   the same name in the shared application
//   NAME[-PROFILE].yml          application[-PROFILE].yml of the application NAME
//   NAME/FILE                   FILE of the application NAME, if that is known or has documents in this directory
//   other files                 the same path in the shared application; also the documents that others import
// Spring's server reads order-worker.yml for the application order-worker, and for the profile worker of order. If the
// options and the other files do not decide it, the file becomes a config for each reading.
std::vector<SourceConfig> spring_files_to_configs(const std::vector<ZipEntry>& files, const SourceOptions& options);

// A label as a segment of a path: Spring writes a slash as "(_)".
std::string encode_spring_label(std::string_view label);
// Creates a client that sends the credentials in `options`.
Result<SourceClient> connect_to_spring(const std::string& url, const SourceOptions& options);

}  // namespace cc::importers
