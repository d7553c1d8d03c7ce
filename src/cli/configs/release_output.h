// Prints the result of publish, rollback, delete and draft publish.
#pragma once

#include <string>
#include <string_view>

#include "cli/session.h"
#include "contract/configs/published.h"
#include "model/types.h"

namespace cc::cli {

// Waits for its rollout, if there is one. Prints "published prod/shop/default/a.yaml: release 3, revision 17".
Result<> print_published(Session& session, client::Received<contract::Published> outcome);
// Prints `done`, unless the config was unchanged.
Result<> print_release(Session& session, const client::Received<contract::Published>& outcome, const std::string& done);

// The same for the result of POST /v1/configs.
Result<> print_commit(Session& session, client::Received<contract::Committed> outcome);

// What the server sends instead of a secret that the caller may not see. No secret config can be published with it.
inline constexpr std::string_view kMask = "***";

// The published content of a config.
struct Published {
  std::string content;
  Version version = 0;
  Revision revision = 0;
  Format format = Format::text;
  bool secret = false;
  bool masked = false;    // the caller may not see it, and `content` is only a placeholder
  std::string gray = {};  // the name of the gray release that has this content, if any
};
Result<std::optional<Published>> published(Session& session, const ConfigKey& key,
                                           const ReadConsistency& read_consistency = {});
// From a successful response to contract::kReadConfig.
Result<Published> published_of(http::ClientResponse answer);

// Whether the next release will be secret. A deleted config stays so.
Result<bool> is_secret(Session& session, const ConfigKey& key);
// Whether the body is only the placeholder for a secret content that the caller may not see.
bool is_masked(const http::ClientResponse& answer);
// The error of a command that needs the content of a secret config, and has got the placeholder.
Error reveal_required(std::string_view key);

// Returns an error if the draft does not have the wanted revision. `is_at`: its current revision; empty: there is none.
Result<> check_draft_revision(std::string_view key, std::string_view is_at, std::optional<std::uint64_t> wanted);

// The line that replaces the diff of a secret config.
std::string hidden_diff(std::string_view key);
// Formats a unified diff for output. On a terminal it is coloured, and invisible characters are shown.
std::string printed_diff(std::string unified);
std::string coloured_diff(std::string_view unified, bool colour);

// Whether `content` may have a secret of `before` in plain text. That holds as soon as one sealed value is missing:
// `get` decrypts them, and only the server seals them again.
bool may_reveal(const Published& before, std::string_view content);

// The difference between the published content and `content`. For secret contents only on a terminal, because other
// output may be stored, for example by a pipeline. So also if may_reveal().
std::string planned_diff(const std::string& key, const std::optional<Published>& before, std::string_view content,
                         bool secret);

// For --dry-run: prints the sentence, and the difference to the published content.
Result<> print_planned_release(Session& session, std::string_view sentence, const ConfigKey& key,
                               const std::optional<Published>& before, std::string_view content, bool secret = false);
// The same for a content that was read from the server: a draft, an old version or a gray release.
Result<> print_planned_release(Session& session, std::string_view sentence, const ConfigKey& key,
                               const http::ClientResponse& content);

}  // namespace cc::cli
