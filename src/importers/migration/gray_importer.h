// Mirrors the gray releases of a running Apollo or Nacos, unless they were modified in config-center.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "contract/changes/changes.h"
#include "contract/configs/import_export.h"
#include "importers/migration/marks.h"
#include "importers/source.h"
#include "importers/target.h"

namespace cc::importers {

// Prints each change. For a dry run, it only prints.
class GrayReleaseImporter {
 public:
  // `target` and `marks` must outlive it.
  GrayReleaseImporter(const Target& target, Marks& marks, bool force) : target_(target), marks_(marks), force_(force) {}

  // Reads the gray releases that an existing environment has.
  Result<> load(const std::string& environment);

  // Starts, supersedes and stops the gray releases of one config. Returns conflict if one of the same name was started
  // here.
  Result<> sync(const ConfigAddress& address, const std::vector<SourceGrayRelease>& desired, bool is_secret);
  // Call this after importing a release. Its gray releases have followed it, which is no local modification.
  Result<> record_followed_release(const ConfigAddress& address);
  std::size_t change_count() const { return change_count_; }

 private:
  bool is_locally_modified(const std::string& mark, Revision current_revision) const;
  bool is_unmodified_import(const ConfigAddress& address, const contract::ChangeResponse& gray) const;
  Result<> upsert(const ConfigAddress& address, const SourceGrayRelease& gray, bool is_secret);
  Result<> stop(const ConfigAddress& address, const contract::ChangeResponse& gray);

  const Target& target_;
  Marks& marks_;
  bool force_;
  std::map<std::string, std::map<std::string, contract::ChangeResponse>> running_;  // by config and name
  std::size_t change_count_ = 0;
};

// Calls `import`, and then syncs the gray releases of those `configs` that it returns. An error of that second step
// names the config; the import can then be repeated.
Result<> import_with_gray_releases(const Target& target, const std::string& migration, const std::string& environment,
                                   const std::vector<SourceConfig>& configs, bool force,
                                   const std::function<Result<contract::ImportResponse>()>& import);

}  // namespace cc::importers
