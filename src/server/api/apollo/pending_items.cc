#include "server/api/apollo/pending_items.h"

#include <string_view>
#include <utility>
#include <vector>

#include "documents/diff/merge_contents.h"
#include "server/api/apollo/namespace_drafts.h"
#include "server/service/changes/changes.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_access.h"
#include "store/state/apply/errors.h"
#include "store/state/changes/errors.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kPendingItemsTitle = "Unreleased items of Apollo's Open API";

// Returns the caller's oldest change of this kind, with its content. Its number is 0 if there is none.
Task<Result<Change>> find_items_change(service::ServiceContext& services, const service::RequestContext& ctx,
                                       const ConfigAddress& address) {
  co_return co_await service::query_state(
      services, ctx, service::WorkKind::sql_query, [&](const state::Queries& queries) -> Result<Change> {
        TRY(const std::vector<Change> active, queries.list_active_changes(address.environment, address.application));
        const auto is_own = [&](const Change& change) {
          return change.state == ChangeState::open && change.title == kPendingItemsTitle && change.edits.size() == 1 &&
                 change.edits.front().address == address && !change.edits.front().remove &&
                 ctx.caller->matches_actor(change.author) && ctx.caller->matches_actor(change.edits.front().author);
        };
        for (const Change& change : active) {
          if (!is_own(change)) continue;
          // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the stored change is needed
          TRY(Change loaded, queries.get_change(change.number, {}, [](const ConfigAddress&) { return true; }));
          if (is_own(loaded)) return loaded;
        }
        return Change{};
      });
}

Task<Result<>> close_items_change(service::ServiceContext& services, const service::RequestContext& ctx,
                                  ChangeNumber number, std::optional<Revision> revision, std::string reason) {
  contract::ReviewChangeRequest close{.change = {.number = number}, .verdict = "close", .text = std::move(reason)};
  CO_TRYV(co_await service::review_change(services, ctx, std::move(close), revision));
  co_return Result<>{};
}

}  // namespace

Task<Result<std::optional<PendingItems>>> read_pending_items(service::ServiceContext& services,
                                                             const service::RequestContext& ctx,
                                                             const ConfigAddress& address) {
  CO_TRY(const Change change, co_await find_items_change(services, ctx, address));
  if (change.number == 0) co_return std::nullopt;
  const Edit& edit = change.edits.front();
  const std::string name = address.to_string();
  CO_TRY(const ReleasePtr published, reveal_for_editing(services, ctx, services.view.find(name)));
  PendingItems items{.change = change.number,
                     .change_revision = change.revision,
                     .base_revision = published ? published->revision : 0,
                     .is_base_published = published && !published->deleted,
                     .format = edit.format,
                     .modified_at = change.created_at};
  // If it cannot be decrypted, the request fails.
  items.text =
      service::reveal_text(services.keyring.get(), ctx,
                           {.address = name, .content = edit.content, .is_secret = edit.masked, .author = edit.author})
          .value_or("");
  if (edit.base_revision == (items.is_base_published ? items.base_revision : 0)) co_return items;

  const Error outdated =
      errors::ApolloItemsOutdated{.key = name, .author = published ? published->author : "", .number = change.number};
  if (!items.is_base_published || published->format != edit.format) co_return fail(outdated);
  std::string base;
  if (edit.base_release != 0) {
    CO_TRY(const auto release, co_await service::read_release(services, ctx, address, edit.base_release));
    base = service::reveal_content(ctx, *release.value);
  }
  const std::string& current = service::reveal_content(ctx, *published);
  CO_TRY(items.text, co_await service::run_on_worker(
                         services, ctx, service::WorkKind::parse, [&](const Deadline&) -> Result<std::string> {
                           auto merged = merge_contents(items.format, base, current, items.text);
                           if (!merged) return fail(outdated);
                           return *std::move(merged);
                         }));
  co_return items;
}

Task<Result<bool>> save_pending_items(service::ServiceContext& services, const service::RequestContext& ctx,
                                      const ConfigAddress& address, PendingItems items, bool allow_empty) {
  service::ChangeUpdate update{.number = items.change, .title = std::string(kPendingItemsTitle)};
  update.edits.push_back({.address = address,
                          .source = service::NewContent{std::move(items.text), items.format, allow_empty},
                          .expected_revision = items.is_base_published ? items.base_revision : 0});
  if (items.change != 0) update.expected = service::ExpectedRevision(items.change_revision);
  const auto saved = co_await service::put_change(services, ctx, std::move(update));
  if (!saved) {
    const Error& error = saved.error();
    if (error.is<errors::ConfigChanged>() || error.is<errors::ConfigExists>() || error.is<errors::ChangeEditsChanged>())
      co_return false;
    co_return fail(error);
  }
  if (items.change != 0 || !saved->created) co_return true;
  // Concurrent requests have each opened a change. The oldest one stays.
  CO_TRY(const Change first, co_await find_items_change(services, ctx, address));
  if (first.number == 0 || first.number == saved->number) co_return true;
  CO_TRYV(co_await close_items_change(services, ctx, saved->number, std::nullopt,
                                      "continued in change " + std::to_string(first.number)));
  co_return false;
}

Task<> close_pending_items(service::ServiceContext& services, service::RequestContext ctx, const PendingItems& items) {
  ctx.emergency_reason.clear();
  static_cast<void>(co_await close_items_change(services, ctx, items.change, items.change_revision, "released"));
}

}  // namespace cc::api::apollo
