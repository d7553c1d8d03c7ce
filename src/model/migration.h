// What the cluster remembers of imports from other products.
//
// A source is a product, and the part of it if that is known: "apollo", "nacos:public". It has no address, because one
// server has many.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace cc {

// Of a migration that names no source.
inline constexpr std::string_view kUnknownMigrationSource = "unknown";
// In one import. Applying them delays all other changes.
inline constexpr std::size_t kMaxImportedReleases = 5000;

// "apollo", "nacos", "consul" or "spring"; empty for any other source.
std::string_view migration_source_product(std::string_view source);
// False only if they are known to differ.
bool is_same_migration_source(std::string_view a, std::string_view b);

// "apollo/zhang". No user and no access key can have such a name. requires: `source` has a product
std::string make_imported_author(std::string_view source, std::string_view author_name);
// If so, the time of the release is that in the other product, and not that of its commit.
bool is_imported_author(std::string_view author);

struct MigratedConfig {
  std::string address, source;
  bool modified_locally = false;  // it has a newer release or a tombstone
  bool deleted = false;
};

// One step of a migration that is done. The client chooses both texts.
struct ImportMark {
  std::string name, value;
};

}  // namespace cc
