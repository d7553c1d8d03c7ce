#include "documents/diff/diff.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/compare.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/drafts.h"
#include "contract/configs/releases.h"
#include "documents/formats/format.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

// Returns whether there are differences, as all functions here that print them.
Result<bool> print_unified_diff(Session& session, const DiffOptions& options, const std::string& unified,
                                bool has_secret, const std::string& from, const std::string& to) {
  if (unified.empty() && session.output_format == OutputFormat::table)
    fmt::print(stderr, "{}", tr("{} and {} are identical\n", from, to));
  TRYV(session.print({{"from", from}, {"to", to}, {"equal", unified.empty()}, {"diff", unified}},
                     [&] { return render_diff_unless_logged(unified, options.left, has_secret); }));
  return !unified.empty();
}

Result<bool> diff_with_file(Session& session, const DiffOptions& options, const ConfigAddress& address) {
  TRY(const std::string content, read_text(options.file, options.encoding));
  if (auto is_text = validate_syntax(ConfigFormat::text, content); !is_text)
    return fail(std::move(is_text).error().with_context(options.file));
  TRY(const auto before, fetch_published_config(session, address, options.read_consistency));
  if (!before) return fail(Code::not_found, tr("{} is not published", options.left));
  if (before->is_masked) return fail(reveal_required_error(options.left));
  const std::string from = tr("{} (release {})", options.left, before->release_number);
  return print_unified_diff(session, options, format_unified_diff(before->content, content, from, options.file),
                            diff_could_expose_secret(*before, content), from, options.file);
}

// A draft, its base release, and the published release.
struct DraftComparison {
  std::string draft, revision, base_release, base;
  std::optional<PublishedConfig> published;
  bool has_secret = false;

  std::string published_release() const { return std::to_string(published ? published->release_number : 0); }
  bool is_outdated() const { return base_release != published_release(); }
};

Result<DraftComparison> fetch_draft_comparison(Session& session, const ConfigAddress& address,
                                               const ReadConsistency& read_consistency) {
  DraftComparison sides;
  auto response = session.call_raw(contract::kReadDraft, {address}, read_consistency);
  if (!response && response.error().is<errors::DraftNotFound>())
    return fail(std::move(response).error().with_advice(tr("; to compare two releases, add them, such as 1..2")));
  TRY(http::ClientResponse draft, std::move(response));
  sides.revision = draft.header("X-Config-Revision");
  sides.base_release = draft.header("X-Config-Base-Release");
  sides.draft = std::move(draft.body);
  TRY(sides.published, fetch_published_config(session, address, read_consistency));
  if (!sides.is_outdated()) return sides;
  sides.has_secret = !draft.header("X-Config-Secret").empty() || (sides.published && sides.published->is_secret);
  if (is_secret_masked(draft) || (sides.published && sides.published->is_masked))
    return fail(reveal_required_error(address.to_string()));
  if (sides.base_release == "0") return sides;
  TRY(const ReleaseNumber base_release, parse_uint(sides.base_release, "release"));
  TRY(http::ClientResponse base, fetch_release(session, address, base_release));
  if (is_secret_masked(base)) return fail(reveal_required_error(address.to_string()));
  sides.has_secret = sides.has_secret || !base.header("X-Config-Secret").empty();
  sides.base = std::move(base.body);
  return sides;
}

// For a config that has changed since the draft was created: shows the changes of others first, then those of the
// draft.
Result<bool> diff_three_way(Session& session, const DiffOptions& options, const DraftComparison& sides) {
  const std::string base = sides.base_release == "0" ? tr("nothing") : tr("release {}", sides.base_release);
  const std::string current = sides.published ? tr("release {}", sides.published->release_number) : tr("deleted");
  const std::string theirs =
      format_unified_diff(sides.base, sides.published ? sides.published->content : "", base, current);
  const std::string yours = format_unified_diff(sides.base, sides.draft, base, tr("draft"));
  TRYV(session.print(
      {{"base_release", sides.base_release},
       {"published_release", sides.published_release()},
       {"theirs", theirs},
       {"yours", yours}},
      [&] {
        return tr(
            "{0} has changed since its draft was made from {1}.\n\nChanged by others ({1} to {2}):\n{3}\nChanged by "
            "the draft:\n{4}\nPublishing merges them. If both change one key, get the config, repeat your edit, and "
            "save it: config-center draft save {0} --file FILE\n",
            options.left, base, current, render_diff_unless_logged(theirs, options.left, sides.has_secret),
            render_diff_unless_logged(yours, options.left, sides.has_secret));
      }));
  return !theirs.empty() || !yours.empty();
}

