#include "cli/access/file_schema.h"

#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "cli/access/sections.h"

namespace cc::access_files {
namespace {

json::object make_file_schema(FileType type) {
  json::object properties;
  if (type != FileType::global) {
    properties = section_of(type == FileType::team ? Kind::team : Kind::environment).properties();
    properties.stable_erase("name");
  }
  for (const Section& section : all_sections()) {
    if (type == FileType::environment ||
        !(type == FileType::team ? section.is_in_team_file : section.is_in_global_file))
      continue;
    json::object item = section.schema;
    if (type == FileType::global && section.kind == Kind::grant) item["required"].as_array().emplace_back("holder");
    if (type == FileType::global && (section.kind == Kind::member || section.kind == Kind::group))
      item["required"].as_array().emplace_back("team");
    properties[section.name] = json::object{{"type", "array"}, {"items", std::move(item)}};
  }
  return {{"$schema", "http://json-schema.org/draft-07/schema#"},
          {"title", fmt::format("config-center access: {} file", to_string(type))},
          {"type", json::array{"object", "null"}},
          {"properties", std::move(properties)},
          {"additionalProperties", false}};
}

}  // namespace

std::string_view to_string(FileType type) {
  if (type == FileType::global) return "global";
  return type == FileType::team ? "team" : "environment";
}

const json::object& file_schema(FileType type) {
  static const std::array kSchemas{make_file_schema(FileType::team), make_file_schema(FileType::environment),
                                   make_file_schema(FileType::global)};
  return kSchemas.at(static_cast<std::size_t>(type));
}

}  // namespace cc::access_files
