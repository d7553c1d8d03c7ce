#include "contract/configs/releases.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "documents/diff/diff.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/configs/errors.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> get_release(service::ServiceContext& services, const service::RequestContext& ctx,
                                         const ConfigAddress& address, ReleaseNumber release_number) {
  CO_TRY(const auto found, co_await service::read_release(services, ctx, address, release_number));
  const ReleaseInfo& info = *found.value;
  http::Response response = json_response(
      200, contract::to_json(contract::ReleaseWithContent{info, service::reveal_content(ctx, *found.value)}));
  set_result_source_header(found.source, response);
  co_return response;
}

std::string_view diff_kind_name(DiffLine::Kind kind) {
  switch (kind) {
    case DiffLine::Kind::same:
      return "same";
    case DiffLine::Kind::removed:
      return "removed";
    case DiffLine::Kind::added:
      return "added";
  }
  std::unreachable();
}

// A comparison as the body of a response, written at the speed of the client.
class DiffStream {
 public:
  // With `unified` the output has the format of `diff -u`. Otherwise it is JSON.
  DiffStream(service::DiffContents sides, std::string_view address, const service::DiffSide& from,
             const service::DiffSide& to, bool unified)
      : sides_(std::move(sides)),
        diff_(sides_.before, sides_.after),
        unified_(diff_, fmt::format("{} {}", address, from.to_string()), fmt::format("{} {}", address, to.to_string())),
        lines_(diff_),
        is_unified_(unified) {
    if (unified) return;
    head_ = json::serialize(contract::to_json(contract::DiffResponse{
        .from = from.to_string(), .to = to.to_string(), .equal = sides_.before == sides_.after, .lines = {}}));
    head_.resize(head_.size() - kEnd.size());
  }

  http::Chunk next() {
    http::Chunk chunk{.bytes = std::exchange(head_, {})};
    chunk.bytes.reserve(http::Chunk::kTargetBytes + 1024);
    if (is_unified_) {
      chunk.is_last = !unified_.append_next_chunk(chunk.bytes, http::Chunk::kTargetBytes);
      return chunk;
    }
    while (chunk.bytes.size() < http::Chunk::kTargetBytes) {
      const auto line = lines_.next();
      if (!line) {
        chunk.bytes += kEnd;
        chunk.is_last = true;
        return chunk;
      }
      add(chunk.bytes, *line);
    }
    return chunk;
  }

 private:
  static constexpr std::string_view kEnd = "]}";  // of the lines and of the body

  // Writes a contract::DiffResponseLine directly: its table would be too slow for a million lines.
  void add(std::string& out, DiffLine line) {
    if (line.text.ends_with('\n')) line.text.remove_suffix(1);
    out += fmt::format(R"({}{{"kind":"{}","text":{})", std::exchange(first_, false) ? "" : ",",
                       diff_kind_name(line.kind), json::serialize(line.text));
    if (line.old_line != 0) out += fmt::format(R"(,"old_line":{})", line.old_line);
    if (line.new_line != 0) out += fmt::format(R"(,"new_line":{})", line.new_line);
    out += '}';
  }

  const service::DiffContents sides_;
  const Diff diff_;
  UnifiedDiffWriter unified_;
  Diff::Cursor lines_;
  const bool is_unified_;
  bool first_ = true;
  std::string head_;
};

