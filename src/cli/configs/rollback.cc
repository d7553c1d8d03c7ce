#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct RollbackOptions {
  std::string key, message;
  std::uint64_t version = 0, revision = 0;
  std::optional<std::uint64_t> if_match;
  bool force = false, abandon_gray = false;
};

bool agrees_to_abandon(const Session& session, const RollbackOptions& options, const std::string& key,
                       const std::string& name) {
  if (options.abandon_gray) return true;
  if (!input_is_terminal() || session.output != Output::table) return false;
  const auto answer = ask(
      translated("{} is rolled back, but not for the instances of the gray release {}. Abandon it? [y/N] ", key, name),
      false);
  return answer && (equal_ignoring_case(trim(*answer), "y") || equal_ignoring_case(trim(*answer), "yes"));
}

// Offers to end the gray releases that keep a rollback from instances. `release`: from the response to the rollback;
// afterwards it names only the gray releases that remain, also if there is an error.
Result<> abandon_gray_releases(Session& session, const RollbackOptions& options, boost::json::value& release) {
  boost::json::value* const listed = release.as_object().if_contains("gray_releases");
  if (listed == nullptr) return {};
  const std::string config = member_text(release, "key");
  TRY(const ConfigKey key, parse_key(config));
  boost::json::array& names = listed->as_array();
  for (std::size_t i = 0; i < names.size();) {
    const std::string name(names[i].as_string());
    if (!agrees_to_abandon(session, options, config, name)) {
      ++i;
      continue;
    }
    TRY(const http::ClientResponse answer,
        session.send({.method = "DELETE",
                      .target = with_query(path_of("/v1/gray", key), {{"gray", name}, {"comment", options.message}})}));
    // 404: it has ended together with that of another config.
    if (answer.status >= 400 && answer.status != 404) return fail(session.error_of_answer(answer));
    session.add_notice(translated("abandoned the gray release {} of {}", name, config));
    names.erase(names.begin() + i);
  }
  if (names.empty()) release.as_object().erase("gray_releases");
  return {};
}

Result<> roll_back_config(Session& session, const RollbackOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  const std::string version = std::to_string(options.version);
  http::ClientRequest request{
      .method = "POST",
      .target = with_query(path_of("/v1/releases", key), {{"rollback", version}, {"comment", options.message}})};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  if (session.dry_run) {
    TRYV(session.check_change(std::move(request)));
    TRY(const auto before, published(session, key));
    TRY(const http::ClientResponse old,
        session.call({.target = with_query(path_of("/v1/configs", key), {{"version", version}})}));
    return print_planned_release(session, translated("roll back {} to version {}", options.key, version), key, before,
                                 old.body);
  }
  TRY(boost::json::value outcome, session.call_json(std::move(request)));
  const Result<> abandoned = abandon_gray_releases(session, options, outcome);
  TRYV(print_release(
      session, outcome,
      translated("rolled back {}: version {}, revision {} (the content of version {})\n", member_text(outcome, "key"),
                 member_text(outcome, "version"), member_text(outcome, "revision"), version)));
  return abandoned;
}

// Checks that the configs have not changed since the revision. The error lists all that have.
Result<> check_unchanged_since(Session& session, std::uint64_t revision, const boost::json::value& changes) {
  std::vector<std::string> changed;
  for (const boost::json::value& each : changes.as_array()) {
    const std::string name = member_text(each, "key");
    TRY(const ConfigKey key, parse_key(name));
    TRY(const boost::json::value history, session.get_json(with_query(path_of("/v1/releases", key), {{"limit", "1"}})));
    const boost::json::array& items = history.at("items").as_array();
    if (!items.empty() && member_text(items.front(), "revision") == std::to_string(revision)) continue;
    TRY(const std::string change, newest_change(session, key));
    changed.push_back(translated("{}: {}", name, change));
  }
  if (changed.empty()) return {};
  return fail(
      Code::conflict,
      translated_plural(changed.size(),
                        "nothing was rolled back: {} config changed since revision {}. Roll back the others one by "
                        "one, or also revert this later change with --force:\n{}",
                        "nothing was rolled back: {} configs changed since revision {}. Roll back the others one by "
                        "one, or also revert these later changes with --force:\n{}",
                        changed.size(), revision, fmt::join(changed, "\n")));
}

