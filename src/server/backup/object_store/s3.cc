#include "server/backup/object_store/s3.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/multipart.h"

namespace cc::backup {
namespace {

constexpr std::uint64_t kMaxParts = 10'000;
constexpr std::chrono::hours kAbandonedUploadAge{24};
constexpr std::size_t kMd5HexLength = 32;

// The ETag if it is an MD5. It is none if the store encrypts objects with its own key.
std::string_view reported_md5(const HttpResponse& response) {
  std::string_view tag = response.header("etag");
  if (tag.starts_with('"') && tag.ends_with('"') && tag.size() >= 2) tag = tag.substr(1, tag.size() - 2);
  const bool encrypted = response.header("x-amz-server-side-encryption").starts_with("aws:") ||
                         !response.header("x-amz-server-side-encryption-customer-algorithm").empty();
  const std::string_view checksum = tag.substr(0, tag.find('-'));
  const bool is_md5 =
      checksum.size() == kMd5HexLength && checksum.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return encrypted || !is_md5 ? std::string_view() : tag;
}

bool has_etag_mismatch(const HttpResponse& response, std::string_view expected) {
  const std::string_view reported = reported_md5(response);
  return response.is_success() && !reported.empty() && reported != expected;
}

Result<std::string> compute_file_md5(const Path& file) {
  Md5 checksum;
  TRYV(for_each_file_part(file, kMinPartBytes, [&](std::uint64_t, std::string_view part) -> Result<> {
    checksum.update(part);
    return {};
  }));
  return to_hex(checksum.finish());
}

// Completing an upload may take long, so the response begins with status 200 before the result is known.
bool has_error_body(const HttpResponse& response) {
  return response.is_success() && response.body.contains("<Error>");
}

bool is_transmission_error(const HttpResponse& response) {
  return response.status == 400 &&
         (response.body.contains("BadDigest") || response.body.contains("XAmzContentSHA256Mismatch") ||
          response.body.contains("RequestTimeout"));
}

// SeaweedFS lists uploads without a time. The name of a backup begins with the time of its creation:
// "20261128T031500Z-r1042.ccbackup". Nothing if neither is known.
std::optional<Timestamp> upload_start_time(std::string_view initiated, std::string_view name) {
  if (const auto listed = parse_timestamp(initiated)) return *listed;
  constexpr std::size_t kTimeInName = 16;
  if (name.size() < kTimeInName) return std::nullopt;
  const auto named = parse_timestamp(fmt::format("{}-{}-{}:{}:{}", name.substr(0, 4), name.substr(4, 2),
                                                 name.substr(6, 5), name.substr(11, 2), name.substr(13, 3)));
  return named ? std::optional(*named) : std::nullopt;
}

class S3Storage final : public ObjectStorage {
 public:
  S3Storage(const StoreOptions& store, S3Options options, const Clock& clock)
      : ObjectStorage(options.display_scheme + "://", "range", store, clock), options_(std::move(options)) {
    authority_ =
        options_.use_virtual_host ? bucket_.name + "." + options_.endpoint.authority : options_.endpoint.authority;
  }

  Result<std::vector<FileInfo>> list_files() override {
    std::vector<FileInfo> files;
    std::string next;
    do {
      Query query{{"list-type", "2"}, {"prefix", bucket_.key_prefix}, {"delimiter", "/"}};
      if (!next.empty()) query.emplace_back("continuation-token", next);
      TRY(const HttpResponse response, send({.query = std::move(query)}));
      if (!response.is_success()) return response_error(response, errors::StoreListing{.location = location("")});
      pugi::xml_document document;
      TRY(const pugi::xml_node result, parse_xml_root(document, response, "ListBucketResult"));
      for (const pugi::xml_node object : result.children("Contents")) {
        const std::string_view name = strip_bucket_prefix(bucket_, object.child_value("Key"));
        TRY(const std::uint64_t bytes, parse_uint(object.child_value("Size"), "Size"));
        if (!name.empty()) files.push_back({.name = std::string(name), .size_bytes = bytes});
      }
      next = result.child("IsTruncated").text().as_bool() ? result.child_value("NextContinuationToken") : "";
    } while (!next.empty());
    return files;
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    const std::string checksum = md5(text);
    TRY(const HttpResponse response, send_body({.method = "PUT", .key = object_key(name), .body = text}, checksum));
    if (!response.is_success()) return response_error(response, location(name));
    if (!has_etag_mismatch(response, to_hex(checksum))) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.location = location(name)});
  }

