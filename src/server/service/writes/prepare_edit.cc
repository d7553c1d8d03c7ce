#include "server/service/writes/prepare_edit.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "documents/formats/format.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/errors.h"
#include "server/service/changes/targeting.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/errors.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/merge_edit.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// What the source of an edit says, besides its content.
struct EditOrigin {
  std::optional<ReleaseNumber> base_release{};
  bool has_content = true;  // False for a removal, and for a draft that the state will report as missing.
  bool is_written_by_caller = true;
  std::string hidden_author{};  // The author of a draft that the caller may not see.
  bool redacts_errors = false;
  bool allows_plaintext = false;
};

Result<EditOrigin> load_new_content(const ServiceContext& services, const NewContent& source, PreparedEdit& out) {
  const ProposedEdit& edit = *out.proposed;
  TRYV(validate_content_size(services.limits, source.text, edit.address.name));
  TRYV(validate_nacos_metadata(edit.declared_type, edit.encrypted_data_key));
  TRYV(validate_new_address(services, edit.address));
  if (!source.allow_empty) TRYV(check_content_not_cleared(services, edit.address, source.text));
  out.format = source.format ? *source.format : default_config_format(services, edit.address);
  out.content = source.text;
  return EditOrigin{.base_release = edit.base_release, .allows_plaintext = edit.rolled_back_from != 0};
}

Task<Result<EditOrigin>> load_draft_source(ServiceContext& services, const RequestContext& ctx, const FromDraft& source,
                                           const EditOptions& options, PreparedEdit& out) {
  const ConfigAddress& address = out.proposed->address;
  auto stored = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
  // When a request is repeated, its draft is already gone. The log then returns the first outcome.
  if (!stored && stored.error().code == Code::not_found && options.consumes_drafts)
    co_return EditOrigin{.has_content = false};
  CO_TRY(Draft draft, std::move(stored));
  const bool is_expected =
      !source.revision || source.revision->match_any || source.revision->revision == draft.revision;
  if (!is_expected && !options.consumes_drafts)
    co_return fail(errors::DraftSavedAgain{.author = draft.author, .key = draft.address, .revision = draft.revision});
  // A secret draft becomes a secret config.
  if (draft.secret && out.secret == false) {
    CO_TRYV(authorize(services, ctx, Permission::reveal,
                      options.consumes_drafts ? AuditAction::config_publish : AuditAction::change_open, address));
  }
  if (draft.secret && !out.secret) out.secret = true;
  EditOrigin origin{.is_written_by_caller = ctx.caller->matches_actor(draft.author)};
  if (is_expected && !(options.force && options.consumes_drafts)) origin.base_release = draft.base_release;
  if (is_draft_hidden(services, ctx, address, draft)) origin.hidden_author = draft.author;
  out.draft_md5 = draft.md5;
  out.format = draft.format;
  CO_TRY(draft,
         decrypt_draft_for_validation(services.keyring.get(), ctx, std::move(draft), is_secret(services, address)));
  out.content = std::move(draft.content);
  co_return origin;
}

Result<EditOrigin> load_stored_edit(const ServiceContext& services, const RequestContext& ctx, const Edit& edit,
                                    PreparedEdit& out) {
  // All readers of a change see why its pending publish has failed. Reviewed content may have secrets in clear text.
  EditOrigin origin{.base_release = edit.base_release,
                    .has_content = !edit.remove,
                    .is_written_by_caller = ctx.caller->matches_actor(edit.author),
                    .redacts_errors = is_secret_edit(services, edit),
                    .allows_plaintext = true};
  if (edit.remove) return origin;
  const std::string name = edit.address.to_string();
  // A caller who may see the content learns whether it is unchanged.
  if (origin.redacts_errors && !origin.is_written_by_caller) authorize_secret_reveal(ctx, name, 0);
  std::optional<std::string> content = decrypt_without_access_check(services.keyring.get(), name, edit.content);
  if (!content) return fail(errors::ProposedContentNotDecryptable{.name = name});
  out.format = edit.format;
  out.content = *std::move(content);
  return origin;
}

