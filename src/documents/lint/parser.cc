#include "documents/lint/parser.h"

#include <algorithm>
#include <set>

#include "base/text/parse_exactly.h"
#include "documents/lint/errors.h"

namespace cc::lint {
namespace {

// With those that are checked only when they are named. Libraries that read properties as a tree lose values in many
// files that are correct for all others.
const ParserSpecs& known_parsers() {
  static const ParserSpecs parsers = [] {
    ParserSpecs known = default_parsers();
    known.push_back({"typesafe-config", "Typesafe Config", {1, 4}, {ConfigFormat::properties}});
    known.push_back({"jackson-properties", "Jackson", {2, 21}, {ConfigFormat::properties}});
    return known;
  }();
  return parsers;
}

}  // namespace

// The latest versions whose behaviour was tested.
const ParserSpecs& default_parsers() {
  using enum ConfigFormat;
  static const ParserSpecs parsers = {
      {"spring-boot", "Spring Boot", {3, 5}, {yaml, properties}},
      {"pyyaml", "PyYAML", {6, 0}, {yaml}},
      {"go-yaml", "go-yaml", {3, 0}, {yaml}},
      {"js-yaml", "js-yaml 4", {4, 3}, {yaml}},
      {"js-yaml", "js-yaml 5", {5, 6}, {yaml}},
      {"serde_yaml", "serde_yaml", {0, 9}, {yaml}},
      {"java-properties", "java.util.Properties", {17, 0}, {properties, xml}},
      {"jackson", "Jackson", {2, 21}, {json}},
      {"gson", "Gson", {2, 13}, {json}},
      {"go-json", "encoding/json", {1, 26}, {json}},
      {"python-json", "Python json", {3, 11}, {json}},
      {"javascript-json", "JSON.parse", {20, 0}, {json}},
      {"serde_json", "serde_json", {1, 0}, {json}},
      {"tomllib", "tomllib", {3, 13}, {toml}},
      {"tomli", "tomli", {2, 5}, {toml}},
      {"go-toml-burntsushi", "BurntSushi/toml", {1, 6}, {toml}},
      {"go-toml", "go-toml", {2, 4}, {toml}},
      {"rust-toml", "toml (Rust)", {1, 2}, {toml}},
      {"tomlplusplus", "toml++", {3, 3}, {toml}},
      {"smol-toml", "smol-toml", {1, 9}, {toml}},
  };
  return parsers;
}

Result<ParserSpec> resolve_parser(std::string_view spec) {
  const std::size_t pos = spec.find('@');
  const std::string_view name = spec.substr(0, pos);
  std::set<std::string_view> names;
  const ParserSpec* latest = nullptr;
  for (const ParserSpec& parser : known_parsers()) {
    names.insert(parser.name);
    if (parser.name == name) latest = &parser;
  }
  if (latest == nullptr) {
    return fail(errors::ParserUnknown{.name = name, .names = names});
  }
  ParserSpec parser = *latest;
  parser.is_user_specified = true;
  if (pos == std::string_view::npos) return parser;
  const std::string_view version = spec.substr(pos + 1);
  const std::size_t dot = version.find('.');
  const std::optional<int> major = parse_exactly<int>(version.substr(0, dot));
  std::optional<int> minor;
  if (dot != std::string_view::npos)
    minor = parse_exactly<int>(version.substr(dot + 1, version.find('.', dot + 1) - dot - 1));
  if (!major || (dot != std::string_view::npos && !minor)) {
    return fail(errors::ParserVersionInvalid{.version = version, .name = name});
  }
  for (const ParserSpec& candidate : known_parsers()) {
    if (candidate.name == name && candidate.version.major == *major) {
      parser = candidate;
      parser.is_user_specified = true;
    }
  }
  // For an unknown major version without a minor one, assume the last minor version.
  parser.version = {*major, minor.value_or(parser.version.major == *major ? parser.version.minor : 999)};
  return parser;
}

int latest_major_version(std::string_view parser_name) {
  int latest = parser_name == "spring-boot" ? 4 : 0;  // 3.5 is the usual one
  for (const ParserSpec& parser : known_parsers()) {
    if (parser.name == parser_name) latest = std::max(latest, parser.version.major);
  }
  return latest;
}

ParserSpecs filter_parsers(ConfigFormat format, const ParserSpecs& parsers) {
  ParserSpecs matching;
  std::ranges::copy_if(parsers, std::back_inserter(matching), [&](const ParserSpec& parser) {
    return std::ranges::find(parser.formats, format) != parser.formats.end();
  });
  return matching;
}

}  // namespace cc::lint
