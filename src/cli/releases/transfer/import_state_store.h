// An import mark records something other than a config that an import has set. Marks are stored in the cluster, so that
// a repeated import from any machine can distinguish changes on the source server from local ones.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/session.h"
#include "model/migration.h"

namespace cc::cli {

class ImportStateStore {
 public:
  // Until load() succeeds, the store is empty and saves nothing. `session` must outlive it.
  ImportStateStore(Session& session, std::string source_product)
      : session_(session), prefix_(std::move(source_product) + "/") {}

  Result<> load();  // needs an administrator of all users
  // Returns "" if there is no such mark.
  std::string get(const std::string& name) const;
  // Returns the non-empty marks whose names start with `prefix`, keyed by the rest of the name.
  std::map<std::string, std::string> list_by_prefix(const std::string& prefix) const;
  // Marks are saved in batches, so an interruption can lose the latest ones. Each import step must be idempotent.
  Result<> set(const std::string& name, const std::string& value);
  Result<> flush();

 private:
  Session& session_;
  std::string prefix_;
  bool is_loaded_ = false;
  std::map<std::string, std::string> values_;
  std::vector<ImportCheckpoint> pending_;
};

}  // namespace cc::cli
