// Access to secret configs. Their content requires the permission `reveal`. Other callers get kMask, without checksums
// and size, since these reveal short secrets. Anonymous callers get nothing.
//
// Each access of a user is audited. Reads with access keys are not: there are too many.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

inline constexpr std::string_view kMask = "***";
// Suffix of the entity tag of a masked response: a caller who later gets the permission must not receive 304.
inline constexpr std::string_view kMaskedTag = "-masked";

bool may_reveal(const identity::Caller& caller, const ConfigKey& key);

// The release, or a masked copy if the caller may not see it. Null and tombstones are returned unchanged.
ReleasePtr masked_for(const identity::Caller& caller, ReleasePtr release);
// Whether the release is a masked copy.
bool is_masked(const Release& release);

// Decrypts encrypted values, if the caller may see them.
ReleasePtr with_values_for(const identity::Caller& caller, ReleasePtr release);
// Keeps encrypted values encrypted.
ReleasePtr with_sealed_values(ReleasePtr release);
// Marks a release as secret if its config is secret now, so that older releases are hidden, too.
ReleasePtr as_secret_as_now(const Context& context, ReleasePtr release);

// masked_for() and with_values_for(), for responses with content. Audited. unauthenticated for an anonymous caller.
Result<ReleasePtr> show(Context& context, const Call& call, ReleasePtr release);
// For protocols whose clients would use kMask as the content: refuses callers without the permission. Audited.
Result<ReleasePtr> reveal(Context& context, const Call& call, ReleasePtr release);
void record_reveal(const Context& context, const Call& call, const std::string& key);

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

// Removes size and checksums of secret releases from a list. Callers with the permission `reveal` see those of the
// published release.
void hide_checksums(const Context& context, const identity::Caller& caller, ReleaseInfo& info);

// invalid_argument when the content of a secret config has a line with kMask: a masked response was edited.
Result<> check_not_masked(std::string_view content, std::string_view name);

}  // namespace cc::service
