#include "server/backup/object_store/gcs.h"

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

class GcsStorage final : public ObjectStorage {
 public:
  GcsStorage(const StoreOptions& store, GcsServiceAccount account, Endpoint endpoint, const Clock& clock)
      : ObjectStorage("gs://", "range", store, clock), account_(std::move(account)), endpoint_(std::move(endpoint)) {}

  Result<std::vector<FileInfo>> list_files() override {
    std::vector<FileInfo> files;
    std::string next;
    do {
      Query query{{"prefix", bucket_.key_prefix}, {"delimiter", "/"}, {"fields", "nextPageToken,items(name,size)"}};
      if (!next.empty()) query.emplace_back("pageToken", next);
      TRY(const HttpResponse response, send({.query = std::move(query)}));
      if (!response.is_success()) return http_response_error(response, errors::StoreListing{.location = location("")});
      TRY(const boost::json::object result, parse_response_object(response, location("")));
      if (const auto* items = result.if_contains("items"); items != nullptr && items->is_array()) {
        for (const auto& item : items->get_array()) {
          if (!item.is_object()) continue;
          const std::string key = string_or_empty(item.get_object(), "name");
          const std::string_view name = strip_bucket_prefix(bucket_, key);
          TRY(const std::uint64_t bytes, parse_uint(string_or_empty(item.get_object(), "size"), "size"));
          if (!name.empty()) files.push_back({.name = std::string(name), .size_bytes = bytes});
        }
      }
      next = string_or_empty(result, "nextPageToken");
    } while (!next.empty());
    return files;
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    const auto checksum = to_base64(md5(text));
    const auto has_mismatch = [&](const HttpResponse& response) {
      return response.is_success() && !response.body.contains(checksum);
    };
    TRY(const HttpResponse response, send({.method = "POST",
                                           .query = {{"uploadType", "media"}, {"name", object_key(name)}},
                                           .headers = {{"content-type", "application/octet-stream"}},
                                           .body = text},
                                          has_mismatch));
    if (!response.is_success()) return http_response_error(response, location(name));
    return verify_upload(name, response, text.size(), checksum);
  }

 private:
  // Returns the current token, or requests a new one if it has expired.
  Result<std::string> get_token() {
    if (cloud_credentials_) {
      TRY(const TemporaryCredentials credentials, cloud_credentials_->get_credentials());
      return credentials.token;
    }
    if (!token_.empty() && clock_.wall_time() < token_expires_at_) return token_;
    const auto make_request = [&]() -> Result<HttpRequest> {
      TRY(const std::string claim, make_jwt_assertion(account_, clock_.wall_time()));
      token_request_body_ =
          encode_canonical_query({{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}, {"assertion", claim}});
      return HttpRequest{.method = "POST",
                         .url = account_.token_uri,
                         .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                         .body = token_request_body_};
    };
    TRY(const HttpResponse response, http_.send(make_request));
    if (!response.is_success()) {
      return fail(Code::permission_denied,
                  http_response_error(response, errors::StoreToken{.account = account_.email}).error());
    }
    TRY(const boost::json::object result, parse_response_object(response, account_.token_uri));
    const auto* seconds = result.if_contains("expires_in");
    const std::int64_t ttl_seconds = seconds != nullptr && seconds->is_int64() ? seconds->get_int64() : 0;
    token_expires_at_ = clock_.wall_time() + std::chrono::seconds(ttl_seconds) - kTokenRefreshMargin;
    token_ = string_or_empty(result, "access_token");
    return token_;
  }

  // Discards a token that was revoked, or that seems valid because the clock was changed. Returns false if there was
  // none.
  bool discard_token() override { return !std::exchange(token_, {}).empty(); }

  Result<HttpRequest> make_authorized_request(const Operation& operation) override {
    TRY(const std::string bearer, get_token());
    const bool is_upload = operation.method == "POST",
               is_download = operation.method == "GET" && !operation.key.empty();
    std::string path = fmt::format("{}/storage/v1/b/{}/o", is_upload ? "/upload" : "", percent_encode(bucket_.name));
    if (!operation.key.empty()) path += "/" + percent_encode(operation.key);
    const std::string query = is_download ? "alt=media" : encode_canonical_query(operation.query);
    HttpRequest request{.method = operation.method,
                        .url = fmt::format("{}{}{}{}", endpoint_.url(), path, query.empty() ? "" : "?", query),
                        .headers = operation.headers,
                        .body = operation.body};
    request.headers.emplace_back("authorization", "Bearer " + bearer);
    return request;
  }

  Result<> put_multipart(const std::string& name, const Path& from, std::uint64_t bytes,
                         const ProgressCallback& on_progress) override {
    auto done = put_resumable(name, from, bytes, on_progress);
    // The checksum covers the whole file, and is only known at its end.
    if (!done && done.error().code == Code::corruption) done = put_resumable(name, from, bytes, on_progress);
    return done;
  }

  Result<> put_resumable(const std::string& name, const Path& from, std::uint64_t bytes,
                         const ProgressCallback& on_progress) {
    TRY(const HttpResponse started, send({.method = "POST",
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

  const GcsServiceAccount account_;
  const Endpoint endpoint_;
  std::string token_, token_request_body_;
  Timestamp token_expires_at_{};
};

}  // namespace

std::shared_ptr<Storage> make_gcs_storage(const StoreOptions& store, GcsServiceAccount account, Endpoint endpoint,
                                          const Clock& clock) {
  return std::make_shared<GcsStorage>(store, std::move(account), std::move(endpoint), clock);
}

}  // namespace cc::backup
