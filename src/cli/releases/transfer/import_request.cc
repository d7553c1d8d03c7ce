#include "cli/releases/transfer/import_request.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/ranges.h>

#include "base/error_json.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "cli/changes/change_wait.h"
#include "cli/configs/git_source.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

// Groups files by their first directory, and removes it from the names.
Result<std::map<std::string, ConfigTree>> split_tree_by_application(ConfigTree tree) {
  std::map<std::string, ConfigTree> out;
  for (ZipEntry& entry : tree.entries) {
    const std::size_t slash = entry.name.find('/');
    if (slash == std::string::npos) {
      return fail(Code::invalid_argument, tr("{} is not in an application directory", escape_for_terminal(entry.name)));
    }
    out[entry.name.substr(0, slash)].entries.push_back({entry.name.substr(slash + 1), std::move(entry.content)});
  }
  for (auto& [application, part] : out)
    part.manifest = make_subdirectory_manifest(application, tree.manifest);
  return out;
}

// The message contains the first invalid file. This adds the others, one on each line.
Error append_file_errors(Error error) {
  const boost::json::object details = parse_error_details(error);
  const boost::json::value *const error_list = details.if_contains("errors"), *const total =
                                                                                  details.if_contains("count");
  if (error_list == nullptr || !error_list->is_array()) return error;
  const boost::json::array& files = error_list->get_array();
  std::string others;
  for (std::size_t i = 1; i < files.size(); ++i)
    others += "\n" + localize_error(
                         error_from_problem_json(files[i]).with_context(std::string(files[i].at("name").as_string())));
  const std::uint64_t count = total != nullptr ? total->to_number<std::uint64_t>() : files.size();
  if (count > files.size()) others += tr("\nand {} more", count - files.size());
  return std::move(error).with_advice(others);
}

// Returns the history of the files below `prefix`.
contract::CommitHistory narrow_history(contract::CommitHistory history, const std::string& prefix) {
  for (contract::GitCommit& commit : history.commits) {
    std::erase_if(commit.files, [&](const contract::CommittedFile& file) { return !file.address.starts_with(prefix); });
    if (!commit.files.empty() || &commit == &history.commits.front()) continue;
    commit.subject.clear();
    commit.authors.clear();
  }
  return history;
}

Result<ImportResult> send_zip(Session& session, const ImportOptions& options, const std::string& environment,
                              const std::string& application, ConfigTree& tree) {
  const std::size_t count = tree.entries.size();
  if (options.history || options.access || !tree.manifest.empty()) {
    std::string manifest = serialize_manifest(tree.manifest);
    const auto add_member = [&](std::string_view name, const boost::json::value& value) {
      manifest.insert(1, fmt::format(R"("{}": {},)", name, boost::json::serialize(value)));  // After the opening brace.
    };
    const std::string prefix = environment + "/" + (application.empty() ? "" : application + "/");
    if (options.history)
      add_member(contract::kCommitHistoryMember, contract::to_json(narrow_history(*options.history, prefix)));
    if (options.access) add_member(contract::kPlannedAccessMember, contract::to_json(*options.access));
    tree.entries.push_back({std::string(kExportManifestFileName), std::move(manifest)});
  }
  auto encoded = write_zip(tree.entries);
  tree.entries.resize(count);
  TRY(std::string zip, std::move(encoded));
  const WaitIndicator waiting(
      tr_plural(count, "importing {} file, {}", "importing {} files, {}", count, format_byte_size(zip.size())));
  contract::ImportParams body{.environment = environment,
                              .application = application,
                              .zip = std::move(zip),
                              .comment = options.message,
                              .force = options.force,
                              .migration = options.is_migration(),
                              .source = options.migration_source,
                              .part = options.is_part,
                              .directory = options.is_migration() ? "" : find_path_in_checkout(options.source_path),
                              .title = options.review.title,
                              .reviewers = fmt::to_string(fmt::join(options.review.reviewers, ",")),
                              .keep_going = options.keep_going};
  http::ClientRequest request =
      application.empty() ? api_client::make_request(contract::kImportEnvironment, {std::move(body), session.dry_run})
                          : api_client::make_request(contract::kImportApplication, {std::move(body), session.dry_run});
  request.headers.emplace_back("Content-Type", "application/zip");
  request.long_poll_timeout = std::chrono::minutes(5);
  auto response = session.call(std::move(request));
  if (!response) return fail(append_file_errors(std::move(response).error()));
  return api_client::parse_response(contract::kImportEnvironment, *response);
}

