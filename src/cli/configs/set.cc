#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/administration/application_name_formatter.h"
#include "cli/changes/change_option.h"
#include "cli/commands.h"
#include "cli/configs/address_glob.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/suggestion.h"
#include "contract/configs/configs.h"
#include "documents/diff/diff.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_value.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/parsed_config.h"
#include "model/release_provenance.h"

namespace cc::cli {
namespace {

struct SetOptions {
  std::vector<std::string> arguments, unset;
  std::string message;
  ReviewOptions review;
  bool add_missing = false, allow_empty = false, force = false;
};

struct Assignment {
  std::string key;
  std::optional<std::string> value;  // nullopt removes the key
};

// A config before and after the change.
struct ConfigEdit {
  ConfigAddress address;
  PublishedConfig before;  // with the revision 0 if the config is new
  std::string after;
};

// What to do about a key that the content does not have.
std::string missing_key_hint(ConfigFormat format, std::string_view content, const Assignment& assignment) {
  std::vector<std::string> names;
  for (const FlatDocument& document : flatten_config(format, content).value_or(FlatDocuments()))
    for (const FlatKeyValue& entry : document.keys)
      names.push_back(entry.key);
  return (assignment.value ? tr(" (use --add to add it)") : "") +
         format_suggestion(suggest_name(assignment.key, names));
}

// `with_hint`: whether an error for a missing key says what to do.
Result<std::string> apply_assignments(ConfigFormat format, std::string_view content,
                                      const std::vector<Assignment>& assignments, bool add_missing, bool with_hint) {
  std::vector<KeyEdit> edits;
  edits.reserve(assignments.size());
  for (const Assignment& assignment : assignments)
    edits.push_back({.key = assignment.key, .value = assignment.value, .add_if_missing = add_missing});
  std::size_t failed = 0;
  auto changed = edit_keys(format, content, edits, failed);
  if (!changed && with_hint && changed.error().code == Code::not_found)
    return fail(std::move(changed).error().with_advice(missing_key_hint(format, content, assignments[failed])));
  return changed;
}

// The config of the same name in the shared application. Nothing if it cannot be read, or is secret.
std::optional<PublishedConfig> find_inherited_config(Session& session, const ConfigAddress& address) {
  const ApplicationNameFormatter names(session);
  if (names.shared_application().empty() || names.is_shared(address.application)) return std::nullopt;
  ConfigAddress shared{address.environment, names.shared_application(), address.cluster, address.name};
  auto found = fetch_published_config(session, shared);
  if (found && !*found && std::exchange(shared.cluster, "default") != "default")
    found = fetch_published_config(session, shared);
  if (!found || !*found || (*found)->is_secret || !can_flatten((*found)->format)) return std::nullopt;
  return *std::move(found);
}

// The key, or the name of the outermost list around it.
std::string_view strip_from_bracket(std::string_view key) {
  return key.substr(0, key.find('['));
}

// Maps the keys and lists of a config to the number of the last document that has them.
boost::unordered_flat_map<std::string_view, std::size_t> index_documents_by_key(const ParsedConfig& config) {
  boost::unordered_flat_map<std::string_view, std::size_t> numbers;
  for (std::size_t number = 0; number < config.documents().size(); ++number)
    for (const FlatKeyValue& entry : config.documents()[number].keys)
      numbers[strip_from_bracket(entry.key)] = number;
  return numbers;
}

// Copies the keys of `assignments` that only `inherited` has, so that they keep their notation. A list is copied as a
// whole.
Result<std::string> copy_inherited_keys(const std::string& content, const PublishedConfig& inherited,
                                        const std::vector<Assignment>& assignments) {
  const ConfigFormat format = inherited.format;
  ParseCache cache;
  const ParsedConfigPtr source = cache.get(format, inherited.content),
                        target = cache.get(format, content.empty() && format == ConfigFormat::json ? "{}" : content);
  const auto inherited_keys = index_documents_by_key(*source);
  auto own_keys = index_documents_by_key(*target);
  std::vector<KeyCopySpec> copies;
  for (const Assignment& assignment : assignments) {
    const std::string_view name = strip_from_bracket(assignment.key);
    const auto from = inherited_keys.find(name);
    if (!assignment.value || from == inherited_keys.end() || !own_keys.try_emplace(name, 0).second) continue;
    copies.push_back(
        {.target_key = std::string(name), .source_document_index = from->second, .source_key = std::string(name)});
  }
  if (copies.empty()) return content;
  return copy_keys(cache, *target, *source, copies);
}

// Adds the config to `edits` if it changes. A config that was found by a pattern need not contain the values.
Result<> prepare_config_edit(Session& session, const SetOptions& options, const std::string& name,
                             const std::vector<Assignment>& assignments, bool is_explicit,
                             EditableContentLoader& proposed, std::vector<ConfigEdit>& edits) {
  TRY(const ConfigAddress address, parse_config_address(name));
  TRY(auto before, fetch_published_config(session, address));
  if (!before && !is_explicit) return {};
  const std::optional<PublishedConfig> inherited =
      options.add_missing && is_explicit ? find_inherited_config(session, address) : std::nullopt;
  // In another cluster, a new config would replace all keys of the application's config in `default`.
  const bool can_create =
      inherited && address.cluster == "default" && inherited->format == format_from_extension(address.name);
  if (!before && !can_create) return fail(Code::not_found, tr("{} not found", name));
  TRY(const EditableContent editable, proposed.load(address, before));
  if (!before) {
    TRYV(confirm_new_application(session, address));
    before = PublishedConfig{.content = {}, .format = inherited->format};
  }
  const auto& [content, masked] = editable;
  if (masked && is_explicit) return fail(reveal_required_error(name));
  std::string with_keys = content;
  if (inherited && inherited->format == before->format) {
    TRY(with_keys, copy_inherited_keys(content, *inherited, assignments));
  }
  auto after = masked ? fail(reveal_required_error(address.name))
                      : apply_assignments(before->format, with_keys, assignments, options.add_missing, is_explicit);
  if (!after && !is_explicit && (masked || after.error().code == Code::not_found)) {
    fmt::print(stderr, "{}", tr("left out: {}: {}\n", name, localize_error(after.error())));
    return {};
  }
  if (!after) return fail(std::move(after).error().with_context(name));
  if (*after == content && *after == before->content) {
    if (options.review.is_set()) return {};
    // A rollout would replace the wanted values, so the server must decide.
    TRY(const bool is_rolling_out, has_rollout(session, address));
    if (!is_rolling_out) return {};
  }
  edits.push_back({address, *std::move(before), *std::move(after)});
  return {};
}

contract::WriteConfigsRequest build_config_writes(const SetOptions& options, const std::vector<ConfigEdit>& edits) {
  contract::WriteConfigsRequest writes{.configs = {}, .comment = options.message};
  for (const ConfigEdit& edit : edits) {
    writes.configs.push_back({.address = edit.address, .content = edit.after, .if_match = edit.before.revision});
    if (options.allow_empty) writes.configs.back().allow_empty = true;
  }
  return writes;
}

Result<> propose_assignments(Session& session, const SetOptions& options, const std::vector<ConfigEdit>& edits) {
  std::vector<contract::EditRequest> configs;
  std::vector<ConfigAddress> unchanged;
  for (const ConfigEdit& edit : edits) {
    if (edit.after == edit.before.content) {
      unchanged.push_back(edit.address);
    } else {
      configs.push_back({.address = edit.address,
                         .content = edit.after,
                         .expected_revision = edit.before.revision,
                         .allow_empty = options.allow_empty});
    }
  }
  return propose_edits(session, options.review, options.message, std::move(configs), unchanged);
}

Result<> print_changes(Session& session, const std::vector<ConfigEdit>& edits) {
  std::string diff;
  for (const ConfigEdit& edit : edits) {
    const auto before = edit.before.revision != 0 ? std::optional(edit.before) : std::nullopt;
    diff += make_preview_diff(edit.address.to_string(), before, edit.after, edit.before.is_secret);
  }
  return session.print({{"dry_run", true}, {"configs", edits.size()}, {"diff", diff}}, [&] {
    return tr_plural(edits.size(), "would change {} config; nothing was changed\n",
                     "would change {} configs; nothing was changed\n", edits.size()) +
           render_diff_for_terminal(diff);
  });
}

Result<> set_values(Session& session, const SetOptions& options) {
  std::vector<std::string> addresses;
  std::vector<Assignment> assignments;
  for (const std::string& arg : options.arguments) {
    const std::size_t equals = arg.find('=');
    if (equals == std::string::npos) {
      addresses.push_back(arg);
    } else {
      // "pool = 20" is typed as in a file. In "greeting= hello", the space is a part of the value.
      const std::string_view key = std::string_view(arg).substr(0, equals),
                             value = std::string_view(arg).substr(equals + 1);
      assignments.push_back({std::string(trim(key)), std::string(key.ends_with(' ') ? trim(value) : value)});
    }
  }
  // Removing an item of a list renumbers the later ones, so those go first.
  std::vector<std::string> removed = options.unset;
  std::ranges::sort(removed,
                    [](const std::string& a, const std::string& b) { return ::strverscmp(a.c_str(), b.c_str()) > 0; });
  for (const std::string& key : removed)
    assignments.push_back({key, std::nullopt});
  if (addresses.empty() || assignments.empty())
    return usage_error(tr("specify configs and values: CONFIG… KEY=VALUE…"));

  std::vector<ConfigEdit> edits;
  EditableContentLoader proposed(session, options.review);
  bool any_pattern = false;
  for (const std::string& address : addresses) {
    if (!is_glob(address)) {
      TRYV(prepare_config_edit(session, options, address, assignments, true, proposed, edits));
      continue;
    }
    any_pattern = true;
    TRY(const std::vector<contract::ConfigInfo> found, list_matching_configs(session, address));
    for (const contract::ConfigInfo& config : found)
      TRYV(prepare_config_edit(session, options, config.address, assignments, false, proposed, edits));
  }
  const auto address_string = [](const ConfigEdit& edit) { return edit.address.to_string(); };
  std::ranges::sort(edits, {}, address_string);
  const auto repeated = std::ranges::unique(edits, {}, address_string);
  edits.erase(repeated.begin(), repeated.end());

  if (edits.empty()) {
    return session.print({{"revision", nullptr}, {"published", boost::json::array()}}, tr("nothing was changed\n"));
  }
  if (options.review.is_set()) return propose_assignments(session, options, edits);
  // Otherwise it does not act as a pipeline: its contents are not files, which would have all earlier changes.
  if (options.force) session.pipeline_header = format_ci_pipeline_header({.provenance = {}, .force = true});
  const contract::WriteConfigsRequest writes = build_config_writes(options, edits);
  if (session.dry_run) {
    TRYV(session.send_dry_run(contract::kWriteConfigs, writes));
    for (const ConfigEdit& edit : edits) {
      TRYV(validate_content_on_server(session, edit.address, edit.before.format, edit.after,
                                      diff_could_expose_secret(edit.before, edit.after)));
    }
    return print_changes(session, edits);
  }
  if (any_pattern) {
    for (const ConfigEdit& edit : edits)
      fmt::print(stderr, "{}", tr("to be changed: {}\n", edit.address.to_string()));
    TRYV(session.confirm(
        tr_plural(edits.size(), "Really change {} config?", "Really change {} configs?", edits.size())));
  }
  TRY(const auto outcome, session.call(contract::kWriteConfigs, writes));
  SeenReleases seen = SeenReleases::for_session(session);
  for (const contract::PublishResponse& config : outcome.published) {
    if (!config.unchanged) seen.remember_key_edit(config.address, config.release_number);
  }
  return wait_and_print_commit_result(session, outcome);
}

}  // namespace

void add_set_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<SetOptions>();
  CLI::App* command =
      add_command(root, "set", "Change individual values in one or more configs, and publish them in one revision");
  command
      ->add_option("arguments", options->arguments,
                   "Configs or patterns, and values as KEY=VALUE; other values stay unchanged")
      ->required()
      ->type_name("CONFIG... KEY=VALUE");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command->add_flag("--add", options->add_missing,
                    "Add keys that do not exist yet, including overrides of the shared config with the same name");
  command->add_option("--unset", options->unset, "Remove this key; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  add_allow_empty_flag(*command, options->allow_empty);
  command->add_flag("--force", options->force, "Let a pipeline overwrite manual changes");
  add_publishing_options(*command, session, options->review);
  command->footer(format_examples({
      "config-center set dev/shop/application.yaml server.pool=20 -m \"raise pool size\"",
      "config-center set dev/shop/application.yaml --unset server.pool",
      "config-center set 'prod/*/application.yaml' logging.level=debug --dry-run",
      "config-center set dev/shop/shop.properties hosts[0]=a hosts[1]=b --add",
      "config-center set 'prod/*/redis.yaml' timeout=500 --change-request \"Longer timeout\" --reviewer li",
  }));
  set_handler(*command, session, [&session, options] { return set_values(session, *options); });
}

}  // namespace cc::cli
