// --change-request TITLE: a command opens a change request instead of publishing.
#pragma once

#include <string>
#include <vector>

#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "contract/change_requests/change_requests.h"

namespace CLI {
class Option;
}

namespace cc::cli {

struct ChangeRequestOption {
  std::string title;
  std::vector<std::string> reviewers;

  bool is_given() const { return !title.empty(); }
};

// Adds --change-request, which it returns, and --reviewer. Call it after add_emergency(): they exclude each other.
CLI::Option* add_change_request(CLI::App& command, ChangeRequestOption& option);

// Opens a change request with `configs`, or puts them into the caller's open one with this title, and prints it. With
// --dry-run it only checks that. `unchanged`: configs that would stay as they are; the open change request loses them.
// requires: `configs` or `unchanged` is not empty
Result<> propose(Session& session, const ChangeRequestOption& option, const std::string& description,
                 std::vector<contract::WantedConfig> configs, const std::vector<ConfigKey>& unchanged = {});

struct ContentToEdit {
  std::string content;
  bool masked = false;  // the caller may not see it, and `content` is only a placeholder
};

// For commands that edit a content: they continue with what the open change request has, so that a second command with
// the same title does not undo the first.
class ProposedContents {
 public:
  ProposedContents(Session& session, const ChangeRequestOption& option) : session_(session), option_(option) {}

  // The content in the change request, otherwise the published one; empty if there is neither.
  Result<ContentToEdit> to_edit(const ConfigKey& key, const std::optional<Published>& published);

 private:
  Session& session_;
  const ChangeRequestOption& option_;
  std::optional<contract::ChangeRequestWithContent> request_;  // read at the first use; empty if there is none
};

}  // namespace cc::cli
