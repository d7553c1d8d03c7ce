// --change-request TITLE: a command opens changes for review instead of publishing, one for each application. Another
// run with the same title updates them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "contract/changes/changes.h"

namespace CLI {
class Option;
}

namespace cc::cli {

struct ReviewOptions {
  std::string title;
  std::vector<std::string> reviewers;

  bool is_set() const { return !title.empty(); }
};

// Adds --change-request, which it returns, and --reviewer. Call it after add_emergency_option(): they exclude each
// other.
CLI::Option* add_review_options(CLI::App& command, ReviewOptions& options);
// Adds --no-wait, --emergency, the review options, --yes and --dry-run.
void add_publishing_options(CLI::App& command, Session& session, ReviewOptions& options);

// Opens changes with `edits`, or puts these into the caller's open ones with this title, and prints them. With
// --dry-run it only checks that. `unchanged` are configs that would stay as they are, which the open changes lose.
// requires: `edits` or `unchanged` is not empty
Result<> propose_edits(Session& session, const ReviewOptions& options, const std::string& description,
                       std::vector<contract::EditRequest> edits, const std::vector<ConfigAddress>& unchanged = {});

// --- the parts of propose_edits(), for commands that compare many configs ---

// The result of one run.
struct ChangeProposal {
  std::string environment, title;
  std::string description;                                      // If it is empty, an open change keeps its own.
  std::vector<std::string> reviewers;                           // In addition to those of an open change.
  std::function<bool(const std::string& address)> is_in_scope;  // Whether the run has compared this config.
  std::vector<contract::EditRequest> edits{};                   // The differences.
};

// What becomes of the caller's open change with this title in one application. It loses configs that were compared
// and are equal now, and keeps those that were not compared.
struct ChangePlan {
  std::string application{};
  ChangeNumber number = 0;  // 0 if there is none, so a new one is opened.
  Revision revision = 0;
  contract::OpenChangeRequest desired{};  // Without edits, the change is closed.

  contract::UpdateChangeRequest to_update() const;  // Omits empty lists, which then stay as they are.
};
// Returns a plan for each application in which the run has found or removed a difference, sorted by application.
Result<std::vector<ChangePlan>> plan_changes(Session& session, ChangeProposal proposal);

using ParsedChange = api_client::ParsedResponse<contract::ChangeResponse>;
// Opens, updates or closes the change.
Result<ParsedChange> submit_change(Session& session, const ChangePlan& plan);
// Submits all plans and prints the changes, or `up_to_date_message` if there is no plan. A refusal in one application
// does not keep the others from being submitted.
Result<> submit_changes(Session& session, const std::vector<ChangePlan>& plans, const std::string& up_to_date_message);
// For --dry-run: returns the error of submit_changes().
Result<> dry_run_changes(Session& session, const std::vector<ChangePlan>& plans);
// Returns "opened change 12 (prod/shop): 2 configs". Adds a notice if its review cannot go on by itself.
std::string report_submitted_change(Session& session, const contract::ChangeResponse& change);
// Prints that line for each. As JSON it prints the change if there is exactly one, and
// otherwise {"changes": […]}.
Result<> print_submitted_changes(Session& session, const std::vector<ParsedChange>& changes);

struct EditableContent {
  std::string content;
  bool masked = false;  // The caller may not see it, and `content` is only a placeholder.
};

// For commands that edit a content: they continue with what the open change has, so that a second command with the same
// title does not undo the first.
class EditableContentLoader {
 public:
  EditableContentLoader(Session& session, const ReviewOptions& options) : session_(session), options_(options) {}

  // Returns the content in the open change, or else the published one. It is empty if there is neither.
  Result<EditableContent> load(const ConfigAddress& address, const std::optional<PublishedConfig>& published);

 private:
  Session& session_;
  const ReviewOptions& options_;
  std::map<std::string, std::vector<contract::ChangeResponse>> changes_;  // By environment, read at the first use.
};

}  // namespace cc::cli
