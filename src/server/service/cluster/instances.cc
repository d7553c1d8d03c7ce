#include "server/service/cluster/instances.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "base/system/ip_address.h"
#include "server/identity/address.h"

namespace cc::service {
namespace {

// The scope of a key: "prod/shop" for "prod/shop/default/a.yaml".
std::string place_of(std::string_view key) {
  return std::string(key.substr(0, key.find('/', key.find('/') + 1)));
}

// All positions of the range begin with it.
std::string first_position(const InstanceRange& range) {
  return range.is_prefix ? range.key : range.key + '\n';
}

bool is_in_scopes(const InstanceRange::Scopes& scopes, std::string_view key) {
  if (scopes.contains({"", ""})) return true;
  const KeyParts parts = parts_of(key);
  const std::string environment(parts.environment), application(parts.application);
  return scopes.contains({environment, application}) || scopes.contains({environment, ""}) ||
         scopes.contains({"", application});
}

}  // namespace

bool InstanceRange::contains(const Instance& instance) const {
  const std::string position = position_of(instance);
  return position.starts_with(first_position(*this)) && position > after && is_in_scopes(scopes, instance.key);
}

std::string position_of(const Instance& instance) {
  return instance.key + '\n' + instance.address + '\n' + instance.client + '\n' + instance.protocol + '\n' +
         instance.name;
}

std::string instance_owner(const identity::Caller& caller, std::string_view address) {
  return caller.kind == identity::Caller::Kind::anonymous ? "network " + identity::network_of(address) : caller.name;
}

void Instances::note(Instance instance, std::string_view owner) {
  constexpr int kForgottenAtOnce = 8;  // more than one, so that the table shrinks
  const IpAddress& own = instance.who.address;
  if (own != IpAddress{} && parse_ip(instance.address) != own) instance.address = cc::to_string(own);
  std::string position = position_of(instance);
  const std::lock_guard lock(mutex_);
  for (int i = 0; i < kForgottenAtOnce && !by_age_.empty(); ++i) {
    if (instances_.at(*by_age_.front()).instance.seen >= instance.seen - kForgottenAfter) break;
    forget(*by_age_.front());
  }
  runtimes_[place_of(instance.key)][client_language(instance.protocol, instance.client)] = instance.seen;
  const auto [at, is_new] = instances_.try_emplace(std::move(position));
  Entry& entry = at->second;
  entry.instance = std::move(instance);
  if (!is_new) {
    by_age_.splice(by_age_.end(), by_age_, entry.of_all);
    entry.owner->second.splice(entry.owner->second.end(), entry.owner->second, entry.of_owner);
    return;
  }
  entry.owner = owners_.try_emplace(std::string(owner)).first;
  Positions& owned = entry.owner->second;
  shares_.erase(std::pair(owned.size(), entry.owner->first));
  entry.of_owner = owned.insert(owned.end(), &at->first);
  entry.of_all = by_age_.insert(by_age_.end(), &at->first);
  shares_.emplace(owned.size(), entry.owner->first);
  if (instances_.size() > max_) forget(*owners_.at(shares_.rbegin()->second).front());
}

void Instances::forget(const std::string& position) {
  const auto at = instances_.find(position);
  const Entry& entry = at->second;
  Positions& owned = entry.owner->second;
  shares_.erase(std::pair(owned.size(), entry.owner->first));
  owned.erase(entry.of_owner);
  by_age_.erase(entry.of_all);
  if (owned.empty()) {
    owners_.erase(entry.owner);
  } else {
    shares_.emplace(owned.size(), entry.owner->first);
  }
  instances_.erase(at);
}

std::string Instances::visit(const InstanceRange& range, Wall now, const Visitor& visitor) const {
  constexpr int kStepsUnderLock = 256;
  const std::string start = first_position(range);
  std::string from = std::max(start, range.after + '\0');
  for (;; std::this_thread::yield()) {  // a waiting I/O thread gets the lock
    const std::lock_guard lock(mutex_);
    auto at = instances_.lower_bound(from);
    for (int step = 0;; ++step) {
      if (at == instances_.end() || !at->first.starts_with(start)) return "";
      if (step == kStepsUnderLock) break;
      const Instance& each = at->second.instance;
      if (!is_in_scopes(range.scopes, each.key)) {
        at = instances_.upper_bound(place_of(each.key) + "/\xff");  // skips the application
        continue;
      }
      if (each.seen >= now - kForgottenAfter && !visitor(at->first, each)) return at->first;
      ++at;
    }
    from = at->first;
  }
}

std::vector<std::string_view> Instances::readers(std::string_view environment, std::string_view application,
                                                 Wall now) const {
  std::vector<std::string_view> all;
  const std::lock_guard lock(mutex_);
  const auto place = runtimes_.find(fmt::format("{}/{}", environment, application));
  if (place == runtimes_.end()) return all;
  for (const auto& [runtime, seen] : place->second) {
    if (seen < now - kForgottenAfter) continue;
    const auto readers = readers_of(runtime);
    if (readers.empty()) return {};
    all.insert(all.end(), readers.begin(), readers.end());
  }
  return all;
}

}  // namespace cc::service
