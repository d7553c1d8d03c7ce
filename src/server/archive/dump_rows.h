// Copies the rows of the archive between PostgreSQL and the file of a dump, in batches of limited size. Both functions
// work in the open transaction, and throw the exceptions of libpqxx. Only for src/server/archive.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "server/archive/connection.h"
#include "server/archive/dump.h"

namespace cc::archive {

// The tables with data, in the order of a dump. `position` is first, as in the transactions of the writer.
constexpr std::array<std::string_view, 8> data_tables(std::uint64_t schema_version) {
  return {"position",
          "environment",
          "application",
          "cluster",
          "config",
          "release",
          schema_version == 1 ? "gray_content" : "stopped_edit",
          "audit"};
}

// Creates the file `path`.
Result<> dump_rows(Connection& connection, const Path& path);

// Creates the tables in the first schema of the search_path, inserts all rows, and migrates them to the latest version.
Result<> restore_rows(Connection& connection, const DumpSource& dump);

}  // namespace cc::archive
