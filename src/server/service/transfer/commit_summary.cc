#include "server/service/transfer/commit_summary.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "model/pipeline_commit.h"

namespace cc::service {
namespace {

// Commits are identified by their index in the history.
class CommitGraph {
 public:
  // `history` must outlive it.
  explicit CommitGraph(const contract::CommitHistory& history) : commits_(history.commits) {
    for (std::size_t index = 0; index < commits_.size(); ++index) {
      indexes_.emplace(commits_[index].hash, index);
      for (const contract::CommittedFile& file : commits_[index].files)
        edits_[file.address].push_back({index, &file});
    }
  }

  bool contains(const std::string& hash) const { return indexes_.contains(hash); }

  // Adds the commits that made the file what it is since the commit `base`, which may be unknown.
  void add_commits_of_file(const std::string& address, const std::string& base, std::set<std::size_t>& out) {
    const auto all = edits_.find(address);
    if (all == edits_.end()) return;
    std::vector<FileEdit> edits = all->second;
    const std::vector<bool>& is_included = find_ancestors(base);
    std::erase_if(edits, [&](const FileEdit& edit) { return is_included[edit.commit]; });
    const auto reverted = std::ranges::find_if(
        edits, [&](const FileEdit& edit) { return edit.file->after == edits.back().file->before; });
    if (reverted == edits.begin()) out.insert(all->second.front().commit);
    for (auto edit = edits.begin(); edit != reverted; ++edit)
      out.insert(edit->commit);
  }

 private:
  struct FileEdit {
    std::size_t commit = 0;
    const contract::CommittedFile* file = nullptr;
  };

  // The result includes `hash` itself.
  const std::vector<bool>& find_ancestors(const std::string& hash) {
    const auto [entry, is_new] = ancestors_.try_emplace(contains(hash) ? hash : "", commits_.size(), false);
    std::vector<bool>& found = entry->second;
    if (!is_new || !contains(hash)) return found;
    found[indexes_.at(hash)] = true;
    for (std::size_t index = 0; index < commits_.size(); ++index) {
      if (!found[index]) continue;
      for (const std::string& parent : commits_[index].parents) {
        if (contains(parent)) found[indexes_.at(parent)] = true;
      }
    }
    return found;
  }

  const std::vector<contract::GitCommit>& commits_;
  std::map<std::string, std::size_t> indexes_;
  std::map<std::string, std::vector<FileEdit>> edits_;  // By address, with the latest first.
  std::map<std::string, std::vector<bool>> ancestors_;
};

// Users have no email addresses, so an author is recognized by the names that an address usually contains.
class CommitAuthorIndex {
 public:
  explicit CommitAuthorIndex(const std::vector<User>& users) {
    for (const User& user : users) {
      by_name_.emplace(to_ascii_lower(user.name), user.name);
      if (!user.display_name.empty()) by_display_name_.emplace(to_ascii_lower(user.display_name), user.name);
    }
  }

  void add_users(const contract::CommitAuthor& author, std::set<std::string>& out) const {
    const std::string email = to_ascii_lower(author.email), name = to_ascii_lower(author.name);
    std::string mailbox = email.substr(0, email.find('@'));
    // The private addresses of GitHub and GitLab have the form ID+NAME@ and ID-NAME@.
    if (const std::size_t end = mailbox.find_first_not_of("0123456789"); email.contains("@users.noreply.") &&
                                                                         end != 0 && end != std::string::npos &&
                                                                         (mailbox[end] == '+' || mailbox[end] == '-'))
      mailbox.erase(0, end + 1);
    bool is_found = false;
    for (const std::string& candidate : {email, mailbox.substr(0, mailbox.find('+')), name}) {
      for (auto [user, end] = by_name_.equal_range(candidate); user != end; ++user) {
        out.insert(user->second);
        is_found = true;
      }
    }
    if (!is_found && by_display_name_.count(name) == 1) out.insert(by_display_name_.find(name)->second);
  }

 private:
  std::multimap<std::string, std::string> by_name_, by_display_name_;
};

// "Raise the limit (Li Wei); Add a cache (Zhang Min)"
std::string format_commit_titles(const contract::CommitHistory& history, const std::set<std::size_t>& indexes) {
  std::string title;
  for (const std::size_t index : indexes) {
    if (title.size() > kMaxDerivedTitleBytes) break;
    const contract::GitCommit& commit = history.commits[index];
    std::string part = escape_unprintable(commit.subject, kMaxDerivedTitleBytes);
    if (!commit.authors.empty())
      part += " (" + escape_unprintable(commit.authors.front().name, kMaxDerivedTitleBytes) + ")";
    // One commit's subject must not fail the runs of all later ones.
    if (!validate_display_text(part, "title")) part = commit.hash;
    title += (title.empty() ? "" : "; ") + part;
  }
  return escape_unprintable(title, kMaxDerivedTitleBytes);
}

}  // namespace

Result<> summarize_commits(const state::Queries& queries, const identity::Caller& caller,
                           const contract::CommitHistory& history, const std::string& previous_commit,
                           ImportPlan& plan) {
  if (history.commits.empty()) return {};
  CommitGraph graph(history);
  std::map<std::string, std::set<std::size_t>> by_application;
  for (const ImportFile& file : plan.files) {
    if (leaves_unchanged(caller, file)) continue;
    std::set<std::size_t>& commits = by_application[file.edit.address.application];
    std::string base =
        file.published ? abbreviate_commit(parse_provenance(file.published->provenance_json).commit) : "";
    if (file.exists() && !graph.contains(base))
      base = graph.contains(previous_commit) ? previous_commit : history.commits.front().hash;
    graph.add_commits_of_file(file.edit.address.to_string(), base, commits);
    if (!history.lists_files) commits.insert(0);
  }
  if (by_application.empty()) return {};
  TRY(const std::vector<User> users, queries.list_users());
  const CommitAuthorIndex authors(users);
  // A shallow clone has one commit for all that happened since the previous run, and that may be another's work.
  const contract::GitCommit& latest = history.commits.front();
  const bool lacks_commits = history.lists_files && history.commits.size() == 1 && !latest.parents.empty() &&
                             !previous_commit.empty() && previous_commit != latest.hash &&
                             std::ranges::count(latest.parents, previous_commit) == 0;
  for (const auto& [application, commits] : by_application) {
    CommitSummary& summary = plan.commits[application];
    if (!history.keeps_comment)
      summary.title =
          commits.empty() || lacks_commits ? "Update " + application : format_commit_titles(history, commits);
    for (const std::size_t index : commits) {
      for (const contract::CommitAuthor& author : history.commits[index].authors)
        authors.add_users(author, summary.authors);
    }
  }
  return {};
}

}  // namespace cc::service
