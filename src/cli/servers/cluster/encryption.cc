#include "contract/cluster/encryption.h"

#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string encryption_text(const contract::EncryptionStatus& status) {
  if (status.keys == 0) return translated("there are no encryption keys yet: the leader is creating them\n");
  std::string text = translated("in use    {} encryption keys, of which the newest encrypts\n", status.keys);
  text +=
      status.current
          ? translated(
                "settings  only security.encryption_key is needed; security.previous_encryption_key can be removed\n")
          : translated(
                "settings  another encryption key can also decrypt them; to stop that: config-center cluster "
                "encryption rotate\n");
  return text;
}

}  // namespace

void add_encryption(CLI::App& parent, Session& session) {
  CLI::App* group =
      add_command(parent, "encryption", "Show the encryption of secret configs, and change the encryption key")
          ->require_subcommand(1);
  CLI::App* status = add_command(*group, "status", "Show which encryption keys are in use");
  status->footer(examples({"config-center cluster encryption status"}));
  on_run(*status, session, [&session]() -> Result<> {
    TRY(const auto answer, session.call(contract::kReadEncryption));
    return session.print(answer.json, [&] { return encryption_text(answer); });
  });
  CLI::App* rotate = add_command(
      *group, "rotate",
      "Create a new encryption key, which only security.encryption_key can decrypt. Before this, restart all nodes "
      "with the new security.encryption_key and with the old one in security.previous_encryption_key");
  add_yes(*rotate, session);
  rotate->footer(examples({"config-center cluster encryption rotate"}));
  on_run(*rotate, session, [&session]() -> Result<> {
    TRYV(session.confirm(
        translated("require the new security.encryption_key for secret configs; nodes without it will stop")));
    TRY(const auto answer, session.call(contract::kRotateEncryption));
    return session.print(answer.json, [&] { return encryption_text(answer); });
  });
}

}  // namespace cc::cli