Task<Result<>> merge_since_base(ServiceContext& services, const RequestContext& ctx, const EditOrigin& origin,
                                PreparedEdit& edit) {
  const ReleasePtr published = find_release_or_tombstone(services, edit.proposed->address);
  const auto* const stored = std::get_if<FromChange>(&edit.proposed->source);
  edit.merged_revision = published->deleted ? 0 : published->revision;
  if (*origin.base_release == current_base(*published)) co_return Result<>{};
  if (stored != nullptr) CO_TRYV(require_command_version(services, state::kCommandVersion21, "merging"));
  const BasedEdit based{.base_release = *origin.base_release,
                        .format = edit.format,
                        .content = origin.has_content ? std::optional<std::string_view>(edit.content) : std::nullopt,
                        .is_secret = edit.is_secret || origin.redacts_errors || !origin.hidden_author.empty(),
                        .is_written_by_caller = origin.is_written_by_caller,
                        .change = stored != nullptr ? stored->change : nullptr,
                        .stored = stored != nullptr ? stored->edit : nullptr};
  const auto merge = [&, keyring = services.keyring](const HistorySource& history) -> Result<std::string> {
    // The validation that follows has the better message.
    if (based.content && !validate_syntax(edit.format, edit.content)) return edit.content;
    return merge_with_published(ctx, history, keyring.get(), *published, based);
  };
  CO_TRY(std::string merged, co_await query_history(services, ctx, WorkKind::parse, merge));
  // The flag that the edit would clear was set after its author's permissions were checked.
  if (stored != nullptr && published->is_secret && !stored->edit->masked && edit.secret == false)
    edit.secret = edit.is_secret = true;
  edit.is_merged = merged != edit.content;
  edit.content = std::move(merged);
  co_return validate_content_size(services.limits, edit.content, edit.proposed->address.name);
}

// Encrypts the values again that the author has seen decrypted, in the gray release that the content replaces or in the
// published release, and refuses others in clear. The values of the published release are encrypted first, so that the
// second step detects secrets that were added in clear to the gray release.
Task<Result<>> reencrypt_gray_values(ServiceContext& services, const RequestContext& ctx, const EditOptions& options,
                                     PreparedEdit& edit) {
  const ConfigAddress& address = edit.proposed->address;
  const ReleasePtr replaced = find_gray_content(services, address, options.gray_name);
  if (!services.keyring || !replaced || !replaced->revealed_copy) co_return Result<>{};
  const auto encrypt = [&, keyring = services.keyring,
                        published = services.view.find(address.to_string())](const Deadline& deadline) -> Result<> {
    if (!validate_syntax(edit.format, edit.content)) return {};  // Invalid content is refused later.
    if (published && !published->deleted) {
      TRY(edit.content, reencrypt_previously_encrypted_values(*keyring, ctx, *published, edit.format, edit.content,
                                                              to_plaintext_policy(true), deadline));
    }
    TRY(edit.content, reencrypt_previously_encrypted_values(*keyring, ctx, *replaced, edit.format, edit.content,
                                                            to_plaintext_policy(options.force), deadline));
    return {};
  };
  co_return co_await run_on_worker(services, ctx, WorkKind::parse, encrypt);
}

// Nodes of 2.0 know only a precondition, which is not retried if it fails.
void set_preconditions(const ServiceContext& services, const PreparedEdit& edit, auto& out) {
  const std::optional<ExpectedRevision>& expected = edit.proposed->expected_revision;
  if (expected) to_proto(*expected, *out.mutable_expected());
  if (!edit.merged_revision) return;
  if (services.command_version >= state::kCommandVersion21) {
    out.set_merged_revision(*edit.merged_revision);
  } else if (!expected || (expected->match_any && *edit.merged_revision != 0)) {
    to_proto(ExpectedRevision(*edit.merged_revision), *out.mutable_expected());
  }
}

bool removes_config(const ProposedEdit& edit) {
  const auto* const stored = std::get_if<FromChange>(&edit.source);
  return stored != nullptr ? stored->edit->remove : edit.is<Removal>();
}

}  // namespace

