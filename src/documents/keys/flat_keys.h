// A config as flat keys, as Spring Boot reads it: `server: {hosts: [a, b]}` is server.hosts[0]=a, server.hosts[1]=b.
// All protocols that return keys instead of documents use these functions. In short:
//
//   yaml        YAML 1.1: `no` is false, 0123 is 83; dates stay text; aliases and merge keys are expanded
//   properties  java.util.Properties, in UTF-8; a line `#---` begins another document; `l[]=a,b` is a list
//   json, toml  numbers are written as those of YAML
//   env         formats/env.h; the names are the keys
//   null, []    an empty value; {} has no key, but in a list an empty value
//   xml, text   have no keys
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc {

// The type of a value in its document. Spring Boot reads the last three as an empty string.
enum class FlatValueType {
  text,     // includes all properties values, and numbers that JSON cannot represent, such as Infinity
  number,   // a valid JSON number
  boolean,  // "true" or "false"
  null,
  empty_list,
  empty_map,
};

struct FlatKeyValue {
  std::string key, value;
  FlatValueType type = FlatValueType::text;
  // Does not compare the types: `7` equals `"7"`.
  bool operator==(const FlatKeyValue& other) const { return key == other.key && value == other.value; }
};
using FlatKeyValues = std::vector<FlatKeyValue>;  // unique keys, in document order

// One document of a config; `---` separates the documents of YAML.
struct FlatDocument {
  FlatKeyValues keys;
  // The expressions in spring.config.activate.on-profile, or else in `spring.profiles`, its name before Spring Boot
  // 2.4. Examples are "dev" and "!dev & (eu | us)". The document applies if any of them is true, or if there are none.
  std::vector<std::string> profile_expressions{};
  bool requires_cloud_platform = false;  // never matches, because the server does not know the client's platform
  bool has_legacy_profile_key = false;   // the expressions come from `spring.profiles`
  // The keys that add other configs: spring.profiles.include, spring.profiles.group.* and spring.config.import.
  FlatKeyValues import_directives{};
  // The 1-based line of each value in `keys`; only \n ends a line. flatten_config() leaves this empty.
  std::vector<std::size_t> line_numbers{};
  FlatKeyValues empty_maps{};  // the `{}` values that are omitted from `keys`; only diffs need them
};
using FlatDocuments = std::vector<FlatDocument>;

// Maximum size of all keys and values of a config in bytes. Repeated aliases and long keys can exceed it.
constexpr std::size_t kMaxFlattenedBytes = 32u << 20;

constexpr bool can_flatten(ConfigFormat format) noexcept {
  return format != ConfigFormat::xml && format != ConfigFormat::text;
}
// Returns true if the format is a plain list of names and string values.
constexpr bool is_key_value_format(ConfigFormat format) noexcept {
  return format == ConfigFormat::properties || format == ConfigFormat::env;
}
// Parses `content` and returns the keys of each document. Fails with exhausted if they exceed kMaxFlattenedBytes.
// requires: `content` passes validate_syntax()
Result<FlatDocuments> flatten_config(ConfigFormat format, std::string_view content);
// Like flatten_config(), but also fills in `line_numbers`. A YAML alias gets the line of its anchor.
Result<FlatDocuments> flatten_config_with_lines(ConfigFormat format, std::string_view content);

// Returns true for `spring.profiles` and the items of that list.
bool is_legacy_spring_profile_key(std::string_view key);
// Fails with invalid_argument if one of `profile_expressions` is not a valid expression.
Result<> check_profile_expressions(const FlatDocument& document);
// Returns true if the document applies to the active `profiles`. Pass {"default"} if the application sets none.
bool matches_profiles(const FlatDocument& document, std::span<const std::string> profiles);
// Like matches_profiles(), but treats `spring.profiles` as an ordinary key. Used by protocols other than Spring's.
bool should_merge_document(const FlatDocument& document, std::span<const std::string> profiles);
// Adds the keys of the documents for which should_merge_document() is true. The value added last wins; a key keeps its
// position.
void merge_documents_into(FlatKeyValues& keys, std::span<const FlatDocument> documents,
                          std::span<const std::string> profiles);

}  // namespace cc
