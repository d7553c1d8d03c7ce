// Reads configs of Consul: the output of `consul kv export`, or the keys of a running server.
#include <algorithm>
#include <map>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"
#include "importers/errors.h"
#include "importers/source.h"
#include "importers/source_client.h"
#include "importers/spring_files.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr std::string_view kSpringDirectory = "config/";  // default directory of Spring Cloud Consul
constexpr std::string_view kSpringDocument = "/data";
constexpr auto kConsulAccessAdvice = errors::ConsulAccessAdvice{};

struct KvPair {
  std::string key, value;
};

// Parses [{"key","flags","value"}] of an export, or [{"Key","Value",…}] of a server. The value is Base64 or null.
Result<std::vector<KvPair>> parse_kv_pairs(const json::value& entries, std::string_view key, std::string_view value) {
  std::vector<KvPair> out;
  for (const json::value& entry : array_or_empty(entries)) {
    std::string name = string_field(entry, key);
    std::optional<std::string> bytes = from_base64(string_field(entry, value));
    if (name.empty() || !bytes) {
      return fail(errors::ConsulExportEntryInvalid{.number = out.size() + 1});
    }
    out.push_back({.key = std::move(name), .value = *std::move(bytes)});
  }
  return out;
}

Result<std::vector<KvPair>> parse_kv_export(const std::vector<ZipEntry>& files) {
  std::vector<KvPair> out;
  for (const ZipEntry& file : files) {
    const json::value entries = parse_json_or_null(file.content);
    if (!entries.is_array()) {
      return fail(errors::NotConsulExport{.file = file.name});
    }
    TRY(std::vector<KvPair> pairs, parse_kv_pairs(entries, "key", "value"));
    std::ranges::move(pairs, std::back_inserter(out));
  }
  return out;
}

