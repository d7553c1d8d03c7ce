// What imports have brought beside configs. The cluster stores it, so that a repeated import from any machine can tell
// a change in the old server from a change that was made here.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/session.h"
#include "model/migration.h"

namespace cc::cli {

class ImportMarkStore {
 public:
  // Until load() succeeds, there are none, and none is stored.
  ImportMarkStore(Session& session, std::string product) : session_(session), prefix_(std::move(product) + "/") {}

  Result<> load();  // needs an administrator of all users
  // Empty if there is none.
  std::string get(const std::string& name) const;
  // Those with a value, by the rest of their names.
  std::map<std::string, std::string> list_by_prefix(const std::string& prefix) const;
  // They are stored in batches, so an interruption loses the last ones: each step must be harmless to repeat.
  Result<> set(const std::string& name, const std::string& value);
  Result<> flush();

 private:
  Session& session_;
  std::string prefix_;
  bool is_loaded_ = false;
  std::map<std::string, std::string> values_;
  std::vector<ImportMark> pending_;
};

}  // namespace cc::cli