Task<Result<PreparedEdit>> prepare_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                                        const EditOptions& options, WarningCollector& warnings) {
  const ConfigAddress& address = edit.address;
  PreparedEdit prepared{.proposed = &edit, .secret = edit.secret};
  if (edit.is<KeptEdit>()) co_return prepared;
  EditOrigin origin{.base_release = edit.base_release, .has_content = false};
  if (const auto* const content = std::get_if<NewContent>(&edit.source)) {
    CO_TRY(origin, load_new_content(services, *content, prepared));
  } else if (const auto* const draft = std::get_if<FromDraft>(&edit.source)) {
    CO_TRY(origin, co_await load_draft_source(services, ctx, *draft, options, prepared));
  } else if (const auto* const stored = std::get_if<FromChange>(&edit.source)) {
    CO_TRY(origin, load_stored_edit(services, ctx, *stored->edit, prepared));
  }
  prepared.is_secret = prepared.secret.value_or(is_secret(services, address));
  if (origin.has_content && prepared.is_secret) CO_TRYV(check_not_masked(prepared.content, address.name));
  if (origin.base_release) {
    if (auto merged = co_await merge_since_base(services, ctx, origin, prepared); !merged) {
      end_secret_validation(ctx);  // A conflict names no key of a hidden content.
      co_return fail(std::move(merged).error());
    }
  }
  if (removes_config(edit)) warnings.add_deletion(address);
  if (!origin.has_content) co_return prepared;

  if (!options.gray_name.empty()) CO_TRYV(co_await reencrypt_gray_values(services, ctx, options, prepared));
  ContentPolicy policy = make_content_policy(services, address, prepared.is_secret);
  policy.redact_errors = origin.redacts_errors;
  const std::string name = options.names_address ? address.to_string() : address.name;
  auto checked = co_await check_and_encrypt_content(services, ctx, policy, name, prepared.format, prepared.content,
                                                    to_plaintext_policy(options.force || origin.allows_plaintext));
  if (edit.is<FromDraft>()) end_secret_validation(ctx);
  if (!checked && !origin.hidden_author.empty())
    co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = name, .author = origin.hidden_author});
  CO_TRY(prepared.check_result, std::move(checked));
  if (origin.hidden_author.empty() && !origin.redacts_errors) {
    warnings.add_content(address,
                         {prepared.format, prepared.content, prepared.is_secret, prepared.check_result.warnings});
  }
  co_return prepared;
}

void to_proto(const ServiceContext& services, PreparedEdit edit, log::PublishConfigs::Item& out) {
  const ProposedEdit& proposed = *edit.proposed;
  const ConfigAddress& address = proposed.address;
  to_proto(address, *out.mutable_address());
  set_preconditions(services, edit, out);
  out.set_rolled_back_from(proposed.rolled_back_from);
  out.set_remove(removes_config(proposed));
  if (out.remove()) return;
  out.set_format(std::string(to_string(edit.format)));
  if (edit.secret) out.set_secret(*edit.secret);
  if (proposed.consul_flags) out.set_flags(*proposed.consul_flags);
  if (!proposed.declared_type.empty()) out.set_declared_type(proposed.declared_type);
  if (!proposed.encrypted_data_key.empty()) out.set_encrypted_data_key(proposed.encrypted_data_key);
  out.set_is_merged(edit.is_merged && out.has_merged_revision());
  if (is_secret(services, address))
    mark_same_as_published(services.view.find(address.to_string()), edit.check_result, out);
  set_command_warnings(edit.is_secret, edit.check_result.warnings, out);
  set_command_content(services.keyring.get(), address, edit.is_secret, std::move(edit.content),
                      std::move(edit.check_result), out);
}

void to_proto(const ServiceContext& services, PreparedEdit edit, log::PutChange::Edit& out) {
  const ProposedEdit& proposed = *edit.proposed;
  to_proto(proposed.address, *out.mutable_address());
  set_preconditions(services, edit, out);
  out.set_rolled_back_from(proposed.rolled_back_from);
  out.set_remove(removes_config(proposed));
  out.set_keep(proposed.is<KeptEdit>());
  if (out.remove() || out.keep()) return;
  if (const auto* const draft = std::get_if<FromDraft>(&proposed.source))
    out.set_draft_revision(draft->revision.value_or(0).revision);
  out.set_format(std::string(to_string(edit.format)));
  if (edit.secret) out.set_secret(*edit.secret);
  // Like a draft, it may be published as a secret.
  out.set_content(services.keyring ? services.keyring->encrypt(proposed.address.to_string(), edit.content)
                                   : std::move(edit.content));
  out.set_md5(md5_hex(out.content()));
}

}  // namespace cc::service
