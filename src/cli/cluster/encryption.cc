#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string encryption_text(const boost::json::value& status) {
  const auto keys = status.at("keys").to_number<std::uint64_t>();
  if (keys == 0) return translated("there are no keys yet: the leader is creating them\n");
  std::string text = translated("keys      {}, the newest is used for encryption\n", keys);
  text +=
      status.at("current").as_bool()
          ? translated(
                "settings  only security.encryption_key is needed; security.previous_encryption_key can be removed\n")
          : translated("settings  another key can also decrypt them; to stop that: config-center encryption rotate\n");
  return text;
}

}  // namespace

void add_encryption(CLI::App& root, Session& session) {
  CLI::App* group = add_command(root, "encryption", "Show the encryption of secret configs, and change the key")
                        ->require_subcommand(1);
  CLI::App* status = add_command(*group, "status", "Show which keys are in use");
  status->footer(examples({"config-center encryption status"}));
  on_run(*status, session, [&session]() -> Result<> {
    TRY(const boost::json::value answer, session.get_json("/v1/encryption"));
    return session.print(answer, [&] { return encryption_text(answer); });
  });
  CLI::App* rotate =
      add_command(*group, "rotate",
                  "Create a new key, which only security.encryption_key can decrypt. Before this, restart all nodes "
                  "with the new security.encryption_key and with the old one in security.previous_encryption_key");
  add_yes(*rotate, session);
  rotate->footer(examples({"config-center encryption rotate"}));
  on_run(*rotate, session, [&session]() -> Result<> {
    TRYV(session.confirm(
        translated("require the new security.encryption_key for secret configs; nodes without it will stop")));
    TRY(const boost::json::value answer, session.send_json("POST", "/v1/encryption/rotate", boost::json::object()));
    return session.print(answer, [&] { return encryption_text(answer); });
  });
}

}  // namespace cc::cli
