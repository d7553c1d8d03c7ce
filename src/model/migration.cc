#include "model/migration.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "model/types.h"

namespace cc {
namespace {

bool is_migrated_product(std::string_view name) {
  constexpr std::array<std::string_view, 4> kProducts{"apollo", "nacos", "consul", "spring"};
  return std::ranges::find(kProducts, name) != kProducts.end();
}

}  // namespace

std::string_view migration_source_product(std::string_view source_id) {
  const std::string_view product = source_id.substr(0, source_id.find_first_of(":@"));
  return is_migrated_product(product) ? product : std::string_view();
}

std::string_view migration_source_part(std::string_view source_id) {
  source_id = source_id.substr(0, source_id.rfind('@'));
  return source_id.contains(':') ? source_id.substr(source_id.find(':') + 1) : std::string_view();
}

std::string_view migration_name(std::string_view source_id) {
  return source_id.contains('@') ? source_id.substr(source_id.rfind('@') + 1) : migration_source_product(source_id);
}

std::string make_migration_source(std::string_view product, std::string_view part, std::string_view migration) {
  std::string source(product);
  if (!part.empty()) source.append(":").append(part);
  if (migration != product) source.append("@").append(migration);
  return source;
}

bool is_same_migration_source(std::string_view a, std::string_view b) {
  if (a == kUnknownMigrationSource || b == kUnknownMigrationSource) return true;
  const std::string_view part_a = migration_source_part(a), part_b = migration_source_part(b);
  return migration_source_product(a) == migration_source_product(b) && migration_name(a) == migration_name(b) &&
         (part_a == part_b || part_a.empty() || part_b.empty());
}

std::string make_imported_author(std::string_view source_id, std::string_view author_name) {
  const std::string escaped = escape_unprintable(author_name, SizeLimits{}.max_name_bytes / 2);
  const bool is_readable = !escaped.empty() && validate_display_text(escaped, "author");
  return std::string(migration_source_product(source_id)) + '/' + (is_readable ? escaped : "unknown");
}

bool is_imported_author(std::string_view author) {
  const std::size_t slash = author.find('/');
  return slash != std::string_view::npos && is_migrated_product(author.substr(0, slash));
}

}  // namespace cc
