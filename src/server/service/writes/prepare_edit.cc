#include "server/service/writes/prepare_edit.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "server/service/changes/errors.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/interventions.h"
#include "server/service/errors.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/concealment.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"
#include "server/service/writes/load_edit.h"
#include "server/service/writes/merge_edit.h"

namespace cc::service {
namespace {

using LoadedEdits = std::vector<Result<LoadedEdit>>;

// Merges, checks and encrypts edits on any one thread.
class EditPreparer {
 public:
  // Call it on the I/O thread. The arguments must outlive it.
  EditPreparer(const ServiceContext& services, const RequestContext& ctx, const EditOptions& options)
      : ctx_(ctx),
        options_(options),
        keyring_(services.keyring),
        limits_(services.limits),
        now_(services.clock.wall_time()) {}

  // Returns true if the edit costs no more than check_content(), and so needs no history.
  bool is_plain(const LoadedEdit& loaded) const {
    const ProposedEdit& proposed = *loaded.edit.proposed;
    if (loaded.outdated_base) return false;
    if (!loaded.has_content) return true;
    return !proposed.is<RestoredRelease>() && !proposed.is<CopiedRelease>() && !has_encrypted_values(loaded);
  }

  // Replaces an edit that fails with its error. `history` may be null if all edits are plain. Blocks.
  Result<> prepare_all(LoadedEdits& edits, const HistorySource* history, const Deadline& deadline) const {
    for (Result<LoadedEdit>& loaded : edits) {
      if (!loaded) continue;
      Result<> prepared = prepare(*loaded, history, deadline);
      if (!prepared || edits.size() > 1) TRYV(check_deadline(deadline));
      if (prepared) continue;
      Error error = std::move(prepared).error();
      if (!loaded->hidden_author.empty() && !error.is<errors::EditConflict>()) {
        loaded = fail(error.code,
                      errors::HiddenDraftInvalid{.name = display_name(*loaded), .author = loaded->hidden_author});
      } else {
        loaded = fail(std::move(error));
      }
    }
    return {};
  }

 private:
  Result<> prepare(LoadedEdit& loaded, const HistorySource* history, const Deadline& deadline) const {
    PreparedEdit& edit = loaded.edit;
    const ProposedEdit& proposed = *edit.proposed;
    if (edit.is_secret) TRYV(check_not_masked(edit.content, proposed.address.name));
    if (proposed.is<NewContent>() && has_encrypted_values(loaded)) {
      TRY(edit.content, renew_encrypted_values(*keyring_, history->local_queries(), loaded.published.get(),
                                               proposed.address, std::move(edit.content)));
    }
    if (loaded.outdated_base) TRYV(merge_since_base(loaded, *history));
    if (!loaded.has_content) return {};
    loaded.policy.is_secret = edit.is_secret;
    if (const auto* const restored = std::get_if<RestoredRelease>(&proposed.source))
      return restore(loaded, *restored, *history);
    if (proposed.rolled_back_from != 0) return check_rollback(loaded, deadline);
    if (const auto* const copied = std::get_if<CopiedRelease>(&proposed.source)) copy(loaded, *copied->release);
    if (options_.accepts_published && is_published_content(loaded)) {
      // If the config changes before the commit, the state rejects the unchecked content.
      loaded.policy.schemas.clear();
      loaded.policy.all_schemas = nullptr;
    }
    if (options_.saves_drafts) return check_draft(loaded, deadline);
    if (loaded.replaced_gray) TRYV(encrypt_gray_values(loaded, deadline));
    return check_and_encrypt(loaded, deadline);
  }

  std::string display_name(const LoadedEdit& loaded) const {
    const ConfigAddress& address = loaded.edit.origin ? loaded.edit.origin->address : loaded.edit.proposed->address;
    return options_.names_address ? address.to_string() : address.name;
  }

  bool has_encrypted_values(const LoadedEdit& loaded) const {
    return keyring_ && (loaded.replaced_gray || !loaded.encrypted_variants.empty() ||
                        (loaded.published && loaded.published->has_encrypted_values()) ||
                        encryption::has_encrypted_values(loaded.edit.content));
  }

