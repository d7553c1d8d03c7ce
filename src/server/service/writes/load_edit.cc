#include "server/service/writes/load_edit.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/errors.h"
#include "server/service/changes/targeting.h"
#include "server/service/errors.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_variants.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// The functions for the sources put any base into LoadedEdit::outdated_base.

Result<> load_new_content(const ServiceContext& services, const NewContent& source, LoadedEdit& out) {
  const ProposedEdit& edit = *out.edit.proposed;
  TRYV(validate_content_size(services.limits, source.text, edit.address.name));
  TRYV(validate_nacos_metadata(edit.declared_type, edit.encrypted_data_key));
  TRYV(validate_new_address(services, edit.address));
  if (!source.allow_empty) TRYV(check_content_not_cleared(services, edit.address, source.text));
  out.edit.format = source.format ? *source.format : default_config_format(services, edit.address);
  out.edit.content = source.text;
  out.has_content = true;
  return {};
}

Task<Result<>> load_draft_source(ServiceContext& services, const RequestContext& ctx, const FromDraft& source,
                                 const EditOptions& options, LoadedEdit& out) {
  PreparedEdit& edit = out.edit;
  const ConfigAddress& address = edit.proposed->address;
  auto stored = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
  // When a request is repeated, its draft is already gone. The log then returns the first outcome.
  if (!stored && stored.error().code == Code::not_found && options.consumes_drafts) co_return Result<>{};
  CO_TRY(Draft draft, std::move(stored));
  const bool is_expected =
      !source.revision || source.revision->match_any || source.revision->revision == draft.revision;
  if (!is_expected && !options.consumes_drafts)
    co_return fail(errors::DraftSavedAgain{.author = draft.author, .key = draft.address, .revision = draft.revision});
  // A secret draft becomes a secret config.
  if (draft.secret && edit.secret == false) {
    CO_TRYV(authorize(services, ctx, Permission::reveal,
                      options.consumes_drafts ? AuditAction::config_publish : AuditAction::change_open, address));
  }
  if (draft.secret && !edit.secret) edit.secret = true;
  out.has_content = true;
  out.is_written_by_caller = ctx.caller->matches_actor(draft.author);
  if (is_expected && !(options.force && options.consumes_drafts)) out.outdated_base = draft.base_release;
  if (is_draft_hidden(services, ctx, address, draft)) out.hidden_author = draft.author;
  const view::PackedRelease* const published = services.view.find_packed(draft.address);
  out.predates_published = published != nullptr && draft.revision < published->revision();
  edit.draft_md5 = draft.md5;
  edit.format = draft.format;
  CO_TRY(draft,
         decrypt_draft_for_validation(services.keyring.get(), ctx, std::move(draft), is_secret(services, address)));
  edit.content = std::move(draft.content);
  co_return Result<>{};
}

Result<> load_stored_edit(const ServiceContext& services, const RequestContext& ctx, const Edit& edit,
                          LoadedEdit& out) {
  out.outdated_base = edit.base_release;
  out.predates_published = true;
  out.is_written_by_caller = ctx.caller->matches_actor(edit.author);
  // All readers of a change see why its pending publish has failed. Reviewed content may have secrets in clear text.
  out.policy.redact_errors = is_secret_edit(services, edit);
  out.allows_plaintext = true;
  if (edit.remove) return {};
  const std::string name = edit.address.to_string();
  // A caller who may see the content learns whether it is unchanged.
  if (out.policy.redact_errors && !out.is_written_by_caller) authorize_secret_reveal(ctx, name, 0);
  std::optional<std::string> content = decrypt_without_access_check(services.keyring.get(), name, edit.content);
  if (!content) return fail(errors::ProposedContentNotDecryptable{.name = name});
  out.edit.format = edit.format;
  out.edit.content = *std::move(content);
  out.has_content = true;
  return {};
}

// More users may be able to read the copy.
Result<> load_copied_release(ServiceContext& services, const RequestContext& ctx, const view::PackedRelease& release,
                             LoadedEdit& out) {
  if (release.is_secret() || release.has_encrypted_values()) {
    TRYV(authorize(services, ctx, Permission::reveal, AuditAction::environment_put,
                   ConfigAddress::from_parts(split_config_address(release.address()))));
  }
  if (release.is_secret()) out.edit.secret = true;
  out.edit.format = release.format();
  out.has_content = true;
  return {};
}

// A rollback neither reveals a secret content nor makes a secret config public.
void load_restored_release(const Release& release, LoadedEdit& out) {
  if (release.is_secret) out.edit.secret = true;
  out.edit.format = release.format;
  out.has_content = true;
}

