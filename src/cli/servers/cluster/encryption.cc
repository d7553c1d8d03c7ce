#include "contract/cluster/encryption.h"

#include <chrono>
#include <string>
#include <thread>

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

constexpr std::chrono::seconds kWaitForRetirement{60};

std::string encryption_text(const contract::EncryptionStatus& status) {
  if (status.keys == 0) return translated("there are no encryption keys yet: the leader is creating them\n");
  std::string text;
  for (const contract::KeyUse& use : status.uses) {
    text +=
        translated("key {} ({}): {} content items, {} encrypted values, {} credentials, {} in the archive\n", use.id,
                   translated_word("key", use.state), use.contents, use.values, use.credentials, use.archived);
  }
  if (!status.archive_error.empty()) text += translated("the archive was not counted: {}\n", status.archive_error);
  for (const contract::ObserverKeys& observer : status.observers) {
    const std::string node = observer.node.text();
    if (observer.has_key_of_voters) {
      text += translated("observer {} has the voters' encryption key and can decrypt everything\n", node);
    } else if (observer.environments.empty()) {
      text += translated("observer {} cannot decrypt any environment\n", node);
    } else {
      text +=
          translated("observer {} can decrypt: {}\n", node, fmt::format("{}", fmt::join(observer.environments, ", ")));
    }
  }
  if (!status.current) {
    return text + translated(
                      "another encryption key can also decrypt them; to stop that: config-center cluster encryption "
                      "rotate\n");
  }
  if (!status.retired) {
    return text +
           translated(
               "old keys are not retired yet; see config-center cluster encryption status and the leader's log\n");
  }
  return text + translated(
                    "nothing needs an old key; security.previous_encryption_key can be removed. Older backups still "
                    "need it\n");
}

}  // namespace

void add_encryption(CLI::App& parent, Session& session) {
  CLI::App* group =
      add_command(parent, "encryption", "Show encryption status and rotate the encryption key")->require_subcommand(1);
  CLI::App* status =
      add_command(*group, "status", "Count what each encryption key encrypts, and show what observers can decrypt");
  status->footer(examples({"config-center cluster encryption status"}));
  on_run(*status, session, [&session]() -> Result<> {
    TRY(const auto answer, session.call(contract::kReadEncryption));
    return session.print(answer.json, [&] { return encryption_text(answer); });
  });
  CLI::App* rotate = add_command(*group, "rotate",
                                 "Encrypt everything with a new key, and delete the old ones. To change "
                                 "security.encryption_key, first restart all voters with the new value, and with the "
                                 "old one in security.previous_encryption_key");
  add_yes(*rotate, session);
  rotate->footer(examples({"config-center cluster encryption rotate"}));
  on_run(*rotate, session, [&session]() -> Result<> {
    TRYV(session.confirm(
        translated("encrypt everything with a new key; copies of SEALED(…) values outside config-center, such as in "
                   "Git, become invalid")));
    TRY(auto answer, session.call(contract::kRotateEncryption));
    const auto end = std::chrono::steady_clock::now() + kWaitForRetirement;
    while (!answer.retired && std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      TRY(answer, session.call(contract::kReadEncryption));
    }
    return session.print(answer.json, [&] { return encryption_text(answer); });
  });
}

}  // namespace cc::cli
