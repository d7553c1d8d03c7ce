#include "importers/source.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "importers/errors.h"

namespace cc::importers {
namespace {

constexpr std::size_t kMaxListedNames = 10;

std::string format_name_list(const std::set<std::string>& names) {
  std::vector<std::string> listed;
  for (const std::string& name : names) {
    if (listed.size() == kMaxListedNames) break;
    listed.push_back(escape_unprintable(name, 80));
  }
  const std::string more =
      names.size() > listed.size() ? fmt::format(" and {} more", names.size() - listed.size()) : "";
  return fmt::format("{}{}", fmt::join(listed, ", "), more);
}

// Keeps the configs whose `member` is `requested`. If only one other value occurs, renames that.
Result<> filter_and_rename(std::vector<SourceConfig>& configs, std::string SourceConfig::* member,
                           const std::string& requested, const LocalizedMessage& subject) {
  std::set<std::string> existing;
  for (const SourceConfig& config : configs)
    existing.insert(config.*member);
  if (existing.size() > 1 && !existing.contains(requested)) {
    return fail(errors::ImportSourceAmbiguous{
        .what = subject, .names = format_name_list(existing), .name = escape_unprintable(requested)});
  }
  if (existing.size() > 1)
    std::erase_if(configs, [&](const SourceConfig& config) { return config.*member != requested; });
  for (SourceConfig& config : configs)
    config.*member = requested;
  return {};
}

}  // namespace

std::string_view product_name(SourceKind kind) {
  constexpr std::array<std::string_view, 4> kNames{"apollo", "consul", "nacos", "spring"};
  return kNames.at(static_cast<std::size_t>(std::to_underlying(kind)));
}

bool matches_any_pattern(const std::string& path, const std::vector<std::string>& patterns) {
  return std::ranges::any_of(patterns, [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), 0) == 0 ||
           ::fnmatch(pattern.c_str(), path.substr(path.rfind('/') + 1).c_str(), 0) == 0;
  });
}

bool SourceOptions::selects_application(std::string_view name) const {
  return applications.empty() || std::ranges::find(applications, name) != applications.end();
}

bool ThirdPartySource::is_selected(const std::string& source_name, const std::string& target_name) const {
  const auto matches = [&](const std::vector<std::string>& patterns) {
    return matches_any_pattern(source_name, patterns) || matches_any_pattern(target_name, patterns);
  };
  return !matches(exclude_patterns) && (include_patterns.empty() || matches(include_patterns));
}

std::optional<MessageArg> find_address_problem(const SourceConfig& config, const std::string& environment,
                                               const std::map<std::string, std::string>& sources_by_path) {
  if (config.name.empty()) return errors::ImportApplicationMissing{.environment = environment};
  if (const auto address = ConfigAddress::parse(fmt::format("{}/{}", environment, config.path())); !address)
    return address.error();
  const auto duplicate = sources_by_path.find(config.path());
  if (duplicate == sources_by_path.end()) return std::nullopt;
  return errors::ImportDuplicateAddress{.path = config.path(), .other = duplicate->second};
}

void add_to_tree(const SourceConfig& config, std::vector<ZipEntry>& files, ExportManifest& manifest) {
  if (config.format || config.is_secret || !config.declared_type.empty()) {
    manifest.configs[config.path()] = {.format = config.format.value_or(format_from_extension(config.name)),
                                       .secret = config.is_secret,
                                       .declared_type = config.declared_type,
                                       .encrypted_data_key = config.encrypted_data_key,
                                       .release = config.release,
                                       .earlier_releases = config.history};
  }
  files.push_back({.name = config.path(), .content = config.content});
}

std::string join_with_semicolons(std::vector<std::string> parts) {
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

void fall_back_to_text_if_invalid(SourceConfig& config, std::vector<MessageArg>& notes) {
  const ConfigFormat format = config.format.value_or(format_from_extension(config.name));
  const auto is_valid = [&](const std::string& content) { return validate_syntax(format, content).has_value(); };
  if (is_valid(config.content) &&
      (!config.gray_releases || std::ranges::all_of(*config.gray_releases, is_valid, &SourceGrayRelease::content)))
    return;
  notes.emplace_back(
      errors::ImportNoteInvalidFormat{.source = escape_unprintable(config.source_name), .format = to_string(format)});
  config.format = ConfigFormat::text;
}

Result<> restrict_to_target(ImportedConfigs& imported, const ImportTarget& target) {
  if (target.application.empty()) return {};
  if (target.application != target.shared_application) {
    const auto is_shared = [&](const SourceConfig& config) { return config.application == target.shared_application; };
    std::ranges::copy_if(imported.configs, std::back_inserter(imported.skipped_configs), is_shared);
    const std::size_t shared = std::erase_if(imported.configs, is_shared);
    if (shared > 0) {
      imported.notes.emplace_back(errors::ImportNoteSharedSkipped{.count = shared, .environment = target.environment});
    }
  }
  TRYV(filter_and_rename(imported.configs, &SourceConfig::application, target.application,
                         errors::ImportApplications{}));
  return target.cluster.empty()
             ? Result<>()
             : filter_and_rename(imported.configs, &SourceConfig::cluster, target.cluster, errors::ImportClusters{});
}

Result<ImportedConfigs> read_source_configs(SourceKind kind, const SourceOptions& options,
                                            std::vector<ZipEntry> files) {
  const auto read = kind == SourceKind::apollo   ? read_apollo_configs
                    : kind == SourceKind::consul ? read_consul_configs
                    : kind == SourceKind::nacos  ? read_nacos_configs
                                                 : read_spring_configs;
  TRY(ImportedConfigs imported, read(options, std::move(files)));
  // The reader of Nacos has applied both the selection and the target.
  if (kind != SourceKind::nacos) {
    std::erase_if(imported.configs, [&](const SourceConfig& config) {
      return config.application != options.target.shared_application &&
             !options.selects_application(config.application);
    });
    TRYV(restrict_to_target(imported, options.target));
  }
  std::ranges::sort(imported.configs, {}, &SourceConfig::path);
  return imported;
}

}  // namespace cc::importers