  bool is_published_content(const LoadedEdit& loaded) const {
    const PreparedEdit& edit = loaded.edit;
    return !loaded.policy.schemas.empty() && loaded.published && !loaded.published->is_deleted() &&
           loaded.published->format() == edit.format &&
           (!edit.is_secret || can_reveal_secret(*ctx_.caller, edit.proposed->address)) &&
           loaded.published->unpack()->sha256 == sha256_hex(edit.content);
  }

  Result<> merge_since_base(LoadedEdit& loaded, const HistorySource& history) const {
    PreparedEdit& edit = loaded.edit;
    const ConfigAddress& address = edit.proposed->address;
    // The validation that follows has the better message.
    if (loaded.has_content && !validate_syntax(edit.format, edit.content)) return {};
    const ReleasePtr published = loaded.published ? loaded.published->unpack() : make_tombstone(address);
    const auto* const stored = std::get_if<FromChange>(&edit.proposed->source);
    // Its base is read with the keys encrypted that have become secret since.
    if (loaded.has_content && loaded.predates_published && !edit.is_secret) {
      TRY(edit.content, history.concealer().conceal_edit(address, loaded.outdated_base.value_or(0), edit.format,
                                                         std::move(edit.content)));
    }
    const BasedEdit based{.base_release = loaded.outdated_base.value_or(0),
                          .format = edit.format,
                          .content = loaded.has_content ? std::optional<std::string_view>(edit.content) : std::nullopt,
                          .is_secret = edit.is_secret || loaded.policy.redact_errors || !loaded.hidden_author.empty(),
                          .is_written_by_caller = loaded.is_written_by_caller,
                          .change = stored != nullptr ? stored->change : nullptr,
                          .stored = stored != nullptr ? stored->edit : nullptr};
    TRY(std::string merged, merge_with_published(ctx_, history, keyring_.get(), *published, based));
    // The flag that the edit would clear was set after its author's permissions were checked.
    if (stored != nullptr && published->is_secret && !stored->edit->masked && edit.secret == false)
      edit.secret = edit.is_secret = true;
    edit.is_merged = merged != edit.content;
    edit.content = std::move(merged);
    return validate_content_size(limits_, edit.content, address.name);
  }

  Result<> restore(LoadedEdit& loaded, const RestoredRelease& source, const HistorySource& history) const {
    PreparedEdit& edit = loaded.edit;
    ReleasePtr release = source.release;
    if (source.keeps_passwords && loaded.published) {
      TRY(KeptPasswords kept, keep_current_passwords(ctx_, history, loaded.published->unpack(), release));
      if (kept.leaves_nothing)
        return fail(errors::RollbackOnlyPasswords{.key = release->address_text, .names = kept.names});
      release = std::move(kept.release);
      edit.merged_revision = loaded.published->is_deleted() ? 0 : loaded.published->revision();
    }
    edit.origin = release;
    edit.content = read_content_for_validation(ctx_, *release, loaded.policy);
    edit.check_result = {.md5 = release->md5, .sha256 = release->sha256};
    const view::PackedRelease* const published = loaded.published.get();
    if (published != nullptr && !published->is_deleted() && !published->is_unloadable() &&
        published->number() == release->number) {
      edit.check_result.schema_revision = loaded.policy.schema_revision();
      return {};
    }
    if (ctx_.caller->kind == identity::Caller::Kind::access_key && !options_.force)
      TRYV(check_not_rolled_back(history.local_queries(), *release, now_));
    return check_rollback(loaded, history.deadline());
  }

  // An incident must not wait for a warning about a content that has been in use.
  static Result<> check_rollback(LoadedEdit& loaded, const Deadline& deadline) {
    PreparedEdit& edit = loaded.edit;
    const ContentPolicy& policy = loaded.policy;
    if (edit.check_result.sha256.empty())
      edit.check_result = {.md5 = md5_hex(edit.content), .sha256 = sha256_hex(edit.content)};
    edit.check_result.schema_revision = policy.schema_revision();
    const errors::VersionOfConfig name{.version = edit.proposed->rolled_back_from, .name = policy.address.name};
    auto checked = check_schemas(policy, edit.format, edit.content, name, deadline);
    if (checked || checked.error().code == Code::timeout) return checked;
    std::vector<std::string> patterns;
    patterns.reserve(policy.schemas.size());
    for (const state::Schema* const schema : policy.schemas)
      patterns.push_back(schema->address_pattern);
    return fail(std::move(checked).error().with_advice(errors::RollbackAgainstSchema{.patterns = patterns}));
  }

