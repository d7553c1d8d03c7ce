// Turns the files of an import into prepared edits, and finds what stands in their way.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"
#include "server/service/transfer/import.h"
#include "server/service/transfer/import_bundle.h"
#include "server/service/transfer/import_file.h"
#include "server/service/writes/submit.h"

namespace cc::service {

inline constexpr std::size_t kMaxDerivedTitleBytes = 190;

// What the commits that have touched an application say about its change.
struct CommitSummary {
  std::string title{};              // Replaces the import's comment, unless it is empty.
  std::set<std::string> authors{};  // The users who wrote them.
};

// Do not copy it or add files, because each file points into itself.
struct ImportPlan {
  Destination::Options options{};
  std::vector<ImportFile> files{};
  std::vector<Change> active{};               // The changes in the scope of the import.
  std::vector<PublishedConfig> masked{};      // Secret configs whose file is only the mask. They are not in `files`.
  std::optional<Error> export_conflict{};     // As from check_export_conflicts().
  std::optional<Error> migration_conflict{};  // Only in a dry run, which shows the rest of the plan too.
  // These two are by application. The first has those that a newer commit has reached, with the reason for a refusal.
  std::map<std::string, Error> outdated_applications{};
  std::map<std::string, CommitSummary> commits{};
  // The applications that a pipeline's run leaves as they are, because of their files. `files` may lack theirs.
  std::map<std::string, Error> invalid_applications{};
  std::set<std::string> planned_applications{};  // Only in a dry run: those that access files declare.
  bool has_planned_policies = false;             // Only in a dry run: access files have judged the contents.
};

// Returns true if invalid files fail only their own application. An import in parts may split an application.
bool isolates_invalid_files(const RequestContext& ctx, const ImportParams& params);

// Authorizes the edits. Adds what it skips or finds to `result`. For a reader, it does not look at open changes.
Task<Result<ImportPlan>> plan_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                                     ImportBundle bundle, bool is_reader, ImportResult& result);

}  // namespace cc::service
