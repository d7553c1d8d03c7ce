// The parsers that applications use to read configs, named as in their package registries: "spring-boot", "js-yaml".
#pragma once

#include <compare>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc::lint {

struct ParserVersion {
  int major = 0, minor = 0;
  auto operator<=>(const ParserVersion&) const = default;
};

struct ParserSpec {
  std::string_view name, display_name;  // "spring-boot", "Spring Boot"
  ParserVersion version;
  std::vector<ConfigFormat> formats;
  bool is_user_specified = false;  // set for an application, which enables more warnings
};
using ParserSpecs = std::vector<ParserSpec>;

// Returns the parsers to check against when an application specifies none.
const ParserSpecs& default_parsers();

// Looks up a parser by a spec such as "spring-boot", "spring-boot@3.5" or "js-yaml@4", including those outside
// default_parsers(). An omitted major or minor version defaults to the latest known one. For an unknown name, fails
// with invalid_argument and lists the known names.
Result<ParserSpec> resolve_parser(std::string_view spec);

// Returns the latest major version that was tested. Later versions are assumed to behave the same.
int latest_major_version(std::string_view parser_name);

// Returns the parsers that can read `format`.
ParserSpecs filter_parsers(ConfigFormat format, const ParserSpecs& parsers);

}  // namespace cc::lint
