#include "importers/spring_files.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format.h"

namespace cc::importers {
namespace {

// Weak evidence: load-test.yml may also belong to the application load-test.
constexpr std::array<std::string_view, 16> kWellKnownProfiles{
    "ci",   "demo",       "dev", "development", "docker",  "k8s",  "local",   "pre",
    "prod", "production", "qa",  "sit",         "staging", "test", "testing", "uat"};

using NameSet = std::set<std::string, std::less<>>;

struct StemInterpretation {
  std::string_view application, profile;  // the profile may be empty
};

std::string_view top_directory(std::string_view path) {
  return path.contains('/') ? path.substr(0, path.find('/')) : std::string_view();
}

// "" for the stem NAME, "dev" for NAME-dev.
std::optional<std::string_view> profile_suffix(std::string_view stem, std::string_view name) {
  if (stem == name) return "";
  if (stem.size() <= name.size() + 1 || !stem.starts_with(name) || stem[name.size()] != '-') return std::nullopt;
  return stem.substr(name.size() + 1);
}

std::vector<StemInterpretation> split_stem(std::string_view stem) {
  std::vector<StemInterpretation> splits;
  for (std::size_t pos = stem.find('-', 1); pos < stem.size() - 1; pos = stem.find('-', pos + 1))
    splits.push_back({.application = stem.substr(0, pos), .profile = stem.substr(pos + 1)});
  return splits;
}

// Finds the names of applications and profiles in the names of documents.
class StemResolver {
 public:
  StemResolver(const std::vector<ZipEntry>& files, const SourceOptions& options)
      : requested_applications_(options.applications.begin(), options.applications.end()) {
    if (!options.target.application.empty()) requested_applications_.insert(options.target.application);
    profiles_.emplace(kDefaultProfile);
    for (const std::string& list : options.profiles) {
      for (const std::string_view profile : split(list, ','))
        profiles_.emplace(profile);
    }
    for (const ZipEntry& file : files) {
      const std::string_view stem = split_file_name(file.name).stem;
      if (stem.empty()) continue;
      stems_.emplace(stem);
      if (const auto profile = profile_suffix(stem, kSpringSharedApplication)) profiles_.emplace(*profile);
    }
  }

  bool is_application(std::string_view name) const {
    return requested_applications_.contains(name) || stems_.contains(name);
  }

  // At least one. requires: `stem` is not empty
  std::vector<StemInterpretation> interpret(std::string_view stem) const {
    const StemInterpretation whole{.application = stem, .profile = {}};
    std::vector<StemInterpretation> found;
    const auto collect = [&](const auto& condition) {
      std::ranges::copy_if(split_stem(stem), std::back_inserter(found), condition);
      return !found.empty();
    };
    const auto is_well_known = [](const StemInterpretation& candidate) {
      return std::ranges::count(kWellKnownProfiles, candidate.profile) > 0;
    };
    const bool certain =
        collect(
            [&](const StemInterpretation& candidate) { return candidate.application == kSpringSharedApplication; }) ||
        collect([&](const StemInterpretation& candidate) { return profiles_.contains(candidate.profile); }) ||
        (!requested_applications_.contains(stem) && collect([&](const StemInterpretation& candidate) {
          return is_application(candidate.application) && is_well_known(candidate);
        }));
    if (!certain && !requested_applications_.contains(stem))
      collect([&](const StemInterpretation& candidate) {
        return is_application(candidate.application) || is_well_known(candidate);
      });
    if (!certain || requested_applications_.contains(stem) || has_profiles(stem)) found.push_back(whole);
    return found;
  }

 private:
  // Whether a longer name may be read as a profile of this application, which then needs its own document too.
  bool has_profiles(std::string_view application) const {
    const std::string prefix = fmt::format("{}-", application);
    const auto next = stems_.lower_bound(prefix);
    return next != stems_.end() && next->starts_with(prefix) && !profile_suffix(application, kSpringSharedApplication);
  }

