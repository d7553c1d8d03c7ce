// What a directory of access files declares about configs. A preview of configs can take it in place of what the server
// has now, so that a schema or an application can be in one pull request with the configs that need it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::access_files {

struct DeclaredApplication {
  std::string team{};  // Empty if it has none.
  std::vector<std::string> parsers{};
};

struct Declarations {
  std::map<std::string, DeclaredApplication> applications{};  // By name.
  // The JSON of each schema, which passes schema::Schema::parse(), by its pattern for matches_address_pattern(). It
  // replaces the server's schema with the same pattern.
  std::map<std::string, std::string> schemas{};
};

// Needs no server and no secrets. Fails with invalid_argument if the directory is invalid in itself.
Result<Declarations> read_declarations(const Path& directory);

}  // namespace cc::access_files