// Secrecy belongs to the name. A variant that is published in clear text stays so until its content changes.
Result<> inherit_secrets_of_variants(const ServiceContext& services, const EditOptions& options, LoadedEdit& out) {
  PreparedEdit& edit = out.edit;
  const ProposedEdit& proposed = *edit.proposed;
  if (!out.has_content || edit.secret.value_or(out.published && out.published->is_secret())) return {};
  const bool exists = out.published && !out.published->is_deleted();
  // An incident must not wait for this decision.
  if (exists && (proposed.is<RestoredRelease>() || proposed.rolled_back_from != 0)) return {};
  for (const view::PackedReleasePtr& variant : list_variants(services, proposed.address)) {
    if (!variant->is_secret()) {
      if (variant->has_encrypted_values() && !out.allows_plaintext) out.encrypted_variants.push_back(variant->unpack());
    } else if (!edit.secret && !options.saves_drafts &&
               !(exists && out.published->unpack()->sha256 == sha256_hex(edit.content))) {
      if (exists) TRYV(check_no_program_loses(services, proposed.address, *variant));
      edit.secret = true;
    }
  }
  return {};
}

// Leaves LoadedEdit::outdated_base set only if the config has changed since.
Result<> compare_base(const ServiceContext& services, LoadedEdit& out) {
  const bool exists = out.published && !out.published->is_deleted();
  out.edit.merged_revision = exists ? out.published->revision() : 0;
  if (out.outdated_base == (exists ? out.published->number() : 0)) out.outdated_base.reset();
  if (!out.outdated_base || !out.edit.proposed->is<FromChange>()) return {};
  return require_command_version(services, state::kCommandVersion21, "merging");
}

// Adds what the view knows, and any source but a draft.
Result<> complete_loaded_edit(ServiceContext& services, const RequestContext& ctx, const EditOptions& options,
                              LoadedEdit& loaded) {
  const ProposedEdit& edit = *loaded.edit.proposed;
  const ConfigAddress& address = edit.address;
  loaded.allows_plaintext = options.force || options.saves_drafts;
  loaded.published = view::PackedReleasePtr(services.view.find_packed(address.to_string()));
  if (!edit.removes_config()) loaded.policy = make_content_policy(services, address, false);
  if (const auto* const content = std::get_if<NewContent>(&edit.source)) {
    TRYV(load_new_content(services, *content, loaded));
  } else if (const auto* const stored = std::get_if<FromChange>(&edit.source)) {
    TRYV(load_stored_edit(services, ctx, *stored->edit, loaded));
  } else if (const auto* const copied = std::get_if<CopiedRelease>(&edit.source)) {
    TRYV(load_copied_release(services, ctx, *copied->release, loaded));
  } else if (const auto* const restored = std::get_if<RestoredRelease>(&edit.source)) {
    load_restored_release(*restored->release, loaded);
  }
  TRYV(inherit_secrets_of_variants(services, options, loaded));
  loaded.edit.is_secret = loaded.edit.secret.value_or(loaded.published && loaded.published->is_secret());
  if (edit.declared_type == kApolloNamespaceConfigType) loaded.policy.is_from_apollo = true;
  if (!options.detected_parsers.empty()) loaded.policy.detected_parsers = options.detected_parsers;
  if (loaded.outdated_base) TRYV(compare_base(services, loaded));
  if (!options.gray_name.empty() && services.keyring) {
    ReleasePtr replaced = find_gray_content(services, address, options.gray_name);
    if (replaced && replaced->revealed_copy) loaded.replaced_gray = std::move(replaced);
  }
  return {};
}

}  // namespace

Result<LoadedEdit> load_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                             const EditOptions& options) {
  LoadedEdit loaded{.edit = {.proposed = &edit, .secret = edit.secret}};
  if (edit.is<KeptEdit>()) return loaded;
  if (!options.saves_drafts) loaded.outdated_base = edit.base_release;
  TRYV(complete_loaded_edit(services, ctx, options, loaded));
  return loaded;
}

Task<Result<LoadedEdit>> load_draft_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                                         const EditOptions& options) {
  LoadedEdit loaded{.edit = {.proposed = &edit, .secret = edit.secret}};
  CO_TRYV(co_await load_draft_source(services, ctx, std::get<FromDraft>(edit.source), options, loaded));
  CO_TRYV(complete_loaded_edit(services, ctx, options, loaded));
  co_return loaded;
}

}  // namespace cc::service
