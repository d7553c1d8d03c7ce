#include "server/node/leader/history_concealment.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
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
  static Result<HistoryWalk> start(const state::Queries& queries, const encryption::Keyring& keyring,
                                   const ConfigAddress& address) {
    TRY(service::ConfigSecrets secrets, service::ConfigSecrets::load(queries, &keyring, address));
    TRY(service::ApplicationSecrets application, service::ApplicationSecrets::load(queries, keyring, address));
    TRY(const ReleasePtr published, queries.find_published_release(address));
    if (published && !published->is_secret)
      secrets.keep_in_clear_text(published->format, published->content.unchecked_bytes());
    return HistoryWalk(keyring, std::move(secrets), std::move(application));
  }

  // Returns the bytes to store instead, if any.
  std::optional<std::string> visit(const Release& stored) {
    const std::string& content = stored.content.unchecked_bytes();
    if (is_encrypted(content)) {
      last_secret_number_ = std::max(last_secret_number_, stored.number);
      return std::nullopt;
    }
    std::optional<std::string> concealed;
    if (stored.number >= last_secret_number_) {
      secrets_.learn_moved(application_, stored.format, content);
      concealed = secrets_.conceal(stored.format, content, service::ConfigSecrets::Comparison::everywhere);
      secrets_.learn(stored.format, concealed.value_or(content));
    }
    if (concealed == content) return std::nullopt;
    return concealed ? *std::move(concealed) : keyring_.encrypt(stored.address_text, content);
  }

 private:
  HistoryWalk(const encryption::Keyring& keyring, service::ConfigSecrets secrets,
              service::ApplicationSecrets application)
      : keyring_(keyring),
        secrets_(std::move(secrets)),
        application_(std::move(application)),
        last_secret_number_(secrets_.is_secret() ? std::numeric_limits<ReleaseNumber>::max() : 0) {}

  const encryption::Keyring& keyring_;
  service::ConfigSecrets secrets_;
  service::ApplicationSecrets application_;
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
  TRYV(find_moved_secrets(keyring, found.examined));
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

// A password can be protected in its new config before or after it leaves the old one.
Result<> HistoryConcealment::find_moved_secrets(const encryption::Keyring& keyring,
                                                std::span<const state::NewRelease> releases) {
  std::map<std::string, std::vector<const state::NewRelease*>> by_application;
  for (const state::NewRelease& release : releases) {
    const std::string name = release.address.environment + '/' + release.address.application;
    if (release.has_secrets) applications_without_secrets_.erase(name);
    if (!applications_without_secrets_.contains(name)) by_application[name].push_back(&release);
  }
  const state::Queries queries = context_.queries.with_deadline(stop_deadline());
  for (const auto& [name, published] : by_application) {
    const ConfigAddress& any = published.front()->address;
    TRY(const auto secrets, service::ApplicationSecrets::load(queries, keyring, any));
    if (secrets.empty()) {
      applications_without_secrets_.insert(name);
      continue;
    }
    const auto examine = [&](const Release& past) {
      if (!past.is_secret && !left_in_state_.contains(past.address) &&
          !secrets.find_in(past.format, past.content.unchecked_bytes()).empty())
        left_in_state_.insert(past.address);
    };
    if (std::ranges::none_of(published, &state::NewRelease::has_secrets)) {
      for (const state::NewRelease* const release : published) {
        if (const auto previous = queries.get_release(release->address, release->previous_number)) examine(**previous);
      }
      continue;
    }
    TRY(const auto configs, queries.list_configs_with_history(any.environment, any.application));
    for (const ConfigAddress& address : configs) {
      TRYV(queries.for_each_past_content(address, [&](const state::PastContent& past) {
        examine(*past.release);
        return Result<>();
      }));
    }
  }
  return {};
}

Result<> HistoryConcealment::conceal_in_state(const encryption::Keyring& keyring, const ConfigAddress& address) {
  const state::Queries queries = context_.queries.with_deadline(stop_deadline());
  TRY(HistoryWalk walk, HistoryWalk::start(queries, keyring, address));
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
  TRY(HistoryWalk walk, HistoryWalk::start(context_.queries, keyring, address));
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
