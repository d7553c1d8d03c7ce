// The parsers with which applications read configs. Names as in their package registries: "spring-boot", "js-yaml".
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

struct Parser {
  std::string_view name, display_name;  // "spring-boot", "Spring Boot"
  ParserVersion version;
  std::vector<Format> formats;
  bool is_user_specified = false;  // set for an application, which enables more warnings
};
using Parsers = std::vector<Parser>;

// The parsers to check for when an application has none set.
const Parsers& default_parsers();

// "spring-boot", "spring-boot@3.5", "js-yaml@4"; also parsers that are not common. The default is the latest known
// version, or the latest known minor version. invalid_argument lists the known names.
Result<Parser> resolve_parser(std::string_view spec);

// The latest major version whose behaviour was tested. Later ones are treated like it.
int latest_major_version(std::string_view parser_name);

// Those parsers of `parsers` that read this format.
Parsers filter_parsers(Format format, const Parsers& parsers);

}  // namespace cc::lint
