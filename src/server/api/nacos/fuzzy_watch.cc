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
#include "server/api/nacos/payload.h"
#include "server/api/nacos/selection.h"
#include "server/service/authorization.h"
#include "server/service/configs/readable_configs.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

constexpr std::size_t kConfigsAtOnce = 256;  // in one push, and before other clients get their turn

using GroupKeys = std::set<std::string, std::less<>>;

std::string group_key_of(const Address& address) {
  return fmt::format("{}+{}+{}", address.data_id, address.group, address.tenant);
}

std::string_view change_type_of(bool exists) {
  return exists ? "ADD_CONFIG" : "DELETE_CONFIG";
}

// Clients compare each push with their patterns, and understand '*' only at the ends.
bool is_fuzzy_pattern(std::string_view pattern) {
  const std::size_t inner = pattern.find('*', 1);
  return !pattern.empty() && (inner == std::string_view::npos || inner + 1 == pattern.size());
}

Result<Address> parse_fuzzy_pattern(std::string_view text) {
  constexpr std::string_view kSeparator = ">>";
  const std::size_t first = text.find(kSeparator), last = text.rfind(kSeparator);
  if (first != std::string_view::npos && first != 0 && last >= first + kSeparator.size()) {
    const std::size_t group = first + kSeparator.size();
    Address patterns{.tenant = std::string(text.substr(0, first)),
                     .group = std::string(text.substr(group, last - group)),
                     .data_id = std::string(text.substr(last + kSeparator.size()))};
    if (is_fuzzy_pattern(patterns.group) && is_fuzzy_pattern(patterns.data_id)) return patterns;
  }
  return fail(Code::invalid_argument,
              fmt::format("The pattern {} is invalid: write namespace>>group>>dataId, with * only at the beginning or "
                          "the end of group and dataId",
                          quote(text)));
}

}  // namespace

class FuzzyWatches::Watch : public std::enable_shared_from_this<Watch> {
 public:
  // Follows the changes after the current revision.
  Watch(service::Context& context, grpc::Peer& peer, service::SessionPtr session, Selection selection)
      : context_(context),
        peer_(peer),
        session_(std::move(session)),
        selection_(std::move(selection)),
        interest_{.text = selection_.prefix(), .prefix = true, .after = context.view.revision()} {}
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Finds the matching configs. False if there are too many.
  Task<Result<bool>> load(identity::CallerPtr caller) {
    CO_TRYV(reserve(selection_.mapped_bytes()));
    for (std::string after;;) {
      const auto some = service::list_readable(context_.view, *caller, interest_.text, after, kConfigsAtOnce);
      for (const view::PackedPtr& release : some) {
        if (!is_listed_for(*caller, *release)) continue;
        for (const Address& address : selection_.addresses_of(release->key()))
          CO_TRYV(add(group_key_of(address)));
        if (known_.size() > kMaxMatches) co_return false;
      }
      if (some.size() < kConfigsAtOnce) co_return true;
      after = some.back()->key();
      co_await asio::post(context_.io, asio::use_awaitable);
    }
  }

  // Pushes the difference between the loaded configs and those of the client.
  Result<> synchronise(const FuzzyWatchRequest& request, bool is_certain) {
    const GroupKeys theirs(request.known.begin(), request.known.end());
    std::vector<std::pair<std::string_view, bool>> differences;
    for (const std::string& name : known_) {
      if (!theirs.contains(name)) differences.emplace_back(name, true);
    }
    for (const std::string& name : theirs) {
      if (known_.contains(name)) continue;
      if (is_certain) {
        differences.emplace_back(name, false);
      } else {
        TRYV(add(name));  // another node may have sent it, and this node gets it later
      }
    }
    const std::size_t batches = (differences.size() + kConfigsAtOnce - 1) / kConfigsAtOnce;
    for (std::size_t batch = 0; batch < batches; ++batch) {
      json::array contexts;
      const auto rest = std::span(differences).subspan(batch * kConfigsAtOnce);
      for (const auto& [name, exists] : rest.first(std::min(rest.size(), kConfigsAtOnce)))
        contexts.push_back(json::object{{"groupKey", name}, {"changedType", change_type_of(exists)}});
      push_sync(request.pattern, request.is_first ? "FUZZY_WATCH_INIT_NOTIFY" : "FUZZY_WATCH_DIFF_SYNC_NOTIFY",
                std::move(contexts), batch + 1, batches);
    }
    if (request.is_first) push_sync(request.pattern, "FINISH_FUZZY_WATCH_INIT_NOTIFY", {}, 0, 0);
    return {};
  }

