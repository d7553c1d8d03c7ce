// Reads configs of Spring Cloud Config: the files of a configuration repository, or a running server.
#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "documents/keys/properties_text.h"
#include "importers/errors.h"
#include "importers/source.h"
#include "importers/source_client.h"
#include "importers/spring_files.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kSpringAccessAdvice = errors::SpringAccessAdvice{};

// Files that describe the repository and are not configs.
bool is_repository_metadata(std::string_view name) {
  return !name.contains('/') && (name.starts_with("README") || name.starts_with("LICENSE"));
}

// Reports ambiguous file names.
void add_ambiguity_notes(const SourceOptions& options, ImportedConfigs& result) {
  std::map<std::string, std::vector<std::string>> paths;  // by source
  std::set<std::string> directories;
  for (const SourceConfig& config : result.configs) {
    if (parse_spring_profile(config.name)) paths[config.source_name].push_back(config.path());
    const bool is_plain_document = config.name.contains('/') && !split_file_name(config.name).stem.empty();
    if (is_plain_document && config.application == options.target.shared_application)
      directories.insert(config.name.substr(0, config.name.rfind('/')));
  }
  for (const auto& [source, candidates] : paths) {
    if (candidates.size() < 2) continue;
    result.notes.emplace_back(
        errors::ImportNoteSeveralReadings{.source = escape_unprintable(source),
                                          .names = escape_unprintable(fmt::format("{}", fmt::join(candidates, ", ")))});
  }
  for (const std::string& directory : directories) {
    result.notes.emplace_back(errors::ImportNoteDirectoryWithoutKeys{.directory = escape_unprintable(directory)});
  }
}

// --- a running server ---

// Returns the file name of a property source: "shop-dev.yml" for "file:///repo/shop-dev.yml (document #1)", and
// "shop/application.yml" for a file in the directory of the application. Empty if it is not a file, for example for a
// database.
std::string property_source_file(std::string_view source, std::string_view application) {
  if (const std::size_t document = source.find(" (document #"); document != std::string_view::npos)
    source = source.substr(0, document);
  // The format is: Config resource 'file [/x/shop.yml]' via location '/x/'
  if (const std::size_t bracket = source.find(']'); bracket != std::string_view::npos)
    source = source.substr(0, bracket);
  constexpr std::string_view kSeparators = "/\\:[";
  const std::size_t begin = source.find_last_of(kSeparators) + 1;  // npos + 1 is 0
  const std::string_view name = source.substr(begin), parent = source.substr(0, begin == 0 ? 0 : begin - 1);
  if (split_file_name(name).stem.empty()) return {};
  const bool is_own = parent.substr(parent.find_last_of(kSeparators) + 1) == application;
  return is_own ? fmt::format("{}/{}", application, name) : std::string(name);
}

// The properties in the server's response, for a source without a readable file.
std::string render_property_source(const json::value& source) {
  std::string out;
  const json::value& properties = member_or_null(source, "source");
  if (!properties.is_object()) return out;
  for (const auto& [key, value] : properties.get_object())
    out += format_property_line(key, string_field(properties, key));
  return out;
}

class SpringReader {
 public:
  SpringReader(SourceClient& server, const SourceOptions& options) : server_(server), options_(options) {}

  Result<> read_profile(const std::string& application, const std::string& profile) {
    const std::string label = options_.git_label.empty() ? "" : "/" + encode_spring_label(options_.git_label);
    const std::string path = fmt::format("/{}/{}{}", percent_encode(application), percent_encode(profile), label);
    TRY(const json::value environment, server_.get_json(path, kSpringAccessAdvice));
    if (environment.is_object() && !environment.get_object().contains("propertySources")) {
      return fail(errors::NotSpringServer{});
    }
    const json::array& sources = array_or_empty(environment, "propertySources");
    const auto has_file = [&](const std::string& file_name) {
      return std::ranges::any_of(sources, [&](const json::value& source) {
        return property_source_file(string_field(source, "name"), application) == file_name;
      });
    };
    for (const json::value& source : sources) {
      const std::string name = string_field(source, "name"), file = property_source_file(name, application);
      if (!seen_.insert(file.empty() ? name : file).second) continue;
      std::optional<std::string> text;
      if (!file.empty()) {
        // For this application, the server returns the file in its directory instead of one with the same name above
        // it.
        const bool is_hidden_by_own = has_file(fmt::format("{}/{}", application, file));
        TRY(text, fetch_file(is_hidden_by_own ? std::string(kSpringSharedApplication) : application,
                             file.substr(file.rfind('/') + 1)));
      }
      if (text) {
        files_.push_back({.name = file, .content = *std::move(text)});
      } else {
        add_fileless_config(application, profile, file.contains('/'), source);
      }
    }
    return {};
  }

