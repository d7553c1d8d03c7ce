#include "server/api/native/responses.h"

#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "model/errors.h"
#include "model/formats.h"
#include "net/http/message/etag.h"
#include "server/api/gray_releases_header.h"
#include "server/api/untrusted_content.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::api::native {
namespace {

// The headers that are equal for all configs of a format, as bytes, because reads are frequent.
std::string_view format_header_lines(ConfigFormat format) {
  static const auto kLines = [] {
    std::array<std::string, kFormatNames.size()> lines;
    for (const auto& [known_format, name] : kFormatNames) {
      lines.at(static_cast<std::size_t>(known_format)) = fmt::format(
          "Content-Type: {}\r\n{}X-Config-Format: {}\r\n", media_type(known_format), kSandboxHeaderLine, name);
    }
    return lines;
  }();
  return kLines[static_cast<std::size_t>(format)];
}

contract::PublishResponse to_publish_record(const service::PublishedConfig& published) {
  return {.address = published.address,
          .release_number = published.release_number,
          .revision = published.revision,
          .md5 = published.md5,
          .sha256 = published.sha256,
          .unchanged = published.unchanged,
          .warnings = contract::to_warnings(published.warnings),
          .change = published.change,
          .overlays = published.overlays,
          .steps_skipped = published.steps_skipped};
}

}  // namespace

void add_superseded_header(ReplyMetadata& metadata, const std::vector<ChangeNumber>& superseded) {
  std::string list;
  for (const ChangeNumber number : superseded)
    append_bounded_header_item(list, std::to_string(number));
  if (!list.empty()) metadata.headers.emplace_back(contract::kSupersededHeader, std::move(list));
}

ReplyMetadata make_publish_reply_metadata(const service::PublishResult& result) {
  ReplyMetadata head{.status = result.changes.empty() ? 0U : 202U, .is_idempotent_replay = result.replayed};
  add_superseded_header(head, result.superseded);
  if (!result.dry_run) return head;
  if (!result.changes.empty())
    head.headers.emplace_back(contract::kRolloutHeader, std::to_string(result.changes.size()));
  if (std::string header = format_gray_releases_header(result); !header.empty())
    head.headers.emplace_back(kGrayReleasesHeader, std::move(header));
  return head;
}

http::Response content_response(const http::Request& request, ReleasePtr release) {
  const std::string_view opaque = std::string_view(release->etag).substr(1, release->etag.size() - 2);
  const std::string_view none_match = request.header("If-None-Match");
  const bool not_modified = !none_match.empty() && http::matches_if_none_match(none_match, opaque);
  http::Response response(not_modified ? 304 : 200);
  response.add_header("ETag", release->etag)
      .add_header("X-Config-Revision", fmt::format_int(release->revision).c_str())
      .add_header("X-Config-Release", fmt::format_int(release->number).c_str());
  if (not_modified) return response;
  response.add_header_lines(format_header_lines(release->format));
  if (release->is_secret || release->is_revealed) response.add_header("X-Config-Secret", "true");
  if (release->is_candidate && release->change_number != 0)
    response.add_header("X-Config-Change", fmt::format_int(release->change_number).c_str());
  if (service::is_content_masked(*release)) {
    response.add_header("X-Config-Masked", "true");
  } else {
    response.add_header("X-Config-Md5", release->md5);
  }
  response.set_release_body(std::move(release));
  return response;
}

http::Response config_not_found_response(const http::Request& request, std::string_view address,
                                         const ReleasePtr& tombstone) {
  if (!tombstone || tombstone->revision == 0)
    return http::Response::error(errors::ConfigNotFound{.key = address}, request.request_id);
  http::Response response = http::Response::error(
      errors::ConfigWasDeleted{.key = address, .revision = tombstone->revision}, request.request_id);
  response.add_header("X-Config-Revision", fmt::format_int(tombstone->revision).c_str())
      .add_header("X-Config-Deleted", "true");
  if (tombstone->is_candidate && tombstone->change_number != 0)
    response.add_header("X-Config-Change", fmt::format_int(tombstone->change_number).c_str());
  if (tombstone->is_secret) response.add_header("X-Config-Secret", "true");
  return response;
}

Result<Reply<contract::PublishResponse>> make_publish_reply(const service::PublishResult& result) {
  Reply<contract::PublishResponse> reply{.body = {}, .metadata = make_publish_reply_metadata(result)};
  if (result.dry_run) return reply;
  // Any further ones are the variants that have become secret with it.
  if (result.published.empty())
    return fail(Code::internal,
                "the log did not return the published configs: check that all nodes have the same version");
  reply.body = to_publish_record(result.published.front());
  reply.body.emergency = result.is_emergency;
  reply.body.changes = result.changes;
  if (result.changes.empty() && result.published.front().is_first_release) reply.metadata.status = 201;
  return reply;
}

Reply<contract::CommitResponse> make_commit_reply(const service::PublishResult& result) {
  contract::CommitResponse committed{
      .revision = result.revision, .published = {}, .emergency = result.is_emergency, .changes = result.changes};
  for (const service::PublishedConfig& published : result.published)
    committed.published.emplace_back(to_publish_record(published)).deleted = published.deleted;
  return {.body = std::move(committed), .metadata = make_publish_reply_metadata(result)};
}

void set_idempotent_replay_header(http::Response& response, bool replayed) {
  if (replayed) response.add_header("X-Config-Repeated", "true");
}

contract::WatchEvent to_watch_event(const Release& release) {
  return {.address = release.address_text,
          .revision = release.revision,
          .release_number = release.number,
          .format = release.format,
          .secret = release.is_secret,
          .md5 = release.md5,
          .sha256 = release.sha256,
          .size = service::is_content_masked(release) ? 0 : release.content.size(),
          .deleted = release.deleted,
          .change = release.is_candidate ? release.change_number : 0};
}

}  // namespace cc::api::native
