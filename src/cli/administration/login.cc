#include "contract/identity/login.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/administration/password_option.h"
#include "cli/administration/sso_login.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct LoginOptions {
  std::string username;
  PasswordOption password;
  bool device_code = false;
};

TlsFiles with_absolute_paths(TlsFiles files) {
  for (std::string* file : {&files.ca, &files.certificate, &files.key})
    if (!file->empty()) *file = std::filesystem::absolute(*file).string();
  return files;
}

Result<http::ClientRequest> login_with_password(const std::string& url, LoginOptions options) {
  if (options.username.empty()) {
    auto answer = ask(translated("Username for {}: ", url), false);
    if (!answer || answer->empty()) return wrong_usage(translated("specify your username with --username"));
    options.username = *std::move(answer);
  }
  TRY(const std::string password,
      password_of(options.password, translated("Password for {} at {}: ", options.username, url), false));
  return client::request_of(contract::kLogIn, {options.username, password});
}

// With single sign-on if the server has it, unless an option is about a password.
Result<http::ClientRequest> request_of_login(Session& session, const std::string& url, const LoginOptions& options) {
  if (!options.username.empty() || options.password.from_input || !options.password.file.empty())
    return login_with_password(url, options);
  TRY(const http::ClientResponse answer, session.send_as("", client::request_of(contract::kGetSession, {})));
  TRY(const auto offered, client::response_of(contract::kGetSession, answer));
  if (offered.sso) return sign_on_in_browser(session, *offered.sso, options.device_code);
  if (options.device_code)
    return wrong_usage(translated("{} does not have single sign-on enabled; log in with --username", url));
  return login_with_password(url, options);
}

Result<> login(Session& session, const LoginOptions& options) {
  TRY(const std::string url, session.server());
  TRY(const TlsFiles files, session.tls_files());
  // First of all, because asking for a password is useless if the token cannot be saved.
  TRYV(session.credentials().load());
  TRY(const http::ClientRequest request, request_of_login(session, url, options));
  // Without the saved token, which may have expired.
  TRY(const http::ClientResponse answer, session.send_as("", request));
  if (answer.status >= 400) return fail(http::error_of(answer));
  const auto issued = client::response_of(contract::kLogIn, answer);
  if (!issued || issued->token.empty() || issued->expires == Wall{}) {
    return fail(Code::corruption,
                translated("the response from {} contains no token; is it a config-center server?", url));
  }
  const std::string expires = format_time(issued->expires);
  TRY(const std::string answered, session.server());
  TRY(CredentialsContent kept, session.credentials().load());
  const std::string username = printable(issued->user);
  kept.current = answered;
  kept.servers[answered] = {
      .username = username, .token = issued->token, .expires_at = expires, .tls = with_absolute_paths(files)};
  TRYV(session.credentials().save(kept));
  session.warn_of_overridden_login();
  return session.print({{"server", answered}, {"username", username}, {"expires_at", expires}}, [&] {
    return translated("logged in to {} as {} until {}\n", answered, username, time_text(expires));
  });
}

}  // namespace

void add_login(CLI::App& root, Session& session) {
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
  command->footer(examples({
      "config-center login --server https://config.example",
      "config-center login --server https://config.example --device-code",
      "config-center login --username admin",
      "config-center --server https://config.example login --username lilei --ca-file ca.pem",
      "config-center login --username admin --password-file config-center-data/admin-password",
      "printf %s \"$PASSWORD\" | config-center login --username ci --password-stdin",
  }));
  on_run(*command, session, [&session, options] { return login(session, *options); });
}

}  // namespace cc::cli
