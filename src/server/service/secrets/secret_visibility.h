// What callers get in place of secrets. A secret content requires the permission `reveal_or_deny` (secret_access.h).
// Other callers get kSecretMask, without checksums and size, since these reveal short secrets. Anonymous callers get
// nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {

// Suffix of the entity tag of a masked response: a caller who later gets the permission must not receive 304.
inline constexpr std::string_view kMaskedEtagSuffix = "-masked";

// Only selects the form of an answer: it opens nothing.
bool can_reveal(const identity::Caller& caller, const ConfigAddress& address);
// Whether lists and events tell the checksums, sizes and changed keys of secrets. Never to a user: each look at a list
// would need a record. If so, the answer is neither cached nor compressed.
bool try_reveal_metadata(const RequestContext& ctx, const ConfigAddress& address);
// The release for an event, without its content. An answer with one that exposes_secret() needs
// mark_response_private().
ReleasePtr redact_for_listing(const identity::Caller& caller, ReleasePtr release);
bool exposes_secret(const ReleasePtr& release);

// The release, or a masked copy if the caller may not see it. Null and tombstones are returned unchanged.
ReleasePtr mask_unless_permitted(const identity::Caller& caller, ReleasePtr release);

// Decrypts encrypted values, if the caller may see them.
ReleasePtr decrypt_values_if_permitted(const identity::Caller& caller, ReleasePtr release);
// Keeps encrypted values encrypted.
ReleasePtr with_encrypted_values(ReleasePtr release);
// Marks a release as secret if its config is secret now, so that older releases are hidden, too.
ReleasePtr inherit_secret_flag(const ServiceContext& services, ReleasePtr release);

// mask_unless_permitted() and decrypt_values_if_permitted(), for responses with content. Opens it. unauthenticated for
// an anonymous caller.
Result<ReleasePtr> reveal_or_mask(ServiceContext& services, const RequestContext& ctx, ReleasePtr release);
// For protocols whose clients would use kSecretMask as the content: refuses callers without the permission. Opens it.
Result<ReleasePtr> reveal_or_deny(ServiceContext& services, const RequestContext& ctx, ReleasePtr release);

// Whether the config is secret, or was secret when it was deleted.
bool is_secret(const ServiceContext& services, const ConfigAddress& address);
// secret=false makes the content of drafts visible: it requires the permission `reveal_or_deny`.
Result<> authorize_secret_flag_change(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                      std::optional<bool> secret);
// Whether publishing unchanged content may be skipped. Not allowed for a caller who may not see it, because the result
// would confirm a guess.
bool can_skip_unchanged(const ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address);
// Whether the draft belongs to a secret config, or makes its config secret.
bool is_secret(const ServiceContext& services, const ConfigAddress& address, const Draft& draft);
// Whether the content of a draft is hidden from the caller. Its author can always see it.
bool is_draft_hidden(const ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                     const Draft& draft);
void mask_draft(Draft& draft);

// Removes size and checksums of secret releases from a list. With try_reveal_metadata(), those of the published
// release stay.
void hide_checksums(const ServiceContext& services, const RequestContext& ctx, ReleaseInfo& info);

// invalid_argument when the content of a secret config has a line with kSecretMask: a masked response was edited.
Result<> check_not_masked(std::string_view content, std::string_view name);

}  // namespace cc::service