  Result<> remove_stale_uploads() override {
    TRY(const HttpResponse response, send({.query = {{"uploads", ""}, {"prefix", bucket_.key_prefix}}}));
    // Amazon cannot limit the permission for this list to a prefix, so the users of a shared bucket often lack it.
    if (response.status == 403) return {};
    // rclone responds with NoSuchUpload until the bucket has had one.
    if (response.status == 501 || (response.status == 404 && response.body.contains("NoSuchUpload"))) return {};
    if (!response.is_success()) return response_error(response, errors::StoreUploadListing{.location = location("")});
    pugi::xml_document document;
    TRY(const pugi::xml_node result, parse_xml_root(document, response, "ListMultipartUploadsResult"));
    for (const pugi::xml_node upload : result.children("Upload")) {
      const std::string key = upload.child_value("Key");
      const std::string_view name = strip_bucket_prefix(bucket_, key);
      const auto started = upload_start_time(upload.child_value("Initiated"), name);
      if (name.empty() || !started || *started + kAbandonedUploadAge > clock_.wall_time()) continue;
      const Result<> aborted = abort(key, upload.child_value("UploadId"));
      if (!aborted && aborted.error().code != Code::permission_denied) return aborted;
    }
    return {};
  }

 private:
  Result<S3SigningKey> current_key() {
    if (!cloud_credentials_) return options_.signing_key;
    TRY(const TemporaryCredentials credentials, cloud_credentials_->get_credentials());
    return S3SigningKey{.access_key_id = credentials.access_key_id,
                        .secret_access_key = credentials.secret_access_key,
                        .session_token = credentials.token,
                        .region = options_.signing_key.region};
  }

  Result<HttpRequest> make_authorized_request(const Operation& operation) override {
    TRY(const S3SigningKey key, current_key());
    const Timestamp now = clock_.wall_time();
    SignableRequest to_sign{.method = operation.method,
                            .path = options_.use_virtual_host ? "/" : fmt::format("/{}/", percent_encode(bucket_.name)),
                            .query = operation.query,
                            .headers = operation.headers,
                            .payload_sha256 = sha256_hex(operation.body)};
    if (operation.key.empty() && !options_.use_virtual_host) to_sign.path.pop_back();
    to_sign.path += percent_encode(operation.key, true);
    to_sign.headers.insert(
        to_sign.headers.end(),
        {{"host", authority_}, {"x-amz-content-sha256", to_sign.payload_sha256}, {"x-amz-date", format_amz_date(now)}});
    if (!key.session_token.empty()) to_sign.headers.emplace_back("x-amz-security-token", key.session_token);
    const std::string query = encode_canonical_query(operation.query);
    HttpRequest request{.method = operation.method,
                        .url = fmt::format("{}://{}{}{}{}", options_.endpoint.scheme, authority_, to_sign.path,
                                           query.empty() ? "" : "?", query),
                        .headers = to_sign.headers,
                        .body = operation.body};
    request.headers.emplace_back("authorization", build_s3_authorization_header(key, to_sign, now));
    return request;
  }

  // Sends the body's MD5, which the store verifies and returns.
  Result<HttpResponse> send_body(Operation operation, const std::string& checksum) {
    const std::string hex = to_hex(checksum);
    operation.headers.emplace_back("content-md5", to_base64(checksum));
    return send(operation, [&](const HttpResponse& response) {
      return has_etag_mismatch(response, hex) || is_transmission_error(response);
    });
  }

