// Finds the contents of a config that people or the leader have taken back, and that a pipeline or a script must
// therefore not publish again: docs/decisions/0067-git-and-people.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/history/history_source.h"

namespace cc::service {

// Who writes a content. This decides how far back the history counts.
struct ContentWriter {
  enum class Kind : unsigned char {
    person,    // A user with files that are not in Git cannot tell own changes from others, so only rollbacks count.
    pipeline,  // It has files, and all counts since it last had the config.
    script,    // Any other use of an access key. What people did counts, but not what other access keys did.
  };
  Kind kind = Kind::script;
  // The remaining members apply to a script.
  bool can_force = true;    // If not, only the last day counts, and a person can lift the refusal.
  bool is_partial = false;  // It edits single keys, so its own releases do not show that it was corrected.
  Timestamp now{};

  // Returns true if `time` is within the last day.
  bool is_recent(Timestamp time) const;
};

// A content that is no longer served, because people or the leader have intervened.
struct ReplacedContent {
  ReleasePtr content;  // null: the config was deleted then
  Error description;   // who did what
  bool is_manual = false;
  bool is_stopped = false;    // it was never published
  std::string refused_key{};  // the only key of it that is known to be bad, or empty
};

struct Interventions {
  std::vector<ReplacedContent> replaced;  // releases from the latest to the oldest, then stopped edits
  bool has_base = false;                  // it is known when the writer last had the config
  ReleaseInfo latest{};                   // the latest release that is not the copy of a restore
};

// Returns true if the author, actor or publisher of this name is an access key.
bool is_access_key_actor(std::string_view name);
// Returns true if the caller wrote the content. The author of a rollback has written nothing.
bool is_written_by(const identity::Caller& caller, const ReleaseInfo& release);

// The functions below block.

// Returns what was taken back since the writer last had the config.
Result<Interventions> find_interventions(const HistorySource& history, const identity::Caller& caller,
                                         const ContentWriter& writer, const Release& current);
// Returns the edits of the config that were stopped after a revision and a time, unless the stop blames another edit.
Result<std::vector<ReplacedContent>> find_stopped_contents(const HistorySource& history, const identity::Caller& caller,
                                                           const Release& current, Revision after,
                                                           Timestamp since = {});
// Fails with conflict if a person or the leader has rolled back `release` within the last day, and none has restored it
// since.
Result<> check_not_rolled_back(const state::Queries& queries, const Release& release, Timestamp now);
// Returns the release, or the one that it has rolled back to. Returns null unless the caller wrote that.
Result<ReleasePtr> find_own_content(const HistorySource& history, const identity::Caller& caller,
                                    const ConfigAddress& address, ReleaseNumber release_number);

}  // namespace cc::service