Result<std::vector<KvPair>> fetch_kv_pairs(const SourceOptions& options) {
  TRY(SourceClient server, SourceClient::create(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("X-Consul-Token", options.token);
  // One response contains one state of the store. `consistent` also includes the latest writes to other servers.
  const std::string path = fmt::format("/v1/kv/{}?recurse&consistent", percent_encode(options.strip_prefix, true));
  TRY(const std::optional<json::value> entries, server.try_get_json(path, kConsulAccessAdvice));
  if (!entries) return std::vector<KvPair>();
  return parse_kv_pairs(*entries, "Key", "Value");
}

bool is_spring_key(std::string_view key) {
  if (key.ends_with(kSpringDocument)) return true;
  const std::string_view directory = key.substr(0, key.rfind('/') == std::string_view::npos ? 0 : key.rfind('/'));
  return key.starts_with(kSpringDirectory) && directory.contains(',');
}

// Each value is a config: APPLICATION/NAME, or NAME if the target contains the application.
SourceConfig kv_pair_to_config(const KvPair& pair, std::string_view key, const ImportTarget& target) {
  const std::size_t slash = key.find('/');
  const bool has_application = !target.application.empty();
  return {.source_name = pair.key,
          .application = has_application ? target.application : std::string(key.substr(0, slash)),
          .cluster = target.cluster.empty() ? kDefaultConfigCluster : target.cluster,
          .name = std::string(has_application                   ? key
                              : slash == std::string_view::npos ? ""
                                                                : key.substr(slash + 1)),
          .content = pair.value};
}

// The format of the document is a setting of the Spring application. YAML parses a document of properties as a single
// text.
bool is_yaml_document(const std::string& content) {
  if (!validate_syntax(ConfigFormat::yaml, content)) return false;
  const auto documents = flatten_config(ConfigFormat::yaml, content);
  return documents && std::ranges::none_of(*documents, [](const FlatDocument& document) {
           return std::ranges::any_of(document.keys, [](const FlatKeyValue& key) { return key.key == "document"; });
         });
}

// NAME[,PROFILE]/data is a document, NAME[,PROFILE]/a/b is the property a.b, and NAME[-PROFILE].yml is a file.
std::vector<SourceConfig> spring_pairs_to_configs(const std::vector<KvPair>& pairs, std::size_t prefix_length,
                                                  const SourceOptions& options) {
  struct Properties {
    std::string source, text;
  };
  std::vector<SourceConfig> out;
  std::vector<ZipEntry> files;
  std::map<std::string, Properties> by_directory;
  const auto make_config = [&](std::string_view directory, std::string source, std::string content, bool yaml) {
    const std::size_t comma = directory.find(',');
    const std::string profile = comma == std::string_view::npos ? "" : fmt::format("-{}", directory.substr(comma + 1));
    const std::string_view name = directory.substr(0, comma);
    return SourceConfig{.source_name = std::move(source),
                        .application = name == "application" ? options.target.shared_application : std::string(name),
                        .cluster = kDefaultConfigCluster,
                        .name = fmt::format("application{}.{}", profile, yaml ? "yml" : "properties"),
                        .content = std::move(content)};
  };
  for (const KvPair& pair : pairs) {
    const std::string_view key = std::string_view(pair.key).substr(prefix_length);
    const std::size_t slash = key.find('/');
    if (slash == std::string_view::npos) {
      files.push_back({.name = std::string(key), .content = pair.value});
    } else if (key.substr(slash) == kSpringDocument) {
      out.push_back(make_config(key.substr(0, slash), pair.key, pair.value, is_yaml_document(pair.value)));
    } else {
      Properties& properties = by_directory[std::string(key.substr(0, slash))];
      properties.source = fmt::format("{}{}/…", pair.key.substr(0, prefix_length), key.substr(0, slash));
      std::string name(key.substr(slash + 1));
      std::ranges::replace(name, '/', '.');
      properties.text += format_property_line(name, pair.value);
    }
  }
  for (auto& [directory, properties] : by_directory)
    out.push_back(make_config(directory, std::move(properties.source), std::move(properties.text), false));
  std::ranges::move(spring_files_to_configs(files, options), std::back_inserter(out));
  return out;
}

// The directory that contains the keys of Spring Cloud Consul.
std::string spring_directory(const std::vector<KvPair>& pairs, const SourceOptions& options) {
  if (!options.strip_prefix.empty()) return options.strip_prefix;
  const bool has_default_prefix = std::ranges::any_of(pairs, [&](const KvPair& pair) {
    return pair.key.starts_with(kSpringDirectory) &&
           (options.layout == ConsulLayout::spring || is_spring_key(pair.key));
  });
  return has_default_prefix ? std::string(kSpringDirectory) : std::string();
}

}  // namespace

Result<ImportedConfigs> read_consul_configs(const SourceOptions& options, std::vector<ZipEntry> files) {
  TRY(std::vector<KvPair> pairs, options.url.empty() ? parse_kv_export(files) : fetch_kv_pairs(options));
  std::erase_if(pairs, [&](const KvPair& pair) {
    return pair.key.ends_with('/') || !pair.key.starts_with(options.strip_prefix) || pair.key == options.strip_prefix;
  });
  const std::string directory = spring_directory(pairs, options);
  const bool spring =
      options.layout == ConsulLayout::spring ||
      (options.layout == ConsulLayout::auto_detect && std::ranges::any_of(pairs, is_spring_key, &KvPair::key));
  const auto values =
      spring ? std::ranges::partition(pairs, [&](const KvPair& pair) { return pair.key.starts_with(directory); })
             : std::ranges::subrange(pairs.begin(), pairs.end());
  ImportedConfigs result;
  for (const KvPair& pair : values)
    result.configs.push_back(
        kv_pair_to_config(pair, std::string_view(pair.key).substr(options.strip_prefix.size()), options.target));
  pairs.erase(values.begin(), pairs.end());
  std::ranges::move(spring_pairs_to_configs(pairs, directory.size(), options), std::back_inserter(result.configs));
  if (options.layout != ConsulLayout::auto_detect || result.configs.empty()) return result;
  if (spring) {
    result.notes.emplace_back(errors::ImportNoteSpringLayout{
        .keys = directory.empty() ? MessageArg(errors::ImportNoteAllKeys{}) : MessageArg(directory)});
  } else {
    result.notes.emplace_back(errors::ImportNoteValuesLayout{});
  }
  return result;
}

}  // namespace cc::importers
