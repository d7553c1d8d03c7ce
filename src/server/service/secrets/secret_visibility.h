// Decides who receives a secret. Seeing secret content requires the permission `reveal` (see secret_access.h). People
// without it get kSecretMask, without checksums and size, since these give away short secrets. Programs get an error.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/secrets/recipient.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {

// Suffix of the entity tag of a masked response: a caller who later gets the permission must not receive 304.
inline constexpr std::string_view kMaskedEtagSuffix = "-masked";

// The one decision on what a caller receives of a release, for every protocol and on every node:
//
//                        | with `reveal`        | without `reveal`
//                        | secret     values    | secret     values
//   Recipient::program   | plain      plain     | error      error
//   Recipient::person    | plain      plain     | masked     encrypted
//   Recipient::editor    | plain      encrypted | masked     encrypted
//
// An anonymous caller gets an error instead of a mask. So does a caller who is due plaintext that this node cannot
// decrypt, and every caller of a config that it cannot load. Null and tombstones are returned unchanged. Records
// nothing: responses are built with reveal_release().
Result<ReleasePtr> release_for_recipient(const identity::Caller& caller, ReleasePtr release, Recipient recipient);
// Like release_for_recipient(), and audits the reveal or the denial.
Result<ReleasePtr> reveal_release(ServiceContext& services, const RequestContext& ctx, ReleasePtr release,
                                  Recipient recipient);
// Like reveal_release(), for a release from the history. It is as secret as its config is now. People compare it with
// others, so its values are decrypted only for a program.
Result<ReleasePtr> reveal_past_release(ServiceContext& services, const RequestContext& ctx, ReleasePtr release,
                                       Recipient recipient);
// Returns true if release_for_recipient() returns the release itself, whoever asks.
inline bool is_same_for_all_recipients(const Release& release) {
  return release.deleted || !(release.is_secret || release.revealed_copy || release.is_revealed ||
                              release.has_undecryptable_values || release.load_error);
}

// Only checks the permission, to choose the form of a response. Does not record a reveal.
bool can_reveal_secret(const identity::Caller& caller, const ConfigAddress& address);
// Authors see their own text without that permission, but not through a site that may not have it.
bool can_see_own_secret(const identity::Caller& caller, std::string_view author, std::string_view address);
// Returns true if lists and events may include the checksums, sizes and changed keys of a secret, and then marks the
// response private. Always false for users, because each view of a list would need an audit record.
bool authorize_metadata_reveal(const RequestContext& ctx, const ConfigAddress& address);
// Returns the release to describe in an event that carries no content. If exposes_secret() holds for the result, call
// mark_response_private().
ReleasePtr redact_for_listing(const identity::Caller& caller, ReleasePtr release);
bool exposes_secret(const ReleasePtr& release);

// Returns the release, or a masked copy if the caller may not see it. Null and tombstones are returned unchanged.
ReleasePtr mask_secrets_unless_permitted(const identity::Caller& caller, ReleasePtr release);

// Decrypts encrypted values, if the caller may see them.
ReleasePtr decrypt_values_if_permitted(const identity::Caller& caller, ReleasePtr release);
// Marks a release as secret if its config is secret now, so that older releases are hidden, too.
ReleasePtr inherit_secret_flag(const ServiceContext& services, ReleasePtr release);

// A caller without a login does not learn the names of secret configs: lists, histories and previews leave them out.
inline bool can_list_secret_configs(const identity::Caller& caller) {
  return caller.kind != identity::Caller::Kind::anonymous;
}
// Returns true if the config is secret, and must therefore be left out for this caller.
bool is_unlisted(const ServiceContext& services, const identity::Caller& caller, std::string_view address);

// Returns true if the config is secret, or was secret when it was deleted. One that is not published is also
// secret if a variant in another cluster is.
bool is_secret(const ServiceContext& services, const ConfigAddress& address);
// Requires the permission `reveal` to clear a config's secret flag, because that makes its drafts visible.
Result<> authorize_secret_flag_change(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                      std::optional<bool> new_secret_flag);
// Returns true if publishing unchanged content may be skipped. It must not be for a caller who may not see the content,
// because the result would confirm a guess.
bool can_skip_unchanged_publish(const ServiceContext& services, const RequestContext& ctx,
                                const ConfigAddress& address);
// A draft is never hidden from its author.
bool is_draft_hidden(const ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                     const Draft& draft);
void mask_draft(Draft& draft);

// Clears the size and checksums of a secret release in a list. Keeps those of the published release if
// authorize_metadata_reveal() allows it.
void redact_secret_checksums(const ServiceContext& services, const RequestContext& ctx, ReleaseInfo& info);

// Fails with invalid_argument if a line of secret content is kSecretMask, which means that someone edited a masked
// response.
Result<> check_not_masked(std::string_view content, std::string_view config_name);

}  // namespace cc::service
