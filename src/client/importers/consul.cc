// Reads configs of Consul: the output of `consul kv export`, or the keys of a running server.
#include <algorithm>
#include <map>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "client/importers/spring_files.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr std::string_view kSpringFolder = "config/";  // default folder of Spring Cloud Consul
constexpr std::string_view kSpringDocument = "/data";
constexpr auto kConsulAccess = errors::ConsulAccessAdvice{};

struct Pair {
  std::string key, value;
};

// Parses [{"key","flags","value"}] of an export, or [{"Key","Value",…}] of a server. The value is Base64 or null.
Result<std::vector<Pair>> pairs_of(const json::value& all, std::string_view key, std::string_view value) {
  std::vector<Pair> out;
  for (const json::value& each : array_of(all)) {
    std::string name = text_of(each, key);
    std::optional<std::string> bytes = from_base64(text_of(each, value));
    if (name.empty() || !bytes) {
      return fail(errors::ConsulExportEntryInvalid{.number = out.size() + 1});
    }
    out.push_back({.key = std::move(name), .value = *std::move(bytes)});
  }
  return out;
}

Result<std::vector<Pair>> exported_pairs(const std::vector<ZipEntry>& files) {
  std::vector<Pair> out;
  for (const ZipEntry& file : files) {
    boost::system::error_code broken;
    const json::value all = json::parse(file.content, broken);
    if (broken || !all.is_array()) {
      return fail(errors::NotConsulExport{.file = file.name});
    }
    TRY(std::vector<Pair> some, pairs_of(all, "key", "value"));
    std::ranges::move(some, std::back_inserter(out));
  }
  return out;
}

Result<std::vector<Pair>> pairs_of_server(const Options& options) {
  TRY(Server server, Server::make(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("X-Consul-Token", options.token);
  // One response contains one state of the store. `consistent` also includes the latest writes to other servers.
  const std::string path = fmt::format("/v1/kv/{}?recurse&consistent", percent_encode(options.strip, true));
  TRY(const std::optional<json::value> all, server.find_json(path, kConsulAccess));
  if (!all) return std::vector<Pair>();
  return pairs_of(*all, "Key", "Value");
}

bool is_spring_key(std::string_view key) {
  if (key.ends_with(kSpringDocument)) return true;
  const std::string_view folder = key.substr(0, key.rfind('/') == std::string_view::npos ? 0 : key.rfind('/'));
  return key.starts_with(kSpringFolder) && folder.contains(',');
}

// Each value is a config: APPLICATION/NAME, or NAME if the target contains the application.
Config config_of_value(const Pair& pair, std::string_view key, const ImportTarget& target) {
  const std::size_t slash = key.find('/');
  const bool named = !target.application.empty();
  Config config{.source = pair.key,
                .application = named ? target.application : std::string(key.substr(0, slash)),
                .cluster = target.cluster.empty() ? kDefaultCluster : target.cluster,
                .name = std::string(named                             ? key
                                    : slash == std::string_view::npos ? ""
                                                                      : key.substr(slash + 1)),
                .content = pair.value};
  return config;
}

// The format of the document is a setting of the Spring application. YAML parses a document of properties as a single
// text.
bool is_yaml_document(const std::string& content) {
  if (!check_format(Format::yaml, content)) return false;
  const auto documents = flatten(Format::yaml, content);
  return documents && std::ranges::none_of(*documents, [](const FlatDocument& each) {
           return std::ranges::any_of(each.keys, [](const FlatKey& key) { return key.key == "document"; });
         });
}

// NAME[,PROFILE]/data is a document, NAME[,PROFILE]/a/b is the property a.b, and NAME[-PROFILE].yml is a file.
std::vector<Config> configs_of_spring(const std::vector<Pair>& pairs, std::size_t cut, const Options& options) {
  struct Properties {
    std::string source, text;
  };
  std::vector<Config> out;
  std::vector<ZipEntry> files;
  std::map<std::string, Properties> joined;  // by folder
  const auto config_of = [&](std::string_view folder, std::string source, std::string content, bool yaml) {
    const std::size_t comma = folder.find(',');
    const std::string profile = comma == std::string_view::npos ? "" : fmt::format("-{}", folder.substr(comma + 1));
    const std::string_view name = folder.substr(0, comma);
    return Config{.source = std::move(source),
                  .application = name == "application" ? options.target.shared_application : std::string(name),
                  .cluster = kDefaultCluster,
                  .name = fmt::format("application{}.{}", profile, yaml ? "yml" : "properties"),
                  .content = std::move(content)};
  };
  for (const Pair& pair : pairs) {
    const std::string_view key = std::string_view(pair.key).substr(cut);
    const std::size_t slash = key.find('/');
    if (slash == std::string_view::npos) {
      files.push_back({.name = std::string(key), .content = pair.value});
    } else if (key.substr(slash) == kSpringDocument) {
      out.push_back(config_of(key.substr(0, slash), pair.key, pair.value, is_yaml_document(pair.value)));
    } else {
      Properties& all = joined[std::string(key.substr(0, slash))];
      all.source = fmt::format("{}{}/…", pair.key.substr(0, cut), key.substr(0, slash));
      std::string name(key.substr(slash + 1));
      std::ranges::replace(name, '/', '.');
      all.text += property_line(name, pair.value);
    }
  }
  for (auto& [folder, all] : joined)
    out.push_back(config_of(folder, std::move(all.source), std::move(all.text), false));
  std::ranges::move(configs_of_spring_files(files, options), std::back_inserter(out));
  return out;
}

// The folder that contains the keys of Spring Cloud Consul.
std::string spring_folder(const std::vector<Pair>& pairs, const Options& options) {
  if (!options.strip.empty()) return options.strip;
  const bool usual = std::ranges::any_of(pairs, [&](const Pair& each) {
    return each.key.starts_with(kSpringFolder) && (options.layout == Layout::spring || is_spring_key(each.key));
  });
  return usual ? std::string(kSpringFolder) : std::string();
}

}  // namespace

Result<ImportedConfigs> read_consul(const Options& options, std::vector<ZipEntry> files) {
  TRY(std::vector<Pair> pairs, options.url.empty() ? exported_pairs(files) : pairs_of_server(options));
  std::erase_if(pairs, [&](const Pair& each) {
    return each.key.ends_with('/') || !each.key.starts_with(options.strip) || each.key == options.strip;
  });
  const std::string folder = spring_folder(pairs, options);
  const bool spring = options.layout == Layout::spring ||
                      (options.layout == Layout::guess && std::ranges::any_of(pairs, is_spring_key, &Pair::key));
  const auto values =
      spring ? std::ranges::partition(pairs, [&](const Pair& each) { return each.key.starts_with(folder); })
             : std::ranges::subrange(pairs.begin(), pairs.end());
  ImportedConfigs found;
  for (const Pair& pair : values)
    found.configs.push_back(
        config_of_value(pair, std::string_view(pair.key).substr(options.strip.size()), options.target));
  pairs.erase(values.begin(), pairs.end());
  std::ranges::move(configs_of_spring(pairs, folder.size(), options), std::back_inserter(found.configs));
  if (options.layout != Layout::guess || found.configs.empty()) return found;
  if (spring) {
    found.notes.emplace_back(errors::ImportNoteSpringLayout{
        .keys = folder.empty() ? ErrorValue(errors::ImportNoteAllKeys{}) : ErrorValue(folder)});
  } else {
    found.notes.emplace_back(errors::ImportNoteValuesLayout{});
  }
  return found;
}

}  // namespace cc::importers