  // Pushes the changes since the last call, and waits for more.
  void follow() {
    const auto& caller = session_->caller(context_.directory, context_.clock.wall());
    if (!caller || !(*caller)->may_somewhere(Permission::read, selection_.environment(), selection_.application()))
      return peer_.close();
    const auto is_news = [&](const view::PackedRelease& release) { return !news_of(**caller, release).empty(); };
    const auto changes = context_.view.changes({&interest_, 1}, kConfigsAtOnce, is_news);
    const Revision settled = service::settled_revision(context_);
    for (const ReleasePtr& changed : changes.releases) {
      if (changed->revision > settled) break;
      for (const auto& [name, exists] : news_of(**caller, *context_.view.look_up(changed->key_text))) {
        if (!exists) remove(name);
        if (exists && (!add(name) || known_.size() > kMaxMatches)) return peer_.close();
        push("ConfigFuzzyWatchChangeNotifyRequest", {{"groupKey", name}, {"changeType", change_type_of(exists)}});
      }
    }
    interest_.after = std::max(interest_.after, std::min(changes.revision, settled));
    if (interest_.after < context_.view.revision()) return follow_soon();
    context_.view.wait(waiter_, {&interest_, 1}, [this] { follow_soon(); });
  }

 private:
  void follow_soon() {
    service::when_settled(context_, context_.view.revision(), [self = weak_from_this()] {
      if (const auto there = self.lock()) there->follow();
    });
  }

  // The names of the config that the client must add (true) or remove.
  std::vector<std::pair<std::string, bool>> news_of(const identity::Caller& caller,
                                                    const view::PackedRelease& release) const {
    std::vector<std::pair<std::string, bool>> news;
    const KeyParts place = parts_of(release.key());
    if (!caller.may(Permission::read, place.environment, place.application)) return news;
    const bool exists = is_listed_for(caller, release);
    for (const Address& address : selection_.addresses_of(release.key())) {
      std::string name = group_key_of(address);
      if (known_.contains(name) != exists) news.emplace_back(std::move(name), exists);
    }
    return news;
  }

  Result<> reserve(std::size_t more) {
    const identity::Owner owner = session_->owner();
    TRYV(memory_.check(owner, more));
    memory_.add(owner, more);
    return {};
  }

  Result<> add(std::string name) {
    if (known_.contains(name)) return {};
    TRYV(reserve(service::WatchMemory::of(name)));
    known_.insert(std::move(name));
    return {};
  }

  void remove(const std::string& name) { memory_.remove(known_.erase(name) * service::WatchMemory::of(name)); }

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
    if (has_lost_a_push_) return;
    members["headers"] = json::object();
    members["requestId"] = std::to_string(++pushes_);
    members["module"] = "config";
    has_lost_a_push_ = !peer_.send(make_payload(type, json::serialize(members)));
    if (has_lost_a_push_) peer_.close();
  }

  service::Context& context_;
  grpc::Peer& peer_;
  const service::SessionPtr session_;
  const Selection selection_;
  view::Interest interest_;
  GroupKeys known_;  // by the client
  service::WatchMemory::Use memory_{context_.watch_memory};
  std::size_t pushes_ = 0;
  bool has_lost_a_push_ = false;
  view::Waiter waiter_;
};

Task<Result<std::optional<FuzzyWatches::ExceededLimit>>> FuzzyWatches::watch(const service::Call& call,

                                                                             FuzzyWatchRequest request,
                                                                             bool is_certain) {
  cancel(request.pattern);
  CO_TRY(const Address patterns, parse_fuzzy_pattern(request.pattern));
  CO_TRY(Selection selection, Selection::of(context_, patterns));
  CO_TRYV(service::authorize_somewhere(context_, call, Permission::read, AuditAction::config_watch,
                                       selection.environment(), selection.application()));
  const auto watch = std::make_shared<Watch>(context_, peer_, call.session, std::move(selection));
  CO_TRY(const bool is_complete, co_await watch->load(call.caller));
  if (!is_complete || request.known.size() > 2 * kMaxMatches) {
    co_return ExceededLimit{.code = ErrorCode::too_many_matches,
                            .message = fmt::format("More than {} configs match: use a longer pattern", kMaxMatches)};
  }
  if (watches_.size() >= kMaxPatterns) {
    co_return ExceededLimit{.code = ErrorCode::too_many_patterns,
                            .message = fmt::format("A client may watch {} patterns", kMaxPatterns)};
  }
  CO_TRYV(watch->synchronise(request, is_certain));
  watches_.insert_or_assign(std::move(request.pattern), watch);
  watch->follow();
  co_return std::nullopt;
}

}  // namespace cc::api::nacos
