// A config as flat keys, with the names that Spring Boot uses: `server: {hosts: [a, b]}` is server.hosts[0]=a,
// server.hosts[1]=b. All protocols that return keys instead of documents use these functions. In short:
//
//   all         a value is its text as written: 1.10, off, 0644
//   yaml        aliases and merge keys are expanded; a key that is not a string is in brackets: errors[404]
//   properties  java.util.Properties, in UTF-8; a line `#---` begins another document; `l[]=a,b` is a list
//   env         formats/env.h; the names are the keys, and references are replaced by KeyReader
//   null, []    an empty value; {} has no key, but in a list an empty value
//   xml, text   have no keys
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/formats/env.h"
#include "documents/formats/scalars.h"
#include "model/types.h"

namespace cc {

struct Document;

// The type of a value in its document. Spring Boot reads the last three as an empty string.
enum class FlatValueType {
  text,  // includes all values of properties and env
  number,
  boolean,
  null,
  empty_list,
  empty_map,
};
FlatValueType to_flat_type(NodeKind kind);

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
  FlatKeyValues empty_maps{};                  // the `{}` values that are omitted from `keys`; only diffs need them
  std::optional<FlatKeyValues> spring_keys{};  // `keys` as Spring Boot reads them, if that makes a difference
  FlatKeyValues env_literals{};                // of env: each line's value with its quotes, including repeated names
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
// Parses `content` and returns the keys of each document. Fails like validate_syntax(), or with exhausted if the keys
// exceed kMaxFlattenedBytes.
Result<FlatDocuments> flatten_config(ConfigFormat format, std::string_view content);
Result<FlatDocuments> flatten_document(const Document& document);
// Like flatten_config(), but also fills in `line_numbers`. A YAML alias gets the line of its anchor.
Result<FlatDocuments> flatten_config_with_lines(ConfigFormat format, std::string_view content);

enum class Spelling {
  written,
  // As Spring Boot reads YAML 1.1 and Java prints it: 1.10 is 1.1, and off is false. Each number is a valid JSON
  // number; Infinity is text.
  spring,
};

// Returns the keys of documents as a program gets them. An env file can refer to the names of those read before it.
class KeyReader {
 public:
  explicit KeyReader(Spelling spelling = Spelling::written, EnvExpander::Lookup lookup = {})
      : spelling_(spelling), expander_(std::move(lookup)) {}
  // The result is valid as long as the reader and the document.
  const FlatKeyValues& read(const FlatDocument& document);

 private:
  Spelling spelling_;
  EnvExpander expander_;
  std::deque<FlatKeyValues> expanded_;
};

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
                          std::span<const std::string> profiles, Spelling spelling = Spelling::written);

}  // namespace cc
