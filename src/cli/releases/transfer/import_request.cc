#include "cli/releases/transfer/import_request.h"

#include <chrono>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/system/zip.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/releases/rollout_wait.h"
#include "cli/releases/transfer/folder_manifest.h"
#include "cli/releases/transfer/folder_revisions.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// Groups files by their first folder, and removes it from the names.
Result<std::map<std::string, Tree>> by_application(Tree tree) {
  std::map<std::string, Tree> out;
  for (ZipEntry& each : tree.entries) {
    const std::size_t slash = each.name.find('/');
    if (slash == std::string::npos) {
      return fail(Code::invalid_argument, translated("{} is not in an application folder", visible(each.name)));
    }
    out[each.name.substr(0, slash)].entries.push_back({each.name.substr(slash + 1), std::move(each.content)});
  }
  for (auto& [application, part] : out)
    part.listing = manifest_of_folder(application, tree.listing);
  return out;
}

// The message contains the first invalid file. This adds the others, one on each line.
Error with_all_files(Error error) {
  const boost::json::object details = details_of(error);
  const boost::json::value *const listed = details.if_contains("errors"), *const all = details.if_contains("count");
  if (listed == nullptr || !listed->is_array()) return error;
  const boost::json::array& files = listed->get_array();
  std::string others;
  for (std::size_t i = 1; i < files.size(); ++i)
    others += "\n" +
              translated_error(error_from_problem(files[i]).with_context(std::string(files[i].at("name").as_string())));
  const std::uint64_t count = all != nullptr ? all->to_number<std::uint64_t>() : files.size();
  if (count > files.size()) others += translated("\nand {} more", count - files.size());
  return std::move(error).with_advice(others);
}

// Sends one request, which imports everything or nothing.
Result<ImportOutcome> send_zip(Session& session, const ImportOptions& options, const std::string& environment,
                               const std::string& application, Tree& tree) {
  const std::size_t count = tree.entries.size();
  if (!tree.listing.empty()) tree.entries.push_back({std::string(kManifestFile), write_manifest(tree.listing)});
  auto made = write_zip(tree.entries);
  tree.entries.resize(count);
  TRY(std::string zip, std::move(made));
  const Waiting waiting(
      translated_plural(count, "importing {} file, {}", "importing {} files, {}", count, format_size(zip.size())));
  contract::Import what{.environment = environment,
                        .application = application,
                        .zip = std::move(zip),
                        .comment = options.message,
                        .force = options.force,
                        .migration = !options.source.kind.empty(),
                        .source = options.migration_source,
                        .skip_conflicts = options.is_part_of_move};
  http::ClientRequest request =
      application.empty() ? client::request_of(contract::kImportEnvironment, {std::move(what), session.dry_run})
                          : client::request_of(contract::kImportApplication, {std::move(what), session.dry_run});
  request.headers.emplace_back("Content-Type", "application/zip");
  request.wait = std::chrono::minutes(5);
  auto response = session.call(std::move(request));
  if (!response) return fail(with_all_files(std::move(response).error()));
  return client::response_of(contract::kImportEnvironment, *response);
}

// The same, and waits for its rollout: a later part is not sent if an earlier one was stopped.
Result<ImportOutcome> send_at_once(Session& session, const ImportOptions& options, const std::string& environment,
                                   const std::string& application, Tree& tree) {
  TRY(ImportOutcome outcome, send_zip(session, options, environment, application, tree));
  if (session.dry_run) return outcome;
  if (!outcome.rollout) {
    if (options.is_part_of_move) return outcome;
    for (const contract::ImportedConfig& each : outcome.published)
      tell_at_once(each.key, each.at_once);
    return outcome;
  }
  // The wait can end with a stop or a signal. After a success, this is done again, and an error is reported.
  if (options.source.kind.empty()) static_cast<void>(note_revisions(options.from, options.where, outcome));
  for (const std::string& key : outcome.deleted)
    tell_at_once(key, "no_instances");  // the rule allows no other deletion
  TRYV(await_rollout_of(session, outcome));
  return outcome;
}

