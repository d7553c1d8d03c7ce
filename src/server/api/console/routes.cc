#include "server/api/console/routes.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/replace_all.h"
#include "net/http/message/compression.h"
#include "net/http/proxy/external_url.h"
#include "server/api/authentication.h"
#include "server/api/console/errors.h"
#include "server/api/console/file_response.h"

namespace cc::api::console {
namespace {

constexpr std::string_view kIndex = "index.html", kAssets = "assets/", kNonce = "@NONCE@";

// Libraries of the console create <style> elements, which get the nonce of the page. No content is loaded from other
// servers.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-{}'; img-src 'self' data:; font-src 'self'; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

const EmbeddedFile* find_file(std::span<const EmbeddedFile> files, std::string_view path) {
  const auto found = std::ranges::find(files, path, &EmbeddedFile::path);
  return found == files.end() ? nullptr : &*found;
}

// Files below assets/ have a hash of their content in their name.
CachePolicy asset_cache_policy(const EmbeddedFile& file) {
  return file.path.starts_with(kAssets) ? CachePolicy::immutable : CachePolicy::revalidate;
}

// Each response has a new nonce. Its links are relative, so it works below any path of a proxy: "./ becomes the way up
// to /console/.
http::Response page_response(const http::Request& request, const std::string& index) {
  constexpr std::size_t kRandomBytes = 16;
  const std::string nonce = to_base64url(random_bytes(kRandomBytes));
  std::string to_console = "\"./";
  for (auto depth = std::ranges::count(request.path(), '/'); depth > 2; --depth)
    to_console += "../";
  std::string page = replace_all(replace_all(index, kNonce, nonce), "\"./", to_console);
  http::Response response(200);
  response.add_header("Content-Type", guess_content_type(kIndex))
      .add_header("Cache-Control", "no-store")
      .add_header("Content-Security-Policy", fmt::format(kPolicy, nonce))
      .add_header("Referrer-Policy", "same-origin");
  // Without TLS browsers ignore this header and show an error.
  if (http::is_https_request(request)) response.add_header("Cross-Origin-Opener-Policy", "same-origin");
  response.set_body(std::move(page));
  return response;
}

http::Response asset_not_found_response(const http::Request& request) {
  const Error error = errors::ConsoleFileNotFound{.path = request.path()};
  http::Response response = http::Response::error(error, request.request_id);
  response.add_header("Cache-Control", "no-store");  // during an upgrade another node may have a different version
  return response;
}

Task<http::Response> handle_missing_console(http::Request&) {
  return make_ready_task(http::Response::text(404,
                                              "This build of config-center has no web console: it was built with "
                                              "CC_CONSOLE=OFF.\n/openapi.json describes the API.\n"));
}

}  // namespace

void add_routes(http::Router& router, std::span<const EmbeddedFile> files) {
  using http::Method;
  const EmbeddedFile* index = find_file(files, kIndex);
  if (index == nullptr) {
    for (const char* path : {"/", "/console", "/console/", "/console/{path...}"})
      router.add(Method::get, path, handle_missing_console);
    return;
  }
  for (const char* path : {"/", "/console"}) {
    router.add(Method::get, path, [](http::Request& request) {
      // A relative link needs no knowledge of the proxy, but would leave a path that has no slash at its end.
      const std::string external_path = http::resolve_external_url(request).path;
      const std::string console = external_path.empty() ? "console/" : external_path + "/console/";
      return make_ready_task(
          http::Response(302).add_header("Location", console).add_header("Cache-Control", "no-store"));
    });
  }
  const auto page = [html = std::make_shared<const std::string>(http::decode_gzip(index->gzip_content))](
                        const http::Request& request) { return make_ready_task(page_response(request, *html)); };
  router.add(Method::get, "/console/", page);
  router.add(Method::get, "/console/{path...}", [files, page](http::Request& request) {
    const std::string& path = request.path_params.front();
    const EmbeddedFile* file = path == kIndex ? nullptr : find_file(files, path);
    if (file != nullptr) return make_ready_task(file_response(request, *file, asset_cache_policy(*file)));
    if (path.starts_with(kAssets)) return make_ready_task(asset_not_found_response(request));
    return page(request);
  });
}

}  // namespace cc::api::console
