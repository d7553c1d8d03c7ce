// Migrates a whole Apollo or Nacos in two steps: propose_plan(), and then run_plan(). Both block.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/migration/plan.h"
#include "importers/source.h"
#include "importers/target.h"

namespace cc::importers {

struct PlanOptions {
  SourceKind kind = SourceKind::apollo;  // apollo or nacos
  SourceOptions source{};
  std::string config_service_url{};  // see plan_apollo_migration()
  std::string name{};                // if empty, choose_migration_name() decides
  std::vector<std::string> exclude{};
};

struct ProposedPlan {
  struct Size {
    std::size_t configs = 0, drafts = 0, gray_releases = 0;
    bool is_new = false;  // its target does not exist yet
  };
  MigrationPlan plan;
  std::map<std::string, Size> sizes{};  // of the plan's environments that have a target
};

// Changes neither server.
Result<ProposedPlan> propose_plan(const Target& target, const PlanOptions& options);

struct RunOptions {
  SourceOptions credentials{};  // for the old server
  std::string comment{};        // of the changes
  bool force = false;           // overwrites what was changed here
  bool prune = false;           // deletes what the old server or the plan no longer has
  bool is_same_server = false;  // although its address has changed
};

// The names of what a message applies to.
class Remarks {
 public:
  struct Remark {
    MessageArg message;
    std::set<std::string> names{};
  };
  void add(const MessageArg& message, const std::string& name);
  const std::map<std::string, Remark>& by_english_text() const { return remarks_; }
  bool empty() const { return remarks_.empty(); }

 private:
  std::map<std::string, Remark> remarks_;
};

struct MigrationReport {
  struct Counts {
    std::size_t published = 0, unchanged = 0, deleted = 0, historical_releases = 0, drafts = 0, gray_releases = 0;
  };
  struct Config {
    std::string source_name, address;
  };

  std::vector<Config> configs{};
  std::map<std::string, Counts> counts_by_environment{};
  std::size_t non_config_change_count = 0;
  Remarks problems{};  // any problem fails the migration
  Remarks notes{};
};

// Takes all steps of the plan, which must come from apply_new_names(). `report` also says what was done before an
// error; a new call resumes there.
//
// A dry run changes nothing, and can miss problems. The server checks only some of its steps, and the import into an
// environment that does not exist yet is simulated.
Result<> run_plan(const Target& target, const MigrationPlan& plan, const RunOptions& options, MigrationReport& report);

}  // namespace cc::importers
