#include "server/backup/object_store/gcs.h"

#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/multipart.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

// A token is replaced this long before it expires, so that it cannot expire during a request.
constexpr std::chrono::minutes kTokenRefreshMargin{2};

using Query = std::vector<std::pair<std::string, std::string>>;

struct GcsOperation {
  std::string method = "GET";
  std::string path;
  Query query = {};
  Headers headers = {};
  std::string_view body = {};
};

Result<boost::json::object> parse_response_object(const HttpResponse& response, std::string_view location) {
  boost::system::error_code parse_error;
  auto parsed = boost::json::parse(response.body, parse_error);
  if (parse_error || !parsed.is_object()) return fail(errors::StoreNotGcs{.location = location});
  return std::move(parsed).as_object();
}

std::string string_or_empty(const boost::json::object& object, std::string_view name) {
  const auto* found = object.if_contains(name);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

class GcsStorage final : public Storage {
 public:
  GcsStorage(GcsOptions options, const Clock& clock)
      : options_(std::move(options)), http_(options_.http_options), clock_(clock) {
    if (options_.pod_identity) pod_credentials_.emplace(*options_.pod_identity, options_.http_options, clock);
  }

  std::string location(const std::string& name) const override {
    return fmt::format("gs://{}/{}{}", options_.bucket.name, options_.bucket.key_prefix, name);
  }

  Result<std::vector<FileInfo>> list_files() override {
    std::vector<FileInfo> files;
    std::string next;
    do {
      Query query{
          {"prefix", options_.bucket.key_prefix}, {"delimiter", "/"}, {"fields", "nextPageToken,items(name,size)"}};
      if (!next.empty()) query.emplace_back("pageToken", next);
      TRY(const HttpResponse response, send({.path = objects_path("/storage/v1"), .query = std::move(query)}));
      if (!response.is_success()) return http_response_error(response, errors::StoreListing{.location = location("")});
      TRY(const boost::json::object result, parse_response_object(response, location("")));
      if (const auto* items = result.if_contains("items"); items != nullptr && items->is_array()) {
        for (const auto& item : items->get_array()) {
          if (!item.is_object()) continue;
          const std::string key = string_or_empty(item.get_object(), "name");
          const std::string_view name = strip_bucket_prefix(options_.bucket, key);
          TRY(const std::uint64_t bytes, parse_uint(string_or_empty(item.get_object(), "size"), "size"));
          if (!name.empty()) files.push_back({.name = std::string(name), .size_bytes = bytes});
        }
      }
      next = string_or_empty(result, "nextPageToken");
    } while (!next.empty());
    return files;
  }

  Result<std::string> read_range(const std::string& name, std::uint64_t offset, std::size_t size) override {
    const auto make_request = [&](std::string range) {
      return make_authorized_request(
          {.path = object_path(name), .query = {{"alt", "media"}}, .headers = {{"range", std::move(range)}}});
    };
    TRY(HttpResponse response, http_.get_range(make_request, offset, size));
    if (response.status == 401 && discard_token()) {
      TRY(response, http_.get_range(make_request, offset, size));
    }
    if (response.status == 416) return std::string();
    if (!response.is_success()) return http_response_error(response, location(name));
    return std::move(response.body);
  }

  Result<> put_file(const std::string& name, const Path& source_file, const ProgressCallback& on_progress) override {
    return upload_file(*this, name, source_file, on_progress, [&](std::uint64_t bytes) {
      auto done = put_resumable(name, source_file, bytes, on_progress);
      // The checksum covers the whole file, and is only known at its end.
      if (!done && done.error().code == Code::corruption) done = put_resumable(name, source_file, bytes, on_progress);
      return done;
    });
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    const auto checksum = to_base64(md5(text));
    const auto has_mismatch = [&](const HttpResponse& response) {
      return response.is_success() && !response.body.contains(checksum);
    };
    TRY(const HttpResponse response, send({.method = "POST",
                                           .path = objects_path("/upload/storage/v1"),
                                           .query = {{"uploadType", "media"}, {"name", object_key(name)}},
                                           .headers = {{"content-type", "application/octet-stream"}},
                                           .body = text},
                                          has_mismatch));
    if (!response.is_success()) return http_response_error(response, location(name));
    return verify_upload(name, response, text.size(), checksum);
  }

  Result<> remove(const std::string& name) override {
    TRY(const HttpResponse response, send({.method = "DELETE", .path = object_path(name)}));
    if (!response.is_success() && response.status != 404)
      return http_response_error(response, errors::StoreRemoval{.location = location(name)});
    return {};
  }

  Result<> remove_stale_uploads() override { return {}; }  // the store deletes unfinished uploads itself

 private:
  std::string object_key(const std::string& name) const { return options_.bucket.key_prefix + name; }
  std::string objects_path(std::string_view api) const {
    return fmt::format("{}/b/{}/o", api, percent_encode(options_.bucket.name));
  }
  std::string object_path(const std::string& name) const {
    return fmt::format("{}/{}", objects_path("/storage/v1"), percent_encode(object_key(name)));
  }

  // Returns the current token, or requests a new one if it has expired.
  Result<std::string> get_token() {
    if (pod_credentials_) {
      TRY(const TemporaryCredentials credentials, pod_credentials_->get_credentials());
      return credentials.token;
    }
    if (!token_.empty() && clock_.wall_time() < token_expires_at_) return token_;
    const auto make_request = [&]() -> Result<HttpRequest> {
      TRY(const std::string claim, make_jwt_assertion(options_.account, clock_.wall_time()));
      token_request_body_ =
          encode_canonical_query({{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}, {"assertion", claim}});
      return HttpRequest{.method = "POST",
                         .url = options_.account.token_uri,
                         .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                         .body = token_request_body_};
    };
    TRY(const HttpResponse response, http_.send(make_request));
    if (!response.is_success()) {
      return fail(Code::permission_denied,
                  http_response_error(response, errors::StoreToken{.account = options_.account.email}).error());
    }
    TRY(const boost::json::object result, parse_response_object(response, options_.account.token_uri));
    const auto* seconds = result.if_contains("expires_in");
    const std::int64_t ttl_seconds = seconds != nullptr && seconds->is_int64() ? seconds->get_int64() : 0;
    token_expires_at_ = clock_.wall_time() + std::chrono::seconds(ttl_seconds) - kTokenRefreshMargin;
    token_ = string_or_empty(result, "access_token");
    return token_;
  }

  // Discards a token that was revoked, or that seems valid because the clock was changed. Returns false if there was
  // none.
  bool discard_token() { return !std::exchange(token_, {}).empty(); }

  Result<HttpRequest> make_authorized_request(const GcsOperation& operation) {
    TRY(const std::string bearer, get_token());
    const std::string query = encode_canonical_query(operation.query);
    HttpRequest request{
        .method = operation.method,
        .url = fmt::format("{}{}{}{}", options_.endpoint.url(), operation.path, query.empty() ? "" : "?", query),
        .headers = operation.headers,
        .body = operation.body};
    request.headers.emplace_back("authorization", "Bearer " + bearer);
    return request;
  }

  Result<HttpResponse> send(const GcsOperation& operation, const HttpClient::RetryPredicate& should_retry = {}) {
    const auto make_request = [&] { return make_authorized_request(operation); };
    TRY(HttpResponse response, http_.send(make_request, should_retry));
    if (response.status == 401 && discard_token()) {
      TRY(response, http_.send(make_request, should_retry));
    }
    return response;
  }

  Result<> put_resumable(const std::string& name, const Path& from, std::uint64_t bytes,
                         const ProgressCallback& on_progress) {
    TRY(const HttpResponse started, send({.method = "POST",
                                          .path = objects_path("/upload/storage/v1"),
                                          .query = {{"uploadType", "resumable"}, {"name", object_key(name)}},
                                          .headers = {{"x-upload-content-length", std::to_string(bytes)}}}));
    if (!started.is_success()) return http_response_error(started, location(name));
    const std::string upload(started.header("location"));  // this URL grants write access
    Md5 checksum;
    HttpResponse last;
    TRYV(for_each_file_part(from, compute_part_size(bytes, bytes),
                            [&](std::uint64_t offset, std::string_view chunk) -> Result<> {
                              checksum.update(chunk);
                              TRY(last, put_chunk(name, upload, offset, chunk, bytes));
                              if (on_progress) on_progress(offset + chunk.size(), bytes);
                              return {};
                            }));
    return verify_upload(name, last, bytes, to_base64(checksum.finish()));
  }

  // Continues at the position that the store reports.
  Result<HttpResponse> put_chunk(const std::string& name, const std::string& upload, std::uint64_t offset,
                                 std::string_view chunk, std::uint64_t bytes) {
    std::uint64_t uploaded = offset;
    const std::uint64_t end = offset + chunk.size();
    bool first = true;
    while (true) {
      const auto make_request = [&]() -> Result<HttpRequest> {
        const bool query_status = !std::exchange(first, false);
        if (query_status) {
          return HttpRequest{
              .method = "PUT", .url = upload, .headers = {{"content-range", fmt::format("bytes */{}", bytes)}}};
        }
        return HttpRequest{.method = "PUT",
                           .url = upload,
                           .headers = {{"content-range", fmt::format("bytes {}-{}/{}", uploaded, end - 1, bytes)}},
                           .body = chunk.substr(uploaded - offset)};
      };
      TRY(HttpResponse response, http_.send(make_request));
      if (response.is_success()) return response;
      if (response.status != 308) return http_response_error(response, location(name));
      const std::string_view range = response.header("range");  // "bytes=0-8388607"; none: nothing came
      std::uint64_t next = 0;
      if (!range.empty()) {
        TRY(const std::uint64_t last_byte, parse_uint(range.substr(range.rfind('-') + 1), "Range"));
        next = last_byte + 1;
      }
      if (next == end) return response;
      if (next < offset || next > end) return fail(errors::UploadDiscarded{.location = location(name)});
      uploaded = next;
      first = true;
    }
  }

  Result<> verify_upload(const std::string& name, const HttpResponse& response, std::uint64_t bytes,
                         std::string_view checksum) {
    TRY(const boost::json::object metadata, parse_response_object(response, location(name)));
    if (string_or_empty(metadata, "size") == std::to_string(bytes) && string_or_empty(metadata, "md5Hash") == checksum)
      return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumWrong{.location = location(name)});
  }

  const GcsOptions options_;
  HttpClient http_;
  const Clock& clock_;
  std::optional<PodCredentialsProvider> pod_credentials_;
  std::string token_, token_request_body_;
  Timestamp token_expires_at_{};
};

}  // namespace

std::shared_ptr<Storage> make_gcs_storage(GcsOptions options, const Clock& clock) {
  return std::make_shared<GcsStorage>(std::move(options), clock);
}

}  // namespace cc::backup
