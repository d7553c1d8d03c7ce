#include "documents/import/third_party_export.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/formats/document.h"
#include "documents/formats/format.h"
#include "documents/import/apollo_items.h"
#include "documents/import/errors.h"
#include "documents/import/nacos_import_address.h"
#include "model/formats.h"

namespace cc {
namespace {

constexpr std::string_view kNacosMetadata = ".metadata.yml";  // since Nacos 2
// The file of earlier versions. It only lists the applications that use a config.
constexpr std::string_view kNacosApplications = ".meta.yml";
// Prefix of the names of configs that Nacos stores encrypted.
constexpr std::string_view kNacosEncryptedPrefix = "cipher-";

// Removes the directories above a file if they only repeat the names of the target.
void remove_common_directory(std::vector<ZipEntry>& files) {
  const std::string first = files.empty() ? "" : files.front().name.substr(0, files.front().name.find('/') + 1);
  if (first.empty() ||
      !std::ranges::all_of(files, [&](const ZipEntry& file) { return file.name.starts_with(first); })) {
    return;
  }
  for (ZipEntry& file : files)
    file.name.erase(0, first.size());
}

// --- Nacos: GROUP/dataId ---

ConfigFormat nacos_type_to_format(const std::string& type, std::string_view name) {
  if (const auto format = parse_format(type); format && *format != ConfigFormat::env) return *format;
  if (type == "yml") return ConfigFormat::yaml;
  return type == "html" ? ConfigFormat::text : infer_validation_format(name);
}

// Empty for null.
std::string scalar_or_empty(const DocumentNode& node) {
  return std::string(node.has_scalar_value() ? node.text : "");
}

std::optional<ExportManifest> read_nacos_metadata(const std::string& content) {
  const Result<Document> document = parse_document(ConfigFormat::yaml, content);
  if (!document || document->root()["metadata"].kind != NodeKind::list) return std::nullopt;
  ExportManifest manifest;
  for (const ChildNode& child : document->root()["metadata"].children) {
    const DocumentNode& item = *child.value;
    const std::string group(item["group"].text), name(item["dataId"].text), type = scalar_or_empty(item["type"]);
    if (group.empty() || name.empty()) return std::nullopt;
    manifest.configs.emplace(fmt::format("{}/{}", group, name),
                             ManifestEntry{.format = nacos_type_to_format(type, name),
                                           .secret = is_encrypted_in_nacos(name),
                                           .declared_type = type,
                                           .release = {.comment = scalar_or_empty(item["desc"])}});
  }
  return manifest;
}

bool is_nacos_application_list(std::string_view content) {
  return std::ranges::all_of(split(content, '\n'),
                             [](std::string_view line) { return trim(line).empty() || line.contains(".app="); });
}

Result<> convert_nacos_files(std::vector<ZipEntry>& files, ExportManifest& manifest, const ImportTarget& target) {
  TRY(const NameMappings mappings, target.load_mappings());
  ExportManifest renamed;
  std::map<std::string, std::string> sources;
  for (ZipEntry& file : files) {
    const std::size_t slash = file.name.find('/');
    if (slash == std::string::npos) continue;
    const auto [address, problem] =
        resolve_nacos_import_address(mappings, target, file.name.substr(0, slash), file.name.substr(slash + 1));
    if (problem) return fail(*problem);
    std::string name = address.name;
    if (target.cluster.empty()) name = fmt::format("{}/{}", address.cluster, name);
    if (target.application.empty()) name = fmt::format("{}/{}", address.application, name);
    if (const auto [other, is_new] = sources.emplace(name, file.name); !is_new) {
      return fail(
          errors::NacosExportNameCollision{.first = other->second, .second = file.name, .key = address.to_string()});
    }
    if (const ManifestEntry* const listed = manifest.find(file.name)) {
      renamed.configs[name] = *listed;
      renamed.configs[name].release = {};  // only a migration can have one
    }
    file.name = std::move(name);
  }
  manifest = std::move(renamed);
  return {};
}

// --- Apollo: owner/application/ENVIRONMENT/application+cluster+namespace ---
// There are also files that end in .metadata. The export of one cluster has no owner and no such files.

struct ApolloExportPath {
  std::string_view environment, application, cluster, name;
};

std::optional<ApolloExportPath> parse_apollo_export_path(std::string_view file) {
  const auto directories = split(file, '/');
  if (directories.size() != 3 && directories.size() != 4) return std::nullopt;
  const std::string_view last = directories.back(), application = directories[directories.size() - 3];
  const std::size_t first = last.find('+');
  const std::size_t second = first == std::string_view::npos ? first : last.find('+', first + 1);
  if (second == std::string_view::npos || last.substr(0, first) != application) return std::nullopt;
  return ApolloExportPath{.environment = directories[directories.size() - 2],
                          .application = application,
                          .cluster = last.substr(first + 1, second - first - 1),
                          .name = last.substr(second + 1)};
}

// The only element, or the one with the requested name.
template <class AmbiguousError>
Result<std::string> select_name(const std::set<std::string_view>& names, const std::string& requested) {
  if (names.size() == 1) return std::string(*names.begin());
  const auto found =
      std::ranges::find_if(names, [&](std::string_view name) { return equals_ignore_case(name, requested); });
  if (found != names.end()) return std::string(*found);
  return fail(
      AmbiguousError{.names = escape_unprintable(fmt::format("{}", fmt::join(names, ", ")), 200), .name = requested});
}

Result<bool> convert_apollo_files(std::vector<ZipEntry>& files, const ImportTarget& target) {
  std::set<std::string_view> environments, applications;
  for (const ZipEntry& file : files) {
    if (const auto config = parse_apollo_export_path(file.name)) {
      environments.insert(config->environment);
      applications.insert(config->application);
    } else if (!file.name.ends_with(".metadata")) {
      return false;  // another kind of tree that happens to have a file with this name
    }
  }
  if (environments.empty()) return false;
  TRY(const std::string environment,
      select_name<errors::ApolloExportSeveralEnvironments>(environments, target.environment));
  std::string application;
  if (!target.application.empty()) {
    TRY(application, select_name<errors::ApolloExportSeveralApplications>(applications, target.application));
  }
  const std::map<std::string, std::string> owners = find_apollo_public_namespace_owners(files);
  std::vector<ZipEntry> out;
  for (ZipEntry& file : files) {
    const auto config = parse_apollo_export_path(file.name);
    if (config && config->environment == environment && (application.empty() || config->application == application)) {
      const std::string name = fmt::format("{}/{}", config->cluster, config->name);
      const auto owner = owners.find(std::string(config->name));
      const bool is_shared =
          !target.shared_application.empty() && owner != owners.end() && owner->second == config->application;
      const std::string_view target_application =
          is_shared ? std::string_view(target.shared_application) : config->application;
      std::string content = convert_apollo_export(file.name, std::move(file.content));
      if (content.empty()) continue;  // this cluster has the namespace, but reads the content of `default`
      out.push_back({.name = application.empty() ? fmt::format("{}/{}", target_application, name) : name,
                     .content = std::move(content)});
    }
  }
  files = std::move(out);
  if (!target.cluster.empty()) remove_common_directory(files);
  return true;
}

}  // namespace

std::map<std::string, std::string> find_apollo_public_namespace_owners(const std::vector<ZipEntry>& files) {
  std::map<std::string, std::string> out;
  for (const ZipEntry& file : files) {
    if (!file.name.ends_with(".appnamespace.metadata")) continue;
    boost::system::error_code error;
    const boost::json::value metadata = boost::json::parse(file.content, error);
    const boost::json::object* const object = error ? nullptr : metadata.if_object();
    const auto text = [&](std::string_view member) -> std::string {
      const boost::json::value* const value = object != nullptr ? object->if_contains(member) : nullptr;
      return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
    };
    const boost::json::value* const is_public = object != nullptr ? object->if_contains("isPublic") : nullptr;
    if (is_public == nullptr || *is_public != true) continue;
    out.emplace(text("name") + (text("format") == "properties" ? ".properties" : ""), text("appId"));
  }
  return out;
}

bool try_extract_nacos_metadata(std::vector<ZipEntry>& files, ExportManifest& manifest) {
  const auto it = std::ranges::find_if(files, [](const ZipEntry& file) { return is_third_party_metadata(file.name); });
  if (it == files.end()) return false;
  std::optional<ExportManifest> metadata = it->name == kNacosMetadata               ? read_nacos_metadata(it->content)
                                           : is_nacos_application_list(it->content) ? std::optional(ExportManifest{})
                                                                                    : std::nullopt;
  if (!metadata) return false;
  files.erase(it);
  for (const ZipEntry& file : files) {
    const auto config = metadata->configs.find(file.name);
    if (config == metadata->configs.end()) continue;
    config->second.format = detect_nacos_format(std::string(to_string(config->second.format)), file.name, file.content);
  }
  manifest.configs.merge(metadata->configs);
  return true;
}

ConfigFormat expected_nacos_format(const std::string& type, std::string_view name) {
  const ConfigFormat format = nacos_type_to_format(type.empty() ? "text" : type, name);
  return format == ConfigFormat::text && type != "html" ? infer_validation_format(name) : format;
}

ConfigFormat detect_nacos_format(const std::string& type, std::string_view name, std::string_view content) {
  const ConfigFormat declared = nacos_type_to_format(type, name), expected = expected_nacos_format(type, name);
  return expected != declared && validate_syntax(expected, content) ? expected : declared;
}

bool is_encrypted_in_nacos(std::string_view data_id) {
  return data_id.starts_with(kNacosEncryptedPrefix);
}

bool is_third_party_metadata(std::string_view name) {
  return name == kNacosMetadata || name == kNacosApplications;
}

Result<std::string> convert_third_party_export(std::vector<ZipEntry>& files, ExportManifest& manifest,
                                               const ImportTarget& target) {
  if (!manifest.empty()) return "";  // a config-center export, whatever the names of its configs
  if (try_extract_nacos_metadata(files, manifest)) {
    TRYV(convert_nacos_files(files, manifest, target));
    return "Nacos";
  }
  TRY(const bool is_apollo, convert_apollo_files(files, target));
  if (!is_apollo) return "";
  for (const ZipEntry& file : files) {
    manifest.configs[file.name] = {.format = format_from_extension(file.name),
                                   .declared_type = std::string(kApolloNamespaceConfigType)};
  }
  return "Apollo";
}

}  // namespace cc
