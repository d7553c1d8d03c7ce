// Reads configs of Spring Cloud Config: the files of a configuration repository, or a running server.
#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "client/importers/spring_files.h"
#include "documents/keys/properties_text.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kSpringAccess = errors::SpringAccessAdvice{};

// Files that describe the repository and are not configs.
bool is_about_repository(std::string_view name) {
  return !name.contains('/') && (name.starts_with("README") || name.starts_with("LICENSE"));
}

// Tells what the names of the files have left open.
void note_guesses(const Options& options, ImportedConfigs& found) {
  std::map<std::string, std::vector<std::string>> paths;  // by source
  std::set<std::string> folders;
  for (const Config& each : found.configs) {
    if (profile_of_config(each.name)) paths[each.source].push_back(each.path());
    const bool is_plain_document = each.name.contains('/') && !document_name_of(each.name).stem.empty();
    if (is_plain_document && each.application == options.target.shared_application)
      folders.insert(each.name.substr(0, each.name.rfind('/')));
  }
  for (const auto& [source, all] : paths) {
    if (all.size() < 2) continue;
    found.notes.emplace_back(errors::ImportNoteSeveralReadings{
        .source = printable(source), .names = printable(fmt::format("{}", fmt::join(all, ", ")))});
  }
  for (const std::string& folder : folders) {
    found.notes.emplace_back(errors::ImportNoteFolderWithoutKeys{.folder = printable(folder)});
  }
}

// --- a running server ---

// Returns the file name of a property source: "shop-dev.yml" for "file:///repo/shop-dev.yml (document #1)", and
// "shop/application.yml" for a file in the folder of the application. Empty if it is not a file, for example for a
// database.
std::string file_of_source(std::string_view source, std::string_view application) {
  if (const std::size_t document = source.find(" (document #"); document != std::string_view::npos)
    source = source.substr(0, document);
  // The format is: Config resource 'file [/x/shop.yml]' via location '/x/'
  if (const std::size_t bracket = source.find(']'); bracket != std::string_view::npos)
    source = source.substr(0, bracket);
  constexpr std::string_view kSeparators = "/\\:[";
  const std::size_t begin = source.find_last_of(kSeparators) + 1;  // npos + 1 is 0
  const std::string_view name = source.substr(begin), above = source.substr(0, begin == 0 ? 0 : begin - 1);
  if (document_name_of(name).stem.empty()) return {};
  const bool is_own = above.substr(above.find_last_of(kSeparators) + 1) == application;
  return is_own ? fmt::format("{}/{}", application, name) : std::string(name);
}

// The properties in the server's response, for a source without a readable file.
std::string properties_of_source(const json::value& source) {
  std::string out;
  const json::value* const all = source.is_object() ? source.get_object().if_contains("source") : nullptr;
  if (all == nullptr || !all->is_object()) return out;
  for (const auto& [key, value] : all->get_object())
    out += property_line(key, text_of(*all, key));
  return out;
}

class SpringReader {
 public:
  SpringReader(Server& server, const Options& options) : server_(server), options_(options) {}

  Result<> ask(const std::string& application, const std::string& profile) {
    const std::string label = options_.label.empty() ? "" : "/" + label_in_path(options_.label);
    const std::string path = fmt::format("/{}/{}{}", percent_encode(application), percent_encode(profile), label);
    TRY(const json::value environment, server_.get_json(path, kSpringAccess));
    if (environment.is_object() && !environment.get_object().contains("propertySources")) {
      return fail(errors::NotSpringServer{});
    }
    const json::array& sources = array_of(environment, "propertySources");
    const auto has_file = [&](const std::string& wanted) {
      return std::ranges::any_of(sources, [&](const json::value& source) {
        return file_of_source(text_of(source, "name"), application) == wanted;
      });
    };
    for (const json::value& source : sources) {
      const std::string name = text_of(source, "name"), file = file_of_source(name, application);
      if (!seen_.insert(file.empty() ? name : file).second) continue;
      std::optional<std::string> text;
      if (!file.empty()) {
        // For this application, the server returns the file in its folder instead of one with the same name above it.
        const bool is_hidden_by_own = has_file(fmt::format("{}/{}", application, file));
        TRY(text,
            fetch(is_hidden_by_own ? std::string(kAllApplications) : application, file.substr(file.rfind('/') + 1)));
      }
      if (text) {
        files_.push_back({.name = file, .content = *std::move(text)});
      } else {
        without_file(application, profile, file.contains('/'), source);
      }
    }
    return {};
  }

