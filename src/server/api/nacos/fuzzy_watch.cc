#include "server/api/nacos/fuzzy_watch.h"

#include <algorithm>
#include <functional>
#include <set>
#include <span>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "model/quote.h"
#include "server/api/nacos/config_selector.h"
#include "server/api/nacos/payload.h"
#include "server/service/authorization.h"
#include "server/service/reads/readable_configs.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

constexpr std::size_t kBatchSize = 256;  // in one push, and before other clients get their turn

using GroupKeys = std::set<std::string, std::less<>>;

std::string make_group_key(const ConfigId& config_id) {
  return fmt::format("{}+{}+{}", config_id.data_id, config_id.group, config_id.tenant);
}

std::string_view change_type(bool exists) {
  return exists ? "ADD_CONFIG" : "DELETE_CONFIG";
}

// Clients compare each push with their patterns, and understand '*' only at the ends.
bool is_fuzzy_pattern(std::string_view pattern) {
  const std::size_t inner = pattern.find('*', 1);
  return !pattern.empty() && (inner == std::string_view::npos || inner + 1 == pattern.size());
}

Result<ConfigId> parse_fuzzy_pattern(std::string_view text) {
  constexpr std::string_view kSeparator = ">>";
  const std::size_t first = text.find(kSeparator), last = text.rfind(kSeparator);
  if (first != std::string_view::npos && first != 0 && last >= first + kSeparator.size()) {
    const std::size_t group = first + kSeparator.size();
    ConfigId patterns{.tenant = std::string(text.substr(0, first)),
                      .group = std::string(text.substr(group, last - group)),
                      .data_id = std::string(text.substr(last + kSeparator.size()))};
    if (is_fuzzy_pattern(patterns.group) && is_fuzzy_pattern(patterns.data_id)) return patterns;
  }
  return fail(Code::invalid_argument,
              fmt::format("The pattern {} is invalid: write namespace>>group>>dataId, with * only at the beginning or "
                          "the end of group and dataId",
                          quote_for_message(text)));
}

}  // namespace

class FuzzyWatchSet::Watch : public std::enable_shared_from_this<Watch> {
 public:
  // Follows the changes after the current revision.
  Watch(service::ServiceContext& services, grpc::Peer& peer, service::SessionPtr session, InstanceIdentity instance,
        ConfigSelector selection)
      : services_(services),
        peer_(peer),
        session_(std::move(session)),
        instance_(std::move(instance)),
        selection_(std::move(selection)),
        watch_key_{
            .address = selection_.address_prefix(), .is_prefix = true, .after_revision = services.view.revision()} {}
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Finds the matching configs. False if there are too many.
  Task<Result<bool>> load(identity::CallerPtr caller) {
    CO_TRYV(reserve(selection_.memory_bytes()));
    for (std::string after;;) {
      const auto batch = service::list_readable_configs(services_.view, *caller, watch_key_.address, after, kBatchSize,
                                                        view::TombstonePolicy::with_overlay);
      for (const view::PackedReleasePtr& release : batch) {
        if (!is_visible_to(*caller, *release, instance_)) continue;
        for (const ConfigId& config_id : selection_.matching_ids(release->address()))
          CO_TRYV(add(make_group_key(config_id)));
        if (known_.size() > kMaxMatches) co_return false;
      }
      if (batch.size() < kBatchSize) co_return true;
      after = batch.back()->address();
      co_await asio::post(services_.io, asio::use_awaitable);
    }
  }

  // Pushes the difference between the loaded configs and those of the client.
  Result<> synchronize(const FuzzyWatchRequest& request, bool is_up_to_date) {
    const GroupKeys client_keys(request.known_group_keys.begin(), request.known_group_keys.end());
    std::vector<std::pair<std::string_view, bool>> changes;
    for (const std::string& name : known_) {
      if (!client_keys.contains(name)) changes.emplace_back(name, true);
    }
    for (const std::string& name : client_keys) {
      if (known_.contains(name)) continue;
      if (is_up_to_date) {
        changes.emplace_back(name, false);
      } else {
        TRYV(add(name));  // another node may have sent it, and this node gets it later
      }
    }
    const std::size_t batches = (changes.size() + kBatchSize - 1) / kBatchSize;
    for (std::size_t batch = 0; batch < batches; ++batch) {
      json::array contexts;
      const auto rest = std::span(changes).subspan(batch * kBatchSize);
      for (const auto& [name, exists] : rest.first(std::min(rest.size(), kBatchSize)))
        contexts.push_back(json::object{{"groupKey", name}, {"changedType", change_type(exists)}});
      push_sync(request.pattern, request.is_initializing ? "FUZZY_WATCH_INIT_NOTIFY" : "FUZZY_WATCH_DIFF_SYNC_NOTIFY",
                std::move(contexts), batch + 1, batches);
    }
    if (request.is_initializing) push_sync(request.pattern, "FINISH_FUZZY_WATCH_INIT_NOTIFY", {}, 0, 0);
    return {};
  }

