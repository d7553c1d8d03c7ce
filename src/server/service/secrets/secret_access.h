// The only path from a secret to a response (decision 0068). Revealing content checks the permission `reveal`, and
// records the access in RequestContext::secret_accesses. After the handler of any protocol, finalize_reveal_audit()
// audits these accesses. So a handler that omits a check fails instead of leaking.
//
//   const std::string& text = reveal_content(ctx, *release);
//
// Any thread may reveal content, but only one at a time per request. Content that is not secret costs one branch.
// Returned references are valid as long as the release.
#pragma once

#include <any>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::service {

struct RequestContext;
struct ContentPolicy;
struct ServiceContext;

inline constexpr std::string_view kSecretMask = "***";
// Returns true if `release` is a masked copy. See mask_secrets_unless_permitted().
bool is_content_masked(const Release& release);
// Fails with Release::load_error, or with encryption::missing_data_key_error() on an observer that cannot decrypt the
// content. reveal_content() then fails the request with the same error.
Result<> check_readable(const Release& release);
bool is_hidden_from_caller(const RequestContext& ctx, const Release& release);

// Returns the content. If it is hidden from the caller, returns kSecretMask and fails the request: its response is
// discarded and it cannot make changes. To serve such callers, check is_hidden_from_caller() first. A masked copy
// yields kSecretMask without failing.
const std::string& reveal_content(const RequestContext& ctx, const Release& release);
// Returns the content if it is not secret or was revealed in `secret_accesses`, and kSecretMask otherwise. Used to
// build responses that other requests share, or that continue after finalize_reveal_audit().
const std::string& content_if_revealed(const std::any& secret_accesses, const Release& release);
// Returns the content if it is not secret, and kSecretMask otherwise.
const std::string& content_unless_secret(const Release& release);
// Applies is_blank_text() without an access check, since blank content is no secret.
bool has_blank_content(const Release& release);

// Like reveal_content(), but also returns hidden content, so that it can be checked or republished. To prevent leaks, a
// caller who may not see it gets no warnings and only a generic validation error until end_secret_validation().
const std::string& read_content_for_validation(const RequestContext& ctx, const Release& release);
// Call once no further error or warning can disclose the content.
void end_secret_validation(const RequestContext& ctx);
bool is_validating_hidden_content(const RequestContext& ctx);
// Like read_content_for_validation(), but makes `policy` redact the errors, including those embedded in a successful
// response. Does not need end_secret_validation().
const std::string& read_content_for_validation(const RequestContext& ctx, const Release& release,
                                               ContentPolicy& policy);

// Returns true, and records the access, if the caller may see the secrets of `address`. Use it for secrets other than a
// Release's content, such as a checksum, comment or cached response. `release_number` is 0 if no release is involved.
bool authorize_secret_reveal(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number);
// Like authorize_secret_reveal(), for a text that can quote any secret of the application. It is recorded under
// `address`: the config that it is about, or else the application.
bool authorize_quote_reveal(const RequestContext& ctx, std::string_view environment, std::string_view application,
                            std::string_view address, ReleaseNumber release_number);
// Like authorize_secret_reveal(), but for work that continues without the permission. See
// read_content_for_validation().
void begin_secret_validation(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number);
// Prevents caching and compression of a response with a secret that needs no audit record, such as the caller's own
// draft.
void mark_response_private(const RequestContext& ctx);
// Returns the sorted addresses that a user's request has revealed with release number 0: drafts, proposed contents and
// gray releases.
std::vector<std::string> list_revealed_unpublished_addresses(const RequestContext& ctx);

// Makes the request fail with `error`, because content that it needs cannot be decrypted.
void set_decryption_error(const RequestContext& ctx, Error error);

// Waits until a user's reveals so far are on disk. Fails if audit_secret_reveals() does, or if the request has tried to
// reveal hidden content. Must precede any change, because a change can copy a secret.
Task<Result<>> flush_reveal_audit(ServiceContext& services, const RequestContext& ctx);
// The last step of a request that has accessed secrets. If it fails, send the error instead of the response. The
// request cannot reveal further secrets afterwards. `sent_release` is the response body, or null. `is_validation_error`
// means that the response rejects content or another argument.
Task<Result<>> finalize_reveal_audit(ServiceContext& services, RequestContext ctx, const Release* sent_release,
                                     bool is_validation_error);

}  // namespace cc::service
