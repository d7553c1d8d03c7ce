// Records which clients read which configs, and in which version. Stored in the memory of the node that they use;
// cluster_instances.h combines the records of all nodes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "model/gray.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/service/checks/client_language.h"

namespace cc::service {

struct Instance {
  std::string key;       // the key of the config
  std::string address;   // IP address of the connection; note() replaces it by the one in `who`
  std::string client;    // User-Agent; may be empty
  std::string name{};    // X-Config-Instance; may be empty
  std::string protocol;  // "config-center", "consul", …
  Version version = 0;   // the version that the client has
  Revision revision = 0;
  std::string gray{};         // the gray release that the client has; "": the main release
  Revision gray_content = 0;  // its gray_content_id()
  InstanceIdentity who{};
  Wall seen{};  // time of the last request
  bool operator==(const Instance&) const = default;
};

// The position of an instance in lists.
std::string position_of(const Instance& instance);
// Whose share of the table an instance uses: that of its user or access key, or without a login that of its network.
std::string instance_owner(const identity::Caller& caller, std::string_view address);

// A part of the list of instances.
struct InstanceRange {
  using Scopes = std::set<std::pair<std::string, std::string>>;  // environment and application; "": any

  std::string key;  // of one config, or a prefix
  bool is_prefix = false;
  std::string after{};  // position_of() the last instance of the previous page
  Scopes scopes{{"", ""}};

  bool contains(const Instance& instance) const;
};

// Shared by all I/O threads of a node. Thread-safe.
class Instances {
 public:
  // `max`: maximum number of instances. A further one replaces the oldest instance of the owner that has most.
  explicit Instances(std::size_t max = 100'000) : max_(max) {}

  static constexpr std::chrono::minutes kForgottenAfter{15};  // time without a request

  // Instances behind one load balancer have the same connection address, but gray releases distinguish them by the
  // address that they send. So this one is recorded, if there is one.
  void note(Instance instance, std::string_view owner = {});
  // Calls `visitor` for the instances of the range, in the order of their positions, until it returns false. Returns
  // the position of that instance; "" at the end. note() waits only for a few calls, which must be short.
  using Visitor = std::function<bool(std::string_view position, const Instance&)>;
  std::string visit(const InstanceRange& range, Wall now, const Visitor& visitor) const;
  // The parsers that clients of an application probably use (documents/lint/reader.h), by their User-Agent.
  // Empty when one of them is unknown.
  std::vector<std::string_view> readers(std::string_view environment, std::string_view application, Wall now) const;

 private:
  using Positions = std::list<const std::string*>;  // keys of instances_, least recently seen first
  using Owners = std::map<std::string, Positions, std::less<>>;
  struct Entry {
    Instance instance;
    Owners::iterator owner;
    Positions::iterator of_owner, of_all;
  };
  void forget(const std::string& position);  // requires: mutex_ is held

  const std::size_t max_;
  mutable std::mutex mutex_;
  std::map<std::string, Entry, std::less<>> instances_;   // guarded by mutex_; by position_of()
  Positions by_age_;                                      // guarded by mutex_
  Owners owners_;                                         // guarded by mutex_
  std::set<std::pair<std::size_t, std::string>> shares_;  // guarded by mutex_; number of instances, and their owner
  // guarded by mutex_; when last seen, by environment/application
  std::map<std::string, std::map<ClientLanguage, Wall>, std::less<>> runtimes_;
};

// The reads that one I/O thread has recorded within the last second, so that frequent reads are cheap. Not thread-safe.
class RecentReads {
 public:
  // Whether to record again that `reader` has `release`. `reader` is only compared, not dereferenced. `instance`: hash
  // of the instance, because several instances can share a reader.
  bool is_due(const void* reader, const Release& release, Wall now, std::uint64_t instance = 0) {
    const std::size_t key = std::hash<std::string_view>()(release.key_text) ^ instance;
    Read& last = reads_[(std::hash<const void*>()(reader) * 31 + key) % reads_.size()];
    if (last.reader == reader && last.key == key && last.revision == release.revision &&
        now - last.at < std::chrono::seconds(1))
      return false;
    last = {.reader = reader, .key = key, .revision = release.revision, .at = now};
    return true;
  }

 private:
  struct Read {
    const void* reader = nullptr;
    std::size_t key = 0;  // hash of the config's key and the instance
    Revision revision = 0;
    Wall at{};
  };
  std::array<Read, 1024> reads_{};
};

}  // namespace cc::service