  std::vector<ZipEntry> take_files() { return std::move(files_); }
  std::vector<SourceConfig> take_fileless_configs() { return std::move(fileless_configs_); }

 private:
  // Reads the stored file. In other responses, the server replaces placeholders with their default values.
  Result<std::optional<std::string>> fetch_file(const std::string& application, const std::string& file) {
    const std::string label_prefix = options_.git_label.empty() ? "" : encode_spring_label(options_.git_label) + "/";
    return server_.try_get(
        fmt::format("/{}/default/{}{}?resolvePlaceholders=false{}", percent_encode(application), label_prefix,
                    percent_encode(file), label_prefix.empty() ? "&useDefaultLabel" : ""),
        kSpringAccessAdvice);
  }

  // `is_own`: the source is in the directory of the application.
  void add_fileless_config(const std::string& application, const std::string& profile, bool is_own,
                           const json::value& source) {
    const std::string name = string_field(source, "name");
    // Names such as "vault:application" and "application-dev".
    const std::string_view last = std::string_view(name).substr(name.find_last_of(":/") + 1);
    const bool shared = !is_own && (last == kSpringSharedApplication || last.starts_with("application-") ||
                                    last.starts_with("application,") || last.starts_with("application."));
    fileless_configs_.push_back({.source_name = name,
                                 .application = shared ? options_.target.shared_application : application,
                                 .cluster = kDefaultConfigCluster,
                                 .name = spring_config_name(profile == "default" ? "" : profile, ".properties"),
                                 .content = render_property_source(source)});
  }

  SourceClient& server_;
  const SourceOptions& options_;
  std::set<std::string> seen_;
  std::vector<ZipEntry> files_;
  std::vector<SourceConfig> fileless_configs_;
};

Result<ImportedConfigs> read_spring_server(const SourceOptions& options) {
  std::vector<std::string> applications = options.applications;
  if (applications.empty() && !options.target.application.empty()) applications = {options.target.application};
  if (applications.empty()) {
    return fail(errors::SpringApplicationsNeeded{});
  }
  TRY(SourceClient server, connect_to_spring(options.url, options));
  SpringReader reader(server, options);
  for (const std::string& application : applications) {
    TRYV(reader.read_profile(application, "default"));
    for (const std::string& profile : options.profiles)
      TRYV(reader.read_profile(application, profile));
  }
  SourceOptions resolved = options;
  resolved.applications = applications;
  ImportedConfigs result{.configs = spring_files_to_configs(reader.take_files(), resolved), .notes = {}};
  std::vector<SourceConfig> fileless = reader.take_fileless_configs();
  if (!fileless.empty()) {
    result.notes.emplace_back(errors::ImportNoteSourcesWithoutFile{.count = fileless.size(),
                                                                   .total = fileless.size() + result.configs.size()});
  }
  std::ranges::move(fileless, std::back_inserter(result.configs));
  if (options.profiles.empty()) result.notes.emplace_back(errors::ImportNoteNoProfile{});
  return result;
}

}  // namespace

std::string encode_spring_label(std::string_view label) {
  return percent_encode(replace_all(label, "/", "(_)"));
}

Result<SourceClient> connect_to_spring(const std::string& url, const SourceOptions& options) {
  TRY(SourceClient server, SourceClient::create(url, options.ca_file));
  if (!options.user.empty())
    server.add_header("Authorization", "Basic " + to_base64(options.user + ":" + options.password));
  if (!options.token.empty()) server.add_header("X-Config-Token", options.token);
  return server;
}

Result<ImportedConfigs> read_spring_configs(const SourceOptions& options, std::vector<ZipEntry> files) {
  ImportedConfigs result;
  if (!options.url.empty()) {
    TRY(result, read_spring_server(options));
  } else {
    const std::size_t metadata_count =
        std::erase_if(files, [](const ZipEntry& file) { return is_repository_metadata(file.name); });
    if (metadata_count > 0) result.notes.emplace_back(errors::ImportNoteReadme{});
    result.configs = spring_files_to_configs(files, options);
  }
  add_ambiguity_notes(options, result);
  const auto encrypted = std::ranges::count_if(
      result.configs, [](const SourceConfig& config) { return config.content.contains("{cipher}"); });
  if (encrypted > 0) {
    result.notes.emplace_back(
        errors::ImportNoteCipherValues{.count = encrypted, .total = result.configs.size(), .prefix = "{cipher}"});
  }
  return result;
}

}  // namespace cc::importers