  Result<> put_multipart(const std::string& name, const Path& from, std::uint64_t bytes,
                         const ProgressCallback& on_progress) override {
    const std::string key = object_key(name);
    TRY(const HttpResponse started, send({.method = "POST", .key = key, .query = {{"uploads", ""}}}));
    if (!started.is_success()) return response_error(started, location(name));
    pugi::xml_document document;
    document.load_buffer(started.body.data(), started.body.size());
    // Stores differ in the name of the root element.
    const std::string upload = document.document_element().child_value("UploadId");
    if (upload.empty()) return not_s3_error();
    auto done = put_parts(name, upload, from, bytes, on_progress);
    if (!done) {
      // Uploaded parts cost money until they are deleted. If that fails, remove_stale_uploads() deletes them later.
      if (const auto aborted = abort(key, upload); !aborted)
        return fail(std::move(done).error().with_advice(errors::StorePartsRemain{.cause = aborted.error()}));
    }
    return done;
  }

  Result<> put_parts(const std::string& name, const std::string& upload, const Path& from, std::uint64_t bytes,
                     const ProgressCallback& on_progress) {
    std::string parts, checksums;
    std::uint64_t count = 0;
    TRYV(for_each_file_part(
        from, compute_part_size(bytes, kMaxParts), [&](std::uint64_t offset, std::string_view part) -> Result<> {
          const std::string checksum = md5(part);
          TRY(const HttpResponse response,
              send_body({.method = "PUT",
                         .key = object_key(name),
                         .query = {{"partNumber", std::to_string(++count)}, {"uploadId", upload}},
                         .body = part},
                        checksum));
          if (!response.is_success()) return response_error(response, location(name));
          if (has_etag_mismatch(response, to_hex(checksum)))
            return fail(errors::UploadChecksumStaysWrong{.location = location(name)});
          checksums += checksum;
          parts +=
              fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", count, response.header("etag"));
          if (on_progress) on_progress(offset + part.size(), bytes);
          return {};
        }));
    const std::string list = fmt::format(
        "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">{}</CompleteMultipartUpload>",
        parts);
    TRY(const HttpResponse completed,
        send({.method = "POST", .key = object_key(name), .query = {{"uploadId", upload}}, .body = list},
             has_error_body));
    // If the response to the first attempt was lost, the upload no longer exists.
    if (!completed.is_success() && completed.status != 404) return response_error(completed, location(name));
    if (has_error_body(completed)) return response_error(completed, location(name));
    return verify_upload(name, from, bytes, fmt::format("{}-{}", md5_hex(checksums), count));
  }

  // Amazon reports the checksum of the parts' checksums, rclone that of the whole content.
  Result<> verify_upload(const std::string& name, const Path& from, std::uint64_t bytes,
                         std::string_view multipart_etag) {
    TRY(const HttpResponse response, send({.method = "HEAD", .key = object_key(name)}));
    if (!response.is_success()) return response_error(response, location(name));
    bool differs = has_etag_mismatch(response, multipart_etag);
    if (differs) {
      TRY(const std::string file_md5, compute_file_md5(from));
      differs = has_etag_mismatch(response, file_md5);
    }
    if (response.header("content-length") == std::to_string(bytes) && !differs) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.location = location(name)});
  }

  Result<> abort(const std::string& key, const std::string& upload) {
    TRY(const HttpResponse response, send({.method = "DELETE", .key = key, .query = {{"uploadId", upload}}}));
    if (!response.is_success() && response.status != 404)
      return response_error(response, errors::StoreUploadRemoval{.location = location("")});
    return {};
  }

  Result<pugi::xml_node> parse_xml_root(pugi::xml_document& document, const HttpResponse& response,
                                        const char* name) const {
    if (document.load_buffer(response.body.data(), response.body.size())) {
      if (const pugi::xml_node root = document.child(name)) return root;
    }
    return not_s3_error();
  }
  std::unexpected<Error> not_s3_error() const { return fail(errors::StoreNotS3{.url = options_.endpoint.url()}); }

  std::unexpected<Error> response_error(const HttpResponse& response, const MessageArg& subject) const override {
    auto error = http_response_error(response, subject);
    const std::string_view region = response.header("x-amz-bucket-region");
    if (region.empty() || region == options_.signing_key.region) return error;
    return fail(std::move(error).error().with_advice(errors::StoreInOtherRegion{.region = region}));
  }

  const S3Options options_;
  std::string authority_;
};

}  // namespace

std::shared_ptr<Storage> make_s3_storage(const StoreOptions& store, S3Options options, const Clock& clock) {
  return std::make_shared<S3Storage>(store, std::move(options), clock);
}

}  // namespace cc::backup
