// What one node knows about one instance of one config, and how the records of all nodes become a cc::Instance. Behind
// a load balancer an instance reads, waits and reports at different nodes, so a record has only facts, and all
// conclusions are drawn when merging.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/container/static_vector.hpp>

#include "base/clock.h"
#include "model/gray.h"
#include "model/instance.h"
#include "model/node_id.h"
#include "model/types.h"

namespace cc::service {

inline constexpr std::chrono::minutes kLostFor{5};  // then an instance that has ended is no longer listed
// An instance that ends so long after it got its content was replaced: that is no loss.
inline constexpr std::chrono::minutes kReplacedAfter{10};
// For so long a client of Apollo is told again of a change that it has not read. Then it has read by itself.
inline constexpr std::chrono::minutes kToldAgainFor{5};

// A content that an instance has got. Records share it.
struct HeldContent {
  Version version = 0;
  Revision revision = 0;  // of the change that gave it to the instance
  Revision id = 0;        // content_id(); 0: only the revision is known
  std::string gray{};
  bool is_secret = false;  // or it has encrypted values
  bool operator==(const HeldContent&) const = default;
};
using HeldContentPtr = std::shared_ptr<const HeldContent>;
// Whether an instance has got nothing in between. The promotion of its gray release changes only version and name.
inline bool is_same_delivery(const HeldContent& a, const HeldContent& b) {
  return a.revision == b.revision && a.id == b.id;
}

// The names in a request that a mapping can change.
struct SentNames {
  // Of Nacos. A record has only those with a mapping: the others are in its key.
  std::string tenant{}, group{}, data_id{};
  std::string label{}, applications{};  // of Spring; empty without a label
  std::string datacenter{};             // of Consul
  bool operator==(const SentNames&) const = default;
};

// What is equal for many instances. Records share it.
struct ClientTraits {
  std::string protocol{}, client{};
  std::string application{}, key_application{};  // as in InstanceIdentity and Instance
  bool is_anonymous = false;
  // Spring Cloud Consul waits for one folder after the other. So each wait for a folder also counts for kAnyFolder.
  bool reads_folders = false;
  // agollo sends its address only when it reads: its waits are in the record of this address of its connection.
  std::string waits_from{};
  SentNames names{};
  bool operator==(const ClientTraits&) const = default;
};
inline constexpr std::string_view kAnyFolder = "\xff";  // in place of a key; it follows all keys

struct InstanceReports {
  Report last = Report::none;
  Wall time{};
  bool names_revision = false;  // otherwise it is about what the instance had got at that time
  HeldContentPtr content{};     // without a revision in the report: what this node supposes
  HeldContentPtr applied{};     // the last that was applied; may be null
  HeldContentPtr refused{};     // likewise
  std::string reason{};
  Wall refused_at{};
};

// "prod/shop/default/a.yaml\nshop-1\nkey:7\n". The credential is part of it, so no caller can touch the record of
// another. The protocol is not, so that a sidecar can report for a client of Apollo.
std::string position_of(std::string_view key, std::string_view member, std::string_view owner);
// In the position of a shared config it can follow the owner, with the application of the instance: several
// applications on one machine can have the same credential, or none.
inline constexpr char kBeforeApplication = '\t';

struct InstanceRecord {
  static constexpr std::size_t kMaxPeriods = 4, kMaxFreshReads = 3;

  // How much of `who` and `traits` the requests have shown.
  enum class Detail : unsigned char { report, without_labels, whole };
  // A time in which the instance waited at this node, or showed otherwise that it has its content.
  struct Period {
    Wall begin{}, end{};
    bool broke = false;  // the client, or a proxy, ended it
  };

  std::string position;
  std::shared_ptr<const ClientTraits> traits{};
  InstanceIdentity who{};

  HeldContentPtr held{};     // it has read it, or named it; may be null
  Wall got{}, confirmed{};   // the first and the last such request
  HeldContentPtr earlier{};  // the one before; may be null
  // It was notified of another content than `held`, and may have read it at another node. May be null.
  HeldContentPtr notified{};
  Wall notified_at{};
  std::shared_ptr<const InstanceReports> reports{};  // may be null

  Revision known_since = 0;
  Wall first_seen{}, seen{}, alive{};
  Wall waiter_since{};
  // Oldest first. The first one also covers all that were forgotten, so that a gap between two is always real.
  boost::container::static_vector<Period, kMaxPeriods> periods{};
  boost::container::static_vector<Wall, kMaxFreshReads> fresh_reads{};  // those between its waits; oldest first
  std::uint32_t open_waits = 0;  // if there are any, the last period lasts until now

  std::uint16_t source = 0;  // when merging: the number of its node
  Detail detail = Detail::report;
  bool has_name = false;
  bool has_read = false;
  bool is_proxy = false;            // the ClientTraits::waits_from of another record names it
  bool pauses_after_break = false;  // a client of Apollo that polls without its address

  std::string_view key() const;
  std::string_view member() const;
  std::string_view owner() const;
};
// The position of other records whose waits count for the instance of `records`; "" if there is none.
std::string linked_position(std::span<const InstanceRecord> records);

struct MergedInstance : cc::Instance {
  struct Refusal {
    HeldContent content;
    std::string reason;
    Wall time{};
  };

  std::string position{};
  std::uint16_t source = 0;  // of the record with its newest request
  NodeId node{};             // the node of `source`
  std::string site{};
  SentNames names{};
  HeldContent runs{};                // an earlier content if it has refused the last one; empty: not known
  std::optional<Refusal> refusal{};  // the last one
  bool was_replaced = false;         // it is lost, but only after kReplacedAfter
};

// What limits the knowledge of the nodes.
struct MergeScope {
  Wall now{};
  bool is_incomplete = false;  // a node is missing, or still filling
  Wall last_start{};           // of any node: earlier requests may be forgotten
};
// `records`: those with one position; not empty. `linked`: those with its linked_position(). Returns nothing for an
// instance that has ended kLostFor ago, and for a record that only has the waits of others.
std::optional<MergedInstance> merge_records(std::span<const InstanceRecord> records,
                                            std::span<const InstanceRecord> linked, const MergeScope& scope);

}  // namespace cc::service
