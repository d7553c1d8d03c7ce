#include "documents/diff/diff.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/compare.h"
#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/drafts.h"
#include "contract/configs/releases.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

// Returns whether there are differences, as all functions here that print them.
Result<bool> print_unified(Session& session, const std::string& unified, const std::string& from,
                           const std::string& to) {
  if (unified.empty() && session.output == Output::table)
    fmt::print(stderr, "{}", translated("{} and {} are identical\n", from, to));
  TRYV(session.print({{"from", from}, {"to", to}, {"equal", unified.empty()}, {"diff", unified}},
                     [&] { return printed_diff(unified); }));
  return !unified.empty();
}

Result<bool> diff_with_file(Session& session, const DiffOptions& options, const ConfigKey& key) {
  TRY(const std::string content, read_file_or_input(options.file));
  TRY(const auto before, published(session, key, options.read_consistency));
  if (!before) return fail(Code::not_found, translated("{} is not published", options.left));
  if (before->masked) return fail(reveal_required(options.left));
  const std::string from = translated("{} (release {})", options.left, before->version);
  return print_unified(session, unified_diff(before->content, content, from, options.file), from, options.file);
}

// A draft, its base version, and the published version.
struct DraftSides {
  std::string draft, revision, base_version, base;
  std::optional<Published> published;

  std::string published_version() const { return std::to_string(published ? published->version : 0); }
  bool outdated() const { return base_version != published_version(); }
};

Result<DraftSides> sides_of(Session& session, const ConfigKey& key, const ReadConsistency& read_consistency) {
  DraftSides sides;
  auto answer = session.call(client::consistent(client::request_of(contract::kReadDraft, {key}), read_consistency));
  if (!answer && answer.error().is<errors::DraftNotFound>())
    return fail(std::move(answer).error().with_advice(translated("; to compare two releases, add them, such as 1..2")));
  TRY(http::ClientResponse draft, std::move(answer));
  sides.revision = draft.header("X-Config-Revision");
  sides.base_version = draft.header("X-Config-Base-Version");
  sides.draft = std::move(draft.body);
  TRY(sides.published, published(session, key, read_consistency));
  if (!sides.outdated()) return sides;
  if (is_masked(draft) || (sides.published && sides.published->masked)) return fail(reveal_required(key.to_string()));
  if (sides.base_version == "0") return sides;
  TRY(const Version base_version, parse_uint(sides.base_version, "version"));
  TRY(http::ClientResponse base, session.call(client::request_of(contract::kReadConfig, {key, base_version})));
  if (is_masked(base)) return fail(reveal_required(key.to_string()));
  sides.base = std::move(base.body);
  return sides;
}

// For a config that has changed since the draft was created: shows the changes of others first, then those of the
// draft.
Result<bool> diff_three_sides(Session& session, const DiffOptions& options, const DraftSides& sides) {
  const std::string base =
      sides.base_version == "0" ? translated("nothing") : translated("release {}", sides.base_version);
  const std::string now = sides.published ? translated("release {}", sides.published->version) : translated("deleted");
  const std::string theirs = unified_diff(sides.base, sides.published ? sides.published->content : "", base, now);
  const std::string yours = unified_diff(sides.base, sides.draft, base, translated("draft"));
  TRYV(session.print(
      {{"base_version", sides.base_version},
       {"published_version", sides.published_version()},
       {"theirs", theirs},
       {"yours", yours}},
      [&] {
        return translated(
            "{0} has changed since its draft was made from {1}.\n\nChanged by others ({1} to {2}):\n{3}\nChanged by "
            "the "
            "draft:\n{4}\nSave the draft again with both changes: config-center draft save {0} --file FILE\n",
            options.left, base, now, printed_diff(theirs), printed_diff(yours));
      }));
  return !theirs.empty() || !yours.empty();
}

Result<bool> diff_versions(Session& session, const DiffOptions& options) {
  TRY(const ConfigKey key, parse_key(options.left));
  if (!options.file.empty()) {
    if (!options.right.empty())
      return wrong_usage(translated("--file compares with the published release; omit the range"));
    return diff_with_file(session, options, key);
  }
  if (options.right.empty()) {
    TRY(const DraftSides sides, sides_of(session, key, options.read_consistency));
    if (sides.outdated()) return diff_three_sides(session, options, sides);
    if (session.output == Output::table && !sides.revision.empty())
      session.notice =
          translated("to publish it: config-center draft publish {} --draft-revision {}", options.left, sides.revision);
  }
  TRY(const VersionRange range, parse_range(options.right));
  const bool as_lines = session.output != Output::table;
  const contract::DiffQuery query{
      .key = key, .diff = range.from + ".." + range.to, .output = as_lines ? "json" : "unified"};
  TRY(const http::ClientResponse answer,
      session.call(client::consistent(client::request_of(contract::kReadDiff, query), options.read_consistency)));
  if (as_lines) {
    TRY(const boost::json::value lines, session.json_of(answer));
    TRYV(session.print(lines, [] { return std::string(); }));
    return !lines.at("equal").as_bool();
  }
  return print_unified(session, answer.body, range.from, range.to);
}

// Whether the arguments mean one config and its versions, and not two places.
bool names_versions(const DiffOptions& options) {
  if (!options.left_at.empty() || !options.right_at.empty()) return false;
  if (!options.file.empty()) return true;
  const bool right_is_place =
      options.right.contains('/') && !options.right.starts_with('.') && !options.right.starts_with('/');
  // A config whose cluster was left out counts too: parse_key() suggests its name.
  return std::ranges::count(options.left, '/') >= 2 && !right_is_place;
}

Result<int> diff(Session& session, const DiffOptions& options) {
  TRY(const bool differs, names_versions(options) ? diff_versions(session, options) : compare_places(session, options));
  return options.exit_code && differs ? 1 : 0;
}

}  // namespace

void add_diff(CLI::App& root, Session& session) {
  auto options = std::make_shared<DiffOptions>();
  CLI::App* command = add_command(
      root, "diff", "Compare a config with its releases, its draft or a file; or two places or times, key by key");
  command->add_option("left", options->left, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("PLACE");
  command
      ->add_option("right", options->right,
                   "A second place. Or, for a config, A..B: each a release, draft, published, or @REVISION of a gray "
                   "release; A alone: compared with "
                   "published; default: published..draft")
      ->type_name("PLACE|A..B");
  command->add_option("--left-at", options->left_at, "Compare the left side as of this revision or time")
      ->type_name("REVISION|TIME");
  command->add_option("--right-at", options->right_at, "Compare the right side as of this revision or time")
      ->type_name("REVISION|TIME");
  command->add_option("-f,--file", options->file, "Compare the published content with this file; - for standard input")
      ->excludes("--left-at", "--right-at")
      ->type_name("FILE");
  command->add_flag("--all", options->all, "Count environment-specific values as differences, and show passwords");
  command->add_flag("--text", options->text, "Also show a text diff");
  command->add_flag("--exit-code", options->exit_code, "Exit with status 1 if there are differences");
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center diff dev/shop/default/application.yaml 1..2",
      "config-center diff dev/shop/default/application.yaml              what the draft would change",
      "config-center diff dev/shop/default/application.yaml --file application.yaml",
      "config-center diff staging/shop prod/shop --text",
      "config-center diff prod/shop --left-at 1h",
      "config-center diff prod --left-at 120 --right-at 135 -o json",
  }));
  on_run(*command, session, [&session, options] { return diff(session, *options); });
}

}  // namespace cc::cli