  void copy(LoadedEdit& loaded, const view::PackedRelease& release) const {
    PreparedEdit& edit = loaded.edit;
    edit.origin = release.unpack();
    const Release& source = *edit.origin;
    edit.content = reveal_content(ctx_, source);
    if (keyring_ && encryption::has_encrypted_values(edit.content) &&
        authorize_secret_reveal(ctx_, source.address_text, source.number))
      edit.content =
          encryption::reencrypt_values_for_target(*keyring_, source.address, edit.content, edit.proposed->address, "");
  }

  // Encrypts the values again that the author has seen decrypted, in the gray release that the content replaces or in
  // the published release, and refuses others in clear. The values of the published release are encrypted first, so
  // that the second step detects secrets that were added in clear to the gray release.
  Result<> encrypt_gray_values(LoadedEdit& loaded, const Deadline& deadline) const {
    PreparedEdit& edit = loaded.edit;
    if (!validate_syntax(edit.format, edit.content)) return {};  // Invalid content is refused later.
    if (loaded.published && !loaded.published->is_deleted()) {
      TRY(edit.content, reencrypt_previously_encrypted_values(*keyring_, ctx_, *loaded.published->unpack(), edit.format,
                                                              edit.content, to_plaintext_policy(true), deadline));
    }
    TRY(edit.content,
        reencrypt_previously_encrypted_values(*keyring_, ctx_, *loaded.replaced_gray, edit.format, edit.content,
                                              to_plaintext_policy(options_.force), deadline));
    return {};
  }

  Result<> check_and_encrypt(LoadedEdit& loaded, const Deadline& deadline) const {
    PreparedEdit& edit = loaded.edit;
    const std::string name = display_name(loaded);
    TRY(edit.check_result, check_content(loaded.policy, edit.format, edit.content, name, deadline));
    edit.has_warnings = loaded.hidden_author.empty() && !loaded.policy.redact_errors && !edit.origin;
    if (keyring_) edit.check_result.base_revision = loaded.published ? loaded.published->revision() : 0;
    if (!has_encrypted_values(loaded)) return {};
    auto encrypted = preserve_encrypted_values(
        keyring_.get(), ctx_, loaded.published ? loaded.published->unpack() : nullptr, edit.proposed->address,
        edit.format, edit.content, to_plaintext_policy(loaded.allows_plaintext), deadline);
    if (!encrypted) return fail(std::move(encrypted).error().with_context(name));
    edit.content = *std::move(encrypted);
    if (!loaded.encrypted_variants.empty() && !edit.is_secret && !edit.origin) {
      const ReleasePtr published = loaded.published ? loaded.published->unpack() : nullptr;
      if (auto checked =
              check_secret_keys_of_variants(edit.format, edit.content, published.get(), loaded.encrypted_variants);
          !checked)
        return fail(std::move(checked).error().with_context(name));
    }
    edit.check_result.md5 = md5_hex(edit.content);
    edit.check_result.sha256 = sha256_hex(edit.content);
    return {};
  }

  Result<> check_draft(LoadedEdit& loaded, const Deadline& deadline) const {
    PreparedEdit& edit = loaded.edit;
    if (const std::size_t offset = find_invalid_utf8(edit.content); offset != std::string::npos)
      return fail(errors::DraftNotUtf8{.name = display_name(loaded), .byte = offset});
    Result<> checked = check_and_encrypt(loaded, deadline);
    if (checked || checked.error().code != Code::invalid_argument) return checked;
    edit.problem = std::move(checked).error();
    edit.has_warnings = false;
    // Other users can read even an invalid draft, so the values that were decrypted for its author are encrypted again.
    if (keyring_ && loaded.published && loaded.published->has_encrypted_values()) {
      const ConfigFormat format = validate_syntax(edit.format, edit.content) ? edit.format : ConfigFormat::text;
      TRY(edit.content, reencrypt_previously_encrypted_values(*keyring_, ctx_, *loaded.published->unpack(), format,
                                                              edit.content, to_plaintext_policy(true), deadline));
    }
    edit.check_result = {.md5 = md5_hex(edit.content), .sha256 = sha256_hex(edit.content)};
    return {};
  }

