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

// How a value is written in its document. Spring Boot reads the last three as an empty text.
enum class FlatValueType {
  text,     // also all values of properties, and numbers that JSON does not have, such as Infinity
  number,   // the value is a valid number of JSON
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
using FlatKeyValues = std::vector<FlatKeyValue>;  // each key once, in the order of the document

// One document of a config; `---` separates the documents of YAML.
struct FlatDocument {
  FlatKeyValues keys;
  // The expressions of spring.config.activate.on-profile: the document applies only if one of them is true, such as
  // "dev" or "!dev & (eu | us)". Empty for always. Also those of `spring.profiles`, its name before Spring Boot 2.4.
  std::vector<std::string> profile_expressions{};
  bool requires_cloud_platform = false;  // it requires a cloud platform, which the server does not know
  bool has_legacy_profile_key = false;   // `spring.profiles`
  // The keys that add other configs: spring.profiles.include, spring.profiles.group.* and spring.config.import.
  FlatKeyValues import_directives{};
  // Only from flatten_config_with_lines(): for each of `keys` the line of its value, from 1. Only \n ends a line.
  std::vector<std::size_t> line_numbers{};
  FlatKeyValues empty_maps{};  // each `{}` that has no key; only comparisons need them
};
using FlatDocuments = std::vector<FlatDocument>;

// Maximum size of all keys and values of a config in bytes. Repeated aliases and long keys can exceed it.
constexpr std::size_t kMaxFlattenedBytes = 32u << 20;

constexpr bool can_flatten(Format format) noexcept {
  return format != Format::xml && format != Format::text;
}
// Whether the format is a list of names and values, and all values are texts.
constexpr bool is_untyped_format(Format format) noexcept {
  return format == Format::properties || format == Format::env;
}
// Returns exhausted if the keys are larger than kMaxFlattenedBytes. requires: `content` passes validate_syntax()
Result<FlatDocuments> flatten_config(Format format, std::string_view content);
// The same with FlatDocument::line_numbers. A value that an alias of YAML repeats has the line of its anchor.
Result<FlatDocuments> flatten_config_with_lines(Format format, std::string_view content);

// Whether this is `spring.profiles`, or an item of that list.
bool is_legacy_profile_key(std::string_view key);
// Returns invalid_argument if one of `profile_expressions` is not a valid expression.
Result<> check_profile_expressions(const FlatDocument& document);
// `profiles`: the active profiles; {"default"} if the application sets none.
bool matches_profiles(const FlatDocument& document, std::span<const std::string> profiles);
// matches_profiles() for protocols other than Spring's: `spring.profiles` is a key like any other.
bool should_merge_document(const FlatDocument& document, std::span<const std::string> profiles);
// Adds the keys of the documents for which should_merge_document() is true. The value added last wins; a key keeps its
// position.
void merge_keys(FlatKeyValues& keys, std::span<const FlatDocument> documents, std::span<const std::string> profiles);

}  // namespace cc
