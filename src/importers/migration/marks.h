// A mark records something other than a config that a migration has set. Marks are stored in the cluster under the name
// of their migration. So a repeated run from any machine can tell changes on the old server from local ones, and
// another migration can tell what is not its own.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/target.h"
#include "model/migration.h"

namespace cc::importers {

class Marks {
 public:
  // Until load() succeeds, there are no marks, and none is saved. `target` must outlive this.
  explicit Marks(const Target& target) : target_(&target) {}

  // Loads those of all migrations. Needs an administrator of all users.
  Result<> load();
  // Selects the migration that the other functions are about.
  void select(std::string migration) { migration_ = std::move(migration); }
  const std::string& migration() const { return migration_; }

  // Returns "" if there is no such mark.
  std::string get(const std::string& name) const;
  // Returns the marks whose names start with `prefix`, keyed by the rest of the name.
  std::map<std::string, std::string> list_by_prefix(const std::string& prefix) const;
  // Returns the other migrations that have this mark.
  std::vector<std::string> find_others(const std::string& name) const;
  // Returns another migration that has this mark, or "" if there is none or this one has it too.
  std::string find_foreign_owner(const std::string& name) const;

  // An empty value deletes the mark. Marks are saved in batches, so an interruption can lose the latest ones, and each
  // step of a migration must be idempotent.
  Result<> set(const std::string& name, const std::string& value);
  Result<> flush();

 private:
  const Target* target_;
  std::string migration_;
  bool is_loaded_ = false;
  std::map<std::string, std::map<std::string, std::string>> values_;  // by migration and name; none is empty
  std::vector<ImportCheckpoint> pending_;
};

}  // namespace cc::importers
