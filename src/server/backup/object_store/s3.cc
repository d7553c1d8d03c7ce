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
constexpr std::chrono::hours kAbandoned{24};
constexpr std::size_t kMd5Hex = 32;

using Query = std::vector<std::pair<std::string, std::string>>;

struct S3Call {
  std::string method = "GET";
  std::string key = {};  // key of an object; empty for the bucket itself
  Query query = {};
  Headers headers = {};
  std::string_view body = {};
};

// The ETag if it is an MD5. It is none if the store encrypts objects with its own key.
std::string_view reported_md5(const HttpResponse& answer) {
  std::string_view tag = answer.header("etag");
  if (tag.starts_with('"') && tag.ends_with('"') && tag.size() >= 2) tag = tag.substr(1, tag.size() - 2);
  const bool sealed = answer.header("x-amz-server-side-encryption").starts_with("aws:") ||
                      !answer.header("x-amz-server-side-encryption-customer-algorithm").empty();
  const std::string_view sum = tag.substr(0, tag.find('-'));
  const bool is_md5 = sum.size() == kMd5Hex && sum.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return sealed || !is_md5 ? std::string_view() : tag;
}

bool has_other_sum(const HttpResponse& answer, std::string_view expected) {
  const std::string_view reported = reported_md5(answer);
  return answer.good() && !reported.empty() && reported != expected;
}

Result<std::string> md5_of_file(const Path& file) {
  Md5 sum;
  TRYV(in_parts(file, kPartSize, [&](std::uint64_t, std::string_view part) -> Result<> {
    sum.add(part);
    return {};
  }));
  return to_hex(sum.finish());
}

// Completing an upload may take long, so the response begins with status 200 before the result is known.
bool failed_in_body(const HttpResponse& answer) {
  return answer.good() && answer.body.contains("<Error>");
}

bool arrived_otherwise(const HttpResponse& answer) {
  return answer.status == 400 &&
         (answer.body.contains("BadDigest") || answer.body.contains("XAmzContentSHA256Mismatch") ||
          answer.body.contains("RequestTimeout"));
}

// SeaweedFS lists uploads without a time. The name of a backup begins with the time of its creation:
// "20261128T031500Z-r1042.ccbackup". Nothing if neither is known.
std::optional<Wall> start_of_upload(std::string_view initiated, std::string_view name) {
  if (const auto listed = parse_time(initiated)) return *listed;
  constexpr std::size_t kTimeInName = 16;
  if (name.size() < kTimeInName) return std::nullopt;
  const auto named = parse_time(fmt::format("{}-{}-{}:{}:{}", name.substr(0, 4), name.substr(4, 2), name.substr(6, 5),
                                            name.substr(11, 2), name.substr(13, 3)));
  return named ? std::optional(*named) : std::nullopt;
}

class S3 final : public Storage {
 public:
  S3(S3Options options, const Clock& clock) : options_(std::move(options)), web_(options_.web), clock_(clock) {
    if (options_.pod) pod_.emplace(*options_.pod, options_.web, clock);
    authority_ =
        options_.virtual_host ? options_.bucket.name + "." + options_.endpoint.authority : options_.endpoint.authority;
  }

  std::string where(const std::string& name) const override {
    return fmt::format("{}://{}/{}{}", options_.scheme, options_.bucket.name, options_.bucket.prefix, name);
  }

  Result<std::vector<StoredFile>> list() override {
    std::vector<StoredFile> all;
    std::string next;
    do {
      Query query{{"list-type", "2"}, {"prefix", options_.bucket.prefix}, {"delimiter", "/"}};
      if (!next.empty()) query.emplace_back("continuation-token", next);
      TRY(const HttpResponse answer, send({.query = std::move(query)}));
      if (!answer.good()) return failed(answer, errors::StoreListing{.place = where("")});
      pugi::xml_document document;
      TRY(const pugi::xml_node result, root_of(document, answer, "ListBucketResult"));
      for (const pugi::xml_node object : result.children("Contents")) {
        const std::string_view name = name_below(options_.bucket, object.child_value("Key"));
        TRY(const std::uint64_t bytes, parse_uint(object.child_value("Size"), "Size"));
        if (!name.empty()) all.push_back({.name = std::string(name), .bytes = bytes});
      }
      next = result.child("IsTruncated").text().as_bool() ? result.child_value("NextContinuationToken") : "";
    } while (!next.empty());
    return all;
  }

