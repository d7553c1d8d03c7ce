#include "server/service/history/history.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/changes/merge_preview.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

struct DiffText {
  std::string content{};
  bool is_secret = false;
};

// Returns one side of a comparison, or nullopt if it is hidden from the caller.
Result<std::optional<DiffText>> load_diff_side(const RequestContext& ctx, const HistorySource& source,
                                               const ConfigAddress& address, const ReleasePtr& published,
                                               bool is_config_secret, DiffSide side) {
  if (side.kind == DiffSide::Kind::draft) {
    TRY(Draft draft, source.load_draft(ctx, address, is_config_secret));
    if (draft.md5.empty()) return std::nullopt;
    return DiffText{std::move(draft.content), draft.secret || is_config_secret};
  }
  ReleasePtr release = published;
  if (side.kind == DiffSide::Kind::release) {
    TRY(auto found, source.load_release(address, side.release_number));
    release = std::move(found.value);
  }
  if (side.kind == DiffSide::Kind::edit) {
    TRY(release, source.load_edit_content(address, side.change));
  }
  if (!release || release->deleted) return DiffText();
  if (is_hidden_from_caller(ctx, *release)) return std::nullopt;
  return DiffText{reveal_content(ctx, *release), release->is_secret};
}

}  // namespace

Result<DiffSide> DiffSide::parse(std::string_view text) {
  if (text == "draft") return DiffSide{.kind = Kind::draft};
  if (text == "published") return DiffSide{.kind = Kind::published};
  if (text.starts_with('#')) {
    const auto change = parse_uint(text.substr(1), "a change");
    if (!change || !std::in_range<std::int64_t>(*change)) return fail(errors::InvalidDiffSide{.text = text});
    return DiffSide{.kind = Kind::edit, .change = *change};
  }
  const auto version = parse_uint(text, "a release");
  if (!version || *version == 0) {
    return fail(errors::InvalidDiffSide{.text = text});
  }
  return DiffSide{.kind = Kind::release, .release_number = *version};
}

std::string DiffSide::to_string() const {
  switch (kind) {
    case Kind::draft:
      return "draft";
    case Kind::published:
      return "published";
    case Kind::release:
      return fmt::format("{}", release_number);
    case Kind::edit:
      return fmt::format("#{}", change);
  }
  std::unreachable();
}

Task<Result<QueryResult<Page<ReleaseInfo>>>> list_releases(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address, PageRequest page) {
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_history, address));
  CO_TRY(auto found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
           return source.list_releases(address, page);
         }));
  for (ReleaseInfo& info : found.value.items)
    redact_secret_checksums(services, ctx, info);
  if (!can_list_secret_configs(*ctx.caller))
    std::erase_if(found.value.items, [](const ReleaseInfo& info) { return info.is_secret; });
  co_return found;
}

Task<Result<std::vector<Change>>> list_unpublished_changes(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address,
                                                           const std::vector<ReleaseInfo>& releases) {
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_history, address));
  if (releases.empty()) co_return std::vector<Change>();
  co_return co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
    return source.list_unpublished_changes(address, releases.back().number, releases.front().number);
  });
}

Task<Result<ReleasePtr>> read_edit_content(ServiceContext& services, const RequestContext& ctx,
                                           const ConfigAddress& address, ChangeNumber change, Recipient recipient) {
  CO_TRYV(authorize(services, ctx, Permission::read_draft, AuditAction::config_read, address));
  const ReleasePtr published = services.view.find(address.to_string());
  if (ReleasePtr served = published && published->overlay ? published->overlay->find(change) : nullptr)
    co_return reveal_release(services, ctx, inherit_secret_flag(services, std::move(served)), recipient);
  CO_TRY(ReleasePtr found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
           return source.load_edit_content(address, change);
         }));
  if (!found->is_secret && !found->deleted && published)
    found = co_await merge_edit_content(services, ctx, change, std::move(found));
  co_return reveal_past_release(services, ctx, std::move(found), recipient);
}

Task<Result<DiffContents>> load_diff_contents(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, DiffSide before, DiffSide after) {
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_diff, address));
  const auto is_unpublished = [](DiffSide side) {
    return side.kind == DiffSide::Kind::draft || side.kind == DiffSide::Kind::edit;
  };
  if (is_unpublished(before) || is_unpublished(after)) {
    CO_TRYV(authorize(services, ctx, Permission::read_draft, AuditAction::config_diff, address));
  }
  const ReleasePtr published = services.view.find(address.to_string());
  const bool is_config_secret = is_secret(services, address);
  if (published && published->is_secret && !can_list_secret_configs(*ctx.caller))
    CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_diff, address));
  co_return co_await query_history(
      services, ctx, WorkKind::sql_query, [&](const HistorySource& source) -> Result<DiffContents> {
        TRY(auto first, load_diff_side(ctx, source, address, published, is_config_secret, before));
        TRY(auto second, load_diff_side(ctx, source, address, published, is_config_secret, after));
        // If one side is masked, the two are not compared: otherwise a caller could verify a guess of the secret.
        const std::string mask(kSecretMask);
        if (!second) second = DiffText{mask + (!first && before != after ? " (not compared)\n" : "\n")};
        if (!first) first = DiffText{mask + "\n"};
        return DiffContents{.before = std::move(first->content),
                            .after = std::move(second->content),
                            .has_secret = first->is_secret || second->is_secret};
      });
}

}  // namespace cc::service
