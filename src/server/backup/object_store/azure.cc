#include "server/backup/object_store/azure.h"

#include <map>
#include <optional>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/azure_signature.h"
#include "server/backup/object_store/multipart.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

constexpr const char* kVersion = "2021-06-08";
constexpr std::uint64_t kMaxBlocks = 50'000;

using Query = std::vector<std::pair<std::string, std::string>>;

struct AzureCall {
  std::string method = "GET";
  std::string blob = {};  // empty for the container itself
  Query query = {};
  Headers headers = {};
  std::string_view body = {};
};

bool has_other_md5(const HttpResponse& answer, std::string_view expected) {
  const std::string_view reported = answer.header("content-md5");
  return answer.good() && !reported.empty() && reported != expected;
}

class Azure final : public Storage {
 public:
  Azure(AzureOptions options, const Clock& clock) : options_(std::move(options)), web_(options_.web), clock_(clock) {
    if (options_.pod) pod_.emplace(*options_.pod, options_.web, clock);
  }

  std::string where(const std::string& name) const override {
    return fmt::format("azure://{}/{}/{}{}", options_.account.name, options_.container.name, options_.container.prefix,
                       name);
  }

  Result<std::vector<StoredFile>> list() override {
    std::vector<StoredFile> all;
    std::string next;
    do {
      Query query{
          {"restype", "container"}, {"comp", "list"}, {"prefix", options_.container.prefix}, {"delimiter", "/"}};
      if (!next.empty()) query.emplace_back("marker", next);
      TRY(const HttpResponse answer, send({.query = std::move(query)}));
      if (!answer.good()) return refused(answer, errors::StoreListing{.place = where("")});
      pugi::xml_document document;
      const bool read = document.load_buffer(answer.body.data(), answer.body.size());
      const pugi::xml_node result = document.child("EnumerationResults");
      if (!read || !result) return fail(errors::StoreNotAzure{.url = options_.account.endpoint.url()});
      for (const pugi::xml_node blob : result.child("Blobs").children("Blob")) {
        const std::string_view name = name_below(options_.container, blob.child_value("Name"));
        TRY(const std::uint64_t bytes,
            parse_uint(blob.child("Properties").child_value("Content-Length"), "Content-Length"));
        if (!name.empty()) all.push_back({.name = std::string(name), .bytes = bytes});
      }
      next = result.child_value("NextMarker");
    } while (!next.empty());
    return all;
  }

  Result<std::string> get(const std::string& name, std::uint64_t offset, std::size_t size) override {
    const auto make = [&](std::string range) {
      return authorized({.blob = key_of(name), .headers = {{"x-ms-range", std::move(range)}}});
    };
    TRY(HttpResponse answer, web_.get(make, offset, size));
    if (answer.status == 416) return std::string();
    if (!answer.good()) return refused(answer, where(name));
    return std::move(answer.body);
  }

  Result<> put(const std::string& name, const Path& from, const Progress& progress) override {
    return put_small_or(*this, name, from, progress,
                        [&](std::uint64_t bytes) { return put_in_blocks(name, from, bytes, progress); });
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    return put_body(name, {.method = "PUT",
                           .blob = key_of(name),
                           .headers = {{"x-ms-blob-type", "BlockBlob"}, {"content-type", "application/octet-stream"}},
                           .body = text});
  }

  Result<> remove(const std::string& name) override {
    TRY(const HttpResponse answer, send({.method = "DELETE", .blob = key_of(name)}));
    if (!answer.good() && answer.status != 404) return refused(answer, errors::StoreRemoval{.place = where(name)});
    return {};
  }

  Result<> tidy() override { return {}; }  // the store deletes unfinished uploads itself

 private:
  std::string key_of(const std::string& name) const { return options_.container.prefix + name; }

