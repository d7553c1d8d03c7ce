#include "server/service/configs/drafts.h"

#include <utility>

#include "contract/configs/drafts.h"
#include "net/http/message/etag.h"
#include "server/api/native/body_check.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> get_draft(service::Context& context, const service::Call& call,
                                       contract::DraftToRead wanted) {
  CO_TRY(Draft draft, co_await service::read_draft(context, call, wanted.key));
  const std::string revision = std::to_string(draft.revision);
  const std::string tag = draft.md5.empty() ? revision + std::string(service::kMaskedTag) : revision;
  const bool known = http::if_none_match_matches(wanted.if_none_match, tag);
  http::Response response(known ? 304 : 200);
  response.header("ETag", http::etag(tag))
      .header("X-Config-Revision", revision)
      .header("X-Config-Base-Version", std::to_string(draft.base_version));
  if (known) co_return response;
  if (draft.secret) response.header("X-Config-Secret", "true");
  mark_user_content(response, media_type(draft.format))
      .header("X-Config-Format", to_string(draft.format))
      .header(draft.md5.empty() ? "X-Config-Masked" : "X-Config-Md5", draft.md5.empty() ? "true" : draft.md5)
      .body(std::move(draft.content));
  co_return response;
}

Task<Result<Reply<contract::SavedDraft>>> put_draft(service::Context& context, const service::Call& call,
                                                    contract::DraftToSave draft, http::Request& request) {
  CO_TRYV(check_document(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::SavedDraft saved, co_await service::save_draft(context, call,
                                                                       {.key = std::move(draft.key),
                                                                        .content = std::move(request.body),
                                                                        .format = draft.format,
                                                                        .expected = expected,
                                                                        .base = draft.base_version,
                                                                        .force = draft.force,
                                                                        .may_be_empty = draft.may_be_empty}));
  contract::SavedDraft body{.key = saved.key,
                            .revision = saved.revision,
                            .base_version = saved.base,
                            .md5 = saved.md5,
                            .valid = !saved.problem,
                            .warnings = contract::warnings_of(saved.warnings)};
  if (saved.problem) body.problem = contract::Invalid{*saved.problem};
  co_return Reply<contract::SavedDraft>{std::move(body), {.repeated = saved.repeated}};
}

Task<Result<Reply<contract::DiscardedDraft>>> discard_draft(service::Context& context, const service::Call& call,
                                                            contract::DraftToDiscard draft, http::Request& request) {
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::SavedDraft discarded,
         co_await service::discard_draft(context, call, draft.key, expected, draft.force));
  co_return Reply<contract::DiscardedDraft>{{discarded.key, discarded.revision}, {.repeated = discarded.repeated}};
}

Task<Result<Page<Draft>>> list_drafts(service::Context& context, const service::Call& call,
                                      contract::DraftFilter filter) {
  return service::list_drafts(context, call, filter_of(std::move(filter.where)), std::move(filter.page));
}

}  // namespace

void add_draft_routes(Routes& routes) {
  routes.serve(contract::kReadDraft, get_draft);
  routes.describe(contract::kReadDraftHead);
  routes.serve(contract::kSaveDraft, put_draft);
  routes.serve(contract::kDiscardDraft, discard_draft);
  routes.serve(contract::kListDrafts, list_drafts);
}

}  // namespace cc::api::native
