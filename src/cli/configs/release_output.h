// Prints the result of publish, rollback, delete and draft publish.
#pragma once

#include <string>
#include <string_view>

#include "cli/session.h"
#include "contract/configs/publish_response.h"
#include "model/types.h"

namespace cc::cli {

// Waits for its rollout, if there is one. Prints "published prod/shop/default/a.yaml: release 3, revision 17".
Result<> wait_and_print_publish_result(Session& session, api_client::ParsedResponse<contract::PublishResponse> result);
// Prints `success_message`, unless the config was unchanged.
Result<> print_publish_result(Session& session, const api_client::ParsedResponse<contract::PublishResponse>& result,
                              const std::string& success_message);

// The same for the result of POST /v1/configs.
Result<> wait_and_print_commit_result(Session& session, api_client::ParsedResponse<contract::CommitResponse> result);

// What the server sends instead of a secret that the caller may not see. No secret config can be published with it.
inline constexpr std::string_view kSecretMask = "***";

// The published content of a config.
struct PublishedConfig {
  std::string content;
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  Format format = Format::text;
  bool is_secret = false;
  bool is_masked = false;      // the caller may not see it, and `content` is only a placeholder
  std::string gray_name = {};  // the name of the gray release that has this content, if any
};
Result<std::optional<PublishedConfig>> fetch_published_config(Session& session, const ConfigAddress& address,
                                                              const ReadConsistency& read_consistency = {});
// From a successful response to contract::kReadConfig.
Result<PublishedConfig> parse_published_config(http::ClientResponse response);

// Whether the next release will be secret. A deleted config stays so.
Result<bool> is_secret_config(Session& session, const ConfigAddress& address);
// Whether the body is only the placeholder for a secret content that the caller may not see.
bool is_masked(const http::ClientResponse& response);
// The error of a command that needs the content of a secret config, and has got the placeholder.
Error reveal_required_error(std::string_view address);

// Returns an error if the draft does not have the wanted revision. `actual`: its current revision; empty: there is
// none.
Result<> check_draft_revision(std::string_view address, std::string_view actual, std::optional<std::uint64_t> expected);

// The line that replaces the diff of a secret config.
std::string secret_diff_placeholder(std::string_view address);
// Formats a unified diff for output. On a terminal it is coloured, and invisible characters are shown.
std::string render_diff_for_terminal(std::string diff_text);
std::string colorize_diff(std::string_view diff_text, bool use_color);

// Whether `content` may have a secret of `current` in plain text. That holds as soon as one sealed value is missing:
// `get` decrypts them, and only the server seals them again.
bool could_expose_secret(const PublishedConfig& current, std::string_view content);

// The difference between the published content and `content`. For secret contents only on a terminal, because other
// output may be stored, for example by a pipeline. So also if could_expose_secret().
std::string make_preview_diff(const std::string& address, const std::optional<PublishedConfig>& current,
                              std::string_view content, bool secret);

// For --dry-run: prints the sentence, and the difference to the published content.
Result<> print_release_preview(Session& session, std::string_view action, const ConfigAddress& address,
                               const std::optional<PublishedConfig>& current, std::string_view content,
                               bool secret = false);
// The same for a content that was read from the server: a draft, an old version or a gray release.
Result<> print_release_preview(Session& session, std::string_view action, const ConfigAddress& address,
                               const http::ClientResponse& content);

}  // namespace cc::cli
