#include "cli/configs/release_output.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/configs/visible_diff.h"
#include "cli/configs/warnings_output.h"
#include "cli/releases/rollout_wait.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "documents/diff/diff.h"

namespace cc::cli {
namespace {

constexpr std::string_view kRed = "\033[31m", kGreen = "\033[32m", kCyan = "\033[36m", kBold = "\033[1m",
                           kPlain = "\033[0m";

std::string_view colour_of(std::string_view line) {
  if (line.starts_with("--- ") || line.starts_with("+++ ")) return kBold;
  if (line.starts_with("@@")) return kCyan;
  if (line.starts_with('-')) return kRed;
  if (line.starts_with('+')) return kGreen;
  return "";
}

std::multiset<std::string_view> sealed_values_in(std::string_view content) {
  constexpr std::string_view kBegin = "SEALED(";
  std::multiset<std::string_view> values;
  for (auto at = content.find(kBegin); at != std::string_view::npos; at = content.find(kBegin, at + 1))
    values.insert(content.substr(at, content.find_first_of("() \n", at + kBegin.size()) - at));
  return values;
}

Result<> print_dry_run_diff(Session& session, std::string_view sentence, const std::string& diff) {
  return session.print({{"dry_run", true}, {"would", sentence}, {"diff", diff}}, [&] {
    const std::string shown = diff.empty() ? translated("(the content is the same)\n") : printed_diff(diff);
    return translated("would {}; nothing was changed\n", sentence) + shown;
  });
}

}  // namespace

Result<> print_release(Session& session, const client::Received<contract::Published>& outcome,
                       const std::string& done) {
  print_warnings(session, {static_cast<const contract::Published&>(outcome)});
  return session.print(outcome.json, [&] {
    if (!outcome.unchanged) return done;
    return translated(
        "unchanged {}: same content as release {}; nothing was published (to publish it anyway: --force)\n",
        outcome.key, outcome.version);
  });
}

Result<> print_published(Session& session, client::Received<contract::Published> outcome) {
  if (outcome.rollout) {
    TRYV(await_rollout(session, *outcome.rollout));
    take_release(*outcome.rollout, outcome);
    outcome.json = contract::to_json<contract::Published>(outcome);
  }
  tell_at_once(outcome.key, outcome.at_once);
  if (is_rolling_out(outcome.rollout)) return print_release(session, outcome, rolling_out_text(*outcome.rollout));
  return print_release(
      session, outcome,
      translated("published {}: release {}, revision {}\n", outcome.key, outcome.version, outcome.revision));
}

Result<> print_commit(Session& session, client::Received<contract::Committed> outcome) {
  TRYV(await_rollout_of(session, outcome));
  print_warnings(session, outcome.published);
  return session.print(outcome.json, [&] {
    Table table(columns({"CONFIG", "RELEASE"}));
    for (const contract::Published& each : outcome.published) {
      const bool waits =
          is_rolling_out(outcome.rollout) && each.version == 0 && each.at_once.empty() && !each.unchanged;
      table.add(cells(each.key, waits ? translated("rolling out") : cell_if_set(each.version)));
    }
    if (is_rolling_out(outcome.rollout)) return table.to_text() + rolling_out_text(*outcome.rollout);
    const std::size_t count = outcome.published.size();
    return table.to_text() + translated_plural(count, "published {} config; revision {}\n",
                                               "published {} configs; revision {}\n", count, outcome.revision);
  });
}

Result<std::optional<Published>> published(Session& session, const ConfigKey& key,
                                           const ReadConsistency& read_consistency) {
  TRY(http::ClientResponse answer,
      session.send(
          client::consistent(client::request_of(contract::kReadConfig, {.key = key, .values = contract::kSealedValues}),
                             read_consistency)));
  if (answer.status == 404) return std::nullopt;
  if (answer.status >= 400) return fail(session.error_of_answer(answer));
  return published_of(std::move(answer));
}

Result<Published> published_of(http::ClientResponse answer) {
  Published config{.content = std::move(answer.body),
                   .format = parse_format(answer.header("X-Config-Format")).value_or(Format::text),
                   .secret = !answer.header("X-Config-Secret").empty(),
                   .masked = is_masked(answer),
                   .gray = std::string(answer.header("X-Config-Gray"))};
  TRY(config.version, parse_uint(answer.header("X-Config-Version"), "X-Config-Version"));
  TRY(config.revision, parse_uint(answer.header("X-Config-Revision"), "X-Config-Revision"));
  return config;
}

Result<bool> is_secret(Session& session, const ConfigKey& key) {
  TRY(const http::ClientResponse answer,
      session.send(client::request_of(contract::kReadConfigHead, {.key = key, .values = contract::kSealedValues})));
  if (answer.status >= 400 && answer.status != 404) return fail(session.error_of_answer(answer));
  return !answer.header("X-Config-Secret").empty();
}

bool is_masked(const http::ClientResponse& answer) {
  return !answer.header("X-Config-Masked").empty();
}

Error reveal_required(std::string_view key) {
  return {Code::permission_denied, translated("{} is secret: reading its content requires the reveal permission", key)};
}

Result<> check_draft_revision(std::string_view key, std::string_view is_at, std::optional<std::uint64_t> wanted) {
  if (!wanted || is_at == std::to_string(*wanted)) return {};
  if (is_at.empty()) {
    return fail(Code::conflict,
                translated("there is no draft of {}, but --if-match requires revision {}", key, *wanted));
  }
  return fail(Code::conflict,
              translated("the draft of {} has revision {}, but --if-match requires {}", key, is_at, *wanted));
}

std::string hidden_diff(std::string_view key) {
  return translated("{}: secret, content not shown\n", key);
}

std::string printed_diff(std::string unified) {
  return coloured_diff(output_is_terminal() ? visible_diff(unified) : std::move(unified), has_colour());
}

std::string coloured_diff(std::string_view unified, bool colour) {
  if (!colour) return std::string(unified);
  std::string out;
  bool in_hunk = false;  // where "--- " is a removed line that starts with "-- "
  for (std::string_view rest = unified; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    in_hunk = in_hunk || line.starts_with("@@");
    const std::string_view start = in_hunk && line.starts_with("--- ")   ? kRed
                                   : in_hunk && line.starts_with("+++ ") ? kGreen
                                                                         : colour_of(line);
    out += start.empty() ? fmt::format("{}\n", line) : fmt::format("{}{}{}\n", start, line, kPlain);
  }
  return out;
}

bool may_reveal(const Published& before, std::string_view content) {
  return before.secret || !std::ranges::includes(sealed_values_in(content), sealed_values_in(before.content));
}

std::string planned_diff(const std::string& key, const std::optional<Published>& before, std::string_view content,
                         bool secret) {
  const bool masked = before && before->masked;
  if (!masked && before && before->content == content) return "";
  if (before && may_reveal(*before, content)) secret = true;
  if (masked || (secret && !output_is_terminal())) return hidden_diff(key);
  if (!before) return unified_diff("", content, translated("(nothing published)"), key);
  const std::string label = before->gray.empty() ? translated("{} (release {})", key, before->version)
                                                 : translated("{} (gray release {})", key, before->gray);
  return unified_diff(before->content, content, label, key);
}

Result<> print_planned_release(Session& session, std::string_view sentence, const ConfigKey& key,
                               const std::optional<Published>& before, std::string_view content, bool secret) {
  return print_dry_run_diff(session, sentence, planned_diff(key.to_string(), before, content, secret));
}

Result<> print_planned_release(Session& session, std::string_view sentence, const ConfigKey& key,
                               const http::ClientResponse& content) {
  if (is_masked(content)) return print_dry_run_diff(session, sentence, hidden_diff(key.to_string()));
  TRY(const auto before, published(session, key));
  return print_planned_release(session, sentence, key, before, content.body,
                               !content.header("X-Config-Secret").empty());
}

}  // namespace cc::cli
