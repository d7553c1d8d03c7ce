// Gray releases of a running Apollo or Nacos run here as long as they run there, unless somebody changes them here.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/import_marks.h"
#include "cli/session.h"
#include "client/importers/source.h"
#include "contract/configs/transfer.h"
#include "model/gray.h"

namespace cc::cli {

// Prints each change to standard error. For a dry run, it only prints.
class GrayImport {
 public:
  static Result<GrayImport> begin(Session& session, ImportMarks& marks, const std::string& environment, bool force);

  // Starts, changes and abandons those of one config. Returns conflict if one of the same name was started here.
  Result<> follow(const ConfigKey& key, const std::vector<importers::Gray>& wanted, bool is_secret);
  std::size_t changes() const { return changes_; }

 private:
  GrayImport(Session& session, ImportMarks& marks, bool force) : session_(session), marks_(marks), force_(force) {}
  bool has_changed_here(const std::string& mark, Revision now) const;
  Result<> put(const ConfigKey& key, const importers::Gray& gray, bool is_secret);
  Result<> abandon(const ConfigKey& key, const GrayRelease& gray);

  Session& session_;
  ImportMarks& marks_;
  bool force_;
  std::map<std::string, std::map<std::string, GrayRelease>> running_;  // by config and name
  std::size_t changes_ = 0;
};

// For the `configs` in the `outcome` of an import. An error names the config; the import can then be repeated.
Result<> import_grays(Session& session, const std::string& product, const std::string& environment,
                      const std::vector<importers::Config>& configs, const contract::Imported& outcome, bool force);

}  // namespace cc::cli