  NameSet requested_applications_, stems_, profiles_;
};

// The profile of NAME/application-PROFILE.yml or NAME/NAME-PROFILE.yml.
std::optional<std::string_view> profile_from_path(std::string_view path) {
  if (std::ranges::count(path, '/') != 1) return std::nullopt;
  const std::string_view stem = split_file_name(path).stem;
  return profile_suffix(stem, top_directory(path)).or_else([&] {
    return profile_suffix(stem, kSpringSharedApplication);
  });
}

NameSet application_directories(const std::vector<ZipEntry>& files, const StemResolver& resolver) {
  NameSet directories;
  for (const ZipEntry& file : files) {
    const std::string_view directory = top_directory(file.name);
    if (!directory.empty() && (resolver.is_application(directory) || profile_from_path(file.name)))
      directories.emplace(directory);
  }
  return directories;
}

// The stems of the documents that spring.config.import names: "common" for optional:file:./common.yml.
NameSet imported_stems(const std::vector<ZipEntry>& files) {
  NameSet stems;
  for (const ZipEntry& file : files) {
    for (const FlatDocument& document : parse_spring_documents(file.name, file.content)) {
      for (const FlatKeyValue& key : document.keys) {
        if (!key.key.starts_with("spring.config.import")) continue;
        for (const std::string_view location : split(key.value, ','))
          stems.emplace(split_file_name(trim(location.substr(location.rfind(':') + 1))).stem);
      }
    }
  }
  stems.erase("");
  return stems;
}

// Spring's server does not parse a plain file. So it may be invalid, and application.json must not give keys here.
std::optional<ConfigFormat> plain_file_format(std::string_view name, std::string_view content) {
  const bool gives_keys = profile_suffix(name.substr(0, name.rfind('.')), kSpringSharedApplication).has_value();
  if (gives_keys || !validate_syntax(format_from_extension(name), content)) return ConfigFormat::text;
  return std::nullopt;
}

}  // namespace

FileNameParts split_file_name(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  for (const std::string_view extension : {".yml", ".yaml", ".properties"}) {
    if (name.size() > extension.size() && name.ends_with(extension))
      return {.stem = name.substr(0, name.size() - extension.size()), .extension = extension};
  }
  return {.stem = {}, .extension = {}};
}

std::string spring_config_name(std::string_view profile, std::string_view extension) {
  return fmt::format("{}{}{}{}", kSpringSharedApplication, profile.empty() ? "" : "-", profile, extension);
}

std::optional<std::string_view> parse_spring_profile(std::string_view name) {
  return name.contains('/') ? std::nullopt : profile_suffix(split_file_name(name).stem, kSpringSharedApplication);
}

FlatDocuments parse_spring_documents(std::string_view path, std::string_view content) {
  const ConfigFormat format = format_from_extension(path);
  if (split_file_name(path).stem.empty() || !validate_syntax(format, content)) return {};
  return flatten_config(format, content).value_or(FlatDocuments());
}

std::vector<SourceConfig> spring_files_to_configs(const std::vector<ZipEntry>& files, const SourceOptions& options) {
  const StemResolver resolver(files, options);
  const NameSet directories = application_directories(files, resolver), imported = imported_stems(files);
  std::vector<SourceConfig> out;
  for (const ZipEntry& file : files) {
    const auto add = [&](std::string_view application, std::string name, std::optional<ConfigFormat> format) {
      out.push_back({.source_name = file.name,
                     .application = application == kSpringSharedApplication ? options.target.shared_application
                                                                            : std::string(application),
                     .cluster = kDefaultConfigCluster,
                     .name = std::move(name),
                     .content = file.content,
                     .format = format});
    };
    const auto add_plain = [&](std::string_view application, const std::string& name) {
      add(application, name, plain_file_format(name, file.content));
    };
    const std::string_view directory = top_directory(file.name);
    const FileNameParts document = split_file_name(file.name);
    if (const auto profile = profile_from_path(file.name)) {
      add(directory, spring_config_name(*profile, document.extension), std::nullopt);
    } else if (directories.contains(directory)) {
      add_plain(directory, file.name.substr(directory.size() + 1));
    } else if (!directory.empty() || document.stem.empty()) {
      add_plain(kSpringSharedApplication, file.name);
    } else {
      for (const StemInterpretation& interpretation : resolver.interpret(document.stem))
        add(interpretation.application, spring_config_name(interpretation.profile, document.extension), std::nullopt);
      const bool is_imported = std::ranges::any_of(
          imported, [&](const std::string& stem) { return profile_suffix(document.stem, stem).has_value(); });
      if (is_imported && !parse_spring_profile(file.name)) add(kSpringSharedApplication, file.name, std::nullopt);
    }
  }
  return out;
}

}  // namespace cc::importers
