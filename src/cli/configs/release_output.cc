#include "cli/configs/release_output.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_wait.h"
#include "cli/configs/diff_escaping.h"
#include "cli/configs/seen_releases.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "documents/diff/diff.h"

namespace cc::cli {
namespace {

constexpr std::string_view kRed = "\033[31m", kGreen = "\033[32m", kCyan = "\033[36m", kBold = "\033[1m",
                           kResetColor = "\033[0m";

// In a hunk, "--- " is a removed line that starts with "-- ".
std::string_view diff_line_color(std::string_view line, bool in_hunk) {
  if (!in_hunk && (line.starts_with("--- ") || line.starts_with("+++ "))) return kBold;
  if (line.starts_with("@@")) return kCyan;
  if (line.starts_with('-')) return kRed;
  if (line.starts_with('+')) return kGreen;
  return "";
}

std::multiset<std::string_view> collect_encrypted_values(std::string_view content) {
  constexpr std::string_view kBegin = "SEALED(";
  std::multiset<std::string_view> values;
  for (auto pos = content.find(kBegin); pos != std::string_view::npos; pos = content.find(kBegin, pos + 1))
    values.insert(content.substr(pos, content.find_first_of("() \n", pos + kBegin.size()) - pos));
  return values;
}

Result<> print_dry_run_diff(Session& session, std::string_view dry_run_message, const std::string& diff) {
  return session.print({{"dry_run", true}, {"would", format_would_field(dry_run_message)}, {"diff", diff}}, [&] {
    const std::string rendered = diff.empty() ? tr("(the content is the same)\n") : render_diff_for_terminal(diff);
    return format_dry_run(dry_run_message) + rendered;
  });
}

}  // namespace

void remember_own_releases(Session& session, const std::vector<contract::PublishResponse>& published) {
  SeenReleases seen = SeenReleases::for_session(session);
  for (const contract::PublishResponse& config : published) {
    if (!config.unchanged && !config.deleted.value_or(false))
      seen.remember_if_unknown(config.address, {config.release_number, config.revision});
  }
}

Result<> print_publish_result(Session& session, const api_client::ParsedResponse<contract::PublishResponse>& result,
                              const std::string& success_message) {
  const std::vector<contract::PublishResponse> published{static_cast<const contract::PublishResponse&>(result)};
  remember_own_releases(session, published);
  report_warnings(session, published);
  return session.print(result.json, [&] {
    if (!result.unchanged) return success_message;
    return tr("unchanged {}: same content as release {}; nothing was published (to publish it anyway: --force)\n",
              result.address, result.release_number);
  });
}

Result<> wait_and_print_publish_result(Session& session, api_client::ParsedResponse<contract::PublishResponse> result) {
  TRYV(wait_for_config(session, result));
  std::string text = format_unpublished_changes(result.changes);
  if (text.empty())
    text = tr("published {}: release {}, revision {}\n", result.address, result.release_number, result.revision);
  return print_publish_result(session, result, text);
}

Result<> wait_and_print_commit_result(Session& session, api_client::ParsedResponse<contract::CommitResponse> result) {
  TRYV(wait_for_commit(session, result));
  remember_own_releases(session, result.published);
  report_warnings(session, result.published);
  return session.print(result.json, [&] {
    TextTable table(translate_table_headers({"CONFIG", "RELEASE"}));
    for (const contract::PublishResponse& config : result.published) {
      const bool is_pending = config.release_number == 0 && config.change != 0;
      table.add_row(make_row(config.address,
                             is_pending ? tr("change {}", config.change) : to_cell_if_nonzero(config.release_number)));
    }
    if (const std::string pending = format_unpublished_changes(result.changes); !pending.empty())
      return table.render() + pending;
    const std::size_t count = result.published.size();
    return table.render() + tr_plural(count, "published {} config; revision {}\n",
                                      "published {} configs; revision {}\n", count, result.revision);
  });
}

Result<std::optional<PublishedConfig>> fetch_published_config(Session& session, const ConfigAddress& address,
                                                              const ReadConsistency& read_consistency) {
  TRY(http::ClientResponse response,
      session.send(api_client::with_consistency(
          api_client::make_request(contract::kReadConfig,
                                   {.address = address, .value_mode = contract::kValueModeEncrypted}),
          read_consistency)));
  if (response.status == 404) return std::nullopt;
  if (response.status >= 400) return fail(session.to_error(response));
  return parse_published_config(std::move(response));
}

Result<http::ClientResponse> fetch_release(Session& session, const ConfigAddress& address, ReleaseNumber number) {
  return session.call_raw(contract::kReadConfig,
                          {.address = address, .release_number = number, .value_mode = contract::kValueModeEncrypted});
}

Result<PublishedConfig> parse_published_config(http::ClientResponse response) {
  PublishedConfig config{.content = std::move(response.body),
                         .format = parse_format(response.header("X-Config-Format")).value_or(ConfigFormat::text),
                         .is_secret = !response.header("X-Config-Secret").empty(),
                         .is_masked = is_secret_masked(response),
                         .change = parse_uint(response.header("X-Config-Change"), "X-Config-Change").value_or(0)};
  TRY(config.release_number, parse_uint(response.header("X-Config-Release"), "X-Config-Release"));
  TRY(config.revision, parse_uint(response.header("X-Config-Revision"), "X-Config-Revision"));
  return config;
}

Result<bool> is_secret_config(Session& session, const ConfigAddress& address) {
  TRY(const http::ClientResponse response,
      session.send(api_client::make_request(contract::kHeadConfig,
                                            {.address = address, .value_mode = contract::kValueModeEncrypted})));
  if (response.status >= 400 && response.status != 404) return fail(session.to_error(response));
  return !response.header("X-Config-Secret").empty();
}

bool is_secret_masked(const http::ClientResponse& response) {
  return !response.header("X-Config-Masked").empty();
}

Error reveal_required_error(std::string_view address) {
  return {Code::permission_denied, tr("{} is secret: reading its content requires the reveal permission", address)};
}

Result<> check_draft_revision(std::string_view address, std::string_view actual_revision,
                              std::optional<std::uint64_t> expected_revision) {
  if (!expected_revision || actual_revision == std::to_string(*expected_revision)) return {};
  if (actual_revision.empty()) {
    return fail(Code::conflict,
                tr("there is no draft of {}, but --if-match requires revision {}", address, *expected_revision));
  }
  return fail(Code::conflict, tr("the draft of {} has revision {}, but --if-match requires {}", address,
                                 actual_revision, *expected_revision));
}

std::string secret_diff_placeholder(std::string_view address) {
  return tr("{}: secret, content not shown\n", address);
}

std::string render_diff_unless_logged(std::string diff_text, std::string_view address, bool has_secret) {
  if (has_secret && !diff_text.empty() && !is_stdout_tty()) return secret_diff_placeholder(address);
  return render_diff_for_terminal(std::move(diff_text));
}

std::string render_diff_for_terminal(std::string diff_text) {
  if (is_stdout_tty()) diff_text = escape_diff_for_terminal(diff_text);
  if (!is_color_enabled()) return diff_text;
  std::string out;
  bool in_hunk = false;
  for (std::string_view rest = diff_text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    in_hunk = in_hunk || line.starts_with("@@");
    const std::string_view start = diff_line_color(line, in_hunk);
    out += start.empty() ? fmt::format("{}\n", line) : fmt::format("{}{}{}\n", start, line, kResetColor);
  }
  return out;
}

bool diff_could_expose_secret(const PublishedConfig& current, std::string_view content) {
  return current.is_secret ||
         !std::ranges::includes(collect_encrypted_values(content), collect_encrypted_values(current.content));
}

std::string make_preview_diff(const std::string& address, const std::optional<PublishedConfig>& current,
                              std::string_view content, bool is_secret) {
  const bool masked = current && current->is_masked;
  if (!masked && current && current->content == content) return "";
  if (current && diff_could_expose_secret(*current, content)) is_secret = true;
  if (masked || (is_secret && !is_stdout_tty())) return secret_diff_placeholder(address);
  if (!current) return format_unified_diff("", content, tr("(nothing published)"), address);
  const std::string label = current->change == 0 ? tr("{} (release {})", address, current->release_number)
                                                 : tr("{} (change {})", address, current->change);
  return format_unified_diff(current->content, content, label, address);
}

Result<> print_release_preview(Session& session, std::string_view dry_run_message, const ConfigAddress& address,
                               const std::optional<PublishedConfig>& current, std::string_view content,
                               bool is_secret) {
  return print_dry_run_diff(session, dry_run_message,
                            make_preview_diff(address.to_string(), current, content, is_secret));
}

Result<> print_release_preview(Session& session, std::string_view dry_run_message, const ConfigAddress& address,
                               const http::ClientResponse& content) {
  if (is_secret_masked(content))
    return print_dry_run_diff(session, dry_run_message, secret_diff_placeholder(address.to_string()));
  TRY(const auto current, fetch_published_config(session, address));
  return print_release_preview(session, dry_run_message, address, current, content.body,
                               !content.header("X-Config-Secret").empty());
}

}  // namespace cc::cli
