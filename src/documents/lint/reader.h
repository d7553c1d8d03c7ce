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

struct Reader {
  std::string_view name, title;  // "spring-boot", "Spring Boot"
  Version version;
  std::vector<Format> formats;
  bool is_named = false;  // set for an application, which enables more warnings
};
using Readers = std::vector<Reader>;

// The parsers to check for when an application has none set.
const Readers& common_readers();

// "spring-boot", "spring-boot@3.5", "js-yaml@4"; also parsers that are not common. The default is the newest known
// version, or the newest known minor version. invalid_argument lists the known names.
Result<Reader> parse_reader(std::string_view text);

// The newest major version whose behaviour was tested. Later ones are treated like it.
int newest_major(std::string_view name);

// Those parsers of `all` that read this format.
Readers readers_of(Format format, const Readers& all);

}  // namespace cc::lint
