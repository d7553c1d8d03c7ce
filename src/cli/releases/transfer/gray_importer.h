// Mirrors the gray releases of a running Apollo or Nacos, unless they were modified in config-center.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/import_state_store.h"
#include "cli/session.h"
#include "contract/changes/changes.h"
#include "contract/configs/import_export.h"
#include "importers/source.h"

namespace cc::cli {

// Prints each change to standard error. For a dry run, it only prints.
class GrayReleaseImporter {
 public:
  static Result<GrayReleaseImporter> create(Session& session, ImportStateStore& marks, const std::string& environment,
                                            bool force);

  // Starts, supersedes and stops the gray releases of one config. Returns conflict if one of the same name was started
  // here.
  Result<> sync(const ConfigAddress& address, const std::vector<importers::SourceGrayRelease>& desired, bool is_secret);
  std::size_t change_count() const { return change_count_; }

 private:
  GrayReleaseImporter(Session& session, ImportStateStore& marks, bool force)
      : session_(session), marks_(marks), force_(force) {}
  bool is_locally_modified(const std::string& mark, Revision current_revision) const;
  Result<> upsert(const ConfigAddress& address, const importers::SourceGrayRelease& gray, bool is_secret);
  Result<> stop(const ConfigAddress& address, const contract::ChangeResponse& gray);

  Session& session_;
  ImportStateStore& marks_;
  bool force_;
  std::map<std::string, std::map<std::string, contract::ChangeResponse>> running_;  // by config and name
  std::size_t change_count_ = 0;
};

// Syncs the gray releases of the `configs` in the `import_result` of an import. An error names the config; the import
// can then be repeated.
Result<> import_gray_releases(Session& session, const std::string& product, const std::string& environment,
                              const std::vector<importers::SourceConfig>& configs,
                              const contract::ImportResponse& import_result, bool force);

}  // namespace cc::cli
