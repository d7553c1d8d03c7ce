// The records that the cluster keeps about migrations from other products.
//
// A source is PRODUCT[:PART][@MIGRATION], such as "nacos:public@nacos-prod-8848". The part is a Nacos namespace or an
// Apollo environment. A migration without a name has that of its product.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace cc {

// Recorded for a migration that does not specify its source.
inline constexpr std::string_view kUnknownMigrationSource = "unknown";
// The limit per import, because applying an import delays all other changes.
inline constexpr std::size_t kMaxReleasesPerImport = 5000;

// Returns "apollo", "nacos", "consul" or "spring", or an empty view for any other source.
std::string_view migration_source_product(std::string_view source_id);
std::string_view migration_source_part(std::string_view source_id);
std::string_view migration_name(std::string_view source_id);
std::string make_migration_source(std::string_view product, std::string_view part, std::string_view migration);
// Returns true unless the sources are known to differ. For example, "nacos" and "unknown" both match "nacos:public",
// and "nacos:public@tests" does not.
bool is_same_migration_source(std::string_view a, std::string_view b);

// Returns a name such as "apollo/zhang", which cannot collide with a local user or access key.
// REQUIRES: migration_source_product(source) is not empty.
std::string make_imported_author(std::string_view source_id, std::string_view author_name);
// A release with an imported author carries its timestamp from the source product, not the time of its commit.
bool is_imported_author(std::string_view author);

struct MigratedConfig {
  std::string address, source;
  bool modified_locally = false;  // The config has been republished or deleted here since the migration.
  bool deleted = false;
};

// A checkpoint for a completed migration step. The client chooses both strings.
struct ImportCheckpoint {
  std::string name, value;
};

}  // namespace cc