  Result<std::string> get(const std::string& name, std::uint64_t offset, std::size_t size) override {
    const auto make = [&](std::string range) {
      return signed_request({.key = key_of(name), .headers = {{"range", std::move(range)}}});
    };
    TRY(HttpResponse answer, web_.get(make, offset, size));
    if (answer.status == 416) return std::string();
    if (!answer.good()) return failed(answer, where(name));
    return std::move(answer.body);
  }

  Result<> put(const std::string& name, const Path& from, const Progress& progress) override {
    return put_small_or(*this, name, from, progress,
                        [&](std::uint64_t bytes) { return put_in_parts(name, from, bytes, progress); });
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    const std::string sum = md5(text);
    TRY(const HttpResponse answer, send_body({.method = "PUT", .key = key_of(name), .body = text}, sum));
    if (!answer.good()) return failed(answer, where(name));
    if (!has_other_sum(answer, to_hex(sum))) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.place = where(name)});
  }

  Result<> remove(const std::string& name) override {
    TRY(const HttpResponse answer, send({.method = "DELETE", .key = key_of(name)}));
    if (!answer.good() && answer.status != 404) return failed(answer, errors::StoreRemoval{.place = where(name)});
    return {};
  }

  Result<> tidy() override {
    TRY(const HttpResponse answer, send({.query = {{"uploads", ""}, {"prefix", options_.bucket.prefix}}}));
    // rclone responds with NoSuchUpload until the bucket has had one.
    if (answer.status == 501 || (answer.status == 404 && answer.body.contains("NoSuchUpload"))) return {};
    if (!answer.good()) return failed(answer, errors::StoreUploadListing{.place = where("")});
    pugi::xml_document document;
    TRY(const pugi::xml_node result, root_of(document, answer, "ListMultipartUploadsResult"));
    for (const pugi::xml_node upload : result.children("Upload")) {
      const std::string key = upload.child_value("Key");
      const std::string_view name = name_below(options_.bucket, key);
      const auto begun = start_of_upload(upload.child_value("Initiated"), name);
      if (name.empty() || !begun || *begun + kAbandoned > clock_.wall()) continue;
      TRYV(abort(key, upload.child_value("UploadId")));
    }
    return {};
  }

 private:
  std::string key_of(const std::string& name) const { return options_.bucket.prefix + name; }

  Result<SigningKey> current_key() {
    if (!pod_) return options_.key;
    TRY(const TemporaryCredentials given, pod_->get());
    return SigningKey{.id = given.id, .secret = given.secret, .token = given.token, .region = options_.key.region};
  }

  Result<HttpRequest> signed_request(const S3Call& call) {
    TRY(const SigningKey key, current_key());
    const Wall now = clock_.wall();
    ToSign to_sign{.method = call.method,
                   .path = options_.virtual_host ? "/" : fmt::format("/{}/", percent_encode(options_.bucket.name)),
                   .query = call.query,
                   .headers = call.headers,
                   .payload_sha256 = sha256_hex(call.body)};
    if (call.key.empty() && !options_.virtual_host) to_sign.path.pop_back();
    to_sign.path += percent_encode(call.key, true);
    to_sign.headers.insert(
        to_sign.headers.end(),
        {{"host", authority_}, {"x-amz-content-sha256", to_sign.payload_sha256}, {"x-amz-date", amazon_time(now)}});
    if (!key.token.empty()) to_sign.headers.emplace_back("x-amz-security-token", key.token);
    const std::string query = query_text(call.query);
    HttpRequest request{.method = call.method,
                        .url = fmt::format("{}://{}{}{}{}", options_.endpoint.scheme, authority_, to_sign.path,
                                           query.empty() ? "" : "?", query),
                        .headers = to_sign.headers,
                        .body = call.body};
    request.headers.emplace_back("authorization", authorization(key, to_sign, now));
    return request;
  }

  Result<HttpResponse> send(const S3Call& call, const HttpClient::Again& again = {}) {
    return web_.send([&] { return signed_request(call); }, again);
  }
  // Sends the MD5 of the body. The store refuses a body with another MD5, and returns it.
  Result<HttpResponse> send_body(S3Call call, const std::string& sum) {
    const std::string hex = to_hex(sum);
    call.headers.emplace_back("content-md5", to_base64(sum));
    return send(call,
                [&](const HttpResponse& answer) { return has_other_sum(answer, hex) || arrived_otherwise(answer); });
  }

  Result<> put_in_parts(const std::string& name, const Path& from, std::uint64_t bytes, const Progress& progress) {
    const std::string key = key_of(name);
    TRY(const HttpResponse begun, send({.method = "POST", .key = key, .query = {{"uploads", ""}}}));
    if (!begun.good()) return failed(begun, where(name));
    pugi::xml_document document;
    document.load_buffer(begun.body.data(), begun.body.size());
    // Stores differ in the name of the root element.
    const std::string upload = document.document_element().child_value("UploadId");
    if (upload.empty()) return not_s3();
    auto done = put_parts(name, upload, from, bytes, progress);
    if (!done) {
      // Uploaded parts cost money until they are deleted. If that fails, tidy() deletes them later.
      if (const auto aborted = abort(key, upload); !aborted)
        return fail(std::move(done).error().with_advice(errors::StorePartsRemain{.cause = aborted.error()}));
    }
    return done;
  }

  Result<> put_parts(const std::string& name, const std::string& upload, const Path& from, std::uint64_t bytes,
                     const Progress& progress) {
    std::string parts, sums;
    std::uint64_t count = 0;
    TRYV(in_parts(from, part_size(bytes, kMaxParts), [&](std::uint64_t offset, std::string_view part) -> Result<> {
      const std::string sum = md5(part);
      TRY(const HttpResponse answer,
          send_body({.method = "PUT",
                     .key = key_of(name),
                     .query = {{"partNumber", std::to_string(++count)}, {"uploadId", upload}},
                     .body = part},
                    sum));
      if (!answer.good()) return failed(answer, where(name));
      if (has_other_sum(answer, to_hex(sum))) return fail(errors::UploadChecksumStaysWrong{.place = where(name)});
      sums += sum;
      parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", count, answer.header("etag"));
      if (progress) progress(offset + part.size(), bytes);
      return {};
    }));
    const std::string list = fmt::format(
        "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">{}</CompleteMultipartUpload>",
        parts);
    TRY(const HttpResponse completed,
        send({.method = "POST", .key = key_of(name), .query = {{"uploadId", upload}}, .body = list}, failed_in_body));
    // If the response to the first attempt was lost, the upload no longer exists.
    if (!completed.good() && completed.status != 404) return failed(completed, where(name));
    if (failed_in_body(completed)) return failed(completed, where(name));
    return must_be_there(name, from, bytes, fmt::format("{}-{}", md5_hex(sums), count));
  }

  // Amazon reports the checksum of the parts' checksums, rclone that of the whole content.
  Result<> must_be_there(const std::string& name, const Path& from, std::uint64_t bytes, std::string_view of_parts) {
    TRY(const HttpResponse answer, send({.method = "HEAD", .key = key_of(name)}));
    if (!answer.good()) return failed(answer, where(name));
    bool differs = has_other_sum(answer, of_parts);
    if (differs) {
      TRY(const std::string of_whole, md5_of_file(from));
      differs = has_other_sum(answer, of_whole);
    }
    if (answer.header("content-length") == std::to_string(bytes) && !differs) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.place = where(name)});
  }

  Result<> abort(const std::string& key, const std::string& upload) {
    TRY(const HttpResponse answer, send({.method = "DELETE", .key = key, .query = {{"uploadId", upload}}}));
    if (!answer.good() && answer.status != 404) return failed(answer, errors::StoreUploadRemoval{.place = where("")});
    return {};
  }

  Result<pugi::xml_node> root_of(pugi::xml_document& document, const HttpResponse& answer, const char* name) const {
    if (document.load_buffer(answer.body.data(), answer.body.size())) {
      if (const pugi::xml_node root = document.child(name)) return root;
    }
    return not_s3();
  }
  std::unexpected<Error> not_s3() const { return fail(errors::StoreNotS3{.url = options_.endpoint.url()}); }

  std::unexpected<Error> failed(const HttpResponse& answer, const ErrorValue& what) const {
    auto error = refused(answer, what);
    const std::string_view region = answer.header("x-amz-bucket-region");
    if (region.empty() || region == options_.key.region) return error;
    return fail(std::move(error).error().with_advice(errors::StoreInOtherRegion{.region = region}));
  }

  const S3Options options_;
  HttpClient web_;
  const Clock& clock_;
  std::optional<PodCredentials> pod_;
  std::string authority_;
};

}  // namespace

std::shared_ptr<Storage> s3(S3Options options, const Clock& clock) {
  return std::make_shared<S3>(std::move(options), clock);
}

}  // namespace cc::backup
