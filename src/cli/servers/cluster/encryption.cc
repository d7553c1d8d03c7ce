#include "contract/cluster/encryption.h"

#include <chrono>
#include <string>
#include <thread>

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

constexpr std::chrono::seconds kKeyRetirementTimeout{60};

std::string format_encryption_status(const contract::EncryptionStatus& status) {
  if (status.key_count == 0) return tr("there are no encryption keys yet: the leader is creating them\n");
  std::string text;
  for (const contract::EncryptionKeyUsage& use : status.key_usage) {
    text += tr("key {} ({}): content items: {}, encrypted values: {}, credentials: {}, in the archive: {}\n", use.id,
               translate_term("key", use.state), use.content_count, use.value_count, use.credential_count,
               use.archived_count);
  }
  if (!status.archive_error.empty()) text += tr("the archive was not counted: {}\n", status.archive_error);
  for (const contract::ObserverKeyStatus& observer : status.observers) {
    const std::string node = observer.node.text();
    if (observer.has_voter_key) {
      text += tr("observer {} has the voters' encryption key and can decrypt everything\n", node);
    } else if (observer.environments.empty()) {
      text += tr("observer {} cannot decrypt any environment\n", node);
    } else {
      text += tr("observer {} can decrypt: {}\n", node, fmt::format("{}", fmt::join(observer.environments, ", ")));
    }
  }
  if (!status.uses_current_key) {
    return text + tr("another encryption key can also decrypt them; to stop that: config-center cluster encryption "
                     "rotate\n");
  }
  if (!status.old_keys_retired) {
    return text +
           tr("old keys are not retired yet; see config-center cluster encryption status and the leader's log\n");
  }
  return text + tr("nothing needs an old key; security.previous_encryption_key can be removed. Older backups still "
                   "need it\n");
}

}  // namespace

void add_encryption_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "encryption", "Show encryption status and rotate the encryption key");
  CLI::App* status =
      add_command(*group, "status", "Count what each encryption key encrypts, and show what observers can decrypt");
  status->footer(format_examples({"config-center cluster encryption status"}));
  set_handler(*status, session, [&session]() -> Result<> {
    TRY(const auto response, session.call(contract::kReadEncryptionStatus));
    return session.print(response.json, [&] { return format_encryption_status(response); });
  });
  CLI::App* rotate = add_command(*group, "rotate",
                                 "Encrypt everything with a new key, and delete the old ones. To change "
                                 "security.encryption_key, first restart all voters with the new value, and with the "
                                 "old one in security.previous_encryption_key");
  add_yes_flag(*rotate, session);
  rotate->footer(format_examples({"config-center cluster encryption rotate"}));
  set_handler(*rotate, session, [&session]() -> Result<> {
    TRYV(
        session.confirm(tr("Really encrypt everything with a new key? SEALED(…) values that are in no config, "
                           "draft or change become invalid.")));
    TRY(auto response, session.call(contract::kRotateEncryptionKey));
    const auto deadline = std::chrono::steady_clock::now() + kKeyRetirementTimeout;
    while (!response.old_keys_retired && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      TRY(response, session.call(contract::kReadEncryptionStatus));
    }
    return session.print(response.json, [&] { return format_encryption_status(response); });
  });
}

}  // namespace cc::cli
