#include "server/service/cluster/instances.h"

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

}  // namespace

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
  if (instances_.size() > most_) forget(*owners_.at(shares_.rbegin()->second).front());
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

std::vector<Instance> Instances::list(std::string_view key, bool prefix, Wall now, const InstancePage& page) const {
  const std::string start = std::string(key) + (prefix ? "" : "\n");
  std::vector<Instance> out;
  const std::lock_guard lock(mutex_);
  auto at = page.after < std::string_view(start) ? instances_.lower_bound(start) : instances_.upper_bound(page.after);
  while (at != instances_.end() && at->first.starts_with(start) && out.size() < page.limit) {
    const Instance& each = at->second.instance;
    const KeyParts parts = parts_of(each.key);
    if (page.reader != nullptr && !page.reader->may(Permission::read, parts.environment, parts.application)) {
      at = instances_.upper_bound(place_of(each.key) + "/\xff");  // skips the application
      continue;
    }
    if (each.seen >= now - kForgottenAfter) out.push_back(each);
    ++at;
  }
  return out;
}

std::uint64_t Instances::count_with_gray(std::string_view key, std::string_view gray, Wall now) const {
  const std::string start = std::string(key) + '\n';
  std::uint64_t count = 0;
  const std::lock_guard lock(mutex_);
  for (auto at = instances_.lower_bound(start); at != instances_.end() && at->first.starts_with(start); ++at) {
    if (at->second.instance.gray == gray && at->second.instance.seen >= now - kForgottenAfter) ++count;
  }
  return count;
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
