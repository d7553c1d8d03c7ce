#include "client/importers/spring_files.h"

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
constexpr std::array<std::string_view, 16> kUsualProfiles{"ci",      "demo", "dev",     "development", "docker", "k8s",
                                                          "local",   "pre",  "prod",    "production",  "qa",     "sit",
                                                          "staging", "test", "testing", "uat"};

using NameSet = std::set<std::string, std::less<>>;

struct Reading {
  std::string_view application, profile;  // the profile may be empty
};

std::string_view top_folder(std::string_view path) {
  return path.contains('/') ? path.substr(0, path.find('/')) : std::string_view();
}

// "" for the stem NAME, "dev" for NAME-dev.
std::optional<std::string_view> profile_after(std::string_view stem, std::string_view name) {
  if (stem == name) return "";
  if (stem.size() <= name.size() + 1 || !stem.starts_with(name) || stem[name.size()] != '-') return std::nullopt;
  return stem.substr(name.size() + 1);
}

std::vector<Reading> splits_of(std::string_view stem) {
  std::vector<Reading> splits;
  for (std::size_t at = stem.find('-', 1); at < stem.size() - 1; at = stem.find('-', at + 1))
    splits.push_back({.application = stem.substr(0, at), .profile = stem.substr(at + 1)});
  return splits;
}

// Finds the names of applications and profiles in the names of documents.
class Names {
 public:
  Names(const std::vector<ZipEntry>& files, const Options& options)
      : named_(options.applications.begin(), options.applications.end()) {
    if (!options.target.application.empty()) named_.insert(options.target.application);
    profiles_.emplace(kDefaultProfile);
    for (const std::string& list : options.profiles) {
      for (const std::string_view profile : split(list, ','))
        profiles_.emplace(profile);
    }
    for (const ZipEntry& file : files) {
      const std::string_view stem = document_name_of(file.name).stem;
      if (stem.empty()) continue;
      stems_.emplace(stem);
      if (const auto profile = profile_after(stem, kAllApplications)) profiles_.emplace(*profile);
    }
  }

  bool is_application(std::string_view name) const { return named_.contains(name) || stems_.contains(name); }

  // At least one. requires: `stem` is not empty
  std::vector<Reading> readings(std::string_view stem) const {
    const Reading whole{.application = stem, .profile = {}};
    std::vector<Reading> found;
    const auto take = [&](const auto& condition) {
      std::ranges::copy_if(splits_of(stem), std::back_inserter(found), condition);
      return !found.empty();
    };
    const auto is_usual = [](const Reading& each) { return std::ranges::count(kUsualProfiles, each.profile) > 0; };
    const bool certain = take([&](const Reading& each) { return each.application == kAllApplications; }) ||
                         take([&](const Reading& each) { return profiles_.contains(each.profile); }) ||
                         (!named_.contains(stem) && take([&](const Reading& each) {
                           return is_application(each.application) && is_usual(each);
                         }));
    if (!certain && !named_.contains(stem))
      take([&](const Reading& each) { return is_application(each.application) || is_usual(each); });
    if (!certain || named_.contains(stem) || has_profiles(stem)) found.push_back(whole);
    return found;
  }

 private:
  // Whether a longer name may be read as a profile of this application, which then needs its own document too.
  bool has_profiles(std::string_view application) const {
    const std::string prefix = fmt::format("{}-", application);
    const auto next = stems_.lower_bound(prefix);
    return next != stems_.end() && next->starts_with(prefix) && !profile_after(application, kAllApplications);
  }

  NameSet named_, stems_, profiles_;
};

// The profile of NAME/application-PROFILE.yml or NAME/NAME-PROFILE.yml.
std::optional<std::string_view> profile_in_folder(std::string_view path) {
  if (std::ranges::count(path, '/') != 1) return std::nullopt;
  const std::string_view stem = document_name_of(path).stem;
  return profile_after(stem, top_folder(path)).or_else([&] { return profile_after(stem, kAllApplications); });
}