Result<bool> diff_releases(Session& session, const DiffOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.left));
  if (!options.file.empty()) {
    if (!options.right.empty()) return usage_error(tr("--file compares with the published release; omit the range"));
    return diff_with_file(session, options, address);
  }
  if (options.right.empty()) {
    TRY(const DraftComparison sides, fetch_draft_comparison(session, address, options.read_consistency));
    if (sides.is_outdated()) return diff_three_way(session, options, sides);
    if (session.output_format == OutputFormat::table && !sides.revision.empty())
      session.add_notice(
          tr("to publish it: config-center draft publish {} --draft-revision {}", options.left, sides.revision));
  }
  TRY(const ReleaseRange range, parse_release_range(options.right));
  const bool structured = session.output_format != OutputFormat::table;
  const contract::ReleaseDiffQuery query{
      .address = address, .diff_range = range.from + ".." + range.to, .output_format = structured ? "json" : "unified"};
  TRY(const http::ClientResponse response,
      session.call_raw(contract::kReadReleaseDiff, query, options.read_consistency));
  if (structured) {
    TRY(const boost::json::value lines, session.parse_json_body(response));
    TRYV(session.print(lines));
    return !lines.at("equal").as_bool();
  }
  return print_unified_diff(session, options, response.body, !response.header("X-Config-Secret").empty(), range.from,
                            range.to);
}

// Whether the arguments mean one config and its releases, and not two scopes.
bool is_release_diff(const DiffOptions& options) {
  if (!options.left_as_of.empty() || !options.right_as_of.empty()) return false;
  if (!options.file.empty()) return true;
  const bool right_is_scope =
      options.right.contains('/') && !options.right.starts_with('.') && !options.right.starts_with('/');
  // Three parts count too, so that the error asks for the full address of a config.
  return std::ranges::count(options.left, '/') >= 2 && !right_is_scope;
}

Result<int> run_diff(Session& session, const DiffOptions& options) {
  TRY(const bool differs,
      is_release_diff(options) ? diff_releases(session, options) : print_scope_diff(session, options));
  return options.fail_on_diff && differs ? 1 : 0;
}

}  // namespace

void add_diff_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<DiffOptions>();
  CLI::App* command = add_command(
      root, "diff", "Compare a config with its releases, its draft or a file; or two scopes or times, key by key");
  command->add_option("left", options->left, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("SCOPE");
  command
      ->add_option("right", options->right,
                   "A second scope. Or, for a config, A..B: each a release, draft, published, or #N for the "
                   "unpublished edit of change N; A alone: compared with "
                   "published; default: published..draft")
      ->type_name("SCOPE|A..B");
  command->add_option("--left-at", options->left_as_of, "Compare the left side as of this revision or time")
      ->type_name("REVISION|TIME");
  command->add_option("--right-at", options->right_as_of, "Compare the right side as of this revision or time")
      ->type_name("REVISION|TIME");
  command->add_option("-f,--file", options->file, "Compare the published content with this file; - for standard input")
      ->excludes("--left-at", "--right-at")
      ->type_name("FILE");
  add_encoding_option(*command, options->encoding);
  command->add_flag("--all", options->include_environment_specific,
                    "Count environment-specific values as differences, and show passwords");
  command->add_flag("--text", options->show_text_diff, "Also show a text diff");
  command->add_flag("--exit-code", options->fail_on_diff, "Exit with status 1 if there are differences");
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center diff dev/shop/application.yaml 1..2",
      "config-center diff dev/shop/application.yaml 2..#12       what the stopped change 12 had",
      "config-center diff dev/shop/application.yaml              what the draft would change",
      "config-center diff dev/shop/application.yaml --file application.yaml",
      "config-center diff staging/shop prod/shop --text",
      "config-center diff prod/shop --left-at 1h",
      "config-center diff prod --left-at 120 --right-at 135 -o json",
  }));
  set_handler(*command, session, [&session, options] { return run_diff(session, *options); });
}

}  // namespace cc::cli