Result<> roll_back_revision(Session& session, const RollbackOptions& options) {
  const std::string revision = fmt::format("/v1/revisions/{}", options.revision);
  TRY(const boost::json::value changed, session.get_json(revision));
  if (!options.force) TRYV(check_unchanged_since(session, options.revision, changed.at("changes")));
  http::ClientRequest request{.method = "POST",
                              .target = with_query(revision + "/rollback", {{"comment", options.message},
                                                                            {"force", options.force ? "true" : ""}})};
  if (session.dry_run) {
    TRYV(session.check_change(std::move(request)));
    Table table(columns({"CONFIG", "IS NOW", "WOULD BE"}));
    for (const boost::json::value& each : changed.at("changes").as_array()) {
      const std::string before = member_text(each, "version_before");
      table.add({member_text(each, "key"),
                 member_text(each, "deleted") == "true" ? translated("deleted")
                                                        : translated("version {}", member_text(each, "version")),
                 before == "0" ? translated("deleted") : translated("as version {}", before)});
    }
    const std::string what = translated("revert the changes of revision {}", options.revision);
    return session.print({{"dry_run", true}, {"would", what}, {"changes", changed.at("changes")}},
                         [&] { return translated("would {}; nothing was changed\n", what) + table.to_text(); });
  }
  TRY(boost::json::value outcome, session.call_json(std::move(request)));
  Result<> abandoned;
  for (boost::json::value& each : outcome.at("published").as_array()) {
    if (abandoned) abandoned = abandon_gray_releases(session, options, each);
  }
  print_warnings(session, outcome);
  const auto as_text = [&] {
    std::string text;
    for (const boost::json::value& each : outcome.at("published").as_array()) {
      const bool deleted = member_text(each, "deleted") == "true";
      const std::string key = member_text(each, "key");
      text += deleted ? translated("deleted {}\n", key)
                      : translated("rolled back {}: version {}\n", key, member_text(each, "version"));
    }
    return text +
           translated("reverted revision {} with revision {}\n", options.revision, member_text(outcome, "revision"));
  };
  TRYV(session.print(outcome, as_text));
  return abandoned;
}

Result<> roll_back(Session& session, const RollbackOptions& options) {
  const bool one = !options.key.empty() && options.version != 0;
  const bool all = options.revision != 0 && options.key.empty();
  if (one == all || (one && options.revision != 0))
    return wrong_usage(translated("give a config and a version, or --revision N to revert all changes of revision N"));
  if (all && options.if_match)
    return wrong_usage(translated("--if-match requires a single config; --revision checks all of its configs"));
  return all ? roll_back_revision(session, options) : roll_back_config(session, options);
}

}  // namespace

void add_rollback(CLI::App& root, Session& session) {
  auto options = std::make_shared<RollbackOptions>();
  CLI::App* command =
      add_command(root, "rollback", "Publish an earlier version again, or revert all changes of one revision");
  command->add_option("key", options->key, "environment/application/cluster/name")->type_name("KEY");
  command->add_option("version", options->version, "Version to publish again")->check(positive())->type_name("VERSION");
  command
      ->add_option("--revision", options->revision,
                   "Revert all changes of this revision, such as an import, in one revision")
      ->check(positive())
      ->type_name("REVISION");
  command->add_flag("--force", options->force, "With --revision: also configs that have changed since");
  command->add_flag("--abandon-gray", options->abandon_gray,
                    "Also end the gray releases of these configs, so that all instances get the rollback");
  command->add_option("-m,--message", options->message, "Reason, for the history")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config still has this revision");
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center rollback dev/shop/default/application.yaml 1 -m \"the new pool size was too large\"",
      "config-center rollback dev/shop/default/application.yaml 1 --dry-run",
      "config-center rollback --revision 42 --dry-run",
  }));
  on_run(*command, session, [&session, options] { return roll_back(session, *options); });
}

}  // namespace cc::cli
