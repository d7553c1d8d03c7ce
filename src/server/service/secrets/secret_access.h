// The only way from a secret to an answer (decision 0068). Opening a content checks the permission `reveal`, and notes
// the access on the request. After the handler of any protocol, finish_secret_audit() reads that note.
//
//   const std::string& text = reveal_content(call, *release);
//
// Any thread may open contents, but only one at a time for one request. A content that is not secret costs one branch.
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
// Whether the release is a masked copy: see mask_unless_permitted().
bool is_masked(const Release& release);
// get_keyring::not_served() if this node is an observer that cannot decrypt the content. Such a content opens as a
// hidden one.
Result<> check_decryptable(const Release& release);
// Whether the caller may not see the content.
bool is_hidden_from_caller(const RequestContext& ctx, const Release& release);

// The bytes. If they are hidden from the caller, it returns kSecretMask, and the request fails: it gets no answer from
// its handler and makes no change. To answer such a caller, ask is_hidden_from_caller() first. A masked copy opens as
// kSecretMask for all.
const std::string& reveal_content(const RequestContext& ctx, const Release& release);
// The bytes if the request with this note has opened them, or if they are not secret; otherwise kSecretMask. For the
// work on an answer that other requests share, or that goes on after the note was closed.
const std::string& content_if_revealed(const std::any& secret_accesses, const Release& release);
// The bytes if they are not secret; otherwise kSecretMask.
const std::string& content_if_public(const Release& release);
// is_blank_text() of the content, also of a secret one: a blank content is no secret.
bool has_blank_content(const Release& release);

// Like reveal_content(), but also for a caller who may not see the bytes: to check them, or to publish them again.
// Until end_secret_validation(), such a caller gets no warnings, and one fixed error for whatever is invalid.
const std::string& read_for_validation(const RequestContext& ctx, const Release& release);
// Call it when no error or warning can tell about the content any more.
void end_secret_validation(const RequestContext& ctx);
bool is_validating_hidden_content(const RequestContext& ctx);
// read_for_validation() for checks with `policy`, which then hides the errors itself: also those that become a part of
// a successful answer. Needs no end_secret_validation().
const std::string& read_for_validation(const RequestContext& ctx, const Release& release, ContentPolicy& policy);

// For a secret that is not the content of a Release: a checksum, a comment, a cached answer. Returns whether the caller
// may see the secrets of `address`, and notes the access if so. `release_number`: 0 if it is of no release.
bool try_reveal_secret(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number);
// The same for the encrypted values of an application, outside of a config.
bool try_reveal_values(const RequestContext& ctx, std::string_view environment, std::string_view application);
// Like try_reveal_secret(), for work that goes on if it returns false: see read_for_validation().
void begin_secret_validation(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number);
// The answer has a secret that needs no record, such as the caller's own draft. It must not be cached or compressed.
void mark_response_private(const RequestContext& ctx);
// The configs, sorted, that a user's request has opened with version 0: for drafts, proposed contents or gray releases.
std::vector<std::string> list_unpublished_reveals(const RequestContext& ctx);

// A content that the request needs cannot be decrypted. The request fails with this error.
void set_decryption_error(const RequestContext& ctx, Error error);

// Waits until the accesses of a user so far are on a disk. Fails if that is not possible (record_reveals()), or if the
// request has opened a hidden content. A change needs it first, because it can copy a secret.
Task<Result<>> flush_secret_audit(ServiceContext& services, const RequestContext& ctx);
// The last step of a request with a note. An error must be sent instead of its answer. Afterwards the request can open
// no further secret. `sent_release`: the release that is the body; may be null. `is_validation_error`: the answer
// refuses a content or another argument.
Task<Result<>> finish_secret_audit(ServiceContext& services, RequestContext ctx, const Release* sent_release,
                                   bool is_validation_error);

}  // namespace cc::service
