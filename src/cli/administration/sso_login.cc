#include "cli/administration/sso_login.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <spawn.h>

#include "base/async/task.h"
#include "base/crypto/crypto.h"
#include "base/system/exec_arguments.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "net/http/server.h"
#include "server/identity/login_code.h"

namespace cc::cli {
namespace {

constexpr std::chrono::minutes kBrowserLoginTimeout{10};

// Empty if this machine has no browser to show.
std::string browser_program() {
  if (std::string browser = getenv_or_empty("BROWSER"); !browser.empty()) return browser;
  return getenv_or_empty("DISPLAY").empty() && getenv_or_empty("WAYLAND_DISPLAY").empty() ? "" : "xdg-open";
}

// Does not wait: the browser may run on after this process. If it fails, the user has the printed link.
void start_browser(const std::string& link) {
  std::vector<std::string> args{browser_program(), link};
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_addopen(&files, stream, "/dev/null", O_RDWR, 0);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  pid_t child = 0;
  ::posix_spawnp(&child, args.front().c_str(), &files, &attributes, make_argv(args).data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
}

// Any program on this machine can send the word, so it is not shown.
std::string format_sso_failure(std::string_view error_code) {
  if (error_code == "second_factor")
    return tr("the server requires a second factor; log out at the provider, and log in again with one");
  return tr("single sign-on failed; an administrator can find the reason in the audit log");
}

Task<http::Response> handle_sso_callback(const http::Request& request, std::optional<Result<std::string>>& received) {
  const std::optional<std::string> code = request.query_param("code"), error_code = request.query_param("error");
  if (!code && !error_code) co_return http::Response(404);
  const std::string text =
      code ? tr("Close this tab, and return to the terminal.") : format_sso_failure(error_code.value_or(""));
  if (!received && code) received.emplace(*code);
  if (!received) received.emplace(fail(Code::unauthenticated, text));
  co_return http::Response::text(200, text + "\n");
}

Result<std::string> receive_code_from_browser(const std::string& link) {
  std::optional<Result<std::string>> received;
  const SystemClock clock;
  http::ResourceUsage usage;
  http::Router router;
  router.add(http::Method::get, std::string(identity::kLoginCodePath),
             [&received](http::Request& request) { return handle_sso_callback(request, received); });
  asio::io_context io(1);
  http::Server::Options options;
  options.host = "127.0.0.1";
  options.port = 0;
  TRY(const std::unique_ptr<http::Server> server, http::Server::listen(io, std::move(options), router, usage, clock));
  server->start();
  const std::string login_url = fmt::format("{}&port={}", link, server->port());
  fmt::print(stderr, "{}",
             tr("Log in with the browser that opens:\n  {}\nIf your browser is on another machine, use "
                "--device-code.\n",
                login_url));
  start_browser(login_url);
  for (const SteadyTime deadline = clock.now() + kBrowserLoginTimeout; !received && clock.now() < deadline;)
    io.run_one_for(std::chrono::seconds(1));
  TaskGroup stopping(io.get_executor());
  stopping.spawn("stop", server->stop(clock.now() + std::chrono::seconds(1)));
  while (stopping.size() != 0)
    io.run_one();
  if (received) return *std::move(received);
  return fail(Code::timeout, tr("the login was not completed in the browser; try again, or use --device-code"));
}

Result<std::string> prompt_for_code(const std::string& link) {
  fmt::print(stderr, "{}",
             tr("Open this link in a browser on any device, and log in:\n  {}\nPaste the code that it shows: ", link));
  std::array<char, 4096> line{};
  if (std::fgets(line.data(), static_cast<int>(line.size()), stdin) == nullptr)
    return usage_error(tr("no code was entered; to log in with a password, specify --username"));
  return std::string(trim(line.data()));
}

// Another server could send the browser here with a challenge of its own, and redeem the code itself. So a code goes
// only to the server at which the browser has logged in.
Result<> require_same_server(const std::string& server, const std::string& sso_url) {
  if (normalize_server_url(sso_url).value_or("") == server) return {};
  return fail(Code::invalid_argument,
              tr("single sign-on is at {0}, not at {1}; if you trust that address: config-center login "
                 "--server {0}",
                 escape_unprintable(sso_url, 200), server));
}

}  // namespace

Result<http::ClientRequest> run_sso_flow(Session& session, const contract::SsoProvider& provider,
                                         bool use_device_code) {
  TRY(const std::string server, session.current_server_url());
  if (!provider.url.empty()) TRYV(require_same_server(server, provider.url));
  const std::string verifier = to_base64url(random_bytes(32));
  const std::string link =
      fmt::format("{}/v1/sso/login?challenge={}", server, identity::compute_pkce_challenge(verifier));
  TRY(const std::string code,
      use_device_code || browser_program().empty() ? prompt_for_code(link) : receive_code_from_browser(link));
  const auto claimed = identity::parse_login_code(code);
  if (!claimed) return fail(Code::invalid_argument, tr("invalid code; log in again and copy the entire code"));
  TRYV(require_same_server(server, claimed->server_url));
  return http::ClientRequest{
      .method = "POST",
      .target = "/v1/sso/token",
      .headers = {{"Content-Type", "application/json"}},
      .body = boost::json::serialize(boost::json::object{{"code", code}, {"verifier", verifier}})};
}

}  // namespace cc::cli
