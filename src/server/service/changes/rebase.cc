#include "server/service/changes/rebase.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/diff/merge.h"
#include "documents/formats/format.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/errors.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/history/history_source.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

Task<Result<std::string>> merge_edit(ServiceContext& services, const RequestContext& ctx, const Edit& edit,
                                     std::string proposed, ReleasePtr published, Error conflict) {
  if (is_secret_edit(services, edit) || !published || published->deleted || published->load_error)
    co_return fail(conflict);
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&](const HistorySource& source) -> Result<std::string> {
        ReleasePtr base = std::make_shared<const Release>();
        if (edit.base_release != 0) {
          auto found = source.load_release(edit.address, edit.base_release);
          if (!found) return fail(found.error().code == Code::not_found ? conflict : found.error());
          base = std::move(found->value);
        }
        if (base->is_secret || published->is_secret || published->format != edit.format) return fail(conflict);
        auto merged = merge_lines(content_unless_secret(*base), content_unless_secret(*published), proposed);
        if (!merged || !validate_syntax(edit.format, *merged)) return fail(conflict);
        return *std::move(merged);
      });
}

// Returns true if the edit may replace what was published since its base. A pipeline must not undo what people did,
// and nobody may undo an emergency or a rollback without having seen it.
Task<Result<bool>> may_overwrite(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                 const Edit& edit) {
  if (!edit.overwrites || !change.pipeline.empty()) co_return false;
  co_return co_await query_history(services, ctx, WorkKind::parse, [&](const HistorySource& source) -> Result<bool> {
    constexpr std::size_t kMaxReleases = 200;
    TRY(const auto page, source.list_releases(edit.address, {.limit = kMaxReleases, .cursor = {}}));
    for (const ReleaseInfo& release : page.value.items) {
      if (release.revision <= edit.base_revision ||
          (edit.base_revision == 0 && release.published_at < change.created_at))
        return true;
      if (release.rolled_back_from || !release.emergency_reason.empty()) return false;
    }
    return page.value.items.size() < kMaxReleases;
  });
}

}  // namespace

bool has_outdated_base(const ServiceContext& services, const Edit& edit) {
  const view::PackedRelease* const published = services.view.find_packed(edit.address.to_string());
  return (published == nullptr || published->is_deleted() ? 0 : published->revision()) != edit.base_revision;
}

Task<Result<>> rebase_change(ServiceContext& services, const RequestContext& ctx, const Change& change) {
  log::Command command;
  log::PutChange& payload = *command.mutable_put_change();
  payload.set_number(change.number);
  payload.set_is_rebase(true);
  payload.mutable_expected()->set_revision(change.revision);
  payload.set_publish_when_approved(change.publish_when_approved);
  for (const std::string& number : change.supersedes)
    payload.add_supersedes(parse_uint(number, "number").value_or(0));
  for (const Edit& edit : change.edits) {
    const std::string name = edit.address.to_string();
    const Error conflict = errors::RebaseConflict{.key = name, .number = change.number};
    const ReleasePtr published = services.view.find(name);
    const bool exists = published && !published->deleted;
    if (edit.remove && !exists && change.edits.size() > 1) continue;  // Another change has done it.
    log::PutChange::Edit& out = *payload.add_edits();
    to_proto(edit.address, *out.mutable_address());
    out.set_keep(!has_outdated_base(services, edit));
    if (out.keep()) continue;
    out.mutable_expected()->set_revision(exists ? published->revision : 0);
    out.set_rolled_back_from(edit.rolled_back_from);
    out.set_remove(edit.remove);
    CO_TRY(const bool overwrites, co_await may_overwrite(services, ctx, change, edit));
    if (edit.remove && (!overwrites || !exists)) co_return fail(conflict);
    if (edit.remove) continue;
    // The flag that the edit would clear was set after its author's permissions were checked.
    if (published && published->is_secret && !edit.masked && edit.secret == false) co_return fail(conflict);
    std::optional<std::string> content = decrypt_without_access_check(services.keyring.get(), name, edit.content);
    if (!content) co_return fail(errors::ProposedContentNotDecryptable{.name = name});
    if (!overwrites) {
      CO_TRY(content, co_await merge_edit(services, ctx, edit, *std::move(content), published, conflict));
    }
    out.set_format(std::string(to_string(edit.format)));
    if (edit.secret) out.set_secret(*edit.secret);
    out.set_content(services.keyring ? services.keyring->encrypt(name, *content) : *std::move(content));
    out.set_md5(md5_hex(out.content()));
  }
  if (payload.edits().empty())
    co_return fail(errors::RebaseConflict{.key = change.edits.front().address.to_string(), .number = change.number});
  CO_TRYV(co_await propose(services, ctx, std::move(command)));
  co_return Result<>{};
}

}  // namespace cc::service
