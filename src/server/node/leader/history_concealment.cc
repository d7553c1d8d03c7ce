#include "server/node/leader/history_concealment.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "base/crypto/crypto.h"
#include "model/encrypted_content.h"
#include "server/node/logger.h"
#include "server/service/secrets/concealment.h"
#include "store/state/command_version.h"

namespace cc::node {
namespace {

constexpr std::size_t kConcealBatchBytes = 128u << 10;
// Progress is stored only now and then, so that a publish does not cause a second command.
constexpr std::uint64_t kMaxUnsavedConfigs = 100;

// Goes through the history of one config from its latest release to its first, and then through its edits. What is
// secret in one content is secret in all that it visits later.
class HistoryWalk {
 public:
  HistoryWalk(const encryption::Keyring& keyring, service::ConfigSecrets secrets)
      : keyring_(keyring),
        secrets_(std::move(secrets)),
        last_secret_number_(secrets_.is_secret() ? std::numeric_limits<ReleaseNumber>::max() : 0) {}

  // Returns the bytes to store instead, if any.
  std::optional<std::string> visit(const Release& stored) {
    const std::string& content = stored.content.unchecked_bytes();
    if (is_encrypted(content)) {
      last_secret_number_ = std::max(last_secret_number_, stored.number);
      return std::nullopt;
    }
    std::optional<std::string> concealed;
    if (stored.number >= last_secret_number_) {
      concealed = secrets_.conceal(stored.format, content, service::ConfigSecrets::Comparison::everywhere);
      secrets_.learn(stored.format, concealed.value_or(content));
    }
    if (concealed == content) return std::nullopt;
    return concealed ? *std::move(concealed) : keyring_.encrypt(stored.address_text, content);
  }

 private:
  const encryption::Keyring& keyring_;
  service::ConfigSecrets secrets_;
  ReleaseNumber last_secret_number_;
};

}  // namespace

HistoryConcealment::HistoryConcealment(const LeaderJobContext& context, std::stop_token stop, Propose propose)
    : context_(context), stop_(std::move(stop)), propose_(std::move(propose)) {}

Result<> HistoryConcealment::step(const encryption::Keyring& keyring) {
  if (context_.log.status().command_versions.active < state::kCommandVersion21) return {};
  if (!last_release_id_) {
    TRY(const state::ConcealmentProgress progress, context_.queries.get_concealment_progress());
    last_release_id_ = progress.release_id;
  }
  TRY(const state::NewSecrets found,
      context_.queries.find_new_secrets(*last_release_id_,
                                        std::bind_front(service::needs_concealment, std::cref(keyring))));
  left_in_state_.insert(found.configs.begin(), found.configs.end());
  last_release_id_ = found.last_release_id;
  // A failure, such as an outage of the archive, only keeps the progress from being stored.
  Result<> result;
  std::erase_if(left_in_state_, [&](const ConfigAddress& address) {
    if (Result<> concealed = conceal_in_state(keyring, address); !concealed) {
      result = std::move(concealed);
      return false;
    }
    if (context_.archive != nullptr) left_in_archive_.insert(address);
    ++unsaved_config_count_;
    return true;
  });
  for (auto it = left_in_archive_.begin(); it != left_in_archive_.end();) {
    Result<> concealed = conceal_in_archive(keyring, *it);
    it = concealed ? left_in_archive_.erase(it) : std::next(it);
    if (concealed) continue;
    // Each further config would wait for the same outage.
    if (concealed.error().code == Code::unavailable || concealed.error().code == Code::timeout) return concealed;
    result = std::move(concealed);
  }
  TRYV(result);
  if (!has_unsaved_replacements_ && unsaved_config_count_ < kMaxUnsavedConfigs) return {};
  log::Command command;
  command.mutable_reencrypt()->set_concealed_release_id(found.last_release_id);
  TRYV(propose_(std::move(command)));
  if (has_unsaved_replacements_) kLog.info("encrypted the secrets in earlier releases");
  unsaved_config_count_ = 0;
  has_unsaved_replacements_ = false;
  return {};
}

Result<> HistoryConcealment::conceal_in_state(const encryption::Keyring& keyring, const ConfigAddress& address) {
  const state::Queries queries = context_.queries.with_deadline(stop_deadline());
  TRY(service::ConfigSecrets secrets, service::ConfigSecrets::load(queries, &keyring, address));
  HistoryWalk walk(keyring, std::move(secrets));
  log::Command batch;
  std::size_t bytes = 0;
  const auto send = [&] {
    bytes = 0;
    has_unsaved_replacements_ = true;
    batch.set_encryption_key_id(keyring.latest_key_id());
    return propose_(std::exchange(batch, {}));
  };
  TRYV(queries.for_each_past_content(address, [&](const state::PastContent& past) -> Result<> {
    std::optional<std::string> replacement = walk.visit(*past.release);
    if (!replacement) return {};
    bytes += replacement->size();
    log::Reencrypt::Item& item = *batch.mutable_reencrypt()->add_concealed();
    item.set_kind(std::to_underlying(past.kind));
    item.set_address(past.release->address_text);
    item.set_number(past.number);
    item.set_old_sha256(sha256(past.release->content.unchecked_bytes()));
    item.set_content(*std::move(replacement));
    return bytes >= kConcealBatchBytes ? send() : Result<>();
  }));
  return batch.has_reencrypt() ? send() : Result<>();
}

Result<> HistoryConcealment::conceal_in_archive(const encryption::Keyring& keyring,
                                                const ConfigAddress& address) const {
  TRY(service::ConfigSecrets secrets, service::ConfigSecrets::load(context_.queries, &keyring, address));
  HistoryWalk walk(keyring, std::move(secrets));
  const auto replace = [&](const Release& archived) -> std::optional<std::string> {
    // A release that the nodes still have must be the same in both places.
    const auto local = context_.queries.get_release(address, archived.number);
    if (archived.is_candidate || !local || (*local)->revision != archived.revision) return walk.visit(archived);
    static_cast<void>(walk.visit(**local));
    if ((*local)->sha256 == archived.sha256) return std::nullopt;
    return (*local)->content.unchecked_bytes();
  };
  return context_.archive->replace_contents(address, replace, stop_deadline());
}

}  // namespace cc::node