  std::vector<ZipEntry> take_files() { return std::move(files_); }
  std::vector<Config> take_others() { return std::move(others_); }

 private:
  // Reads the stored file. In other responses, the server replaces placeholders with their default values.
  Result<std::optional<std::string>> fetch(const std::string& application, const std::string& file) {
    const std::string where = options_.label.empty() ? "" : label_in_path(options_.label) + "/";
    return server_.find(fmt::format("/{}/default/{}{}?resolvePlaceholders=false{}", percent_encode(application), where,
                                    percent_encode(file), where.empty() ? "&useDefaultLabel" : ""),
                        kSpringAccess);
  }

  // `is_own`: the source is in the folder of the application.
  void without_file(const std::string& application, const std::string& profile, bool is_own,
                    const json::value& source) {
    const std::string name = text_of(source, "name");
    // Names such as "vault:application" and "application-dev".
    const std::string_view last = std::string_view(name).substr(name.find_last_of(":/") + 1);
    const bool shared = !is_own && (last == kAllApplications || last.starts_with("application-") ||
                                    last.starts_with("application,") || last.starts_with("application."));
    others_.push_back({.source = name,
                       .application = shared ? options_.target.shared_application : application,
                       .cluster = kDefaultCluster,
                       .name = config_name_of(profile == "default" ? "" : profile, ".properties"),
                       .content = properties_of_source(source)});
  }

  Server& server_;
  const Options& options_;
  std::set<std::string> seen_;
  std::vector<ZipEntry> files_;
  std::vector<Config> others_;
};

Result<ImportedConfigs> read_spring_server(const Options& options) {
  std::vector<std::string> applications = options.applications;
  if (applications.empty() && !options.target.application.empty()) applications = {options.target.application};
  if (applications.empty()) {
    return fail(errors::SpringApplicationsNeeded{});
  }
  TRY(Server connected, connect_to_spring(options.url, options));
  SpringReader asker(connected, options);
  for (const std::string& application : applications) {
    TRYV(asker.ask(application, "default"));
    for (const std::string& profile : options.profiles)
      TRYV(asker.ask(application, profile));
  }
  Options named = options;
  named.applications = applications;
  ImportedConfigs found{.configs = configs_of_spring_files(asker.take_files(), named), .notes = {}};
  std::vector<Config> others = asker.take_others();
  if (!others.empty()) {
    found.notes.emplace_back(
        errors::ImportNoteSourcesWithoutFile{.count = others.size(), .total = others.size() + found.configs.size()});
  }
  std::ranges::move(others, std::back_inserter(found.configs));
  if (options.profiles.empty()) found.notes.emplace_back(errors::ImportNoteNoProfile{});
  return found;
}

}  // namespace

std::string label_in_path(std::string_view label) {
  std::string out;
  for (const char c : label)
    out += c == '/' ? std::string("(_)") : std::string(1, c);
  return percent_encode(out);
}

Result<Server> connect_to_spring(const std::string& url, const Options& options) {
  TRY(Server server, Server::make(url, options.ca_file));
  if (!options.user.empty())
    server.add_header("Authorization", "Basic " + to_base64(options.user + ":" + options.password));
  if (!options.token.empty()) server.add_header("X-Config-Token", options.token);
  return server;
}

Result<ImportedConfigs> read_spring(const Options& options, std::vector<ZipEntry> files) {
  ImportedConfigs found;
  if (!options.url.empty()) {
    TRY(found, read_spring_server(options));
  } else {
    const std::size_t about = std::erase_if(files, [](const ZipEntry& each) { return is_about_repository(each.name); });
    if (about > 0) found.notes.emplace_back(errors::ImportNoteReadme{});
    found.configs = configs_of_spring_files(files, options);
  }
  note_guesses(options, found);
  const auto encrypted =
      std::ranges::count_if(found.configs, [](const Config& each) { return each.content.contains("{cipher}"); });
  if (encrypted > 0) {
    found.notes.emplace_back(
        errors::ImportNoteCipherValues{.count = encrypted, .total = found.configs.size(), .prefix = "{cipher}"});
  }
  return found;
}

}  // namespace cc::importers
