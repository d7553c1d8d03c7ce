#include "cli/configs/compare.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/address.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/compare.h"
#include "documents/diff/abbreviate_values.h"
#include "documents/diff/diff.h"

namespace cc::cli {
namespace {

std::string release_cell(std::optional<ReleaseNumber> release_number) {
  return release_number ? tr("release {}", *release_number) : "-";
}

// One line for each key that differs, or one for the config if it has no keys.
void add_comparison_rows(TextTable& table, const contract::ConfigDiff& config) {
  using contract::ConfigDiffKind;
  if (config.kind == ConfigDiffKind::keys_changed) {
    for (const contract::KeyDiff& key : config.keys) {
      const auto [left, right] = format_diff_values(key.left, key.right);
      table.add_row({config.name, format_diff_key(key), left, right});
    }
    return;
  }
  const std::string summary = config.kind == ConfigDiffKind::text_changed ? tr("(same keys, different text)")
                              : config.kind == ConfigDiffKind::hidden     ? tr("(secret, not compared)")
                              : config.kind == ConfigDiffKind::other      ? tr("(different text)")
                                                                          : "";
  table.add_row({config.name, summary, release_cell(config.left_release), release_cell(config.right_release)});
}

// One side of a comparison. Encrypted values stay encrypted; nullopt if the whole config is secret.
Result<std::optional<std::string>> fetch_side_content(Session& session, const std::string& name,
                                                      std::optional<ReleaseNumber> release_number) {
  if (!release_number) return std::optional<std::string>("");
  TRY(const ConfigAddress address, parse_config_address(name));
  TRY(http::ClientResponse response, fetch_release(session, address, *release_number));
  if (!response.header("X-Config-Secret").empty()) return std::nullopt;
  return std::move(response.body);
}

std::string format_side_title(const std::string& name, std::optional<ReleaseNumber> release_number) {
  return release_number ? tr("{} (release {})", name, *release_number) : tr("(nothing published)");
}

// The unified diff of both texts; nullopt if one is secret.
Result<std::optional<std::string>> compute_text_diff(Session& session, const DiffOptions& options,
                                                     const contract::ConfigDiff& config) {
  if (config.kind == contract::ConfigDiffKind::hidden) return std::nullopt;
  const std::string suffix = config.name.empty() ? "" : "/" + config.name;
  const std::string left = options.left + suffix, right = options.right + suffix;
  TRY(const auto old_text, fetch_side_content(session, left, config.left_release));
  TRY(const auto new_text, fetch_side_content(session, right, config.right_release));
  if (!old_text || !new_text) return std::nullopt;
  return format_unified_diff(*old_text, *new_text, format_side_title(left, config.left_release),
                             format_side_title(right, config.right_release));
}

// Adds "diff" to the JSON of each config, and returns all as text.
Result<std::string> add_diffs(Session& session, const DiffOptions& options,
                              api_client::ParsedResponse<contract::CompareResponse>& comparison) {
  std::string text;
  for (std::size_t index = 0; const contract::ConfigDiff& config : comparison.configs) {
    TRY(const auto diff, compute_text_diff(session, options, config));
    comparison.json.at("configs").at(index++).as_object()["diff"] = contract::to_json(diff);
    text += diff ? render_diff_for_terminal(*diff)
                 : secret_diff_placeholder(config.name.empty() ? options.left : config.name);
  }
  return text;
}

Result<contract::CompareSide> parse_comparison_side(const std::string& scope, const std::string& moment) {
  if (moment.empty()) return contract::CompareSide{scope};
  TRY(const std::string absolute, parse_revision_or_time(moment, SystemClock().wall_time()));
  TRY(const contract::PointInTime at, contract::parse_point_in_time(absolute));
  return contract::CompareSide{scope, at};
}

// Two environments are compared in parts, each within the time of one request.
Result<api_client::ParsedResponse<contract::CompareResponse>> read_comparison(
    Session& session, contract::CompareRequest request, const contract::ReadConsistency& consistency) {
  const auto read_page = [&] { return session.call(contract::kCompareConfigs, request, consistency); };
  if (request.left.scope.contains('/')) return read_page();
  request.limit = PageRequest::kMaxLimit;
  auto result = read_page();
  if (!result || result->next.empty()) return result;
  for (CountdownProgressBar progress(tr("comparing")); !result->next.empty();) {
    progress.set_remaining(result->remaining);
    request.cursor = result->next;
    TRY(auto page, read_page());
    result->equal_count += page.equal_count;
    std::ranges::move(page.configs, std::back_inserter(result->configs));
    std::ranges::move(page.environment_specific, std::back_inserter(result->environment_specific));
    result->next = page.next;
    result->remaining = page.remaining;
  }
  result->json = contract::to_json<contract::CompareResponse>(*result);
  return result;
}

}  // namespace

std::string format_diff_key(const contract::KeyDiff& key_diff) {
  const std::string text = key_diff.item_name.empty() ? key_diff.key : key_diff.key + " (" + key_diff.item_name + ")";
  return key_diff.moved ? tr("{}, moved", text) : text;
}

std::pair<std::string, std::string> format_diff_values(const std::optional<std::string>& left,
                                                       const std::optional<std::string>& right) {
  std::optional<std::string> short_left = left, short_right = right;
  abbreviate_values(short_left, short_right, std::string::npos);
  return {short_left.value_or("-"), short_right.value_or("-")};
}

Result<bool> print_scope_diff(Session& session, DiffOptions options) {
  options.left = strip_trailing_slashes(options.left);
  options.right = options.right.empty() ? options.left : strip_trailing_slashes(options.right);
  if (options.left == options.right && options.left_as_of == options.right_as_of)
    return usage_error(tr("specify a second scope to compare with, or an earlier time with --left-at"));
  TRY(const auto left, parse_comparison_side(options.left, options.left_as_of));
  TRY(const auto right, parse_comparison_side(options.right, options.right_as_of));
  const auto environment = [](const std::string& scope) { return scope.substr(0, scope.find('/')); };
  const bool ignore_specific =
      !options.include_environment_specific && environment(options.left) != environment(options.right);
  TRY(auto comparison, read_comparison(session, {left, right, ignore_specific}, options.read_consistency));
  const auto& configs = comparison.configs;
  TRY(const std::string diffs,
      options.show_text_diff ? add_diffs(session, options, comparison) : Result<std::string>());
  TRYV(session.print(comparison.json, [&] {
    const auto title = [](const std::string& name, const std::string& at) {
      return at.empty() ? name : tr("{} at {}", name, at);
    };
    const auto render = [&](const std::vector<contract::ConfigDiff>& entries) {
      TextTable table({tr("CONFIG"), tr("KEY"), title(options.left, options.left_as_of),
                       title(options.right, options.right_as_of)});
      for (const contract::ConfigDiff& config : entries)
        add_comparison_rows(table, config);
      return table.render();  // not fitted to the terminal, which could cut off the difference
    };
    const auto& specific = comparison.environment_specific;
    const std::string ignored =
        specific.empty() ? ""
                         : tr("environment-specific values that differ; --all counts them as differences:\n") +
                               render(specific) + '\n';
    if (configs.empty() && specific.empty()) return tr("no differences; {} equal\n", comparison.equal_count);
    if (configs.empty()) return ignored + tr("no other differences; {} equal\n", comparison.equal_count);
    return ignored + render(configs) + diffs +
           tr_plural(configs.size(), "{} config differs, {} equal\n", "{} configs differ, {} equal\n", configs.size(),
                     comparison.equal_count);
  }));
  return !configs.empty();
}

}  // namespace cc::cli