// Also waits for the changes, so that a later part is not sent if an earlier one was stopped.
Result<ImportResult> send_zip_and_wait(Session& session, const ImportOptions& options, const std::string& environment,
                                       const std::string& application, ConfigTree& tree) {
  TRY(ImportResult outcome, send_zip(session, options, environment, application, tree));
  for (const contract::ImportConflict& refused : outcome.refused_applications)
    fmt::print(
        stderr, "{}\n",
        escape_lines_for_terminal(localize_error(append_file_errors(refused.error).with_context(refused.address))));
  if (outcome.rejection) outcome.rejection = append_file_errors(*std::move(outcome.rejection));
  if (session.dry_run) return outcome;
  // The wait can end with a stop or a signal. After a success, this is done again, and an error is reported.
  if (!outcome.changes.empty() && !options.is_migration())
    static_cast<void>(record_imported_revisions(options.source_path, options.target_scope, outcome));
  Result<> waited = wait_for_commit(session, outcome, options.wait);
  if (waited) return outcome;
  // The error is only about the changes that have failed.
  for (const contract::ImportedConfig& config : outcome.published) {
    if (!config.unchanged && !is_unpublished(outcome, config.address))
      fmt::print(stderr, "{}", tr("{} was published\n", escape_for_terminal(config.address)));
  }
  std::erase_if(outcome.changes,
                [](const contract::ChangeStatus& change) { return change.state != ChangeState::open; });
  fmt::print(stderr, "{}", format_unpublished_changes(outcome.changes));
  return fail(std::move(waited).error());
}

// Adds the response of a later request.
void merge_import_result(ImportResult& to, const contract::ImportResponse& from) {
  const auto append = [](auto& combined, const auto& more) {
    combined.insert(combined.end(), more.begin(), more.end());
  };
  append(to.published, from.published);
  append(to.deleted, from.deleted);
  append(to.skipped_files, from.skipped_files);
  if (to.retained_configs && from.retained_configs) append(*to.retained_configs, *from.retained_configs);
  to.imported_history_count += from.imported_history_count;
  to.skipped_history_count += from.skipped_history_count;
  to.revision = from.revision;
  append(to.changes, from.changes);
  append(to.superseded_changes, from.superseded_changes);
  append(to.refused_applications, from.refused_applications);
  append(to.not_deleted, from.not_deleted);
  append(to.rules, from.rules);
  if (from.rejection) to.rejection = from.rejection;
  to.json = contract::to_json<contract::ImportResponse>(to);
}

// Deletions stay in the first half.
ConfigTree take_second_half(ConfigTree& tree) {
  const auto middle = tree.entries.begin() + static_cast<std::ptrdiff_t>(tree.entries.size() / 2);
  ConfigTree second{.entries = {std::move_iterator(middle), std::move_iterator(tree.entries.end())},
                    .manifest = tree.manifest,
                    .skip_messages = {}};
  std::erase_if(second.manifest.configs, [](const auto& config) { return config.second.removed; });
  tree.entries.erase(middle, tree.entries.end());
  for (const ZipEntry& entry : tree.entries)
    second.manifest.configs.erase(entry.name);
  for (const ZipEntry& entry : second.entries)
    tree.manifest.configs.erase(entry.name);
  return second;
}

}  // namespace

bool is_unpublished(const contract::ImportResponse& response, const std::string& address) {
  return std::ranges::any_of(response.changes, [&](const contract::ChangeStatus& change) {
    return change.state != ChangeState::published &&
           address.starts_with(change.environment + "/" + change.application + "/");
  });
}

Result<ImportResult> preview_import(Session& session, const ImportOptions& options, const std::string& environment,
                                    const std::string& application, ConfigTree tree) {
  const bool was_dry_run = std::exchange(session.dry_run, true);
  auto outcome = send_zip(session, options, environment, application, tree);
  session.dry_run = was_dry_run;
  return outcome;
}

Result<ImportResult> import_tree(Session& session, const ImportOptions& options, const std::string& environment,
                                 const std::string& application, ConfigTree tree) {
  auto outcome = send_zip_and_wait(session, options, environment, application, tree);
  if (outcome || !api_client::is_too_large_error(outcome.error()) || tree.entries.size() < 2) return outcome;
  if (!options.allow_split) {
    outcome = fail(std::move(outcome).error().with_advice(
        application.empty() ? tr("\nTo import it in several revisions, each one atomic, add --in-parts or "
                                 "--by-application; or increase server.max_body on the nodes")
                            : tr("\nTo import it in several revisions, each one atomic, add --in-parts; or "
                                 "increase server.max_body on the nodes")));
    return outcome;
  }
  const std::size_t files = tree.entries.size();
  ImportOptions part = options;
  part.is_part = true;
  ConfigTree rest = take_second_half(tree);
  TRY(ImportResult combined, import_tree(session, part, environment, application, std::move(tree)));
  auto second = import_tree(session, part, environment, application, std::move(rest));
  if (!second) {
    return fail(std::move(second).error().with_context(
        tr("{} of {} files were imported, but the rest were not; fix the problem and import again", files / 2, files)));
  }
  merge_import_result(combined, *second);
  return combined;
}

Result<ImportResult> import_tree_by_application(Session& session, const ImportOptions& options,
                                                const std::string& environment, ConfigTree tree) {
  TRY(auto trees, split_tree_by_application(std::move(tree)));
  ImportResult combined{};
  std::vector<std::string> completed;
  for (auto& [application, part] : trees) {
    auto outcome = import_tree(session, options, environment, application, std::move(part));
    if (!outcome) {
      return fail(std::move(outcome).error().with_context(
          completed.empty() ? tr("{} (nothing was imported before it)", application)
                            : tr("{} (imported before it: {})", application, format_list(completed))));
    }
    if (completed.empty()) {
      combined = *std::move(outcome);
    } else {
      merge_import_result(combined, *outcome);
    }
    completed.push_back(application);
  }
  return combined;
}

}  // namespace cc::cli
