#include "cli/access/declarations.h"

#include <boost/json/serialize.hpp>

#include "cli/access/directory_reader.h"

namespace cc::access_files {

Result<Declarations> read_declarations(const Path& directory) {
  TRY(const Directory content, read_directory(directory, SystemClock().wall_time()));
  Declarations declarations;
  for (const auto& [key, record] : content.records) {
    if (key.kind == Kind::application)
      declarations.applications[key.name] = {record.text("team"), get_texts(record.members, "parsers")};
    if (key.kind == Kind::schema) declarations.schemas[key.name] = json::serialize(record.members.at("schema"));
  }
  return declarations;
}

}  // namespace cc::access_files
