#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "documents/diff/diff.h"

namespace cc::cli {
namespace {

struct CompareOptions {
  std::string left, right, left_at, right_at;
  bool quiet = false, diff = false;
  ReadConsistency read_consistency;
};

// Removes a trailing slash.
std::string place(std::string text) {
  while (text.ends_with('/'))
    text.pop_back();
  return text;
}

std::string value_of(const boost::json::value& key, std::string_view side) {
  return key.as_object().contains(side) ? member_text(key, side) : "-";
}

// One line for each key that differs, or one for the config if it has no keys.
void add_rows(Table& table, const boost::json::value& config) {
  const std::string name = member_text(config, "name"), difference = member_text(config, "difference");
  const auto version = [&](std::string_view member) {
    const std::string text = member_text(config, member);
    return text.empty() ? "-" : translated("version {}", text);
  };
  if (difference == "keys") {
    for (const boost::json::value& key : config.at("keys").as_array())
      table.add({name, member_text(key, "key"), value_of(key, "left"), value_of(key, "right")});
    return;
  }
  const std::string what = difference == "text"     ? translated("(same keys, other text)")
                           : difference == "hidden" ? translated("(secret, not compared)")
                           : difference == "other"  ? translated("(other text)")
                                                    : "";
  table.add({name, what, version("left_version"), version("right_version")});
}

// One side of a comparison. Encrypted values stay encrypted; nullopt if the whole config is secret.
Result<std::optional<std::string>> text_of_side(Session& session, const std::string& name, const std::string& version) {
  if (version.empty()) return std::optional<std::string>("");
  TRY(const ConfigKey key, parse_key(name));
  TRY(http::ClientResponse answer,
      session.call({.target = with_query(path_of("/v1/configs", key), {{"version", version}})}));
  if (!answer.header("X-Config-Secret").empty()) return std::nullopt;
  return std::move(answer.body);
}

std::string title_of_side(const std::string& name, const std::string& version) {
  return version.empty() ? translated("(nothing published)") : translated("{} (version {})", name, version);
}

// Adds "diff" to each config: the unified diff of both texts, or null if one is secret.
Result<> add_diffs(Session& session, const CompareOptions& options, boost::json::array& configs) {
  for (boost::json::value& config : configs) {
    const std::string name = member_text(config, "name"), below = name.empty() ? "" : "/" + name;
    const std::string left = options.left + below, right = options.right + below;
    const std::string before = member_text(config, "left_version"), after = member_text(config, "right_version");
    boost::json::value& diff = config.as_object()["diff"];
    if (member_text(config, "difference") == "hidden") continue;
    TRY(const auto old_text, text_of_side(session, left, before));
    TRY(const auto new_text, text_of_side(session, right, after));
    if (!old_text || !new_text) continue;
    diff = unified_diff(*old_text, *new_text, title_of_side(left, before), title_of_side(right, after));
  }
  return {};
}

// `place`: the name of a config that is compared alone.
std::string diffs_text(const boost::json::array& configs, const std::string& place) {
  std::string out;
  for (const boost::json::value& config : configs) {
    const std::string name = member_text(config, "name");
    out += config.at("diff").is_null() ? translated("{}: secret, content not shown\n", name.empty() ? place : name)
                                       : printed_diff(member_text(config, "diff"));
  }
  return out;
}

Result<int> compare(Session& session, CompareOptions options) {
  options.left = place(options.left);
  options.right = options.right.empty() ? options.left : place(options.right);
  if (options.left == options.right && options.left_at == options.right_at)
    return wrong_usage(translated("give a second part to compare with, or an earlier time with --left-at"));
  TRY(boost::json::value found,
      session.get_json(with_query("/v1/compare", with_consistency({{"left", options.left},
                                                                   {"right", options.right},
                                                                   {"left_at", options.left_at},
                                                                   {"right_at", options.right_at}},
                                                                  options.read_consistency))));
  boost::json::array& configs = found.at("configs").as_array();
  if (options.diff) TRYV(add_diffs(session, options, configs));
  TRYV(session.print(found, [&] {
    const auto title = [](const std::string& name, const std::string& at) {
      return at.empty() ? name : translated("{} at {}", name, at);
    };
    Table table({translated("CONFIG"), translated("KEY"), title(options.left, options.left_at),
                 title(options.right, options.right_at)});
    for (const boost::json::value& config : configs)
      add_rows(table, config);
    const std::string equal = member_text(found, "equal");
    if (configs.empty()) return translated("no differences; {} equal\n", equal);
    return table_text(table) + (options.diff ? diffs_text(configs, options.left) : "") +
           translated_plural(configs.size(), "{} config differs, {} equal\n", "{} configs differ, {} equal\n",
                             configs.size(), equal);
  }));
  return options.quiet && !configs.empty() ? 1 : 0;
}

}  // namespace

void add_compare(CLI::App& root, Session& session) {
  auto options = std::make_shared<CompareOptions>();
  CLI::App* command = add_command(
      root, "compare",
      "Show the different keys of two environments, applications, clusters or configs, or of one at two times");
  command->add_option("left", options->left, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("PLACE");
  command->add_option("right", options->right, "Second part; default: the first, at another time")->type_name("PLACE");
  command->add_option("--left-at", options->left_at, "Compare the first part at this revision or time")
      ->type_name("REVISION|TIME");
  command->add_option("--right-at", options->right_at, "Compare the second part at this revision or time")
      ->type_name("REVISION|TIME");
  command->add_flag("--diff", options->diff, "Also show the differences of the texts");
  command->add_flag("--exit-code", options->quiet, "Exit status 1 if there are differences");
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center compare staging prod",
      "config-center compare staging/shop prod/shop",
      "config-center compare staging/shop/default/application.yaml prod/shop/default/application.yaml --diff",
      "config-center compare prod/shop --left-at 2026-12-01         what has changed since",
      "config-center compare prod --left-at 120 --right-at 135",
  }));
  on_run(*command, session, std::function<Result<int>()>([options, &session] { return compare(session, *options); }));
}

}  // namespace cc::cli
