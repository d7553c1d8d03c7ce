#include "contract/configs/releases.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "documents/diff/diff.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/configs/errors.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/history.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::api::native {
namespace {

// Each form of the request refuses the parameters of the others.
Result<> check_form_of_releases(const http::Request& request, std::vector<std::string_view> known) {
  known.insert(known.end(), {"consistency", "min_revision"});
  return check_query(request, known);
}

Task<Result<http::Response>> one_release(service::Context& context, const service::Call& call, const ConfigKey& key,
                                         Version version) {
  CO_TRY(const auto found, co_await service::read_release(context, call, key, version));
  const ReleaseInfo& info = *found.value;
  http::Response response = json_response(
      200, contract::to_json(contract::ReleaseWithContent{info, service::open_content(call, *found.value)}));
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
    if (unified) return;
    head_ = json::serialize(contract::to_json(contract::ComparedLines{
        .from = from.to_string(), .to = to.to_string(), .equal = sides_.before == sides_.after, .lines = {}}));
    head_.resize(head_.size() - kEnd.size());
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
        piece.bytes += kEnd;
        piece.last = true;
        return piece;
      }
      add(piece.bytes, *line);
    }
    return piece;
  }

 private:
  static constexpr std::string_view kEnd = "]}";  // of the lines and of the body

  // Writes a contract::ComparedLine directly: its table would be too slow for a million lines.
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

Task<Result<http::Response>> diff(service::Context& context, const service::Call& call, http::Request& request,
                                  const ConfigKey& key, std::string span, std::string output) {
  const auto dots = span.find("..");
  if (dots == std::string::npos) co_return fail(errors::InvalidDiffRange{.range = span});
  CO_TRY(const service::Side from, service::Side::parse(std::string_view(span).substr(0, dots)));
  CO_TRY(const service::Side to, service::Side::parse(std::string_view(span).substr(dots + 2)));
  if (output != "unified" && output != "json") co_return fail(errors::InvalidDiffOutput{.output = output});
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

Task<Result<http::Response>> history_page(service::Context& context, const service::Call& call, const ConfigKey& key,
                                          PageRequest page) {
  CO_TRY(auto found, co_await service::history(context, call, key, std::move(page)));
  Page<contract::HistoryEntry> entries{.next = std::move(found.value.next)};
  CO_TRY(const auto gray_contents, co_await service::gray_history(context, call, key, found.value.items));
  for (ReleaseInfo& each : found.value.items) {
    contract::HistoryEntry entry{std::move(each)};
    for (const GrayContentInfo& gray : gray_contents) {
      if (!entry.deleted && gray.base_version == entry.version) entry.gray_contents.push_back(gray);
    }
    entries.items.push_back(std::move(entry));
  }
  http::Response response = json_response(200, contract::to_json(entries));
  mark_source(found.source, response);
  co_return response;
}

Task<Result<http::Response>> get_releases(service::Context& context, const service::Call& call,
                                          contract::ReleasesQuery query, http::Request& request) {
  if (query.version) {
    CO_TRYV(check_form_of_releases(request, {"version"}));
    co_return co_await one_release(context, call, query.key, *query.version);
  }
  if (query.diff) {
    CO_TRYV(check_form_of_releases(request, {"diff", "output"}));
    co_return co_await diff(context, call, request, query.key, *query.diff, query.output.value_or("unified"));
  }
  CO_TRYV(check_form_of_releases(request, {"limit", "cursor"}));
  co_return co_await history_page(context, call, query.key, query.page);
}

Task<Result<Reply<contract::Published>>> roll_back_config(service::Context& context, const service::Call& call,
                                                          contract::ConfigRollback wanted, http::Request& request) {
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::Change change,
         co_await service::roll_back(context, call, wanted.key, wanted.version, wanted.comment, expected));
  co_return published_reply(change);
}

}  // namespace

void add_release_routes(Routes& routes) {
  routes.serve(contract::kReadReleases, get_releases);
  routes.serve(contract::kRollBackConfig, roll_back_config);
}

}  // namespace cc::api::native
