#include "documents/lint/reader.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "documents/lint/errors.h"

namespace cc::lint {
namespace {

// With those that are checked only when they are named. Libraries that read properties as a tree lose values in many
// files that are correct for all others.
const Readers& known_readers() {
  static const Readers all = [] {
    Readers known = common_readers();
    known.push_back({"typesafe-config", "Typesafe Config", {1, 4}, {Format::properties}});
    known.push_back({"jackson-properties", "Jackson", {2, 21}, {Format::properties}});
    return known;
  }();
  return all;
}

std::optional<int> version_number(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace

// The newest versions whose behaviour was tested.
const Readers& common_readers() {
  using enum Format;
  static const Readers all = {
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
  return all;
}

Result<Reader> parse_reader(std::string_view text) {
  const std::size_t at = text.find('@');
  const std::string_view name = text.substr(0, at);
  std::set<std::string_view> names;
  const Reader* newest = nullptr;
  for (const Reader& reader : known_readers()) {
    names.insert(reader.name);
    if (reader.name == name) newest = &reader;
  }
  if (newest == nullptr) {
    return fail(errors::ReaderUnknown{.name = name, .names = names});
  }
  Reader reader = *newest;
  reader.is_named = true;
  if (at == std::string_view::npos) return reader;
  const std::string_view version = text.substr(at + 1);
  const std::size_t dot = version.find('.');
  const std::optional<int> major = version_number(version.substr(0, dot));
  std::optional<int> minor;
  if (dot != std::string_view::npos)
    minor = version_number(version.substr(dot + 1, version.find('.', dot + 1) - dot - 1));
  if (!major || (dot != std::string_view::npos && !minor)) {
    return fail(errors::ReaderVersionInvalid{.version = version, .name = name});
  }
  for (const Reader& each : known_readers()) {
    if (each.name == name && each.version.major == *major) {
      reader = each;
      reader.is_named = true;
    }
  }
  // For an unknown major version without a minor one, assume the last minor version.
  reader.version = {*major, minor.value_or(reader.version.major == *major ? reader.version.minor : 999)};
  return reader;
}

int newest_major(std::string_view name) {
  int newest = name == "spring-boot" ? 4 : 0;  // 3.5 is the usual one
  for (const Reader& reader : known_readers()) {
    if (reader.name == name) newest = std::max(newest, reader.version.major);
  }
  return newest;
}

Readers readers_of(Format format, const Readers& all) {
  Readers some;
  std::ranges::copy_if(all, std::back_inserter(some), [&](const Reader& reader) {
    return std::ranges::find(reader.formats, format) != reader.formats.end();
  });
  return some;
}

}  // namespace cc::lint
