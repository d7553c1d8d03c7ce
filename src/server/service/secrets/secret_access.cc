#include "server/service/secrets/secret_access.h"

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "documents/formats/format.h"
#include "model/encrypted_content.h"
#include "server/service/audit/record_reveals.h"
#include "server/service/checks/content_policy.h"
#include "server/service/checks/errors.h"
#include "server/service/context.h"
#include "server/service/secrets/errors.h"
#include "store/encryption/keyring.h"

namespace cc::service {
namespace {

struct SecretAccessLog {
  identity::CallerPtr caller{};
  std::set<SecretReveal> revealed{};       // by a user; for other callers no records are written
  std::vector<SecretReveal> unrecorded{};  // those of `revealed` that are not on a disk yet
  std::string validating{};                // the hidden config that is being checked; "": none
  std::string denied{};                    // a hidden config that the request tried to reveal, if any
  std::optional<Error> decryption_error{};
  bool is_closed = false;
};

const std::string& mask_text() {
  static const std::string kText(kSecretMask);
  return kText;
}

// Returns null if nothing has been recorded.
SecretAccessLog* find_access_log(const RequestContext& ctx) {
  return std::any_cast<SecretAccessLog>(ctx.secret_accesses);
}

// Null for a job.
SecretAccessLog* get_or_create_access_log(const RequestContext& ctx) {
  if (ctx.secret_accesses != nullptr && !ctx.secret_accesses->has_value()) *ctx.secret_accesses = SecretAccessLog{};
  SecretAccessLog* const access_log = find_access_log(ctx);
  if (access_log != nullptr) access_log->caller = ctx.caller;
  return access_log;
}

bool is_audited_caller(const identity::Caller& caller) {
  return caller.kind == identity::Caller::Kind::user;
}

bool try_reveal_in_scope(const RequestContext& ctx, const ConfigAddressParts& scope, std::string_view target,
                         ReleaseNumber release_number) {
  if (!ctx.caller->has_permission(Permission::reveal, scope.environment, scope.application)) return false;
  SecretAccessLog* const access_log = get_or_create_access_log(ctx);
  if (access_log == nullptr || !is_audited_caller(*ctx.caller)) return true;
  SecretReveal reveal{.audit_target = std::string(target), .release_number = release_number};
  if (access_log->is_closed) return access_log->revealed.contains(reveal);
  if (access_log->revealed.insert(reveal).second) access_log->unrecorded.push_back(std::move(reveal));
  return true;
}

bool needs_reveal(const Release& release) {
  return release.requires_reveal_permission() && !is_content_masked(release);
}

bool fail_if_unreadable(const RequestContext& ctx, const Release& release) {
  const Result<> readable = check_readable(release);
  if (!readable) set_decryption_error(ctx, readable.error());
  return !readable;
}

bool was_revealed(const std::any* any, const Release& release) {
  if (!needs_reveal(release)) return true;
  if (is_encrypted(release.content.unchecked_bytes())) return false;
  const auto* const access_log = std::any_cast<SecretAccessLog>(any);
  return access_log != nullptr &&
         access_log->caller->has_permission(Permission::reveal, release.address.environment,
                                            release.address.application) &&
         (!is_audited_caller(*access_log->caller) ||
          access_log->revealed.contains(SecretReveal{release.address_text, release.number}));
}

}  // namespace

bool is_content_masked(const Release& release) {
  return release.is_secret && !release.deleted && release.sha256.empty() &&
         release.content.unchecked_bytes() == kSecretMask;
}

Result<> check_readable(const Release& release) {
  if (release.load_error) return fail(Error(*release.load_error));
  if (!is_encrypted(release.content.unchecked_bytes())) return {};
  return fail(encryption::missing_data_key_error(release.address_text));
}

bool is_hidden_from_caller(const RequestContext& ctx, const Release& release) {
  return release.requires_reveal_permission() &&
         !ctx.caller->has_permission(Permission::reveal, release.address.environment, release.address.application);
}

const std::string& reveal_content(const RequestContext& ctx, const Release& release) {
  if (!needs_reveal(release) && !release.load_error) return release.content.unchecked_bytes();
  if (fail_if_unreadable(ctx, release)) return mask_text();
  const bool can_record = ctx.secret_accesses != nullptr || !is_audited_caller(*ctx.caller);
  if (can_record && authorize_secret_reveal(ctx, release.address_text, release.number))
    return release.content.unchecked_bytes();
  if (SecretAccessLog* const access_log = get_or_create_access_log(ctx)) access_log->denied = release.address_text;
  return mask_text();
}

const std::string& content_if_revealed(const std::any& secret_accesses, const Release& release) {
  return was_revealed(&secret_accesses, release) ? release.content.unchecked_bytes() : mask_text();
}

const std::string& content_unless_secret(const Release& release) {
  return release.requires_reveal_permission() ? mask_text() : release.content.unchecked_bytes();
}

bool has_blank_content(const Release& release) {
  return is_blank_text(release.content.unchecked_bytes());
}

const std::string& read_content_for_validation(const RequestContext& ctx, const Release& release) {
  if (fail_if_unreadable(ctx, release)) return mask_text();
  if (needs_reveal(release)) begin_secret_validation(ctx, release.address_text, release.number);
  return release.content.unchecked_bytes();
}

const std::string& read_content_for_validation(const RequestContext& ctx, const Release& release,
                                               ContentPolicy& policy) {
  if (fail_if_unreadable(ctx, release)) return mask_text();
  if (needs_reveal(release)) {
    policy.is_secret = true;
    if (!authorize_secret_reveal(ctx, release.address_text, release.number)) policy.redact_errors = true;
  }
  return release.content.unchecked_bytes();
}

void begin_secret_validation(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number) {
  if (authorize_secret_reveal(ctx, address, release_number)) return;
  if (SecretAccessLog* const access_log = get_or_create_access_log(ctx)) access_log->validating = address;
}

void end_secret_validation(const RequestContext& ctx) {
  if (SecretAccessLog* const access_log = find_access_log(ctx)) access_log->validating.clear();
}

bool is_validating_hidden_content(const RequestContext& ctx) {
  const SecretAccessLog* const access_log = find_access_log(ctx);
  return access_log != nullptr && !access_log->validating.empty();
}

bool authorize_secret_reveal(const RequestContext& ctx, std::string_view address, ReleaseNumber release_number) {
  return try_reveal_in_scope(ctx, split_config_address(address), address, release_number);
}

bool authorize_quote_reveal(const RequestContext& ctx, std::string_view environment, std::string_view application,
                            std::string_view address, ReleaseNumber release_number) {
  return try_reveal_in_scope(ctx, {.environment = environment, .application = application, .cluster = {}, .name = {}},
                             address, release_number);
}

void mark_response_private(const RequestContext& ctx) {
  get_or_create_access_log(ctx);
}

void set_decryption_error(const RequestContext& ctx, Error error) {
  if (SecretAccessLog* const access_log = get_or_create_access_log(ctx))
    access_log->decryption_error = std::move(error);
}

std::vector<std::string> list_revealed_unpublished_addresses(const RequestContext& ctx) {
  std::vector<std::string> configs;
  if (const SecretAccessLog* const access_log = find_access_log(ctx)) {
    for (const SecretReveal& entry : access_log->revealed) {
      if (entry.release_number == 0) configs.push_back(entry.audit_target);
    }
  }
  return configs;
}

Task<Result<>> flush_reveal_audit(ServiceContext& services, const RequestContext& ctx) {
  SecretAccessLog* const access_log = find_access_log(ctx);
  if (access_log == nullptr) co_return Result<>{};
  if (access_log->decryption_error) co_return fail(Error(*access_log->decryption_error));
  if (!access_log->denied.empty()) co_return fail(errors::SecretNotOpened{.key = access_log->denied});
  if (access_log->unrecorded.empty()) co_return Result<>{};
  // Keep the entries after a failure. If a handler ignores the error, finalize_reveal_audit() still sees them.
  CO_TRYV(co_await audit_secret_reveals(services, ctx, access_log->unrecorded));
  access_log->unrecorded.clear();
  co_return Result<>{};
}

Task<Result<>> finalize_reveal_audit(ServiceContext& services, RequestContext ctx, const Release* sent_release,
                                     bool is_validation_error) {
  if (sent_release != nullptr) CO_TRYV(check_readable(*sent_release));
  if (sent_release != nullptr && !was_revealed(ctx.secret_accesses, *sent_release))
    co_return fail(errors::SecretNotOpened{.key = sent_release->address_text});
  SecretAccessLog* const access_log = find_access_log(ctx);
  if (access_log == nullptr) co_return Result<>{};
  access_log->is_closed = true;
  ctx.caller = access_log->caller;
  CO_TRYV(co_await flush_reveal_audit(services, ctx));
  if (is_validation_error && !access_log->validating.empty())
    co_return fail(Error(errors::HiddenContentRefused{}).with_context(access_log->validating));
  co_return Result<>{};
}

}  // namespace cc::service
