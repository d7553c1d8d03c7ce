// What callers get in place of secrets. A secret content requires the permission `reveal` (open_secrets.h). Other
// callers get kMask, without checksums and size, since these reveal short secrets. Anonymous callers get nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::service {

// Suffix of the entity tag of a masked response: a caller who later gets the permission must not receive 304.
inline constexpr std::string_view kMaskedTag = "-masked";

// Only selects the form of an answer: it opens nothing.
bool may_reveal(const identity::Caller& caller, const ConfigKey& key);
// Whether lists and events tell the checksums, sizes and changed keys of secrets. Never to a user: each look at a list
// would need a record. If so, the answer is neither cached nor compressed.
bool lists_secrets_for(const Call& call, const ConfigKey& key);
// The release for an event, without its content. An answer with one that tells_secret() needs note_private().
ReleasePtr listed_for(const identity::Caller& caller, ReleasePtr release);
bool tells_secret(const ReleasePtr& listed);

// The release, or a masked copy if the caller may not see it. Null and tombstones are returned unchanged.
ReleasePtr masked_for(const identity::Caller& caller, ReleasePtr release);

// Decrypts encrypted values, if the caller may see them.
ReleasePtr with_values_for(const identity::Caller& caller, ReleasePtr release);
// Keeps encrypted values encrypted.
ReleasePtr with_sealed_values(ReleasePtr release);
// Marks a release as secret if its config is secret now, so that older releases are hidden, too.
ReleasePtr as_secret_as_now(const Context& context, ReleasePtr release);

// masked_for() and with_values_for(), for responses with content. Opens it. unauthenticated for an anonymous caller.
Result<ReleasePtr> show(Context& context, const Call& call, ReleasePtr release);
// For protocols whose clients would use kMask as the content: refuses callers without the permission. Opens it.
Result<ReleasePtr> reveal(Context& context, const Call& call, ReleasePtr release);

// Whether the config is secret, or was secret when it was deleted.
bool is_secret(const Context& context, const ConfigKey& key);
// secret=false makes the content of drafts visible: it requires the permission `reveal`.
Result<> authorize_secrecy(Context& context, const Call& call, const ConfigKey& key, std::optional<bool> secret);
// Whether publishing unchanged content may be skipped. Not allowed for a caller who may not see it, because the result
// would confirm a guess.
bool may_skip_unchanged(const Context& context, const Call& call, const ConfigKey& key);
// Whether the draft belongs to a secret config, or makes its config secret.
bool is_secret(const Context& context, const ConfigKey& key, const Draft& draft);
// Whether the content of a draft is hidden from the caller. Its author can always see it.
bool hides_draft(const Context& context, const Call& call, const ConfigKey& key, const Draft& draft);
void mask(Draft& draft);

// Removes size and checksums of secret releases from a list. With lists_secrets_for(), those of the published
// release stay.
void hide_checksums(const Context& context, const Call& call, ReleaseInfo& info);

// invalid_argument when the content of a secret config has a line with kMask: a masked response was edited.
Result<> check_not_masked(std::string_view content, std::string_view name);

}  // namespace cc::service
