// The only way from a secret to an answer (decision 0068). Opening a content checks the permission `reveal`, and notes
// the access on the request. After the handler of any protocol, close_note() reads that note.
//
//   const std::string& text = open_content(call, *release);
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

struct Call;
struct ContentPolicy;
struct Context;

inline constexpr std::string_view kMask = "***";
// Whether the release is a masked copy: see masked_for().
bool is_masked(const Release& release);
// sealing::not_served() if this node is an observer that cannot decrypt the content. Such a content opens as a hidden
// one.
Result<> check_served(const Release& release);
// Whether the caller may not see the content.
bool hides(const Call& call, const Release& release);

// The bytes. If they are hidden from the caller, it returns kMask, and the request fails: it gets no answer from its
// handler and makes no change. To answer such a caller, ask hides() first. A masked copy opens as kMask for all.
const std::string& open_content(const Call& call, const Release& release);
// The bytes if the request with this note has opened them, or if they are not secret; otherwise kMask. For the work
// on an answer that other requests share, or that goes on after the note was closed.
const std::string& opened_content(const std::any& note, const Release& release);
// The bytes if they are not secret; otherwise kMask.
const std::string& public_content(const Release& release);
// is_blank_text() of the content, also of a secret one: a blank content is no secret.
bool has_blank_content(const Release& release);

// Like open_content(), but also for a caller who may not see the bytes: to check them, or to publish them again. Until
// end_check(), such a caller gets no warnings, and one fixed error for whatever is invalid.
const std::string& open_for_check(const Call& call, const Release& release);
// Call it when no error or warning can tell about the content any more.
void end_check(const Call& call);
bool checks_hidden_content(const Call& call);
// open_for_check() for checks with `policy`, which then hides the errors itself: also those that become a part of a
// successful answer. Needs no end_check().
const std::string& open_for_check(const Call& call, const Release& release, ContentPolicy& policy);

// For a secret that is not the content of a Release: a checksum, a comment, a cached answer. Returns whether the caller
// may see the secrets of `config`, and notes the access if so. `version`: 0 if it is of no release.
bool try_open(const Call& call, std::string_view config, Version version);
// The same for the encrypted values of an application, outside of a config.
bool try_open_values(const Call& call, std::string_view environment, std::string_view application);
// Like try_open(), for work that goes on if it returns false: see open_for_check().
void begin_check(const Call& call, std::string_view config, Version version);
// The answer has a secret that needs no record, such as the caller's own draft. It must not be cached or compressed.
void note_private(const Call& call);
// The configs, sorted, that a user's request has opened with version 0: for drafts, proposed contents or gray releases.
std::vector<std::string> opened_unpublished(const Call& call);

// A content that the request needs cannot be decrypted. The request fails with this error.
void note_not_decrypted(const Call& call, Error error);

// Waits until the accesses of a user so far are on a disk. Fails if that is not possible (record_reveals()), or if the
// request has opened a hidden content. A change needs it first, because it can copy a secret.
Task<Result<>> record_note(Context& context, const Call& call);
// The last step of a request with a note. An error must be sent instead of its answer. Afterwards the request can open
// no further secret. `sent`: the release that is the body; may be null. `is_invalid`: the answer refuses a content or
// another argument.
Task<Result<>> close_note(Context& context, Call call, const Release* sent, bool is_invalid);

}  // namespace cc::service