  const RequestContext& ctx_;
  const EditOptions& options_;
  const encryption::KeyringPtr keyring_;
  const SizeLimits limits_;
  const Timestamp now_;
};

// Short jobs have a pool of their own, so that they do not wait behind imports.
WorkKind select_work_kind(const LoadedEdits& edits, const encryption::Keyring* keyring) {
  constexpr std::size_t kMaxShortJobEdits = 64;
  const auto is_short = [&](const Result<LoadedEdit>& loaded) {
    if (!loaded) return true;
    const bool parses_published = loaded->published && loaded->published->has_encrypted_values();
    return !loaded->outdated_base && !loaded->edit.proposed->is<CopiedRelease>() &&
           select_check_work_kind(loaded->policy, loaded->edit.content) == WorkKind::validate &&
           (!parses_published || (is_cheap_to_parse(loaded->edit.content) &&
                                  loaded->published->content_size() <= encryption::kMaxParsedBytes)) &&
           (keyring == nullptr || !encryption::has_retired_values(*keyring, loaded->edit.content));
  };
  return edits.size() <= kMaxShortJobEdits && std::ranges::all_of(edits, is_short) ? WorkKind::validate
                                                                                   : WorkKind::parse;
}

// All edits of a request take one job, because an import or a rollback can have 100,000.
Task<Result<>> run_preparer(ServiceContext& services, const RequestContext& ctx, const EditPreparer& preparer,
                            LoadedEdits& edits) {
  // Only a merge may wait for the archive.
  const auto is_outdated = [](const Result<LoadedEdit>& loaded) { return loaded && loaded->outdated_base; };
  archive::Archive* const archive = std::ranges::any_of(edits, is_outdated) ? services.archive : nullptr;
  co_return co_await run_on_worker(
      services, ctx, archive != nullptr ? WorkKind::archive_query : select_work_kind(edits, services.keyring.get()),
      [&, keyring = services.keyring](const Deadline& deadline) {
        const state::Queries queries = services.queries.with_deadline(deadline);
        const HistorySource history(*ctx.caller, queries, archive, keyring.get(), deadline);
        return preparer.prepare_all(edits, &history, deadline);
      });
}

}  // namespace

Task<Result<std::vector<Result<PreparedEdit>>>> prepare_edits(ServiceContext& services, const RequestContext& ctx,
                                                              const std::vector<const ProposedEdit*>& edits,
                                                              const EditOptions& options,
                                                              std::function<void(ContentPolicy&)> adjust_policy) {
  LoadedEdits loaded;
  loaded.reserve(edits.size());
  for (const ProposedEdit* const edit : edits) {
    if (edit->is<FromDraft>()) {
      loaded.push_back(co_await load_draft_edit(services, ctx, *edit, options));
    } else {
      loaded.push_back(load_edit(services, ctx, *edit, options));
    }
    // The caller's own schema could probe what a merge takes from a published secret.
    if (Result<LoadedEdit>& last = loaded.back();
        adjust_policy && last && !(last->outdated_base && last->edit.is_secret))
      adjust_policy(last->policy);
  }
  const EditPreparer preparer(services, ctx, options);
  const auto has_no_work = [](const Result<LoadedEdit>& each) {
    return !each || (!each->has_content && !each->outdated_base);
  };
  Result<> done;
  if (loaded.size() == 1 && loaded.front() && loaded.front()->has_content && preparer.is_plain(*loaded.front())) {
    const LoadedEdit& only = *loaded.front();
    CO_TRYV(co_await run_content_check(
        services, ctx, only.policy, only.edit.format, only.edit.content,
        [&](const Deadline& deadline) { done = preparer.prepare_all(loaded, nullptr, deadline); }));
  } else if (!std::ranges::all_of(loaded, has_no_work)) {
    done = co_await run_preparer(services, ctx, preparer, loaded);
  }
  // The errors of a hidden draft have been replaced, and a conflict names no key of a hidden content.
  if (std::ranges::any_of(edits, &ProposedEdit::is<FromDraft>)) end_secret_validation(ctx);
  CO_TRYV(done);
  std::vector<Result<PreparedEdit>> prepared;
  prepared.reserve(loaded.size());
  for (Result<LoadedEdit>& each : loaded) {
    if (each) {
      prepared.emplace_back(std::move(each->edit));
    } else {
      prepared.emplace_back(fail(std::move(each).error()));
    }
  }
  co_return prepared;
}

}  // namespace cc::service
