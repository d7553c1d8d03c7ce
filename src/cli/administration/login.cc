#include "contract/identity/login.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/administration/password_option.h"
#include "cli/administration/sso_login.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

struct LoginOptions {
  std::string username;
  PasswordSource password;
  bool device_code = false;
};

TlsFiles with_absolute_paths(TlsFiles files) {
  for (std::string* file : {&files.ca_file, &files.cert_file, &files.key_file})
    if (!file->empty()) *file = std::filesystem::absolute(*file).string();
  return files;
}

Result<http::ClientRequest> build_password_login_request(const std::string& url, LoginOptions options) {
  if (options.username.empty()) {
    auto input = prompt_line(tr("Username for {}: ", url), false);
    if (!input || input->empty()) return usage_error(tr("specify your username with --username"));
    options.username = *std::move(input);
  }
  TRY(const std::string password,
      read_password(options.password, tr("Password for {} at {}: ", options.username, url), false));
  return api_client::make_request(contract::kLogIn, {options.username, password});
}

// With single sign-on if the server has it, unless an option is about a password.
Result<http::ClientRequest> build_login_request(Session& session, const std::string& url, const LoginOptions& options) {
  if (!options.username.empty() || options.password.is_set()) return build_password_login_request(url, options);
  TRY(const http::ClientResponse response,
      session.send_with_token("", api_client::make_request(contract::kGetSession, {})));
  TRY(const auto session_info, api_client::parse_response(contract::kGetSession, response));
  if (session_info.sso) return run_sso_flow(session, *session_info.sso, options.device_code);
  if (options.device_code)
    return usage_error(tr("{} does not have single sign-on enabled; log in with --username", url));
  return build_password_login_request(url, options);
}

Result<> run_login(Session& session, const LoginOptions& options) {
  TRY(std::vector<std::string> servers, session.server_urls());
  TRYV(reject_mixed_schemes(servers));
  TRY(const std::string url, session.current_server_url());
  TRY(const TlsFiles files, session.tls_files());
  // First of all, because asking for a password is useless if the token cannot be saved.
  TRYV(session.credential_store().load());
  TRY(const http::ClientRequest request, build_login_request(session, url, options));
  // Without the saved token, which may have expired.
  TRY(const http::ClientResponse response, session.send_with_token("", request));
  if (response.status >= 400) return fail(http::parse_response_error(response));
  const auto issued = api_client::parse_response(contract::kLogIn, response);
  if (!issued || issued->token.empty() || issued->expires_at == Timestamp{}) {
    return fail(Code::corruption, tr("the response from {} contains no token; is it a config-center server?", url));
  }
  const std::string expires = format_timestamp(issued->expires_at);
  TRY(const std::string responding_url, session.current_server_url());
  TRY(SavedCredentials saved, session.credential_store().load());
  const std::string username = escape_unprintable(issued->user);
  std::ranges::rotate(servers, std::ranges::find(servers, responding_url));
  saved.current_servers = fmt::format("{}", fmt::join(servers, ","));
  saved.by_server[responding_url] = {
      .username = username, .token = issued->token, .expires_at = expires, .tls = with_absolute_paths(files)};
  TRYV(session.credential_store().save(saved));
  session.warn_if_login_overridden();
  return session.print({{"server", responding_url}, {"username", username}, {"expires_at", expires}},
                       tr("logged in to {} as {} until {}\n", responding_url, username, format_display_time(expires)));
}

}  // namespace

void add_login_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<LoginOptions>();
  CLI::App* command = add_command(root, "login", "Log in to a server, which becomes the default server");
  command
      ->add_option("-u,--username", options->username,
                   "Log in as this user with a password; default: single sign-on in a browser if available, otherwise "
                   "prompt for a username")
      ->type_name("NAME");
  add_password_options(*command, options->password);
  command
      ->add_flag("--device-code", options->device_code,
                 "Use single sign-on from a browser on another device, then paste its code here")
      ->excludes("--username")
      ->excludes("--password-stdin")
      ->excludes("--password-file");
  command->footer(format_examples({
      "config-center login --server https://config.example",
      "config-center login --server https://config.example --device-code",
      "config-center login --username admin",
      "config-center --server https://config.example login --username lilei --ca-file ca.pem",
      "config-center login --username admin --password-file config-center-data/admin-password",
      "printf %s \"$PASSWORD\" | config-center login --username ci --password-stdin",
  }));
  set_handler(*command, session, [&session, options] { return run_login(session, *options); });
}

}  // namespace cc::cli
