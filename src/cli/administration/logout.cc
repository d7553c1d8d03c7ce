#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

Result<> logout(Session& session) {
  TRY(const std::vector<std::string> servers, session.servers());
  TRY(CredentialsContent kept, session.credentials().load());
  const auto known = std::ranges::find_if(servers, [&](const auto& each) { return kept.servers.contains(each); });
  if (known == servers.end()) return fail(Code::not_found, translated("not logged in to {}", servers.front()));
  const std::string& url = *known;
  const auto found = kept.servers.find(url);

  const auto answer = session.send_as(found->second.token, client::request_of(contract::kLogOut, {}));
  kept.servers.erase(found);
  if (kept.current == url) kept.current.clear();
  TRYV(session.credentials().save(kept));

  // 401: the token had expired, or was already revoked.
  if (answer && (answer->status < 400 || answer->status == 401)) {
    return session.print({{"server", url}, {"logged_out", true}},
                         [&] { return translated("logged out of {}\n", url); });
  }
  Error error = answer ? http::error_of(*answer) : answer.error();
  return fail(std::move(error).with_context(
      translated("deleted the saved token, but could not reach the server, where it is valid until it expires")));
}

}  // namespace

void add_logout(CLI::App& user, Session& session) {
  CLI::App* command = add_command(user, "logout", "Log out: revoke the token and delete the local copy");
  command->footer(examples({"config-center user logout", "config-center --server https://config.example user logout"}));
  on_run(*command, session, [&session] { return logout(session); });
}

}  // namespace cc::cli
