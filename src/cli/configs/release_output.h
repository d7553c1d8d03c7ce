// Prints the result of publish, rollback, delete and draft publish.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/configs/publish_response.h"
#include "model/types.h"

namespace cc::cli {

// See SeenReleases::remember_if_unknown(). The functions below that print a result call it.
void remember_own_releases(Session& session, const std::vector<contract::PublishResponse>& published);

// Waits for the change, unless it is published. Prints "published prod/shop/default/a.yaml: release 3, revision 17".
Result<> wait_and_print_publish_result(Session& session, api_client::ParsedResponse<contract::PublishResponse> result);
// Prints `success_message`, unless the config was unchanged.
Result<> print_publish_result(Session& session, const api_client::ParsedResponse<contract::PublishResponse>& result,
                              const std::string& success_message);

// Like wait_and_print_publish_result(), but for the response to POST /v1/configs.
Result<> wait_and_print_commit_result(Session& session, api_client::ParsedResponse<contract::CommitResponse> result);

// What the server sends instead of a secret that the caller may not see. No secret config can be published with it.
inline constexpr std::string_view kSecretMask = "***";

// The published content of a config.
struct PublishedConfig {
  std::string content;
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  ConfigFormat format = ConfigFormat::text;
  bool is_secret = false;
  bool is_masked = false;   // the caller may not see it, and `content` is only a placeholder
  ChangeNumber change = 0;  // the change in progress that has this content, if any
};
Result<std::optional<PublishedConfig>> fetch_published_config(Session& session, const ConfigAddress& address,
                                                              const ReadConsistency& read_consistency = {});
// Reads a release of the history. Its encrypted values stay encrypted.
Result<http::ClientResponse> fetch_release(Session& session, const ConfigAddress& address, ReleaseNumber number);
// Parses a successful response to contract::kReadConfig.
Result<PublishedConfig> parse_published_config(http::ClientResponse response);

// Returns true if the next release will be secret. A secret config stays secret after it is deleted.
Result<bool> is_secret_config(Session& session, const ConfigAddress& address);
// Whether the body is only the placeholder for a secret content that the caller may not see.
bool is_secret_masked(const http::ClientResponse& response);
// Returns the error for a command that needs a secret config's content but received the mask.
Error reveal_required_error(std::string_view address);

// Fails if the draft's revision is not `expected_revision`. `actual_revision` is its current revision, or empty if
// there is no draft.
Result<> check_draft_revision(std::string_view address, std::string_view actual_revision,
                              std::optional<std::uint64_t> expected_revision);

// The line that replaces the diff of a secret config.
std::string secret_diff_placeholder(std::string_view address);
// Like render_diff_for_terminal(). A secret is shown only on a terminal, to keep it out of the logs of pipelines.
std::string render_diff_unless_logged(std::string diff_text, std::string_view address, bool has_secret);
// Formats a unified diff for output. On a terminal it is coloured, and invisible characters are shown.
std::string render_diff_for_terminal(std::string diff_text);

// Returns true if `content` may contain a secret of `current` in plaintext. This is assumed as soon as one encrypted
// value is missing, because `get` decrypts them and only the server encrypts them again.
bool diff_could_expose_secret(const PublishedConfig& current, std::string_view content);

// Returns the diff from the published content to `content`. If the content is secret or diff_could_expose_secret(), the
// diff is only shown on a terminal, because other output may be stored, for example by a pipeline.
std::string make_preview_diff(const std::string& address, const std::optional<PublishedConfig>& current,
                              std::string_view content, bool is_secret);

// For --dry-run: prints `dry_run_message` and the diff against the published content.
Result<> print_release_preview(Session& session, std::string_view dry_run_message, const ConfigAddress& address,
                               const std::optional<PublishedConfig>& current, std::string_view content,
                               bool is_secret = false);
// Overload for content fetched from the server: a draft, an old release or an edit of a change.
Result<> print_release_preview(Session& session, std::string_view dry_run_message, const ConfigAddress& address,
                               const http::ClientResponse& content);

}  // namespace cc::cli