// Adds the response of a later request.
void add_outcome(Session& session, ImportOutcome& to, const contract::Imported& from) {
  const auto append = [](auto& all, const auto& more) { all.insert(all.end(), more.begin(), more.end()); };
  append(to.published, from.published);
  append(to.deleted, from.deleted);
  append(to.left_out, from.left_out);
  append(to.as_text, from.as_text);
  if (to.kept && from.kept) append(*to.kept, *from.kept);
  to.earlier_releases += from.earlier_releases;
  to.history_left_out += from.history_left_out;
  to.revision = from.revision;
  if (from.rollout) {
    // The response has room for one.
    if (is_rolling_out(to.rollout) && !session.dry_run) session.add_notice(trim(rolling_out_text(*to.rollout)));
    to.rollout = from.rollout;
  }
  if (from.refusal) to.refusal = from.refusal;
  to.json = contract::to_json<contract::Imported>(to);
}

// Deletions stay in the first half.
Tree take_second_half(Tree& tree) {
  const auto middle = tree.entries.begin() + static_cast<std::ptrdiff_t>(tree.entries.size() / 2);
  Tree second{.entries = {std::move_iterator(middle), std::move_iterator(tree.entries.end())},
              .listing = tree.listing,
              .left_out = {}};
  std::erase_if(second.listing.configs, [](const auto& config) { return config.second.removed; });
  tree.entries.erase(middle, tree.entries.end());
  for (const ZipEntry& each : tree.entries)
    second.listing.configs.erase(each.name);
  for (const ZipEntry& each : second.entries)
    tree.listing.configs.erase(each.name);
  return second;
}

}  // namespace

bool is_too_large(const Error& error) {
  return error.code == Code::exhausted && !details_of(error).contains("retry_after_seconds");
}

Result<ImportOutcome> send_tree(Session& session, const ImportOptions& options, const std::string& environment,
                                const std::string& application, Tree tree) {
  auto outcome = send_at_once(session, options, environment, application, tree);
  if (outcome || !is_too_large(outcome.error()) || tree.entries.size() < 2) return outcome;
  if (!options.in_parts) {
    outcome = fail(std::move(outcome).error().with_advice(
        application.empty() ? translated("\nTo import it in several revisions, each one atomic, add --in-parts or "
                                         "--by-application; or increase server.max_body on the nodes")
                            : translated("\nTo import it in several revisions, each one atomic, add --in-parts; or "
                                         "increase server.max_body on the nodes")));
    return outcome;
  }
  const std::size_t files = tree.entries.size();
  Tree rest = take_second_half(tree);
  TRY(ImportOutcome all, send_tree(session, options, environment, application, std::move(tree)));
  auto second = send_tree(session, options, environment, application, std::move(rest));
  if (!second) {
    return fail(std::move(second).error().with_context(translated(
        "{} of {} files were imported, but the rest were not; fix the problem and import again", files / 2, files)));
  }
  add_outcome(session, all, *second);
  return all;
}

Result<ImportOutcome> send_by_application(Session& session, const ImportOptions& options,
                                          const std::string& environment, Tree tree) {
  TRY(auto trees, by_application(std::move(tree)));
  ImportOutcome all{};
  std::vector<std::string> done;
  for (auto& [application, part] : trees) {
    auto outcome = send_tree(session, options, environment, application, std::move(part));
    if (!outcome) {
      return fail(std::move(outcome).error().with_context(
          done.empty() ? translated("{} (nothing was imported before it)", application)
                       : translated("{} (imported before it: {})", application, list_text(done))));
    }
    if (done.empty()) {
      all = *std::move(outcome);
    } else {
      add_outcome(session, all, *outcome);
    }
    done.push_back(application);
  }
  return all;
}

}  // namespace cc::cli
