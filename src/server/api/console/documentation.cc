#include "server/api/console/documentation.h"

#include <string>
#include <string_view>
#include <utility>

#include "server/api/console/file_response.h"

namespace cc::api::console {
namespace {

constexpr std::string_view kDocumentationRoot = "/docs/", kIndexPage = "/index.html";

// Allows scripts from files of the site only. The search creates a <style> element, and the pages contain no content
// written by users.
constexpr std::string_view kDocumentationPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self'; "
    "connect-src 'self'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'";

CachePolicy documentation_cache_policy(std::string_view path) {
  const bool hashed = path.contains("assets/javascripts/") || path.contains("assets/stylesheets/");
  return hashed ? CachePolicy::immutable : CachePolicy::revalidate;
}

// Links in a page are relative, so the address of a directory needs its slash: "/docs/zh" leads to "/docs/zh/".
void add_directory_routes(http::Router& router, const std::string& directory, const http::Handler& index_handler) {
  router.add(http::Method::get, directory + "/", index_handler);
  router.add(http::Method::get, directory,
             [relative = directory.substr(directory.rfind('/') + 1) + "/"](http::Request&) {
               return make_ready_task(
                   http::Response(302).add_header("Location", relative).add_header("Cache-Control", "no-store"));
             });
}

Task<http::Response> handle_missing_documentation(http::Request&) {
  return make_ready_task(http::Response::text(404,
                                              "This build of config-center has no documentation: it was built with "
                                              "CC_CONSOLE=OFF. The pages are in the directory docs of its sources.\n"));
}

}  // namespace

void add_documentation_routes(http::Router& router, std::span<const EmbeddedFile> files) {
  using http::Method;
  if (files.empty()) {
    for (const char* path : {"/docs", "/docs/"})
      router.add(Method::get, path, handle_missing_documentation);
    return;
  }
  for (const EmbeddedFile& file : files) {
    const http::Handler handler = [&file](const http::Request& request) {
      http::Response response = file_response(request, file, documentation_cache_policy(file.path));
      // Scripts need the header for the worker of the search.
      response.add_header("Content-Security-Policy", kDocumentationPolicy);
      return make_ready_task(std::move(response));
    };
    std::string path = std::string(kDocumentationRoot).append(file.path);
    if (path.ends_with(kIndexPage))
      add_directory_routes(router, path.substr(0, path.size() - kIndexPage.size()), handler);
    router.add(Method::get, std::move(path), handler);
  }
}

}  // namespace cc::api::console
