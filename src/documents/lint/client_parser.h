// The parsers with which applications read configs. Names as in their package registries: "spring-boot", "js-yaml".
#pragma once

#include <compare>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc::lint {

struct Version {
  int major = 0, minor = 0;
  auto operator<=>(const Version&) const = default;
};

struct ClientParser {
  std::string_view name, title;  // "spring-boot", "Spring Boot"
  Version version;
  std::vector<Format> formats;
  bool is_named = false;  // set for an application, which enables more warnings
};
using ClientParsers = std::vector<ClientParser>;

// The parsers to check for when an application has none set.
const ClientParsers& common_parsers();

// "spring-boot", "spring-boot@3.5", "js-yaml@4"; also parsers that are not common. The default is the newest known
// version, or the newest known minor version. invalid_argument lists the known names.
Result<ClientParser> client_parser(std::string_view text);

// The newest major version whose behaviour was tested. Later ones are treated like it.
int newest_major(std::string_view name);

// Those parsers of `all` that read this format.
ClientParsers parsers_of(Format format, const ClientParsers& all);

}  // namespace cc::lint
