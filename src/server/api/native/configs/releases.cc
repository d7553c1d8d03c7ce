#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/handler.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/history.h"
#include "server/service/on_worker.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> one_release(service::Context& context, service::Call call, http::Request& request,
                                         ConfigKey key) {
  CO_TRYV(only_query_of_read(request, {"version"}));
  CO_TRY(const Version version, parse_uint(request.query("version").value_or(""), "version"));
  CO_TRY(const auto found, co_await service::read_release(context, call, key, version));
  json::object out = info_json(*found.value);
  out["content"] = found.value->content;
  http::Response response = json_response(200, out);
  mark_source(found.source, response);
  co_return response;
}

std::string_view word(DiffLine::Kind kind) {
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
class DiffText {
 public:
  // `unified`: in the format of `diff -u`, otherwise JSON.
  DiffText(service::Sides sides, std::string_view key, const service::Side& from, const service::Side& to, bool unified)
      : sides_(std::move(sides)),
        diff_(sides_.before, sides_.after),
        unified_(diff_, fmt::format("{} {}", key, from.to_string()), fmt::format("{} {}", key, to.to_string())),
        lines_(diff_),
        is_unified_(unified) {
    if (!unified) {
      head_ = fmt::format(R"({{"from":"{}","to":"{}","equal":{},"lines":[)", from.to_string(), to.to_string(),
                          sides_.before == sides_.after);
    }
  }

  http::Chunk next() {
    http::Chunk piece{.bytes = std::exchange(head_, {})};
    piece.bytes.reserve(http::Chunk::kEnough + 1024);
    if (is_unified_) {
      piece.last = !unified_.next(piece.bytes, http::Chunk::kEnough);
      return piece;
    }
    while (piece.bytes.size() < http::Chunk::kEnough) {
      const auto line = lines_.next();
      if (!line) {
        piece.bytes += "]}";
        piece.last = true;
        return piece;
      }
      add(piece.bytes, *line);
    }
    return piece;
  }

 private:
  void add(std::string& out, DiffLine line) {
    if (line.text.ends_with('\n')) line.text.remove_suffix(1);
    out += fmt::format(R"({}{{"kind":"{}","text":{})", std::exchange(first_, false) ? "" : ",", word(line.kind),
                       json::serialize(line.text));
    if (line.old_line != 0) out += fmt::format(R"(,"old_line":{})", line.old_line);
    if (line.new_line != 0) out += fmt::format(R"(,"new_line":{})", line.new_line);
    out += '}';
  }

  const service::Sides sides_;
  const Diff diff_;
  UnifiedDiff unified_;
  Diff::Cursor lines_;
  const bool is_unified_;
  bool first_ = true;
  std::string head_;
};

Task<Result<http::Response>> diff(service::Context& context, service::Call call, http::Request& request,
                                  ConfigKey key) {
  CO_TRYV(only_query_of_read(request, {"diff", "output"}));
  const std::string span = request.query("diff").value_or("");
  const auto dots = span.find("..");
  if (dots == std::string::npos) {
    co_return fail(Code::invalid_argument,
                   fmt::format("diff is \"{}\": give two of version, draft, published as A..B", span));
  }
  CO_TRY(const service::Side from, service::Side::parse(std::string_view(span).substr(0, dots)));
  CO_TRY(const service::Side to, service::Side::parse(std::string_view(span).substr(dots + 2)));
  const std::string output = request.query("output").value_or("unified");
  if (output != "unified" && output != "json") {
    co_return fail(Code::invalid_argument, fmt::format("output is \"{}\": give unified or json", output));
  }
  const std::string name = key.to_string();
  // An estimate: the requested versions may be larger than the published one.
  const ReleasePtr published = context.view.find(name);
  CO_TRYV(request.reserve_answer(http::Chunk::kEnough + (published ? 2 * published->content.size() : 0)));
  CO_TRY(service::Sides sides, co_await service::contents(context, call, key, from, to));
  CO_TRYV(request.reserve_answer(2 * http::Chunk::kEnough + sides.before.capacity() + sides.after.capacity()));
  const bool unified = output == "unified";
  using DiffPtr = std::shared_ptr<DiffText>;
  CO_TRY(const DiffPtr text,
         co_await service::on_worker(context, call, service::Work::parse, [&](const Deadline&) -> Result<DiffPtr> {
           return std::make_shared<DiffText>(std::move(sides), name, from, to, unified);
         }));
  http::Response response(200);
  response.header("Content-Type", unified ? "text/plain; charset=utf-8" : "application/json");
  co_return co_await http::stream_chunks(std::move(response), [text] { return http::ready_chunk(text->next()); });
}

Task<Result<http::Response>> history(service::Context& context, service::Call call, http::Request& request,
                                     ConfigKey key) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto found, co_await service::history(context, call, key, page));
  http::Response response = json_response(200, page_json(found.value, info_json));
  mark_source(found.source, response);
  co_return response;
}

Task<Result<http::Response>> get_releases(service::Context& context, service::Call call, http::Request& request) {
  CO_TRY(ConfigKey key, key_of(request));
  if (request.query("version")) {
    co_return co_await one_release(context, std::move(call), request, std::move(key));
  }
  if (request.query("diff")) co_return co_await diff(context, std::move(call), request, std::move(key));
  co_return co_await history(context, std::move(call), request, std::move(key));
}

Task<Result<http::Response>> roll_back_config(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"rollback", "comment", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  const auto given = request.query("rollback");
  if (!given) co_return fail(Code::invalid_argument, "give the version to go back to: ?rollback=N");
  CO_TRY(const Version to, parse_uint(*given, "rollback"));
  CO_TRY(const service::Change change,
         co_await service::roll_back(context, call, key, to, request.query("comment").value_or(""), expected));
  co_return published_answer(change);
}

}  // namespace

void add_release_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  constexpr auto kReleases = "/v1/releases/{env}/{app}/{cluster}/{name...}";
  router.add(http::Method::get, kReleases, authenticated(context, get_releases));
  router.add(http::Method::post, kReleases, authenticated(context, roll_back_config));
}

}  // namespace cc::api::native
