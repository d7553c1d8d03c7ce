#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

Result<> run_logout(Session& session) {
  TRY(const std::vector<std::string> servers, session.server_urls());
  TRYV(reject_mixed_schemes(servers));
  TRY(SavedCredentials saved, session.credential_store().load());
  const auto known =
      std::ranges::find_if(servers, [&](const auto& server) { return saved.by_server.contains(server); });
  if (known == servers.end()) return fail(Code::not_found, tr("not logged in to {}", servers.front()));
  const std::string& url = *known;
  const auto found = saved.by_server.find(url);

  const auto response = session.send_with_token(found->second.token, api_client::make_request(contract::kLogOut, {}));
  saved.by_server.erase(found);
  if (saved.first_current_server() == url) saved.current_servers.clear();
  TRYV(session.credential_store().save(saved));

  // 401: the token had expired, or was already revoked.
  if (response && (response->status < 400 || response->status == 401)) {
    return session.print({{"server", url}, {"logged_out", true}}, tr("logged out of {}\n", url));
  }
  Error error = response ? http::parse_response_error(*response) : response.error();
  return fail(std::move(error).with_context(
      tr("deleted the saved token, but could not reach the server, where it is valid until it expires")));
}

}  // namespace

void add_logout_command(CLI::App& parent, Session& session) {
  CLI::App* command = add_command(parent, "logout", "Log out: revoke the token and delete the local copy");
  command->footer(
      format_examples({"config-center user logout", "config-center --server https://config.example user logout"}));
  set_handler(*command, session, [&session] { return run_logout(session); });
}

}  // namespace cc::cli