Task<Result<http::Response>> get_diff(service::ServiceContext& services, const service::RequestContext& ctx,
                                      http::Request& request, const ConfigAddress& address, std::string span,
                                      std::string output) {
  const auto dots = span.find("..");
  if (dots == std::string::npos) co_return fail(errors::InvalidDiffRange{.range = span});
  CO_TRY(const service::DiffSide from, service::DiffSide::parse(std::string_view(span).substr(0, dots)));
  CO_TRY(const service::DiffSide to, service::DiffSide::parse(std::string_view(span).substr(dots + 2)));
  if (output != "unified" && output != "json") co_return fail(errors::InvalidDiffOutput{.output = output});
  const std::string name = address.to_string();
  // This is an estimate: the requested releases may be larger than the published one.
  const ReleasePtr published = services.view.find(name);
  CO_TRYV(request.reserve_response_memory(http::Chunk::kTargetBytes + (published ? 2 * published->content.size() : 0)));
  CO_TRY(service::DiffContents sides, co_await service::load_diff_contents(services, ctx, address, from, to));
  CO_TRYV(request.reserve_response_memory(2 * http::Chunk::kTargetBytes + sides.before.capacity() +
                                          sides.after.capacity()));
  const bool unified = output == "unified", has_secret = sides.has_secret;
  using DiffPtr = std::shared_ptr<DiffStream>;
  CO_TRY(const DiffPtr text, co_await service::run_on_worker(
                                 services, ctx, service::WorkKind::parse, [&](const Deadline&) -> Result<DiffPtr> {
                                   return std::make_shared<DiffStream>(std::move(sides), name, from, to, unified);
                                 }));
  http::Response response(200);
  response.add_header("Content-Type", unified ? "text/plain; charset=utf-8" : "application/json");
  if (has_secret) response.add_header("X-Config-Secret", "true");
  co_return co_await http::make_chunked_response(std::move(response),
                                                 [text] { return http::make_ready_chunk(text->next()); });
}

Task<Result<http::Response>> history_page(service::ServiceContext& services, const service::RequestContext& ctx,
                                          const ConfigAddress& address, PageRequest page) {
  CO_TRY(auto found, co_await service::list_releases(services, ctx, address, std::move(page)));
  Page<contract::HistoryEntry> entries{.next_cursor = std::move(found.value.next_cursor)};
  CO_TRY(const auto changes, co_await service::list_unpublished_changes(services, ctx, address, found.value.items));
  for (ReleaseInfo& release : found.value.items) {
    contract::HistoryEntry entry{std::move(release)};
    for (const Change& change : changes) {
      if (entry.deleted || change.edits.front().base_release != entry.number) continue;
      entry.unpublished.push_back({.change = change.number,
                                   .state = change.state,
                                   .name = change.name,
                                   .title = change.title,
                                   .author = change.author,
                                   .revision = change.state_revision,
                                   .time = change.updated_at});
    }
    entries.items.push_back(std::move(entry));
  }
  http::Response response = json_response(200, contract::to_json(entries));
  set_result_source_header(found.source, response);
  co_return response;
}

// Each form of the request rejects the parameters of the others.
Task<Result<http::Response>> get_releases(service::ServiceContext& services, const service::RequestContext& ctx,
                                          contract::ReleasesQuery query, http::Request& request) {
  if (query.release_number) {
    CO_TRYV(validate_read_query_parameters(request, {"release"}));
    co_return co_await get_release(services, ctx, query.address, *query.release_number);
  }
  if (query.diff_range) {
    CO_TRYV(validate_read_query_parameters(request, {"diff", "output"}));
    co_return co_await get_diff(services, ctx, request, query.address, *query.diff_range,
                                query.output_format.value_or("unified"));
  }
  CO_TRYV(validate_read_query_parameters(request, {"limit", "cursor"}));
  co_return co_await history_page(services, ctx, query.address, query.page);
}

Task<Result<Reply<contract::PublishResponse>>> roll_back_config(service::ServiceContext& services,
                                                                const service::RequestContext& ctx,
                                                                contract::RollbackConfigRequest params,
                                                                http::Request& request) {
  CO_TRY(const auto expected, parse_precondition(request));
  CO_TRY(const service::PublishResult change,
         co_await service::roll_back_config(services, ctx, params.address, params.release_number, params.comment,
                                            expected, params.force));
  co_return make_publish_reply(change);
}

}  // namespace

void add_release_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadReleases, get_releases);
  routes.add_route(contract::kRollBackConfig, roll_back_config, {.cost = http::HandlerCost::urgent});
}

}  // namespace cc::api::native