NameSet application_folders(const std::vector<ZipEntry>& files, const Names& names) {
  NameSet folders;
  for (const ZipEntry& file : files) {
    const std::string_view folder = top_folder(file.name);
    if (!folder.empty() && (names.is_application(folder) || profile_in_folder(file.name))) folders.emplace(folder);
  }
  return folders;
}

// The stems of the documents that spring.config.import names: "common" for optional:file:./common.yml.
NameSet imported_stems(const std::vector<ZipEntry>& files) {
  NameSet stems;
  for (const ZipEntry& file : files) {
    for (const FlatDocument& document : documents_of(file.name, file.content)) {
      for (const FlatKey& key : document.keys) {
        if (!key.key.starts_with("spring.config.import")) continue;
        for (const std::string_view location : split(key.value, ','))
          stems.emplace(document_name_of(trim(location.substr(location.rfind(':') + 1))).stem);
      }
    }
  }
  stems.erase("");
  return stems;
}

// Spring's server does not parse a plain file. So it may be invalid, and application.json must not give keys here.
std::optional<Format> format_of_plain_file(std::string_view name, std::string_view content) {
  const bool gives_keys = profile_after(name.substr(0, name.rfind('.')), kAllApplications).has_value();
  if (gives_keys || !check_format(format_of_name(name), content)) return Format::text;
  return std::nullopt;
}

}  // namespace

DocumentName document_name_of(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  for (const std::string_view extension : {".yml", ".yaml", ".properties"}) {
    if (name.size() > extension.size() && name.ends_with(extension))
      return {.stem = name.substr(0, name.size() - extension.size()), .extension = extension};
  }
  return {.stem = {}, .extension = {}};
}

std::string config_name_of(std::string_view profile, std::string_view extension) {
  return fmt::format("{}{}{}{}", kAllApplications, profile.empty() ? "" : "-", profile, extension);
}

std::optional<std::string_view> profile_of_config(std::string_view name) {
  return name.contains('/') ? std::nullopt : profile_after(document_name_of(name).stem, kAllApplications);
}

FlatDocuments documents_of(std::string_view path, std::string_view content) {
  const Format format = format_of_name(path);
  if (document_name_of(path).stem.empty() || !check_format(format, content)) return {};
  return flatten(format, content).value_or(FlatDocuments());
}

std::vector<Config> configs_of_spring_files(const std::vector<ZipEntry>& files, const Options& options) {
  const Names names(files, options);
  const NameSet folders = application_folders(files, names), imported = imported_stems(files);
  std::vector<Config> out;
  for (const ZipEntry& file : files) {
    const auto add = [&](std::string_view application, std::string name, std::optional<Format> format) {
      out.push_back({.source = file.name,
                     .application =
                         application == kAllApplications ? options.target.shared_application : std::string(application),
                     .cluster = kDefaultCluster,
                     .name = std::move(name),
                     .content = file.content,
                     .format = format});
    };
    const auto add_plain = [&](std::string_view application, const std::string& name) {
      add(application, name, format_of_plain_file(name, file.content));
    };
    const std::string_view folder = top_folder(file.name);
    const DocumentName document = document_name_of(file.name);
    if (const auto profile = profile_in_folder(file.name)) {
      add(folder, config_name_of(*profile, document.extension), std::nullopt);
    } else if (folders.contains(folder)) {
      add_plain(folder, file.name.substr(folder.size() + 1));
    } else if (!folder.empty() || document.stem.empty()) {
      add_plain(kAllApplications, file.name);
    } else {
      for (const Reading& reading : names.readings(document.stem))
        add(reading.application, config_name_of(reading.profile, document.extension), std::nullopt);
      const bool is_imported = std::ranges::any_of(
          imported, [&](const std::string& stem) { return profile_after(document.stem, stem).has_value(); });
      if (is_imported && !profile_of_config(file.name)) add(kAllApplications, file.name, std::nullopt);
    }
  }
  return out;
}

}  // namespace cc::importers