  Result<HttpRequest> authorized(const AzureCall& call) {
    const AzureAccount& account = options_.account;
    AzureRequest request{
        .method = call.method,
        .path = fmt::format("{}/{}{}{}", account.endpoint.path, percent_encode(options_.container.name),
                            call.blob.empty() ? "" : "/", percent_encode(call.blob, true)),
        .query = call.query,
        .headers = call.headers,
        .body_bytes = call.body.size()};
    const auto now = std::chrono::floor<std::chrono::seconds>(clock_.wall());
    request.headers.emplace_back("x-ms-date", fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", now));
    request.headers.emplace_back("x-ms-version", kVersion);
    std::string query = query_text(call.query);
    if (pod_) {
      TRY(const TemporaryCredentials given, pod_->get());
      request.headers.emplace_back("authorization", "Bearer " + given.token);
    } else if (account.key.empty()) {
      query += (query.empty() ? "" : "&") + account.sas;
    } else {
      request.headers.emplace_back("authorization", azure_authorization(request, account.name, account.key));
    }
    return HttpRequest{.method = call.method,
                       .url = fmt::format("{}://{}{}{}{}", account.endpoint.scheme, account.endpoint.authority,
                                          request.path, query.empty() ? "" : "?", query),
                       .headers = std::move(request.headers),
                       .body = call.body};
  }

  Result<HttpResponse> send(const AzureCall& call, const HttpClient::Again& again = {}) {
    return web_.send([&] { return authorized(call); }, again);
  }

  // Sends the MD5 of the body. The store refuses a body with another MD5, and returns it.
  Result<> put_body(const std::string& name, AzureCall call) {
    const std::string sum = to_base64(md5(call.body));
    call.headers.emplace_back("content-md5", sum);
    TRY(const HttpResponse answer, send(call, [&](const HttpResponse& each) {
          return has_other_md5(each, sum) || (each.status == 400 && each.body.contains("Md5Mismatch"));
        }));
    if (!answer.good()) return refused(answer, where(name));
    if (!has_other_md5(answer, sum)) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.place = where(name)});
  }

  Result<> put_in_blocks(const std::string& name, const Path& from, std::uint64_t bytes, const Progress& progress) {
    std::string list;
    // Unique for this upload, so that concurrent uploads of the same name do not interfere.
    const std::string id = to_hex(random_bytes(8));
    std::uint64_t count = 0;
    TRYV(in_parts(from, part_size(bytes, kMaxBlocks), [&](std::uint64_t offset, std::string_view part) -> Result<> {
      const std::string block = to_base64(fmt::format("{}-{:08}", id, count++));
      TRYV(put_body(
          name,
          {.method = "PUT", .blob = key_of(name), .query = {{"comp", "block"}, {"blockid", block}}, .body = part}));
      list += fmt::format("<Latest>{}</Latest>", block);
      if (progress) progress(offset + part.size(), bytes);
      return {};
    }));
    const std::string body = fmt::format("<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>{}</BlockList>", list);
    TRYV(put_body(name, {.method = "PUT", .blob = key_of(name), .query = {{"comp", "blocklist"}}, .body = body}));
    TRY(const HttpResponse there, send({.method = "HEAD", .blob = key_of(name)}));
    if (!there.good()) return refused(there, where(name));
    if (there.header("content-length") == std::to_string(bytes)) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.place = where(name)});
  }

  const AzureOptions options_;
  HttpClient web_;
  const Clock& clock_;
  std::optional<PodCredentials> pod_;
};

}  // namespace

std::string account_name_in(const Endpoint& endpoint) {
  return endpoint.path.empty() ? endpoint.authority.substr(0, endpoint.authority.find('.')) : endpoint.path.substr(1);
}

Result<AzureAccount> parse_connection_string(std::string_view text, std::string_view endpoint) {
  std::map<std::string, std::string, std::less<>> given;
  for (const std::string_view each : split(trim(text), ';')) {
    const std::size_t equals = each.find('=');
    if (equals != std::string_view::npos) given.emplace(trim(each.substr(0, equals)), trim(each.substr(equals + 1)));
  }
  AzureAccount out{.name = given["AccountName"], .sas = given["SharedAccessSignature"]};
  if (out.sas.starts_with('?')) out.sas.erase(0, 1);
  if (const auto key = from_base64(given["AccountKey"])) out.key = *key;
  if (out.key.empty() && out.sas.empty()) return fail(errors::AzureCredentialsInvalid{});
  std::string at(endpoint);
  if (at.empty()) at = given["BlobEndpoint"];
  if (at.empty()) {
    const std::string &protocol = given["DefaultEndpointsProtocol"], &suffix = given["EndpointSuffix"];
    at = fmt::format("{}://{}.blob.{}", protocol.empty() ? "https" : protocol, out.name,
                     suffix.empty() ? "core.windows.net" : suffix);
  }
  TRY(out.endpoint, parse_endpoint(at));
  if (out.name.empty()) out.name = account_name_in(out.endpoint);  // for a shared access signature
  return out;
}

std::shared_ptr<Storage> azure(AzureOptions options, const Clock& clock) {
  return std::make_shared<Azure>(std::move(options), clock);
}

}  // namespace cc::backup