  // Pushes the changes since the last call, and waits for more.
  void push_changes() {
    const auto& caller = session_->resolve_caller(services_.user_directory, services_.clock.wall_time());
    if (!caller ||
        !(*caller)->has_permission_anywhere(Permission::read, selection_.environment(), selection_.application()))
      return peer_.close();
    const auto has_updates = [&](const view::PackedRelease& release) {
      return !compute_updates(**caller, release).empty();
    };
    const auto changes = services_.view.find_changes({&watch_key_, 1}, kBatchSize, has_updates, instance_);
    const Revision propagated = service::propagated_revision(services_);
    for (const ReleasePtr& changed : changes.releases) {
      if (changed->revision > propagated) break;
      for (const auto& [name, exists] : compute_updates(**caller, *services_.view.find_packed(changed->address_text))) {
        if (!exists) remove(name);
        if (exists && (!add(name) || known_.size() > kMaxMatches)) return peer_.close();
        push("ConfigFuzzyWatchChangeNotifyRequest", {{"groupKey", name}, {"changeType", change_type(exists)}});
      }
    }
    watch_key_.after_revision = std::max(watch_key_.after_revision, std::min(changes.revision, propagated));
    if (watch_key_.after_revision < services_.view.revision()) return schedule_push();
    services_.view.add_change_waiter(waiter_, {&watch_key_, 1}, [this] { schedule_push(); }, instance_);
  }

 private:
  void schedule_push() {
    service::run_after_propagation(services_, services_.view.revision(), [self = weak_from_this()] {
      if (const auto watch = self.lock()) watch->push_changes();
    });
  }

  // The names of the config that the client must add (true) or remove.
  std::vector<std::pair<std::string, bool>> compute_updates(const identity::Caller& caller,
                                                            const view::PackedRelease& release) const {
    std::vector<std::pair<std::string, bool>> updates;
    const ConfigAddressParts scope = split_config_address(release.address());
    if (!caller.has_permission(Permission::read, scope.environment, scope.application)) return updates;
    const bool exists = is_visible_to(caller, release, instance_);
    for (const ConfigId& config_id : selection_.matching_ids(release.address())) {
      std::string name = make_group_key(config_id);
      if (known_.contains(name) != exists) updates.emplace_back(std::move(name), exists);
    }
    return updates;
  }

  Result<> reserve(std::size_t bytes) {
    const identity::QuotaOwner owner = session_->quota_owner();
    TRYV(memory_.check_capacity(owner, bytes));
    memory_.grow(owner, bytes);
    return {};
  }

  Result<> add(std::string name) {
    if (known_.contains(name)) return {};
    TRYV(reserve(service::WatchMemoryBudget::estimate_bytes(name)));
    known_.insert(std::move(name));
    return {};
  }

  void remove(const std::string& name) {
    memory_.shrink(known_.erase(name) * service::WatchMemoryBudget::estimate_bytes(name));
  }

  void push_sync(std::string_view pattern, std::string_view type, json::array contexts, std::size_t batch,
                 std::size_t batches) {
    push("ConfigFuzzyWatchSyncRequest", {{"groupKeyPattern", pattern},
                                         {"syncType", type},
                                         {"contexts", std::move(contexts)},
                                         {"currentBatch", batch},
                                         {"totalBatch", batches}});
  }

  // After a lost push nothing is sent any more: the client would take an incomplete list for the whole one.
  void push(std::string_view type, json::object members) {
    if (push_failed_) return;
    members["headers"] = json::object();
    members["requestId"] = std::to_string(++pushes_);
    members["module"] = "config";
    push_failed_ = !peer_.send(encode_grpc_payload(type, json::serialize(members)));
    if (push_failed_) peer_.close();
  }

  service::ServiceContext& services_;
  grpc::Peer& peer_;
  const service::SessionPtr session_;
  const InstanceIdentity instance_;
  const ConfigSelector selection_;
  view::WatchKey watch_key_;
  GroupKeys known_;  // by the client
  service::WatchMemoryBudget::Reservation memory_{services_.watch_memory};
  std::size_t pushes_ = 0;
  bool push_failed_ = false;
  view::Waiter waiter_;
};

Task<Result<std::optional<FuzzyWatchSet::LimitError>>> FuzzyWatchSet::watch(const service::RequestContext& ctx,

                                                                            FuzzyWatchRequest request,
                                                                            bool node_is_up_to_date) {
  unwatch(request.pattern);
  CO_TRY(const ConfigId patterns, parse_fuzzy_pattern(request.pattern));
  CO_TRY(ConfigSelector selection, ConfigSelector::create(services_, patterns));
  CO_TRYV(service::authorize_in_any_scope(services_, ctx, Permission::read, AuditAction::config_watch,
                                          selection.environment(), selection.application()));
  const auto watch = std::make_shared<Watch>(services_, peer_, ctx.session, ctx.instance, std::move(selection));
  CO_TRY(const bool is_complete, co_await watch->load(ctx.caller));
  if (!is_complete || request.known_group_keys.size() > 2 * kMaxMatches) {
    co_return LimitError{.code = ErrorCode::too_many_matches,
                         .message = fmt::format("More than {} configs match: use a longer pattern", kMaxMatches)};
  }
  if (watches_.size() >= kMaxPatterns) {
    co_return LimitError{.code = ErrorCode::too_many_patterns,
                         .message = fmt::format("A client may watch {} patterns", kMaxPatterns)};
  }
  CO_TRYV(watch->synchronize(request, node_is_up_to_date));
  watches_.insert_or_assign(std::move(request.pattern), watch);
  watch->push_changes();
  co_return std::nullopt;
}

}  // namespace cc::api::nacos
