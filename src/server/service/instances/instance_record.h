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

inline constexpr std::chrono::minutes kLostInstanceTtl{5};  // then an instance that has ended is no longer listed
// An instance that ends so long after it got its content was replaced: that is no loss.
inline constexpr std::chrono::minutes kInstanceReplacedAfter{10};
// For so long a client of Apollo is told again of a change that it has not read. Then it has read by itself.
inline constexpr std::chrono::minutes kRenotifyWindow{5};

// A content that an instance has got. Records share it.
struct DeliveredContent {
  ReleaseNumber release_number = 0;
  Revision revision = 0;    // of the change that gave it to the instance
  Revision content_id = 0;  // content_id(); 0: only the revision is known
  std::string gray_name{};
  bool is_secret = false;  // or it has encrypted values
  bool operator==(const DeliveredContent&) const = default;
};
using DeliveredContentPtr = std::shared_ptr<const DeliveredContent>;
// Whether an instance has got nothing in between. The promotion of its gray release changes only version and name.
inline bool is_same_delivery(const DeliveredContent& a, const DeliveredContent& b) {
  return a.revision == b.revision && a.content_id == b.content_id;
}

// The names in a request that a mapping can change.
struct RequestedNames {
  // Of Nacos. A record has only those with a mapping: the others are in its key.
  std::string tenant{}, group{}, data_id{};
  std::string label{}, applications{};  // of Spring; empty without a label
  std::string datacenter{};             // of Consul
  bool operator==(const RequestedNames&) const = default;
};

// What is equal for many instances. Records share it.
struct ClientTraits {
  std::string protocol{}, user_agent{};
  std::string application{}, access_key_application{};  // as in InstanceIdentity and Instance
  bool is_anonymous = false;
  // Spring Cloud Consul waits for one directory after the other. So each wait for a directory also counts for
  // kAnyDirectory.
  bool reads_directories = false;
  // agollo sends its address only when it reads: its waits are in the record of this address of its connection.
  std::string poll_ip{};
  RequestedNames requested_names{};
  bool operator==(const ClientTraits&) const = default;
};
inline constexpr std::string_view kAnyDirectory = "\xff";  // in place of a key; it follows all keys

struct InstanceReports {
  ReportedApplyState last_state = ReportedApplyState::none;
  Timestamp reported_at{};
  bool has_revision = false;               // otherwise it is about what the instance had got at that time
  DeliveredContentPtr reported_content{};  // without a revision in the report: what this node supposes
  DeliveredContentPtr applied_content{};   // the last that was applied; may be null
  DeliveredContentPtr refused_content{};   // likewise
  std::string refusal_reason{};
  Timestamp refused_at{};
};

// "prod/shop/default/a.yaml\nshop-1\nkey:7\n". The credential is part of it, so no caller can touch the record of
// another. The protocol is not, so that a sidecar can report for a client of Apollo.
std::string make_instance_record_key(std::string_view address, std::string_view instance_name, std::string_view owner);
// In the position of a shared config it can follow the owner, with the application of the instance: several
// applications on one machine can have the same credential, or none.
inline constexpr char kApplicationSeparator = '\t';

struct InstanceRecord {
  static constexpr std::size_t kMaxPeriods = 4, kMaxColdReads = 3;

  // How much of `identity` and `traits` the requests have shown.
  enum class DetailLevel : unsigned char { report_only, without_labels, full };
  // A time in which the instance waited at this node, or showed otherwise that it has its content.
  struct Period {
    Timestamp start{}, end{};
    bool aborted = false;  // the client, or a proxy, ended it
  };

  std::string record_key;
  std::shared_ptr<const ClientTraits> traits{};
  InstanceIdentity identity{};

  DeliveredContentPtr current_content{};    // it has read it, or named it; may be null
  Timestamp received_at{}, confirmed_at{};  // the first and the last such request
  DeliveredContentPtr previous_content{};   // the one before; may be null
  // It was notified of another content than `current_content`, and may have read it at another node. May be null.
  DeliveredContentPtr notified_content{};
  Timestamp notified_at{};
  std::shared_ptr<const InstanceReports> reports{};  // may be null

  Revision first_seen_revision = 0;
  Timestamp first_seen_at{}, last_seen_at{}, last_alive_at{};
  Timestamp watching_since{};
  // Oldest first. The first one also covers all that were forgotten, so that a gap between two is always real.
  boost::container::static_vector<Period, kMaxPeriods> active_periods{};
  boost::container::static_vector<Timestamp, kMaxColdReads> cold_read_times{};  // those between its waits; oldest first
  std::uint32_t open_wait_count = 0;  // if there are any, the last period lasts until now

  std::uint16_t node_index = 0;  // when merging: the number of its node
  DetailLevel detail_level = DetailLevel::report_only;
  bool has_explicit_name = false;
  bool has_read = false;
  bool is_proxy = false;               // the ClientTraits::poll_ip of another record names it
  bool backs_off_after_abort = false;  // a client of Apollo that polls without its address

  std::string_view address() const;
  std::string_view instance_name() const;
  std::string_view owner() const;
};
// The position of other records whose waits count for the instance of `records`; "" if there is none.
std::string linked_record_key(std::span<const InstanceRecord> records);

struct MergedInstance : cc::Instance {
  struct Refusal {
    DeliveredContent content;
    std::string reason;
    Timestamp refused_at{};
  };

  std::string record_key{};
  std::uint16_t node_index = 0;  // of the record with its latest request
  NodeId node{};                 // the node of `node_index`
  std::string site{};
  RequestedNames requested_names{};
  DeliveredContent running_content{};  // an earlier content if it has refused the last one; empty: not known
  std::optional<Refusal> refusal{};    // the last one
  bool was_replaced = false;           // it is lost, but only after kInstanceReplacedAfter
};

// What limits the knowledge of the nodes.
struct InstanceMergeContext {
  Timestamp now{};
  bool is_incomplete = false;        // a node is missing, or still filling
  Timestamp last_node_started_at{};  // of any node: earlier requests may be forgotten
};
// `records`: those with one position; not empty. `linked`: those with its linked_record_key(). Returns nothing for an
// instance that has ended kLostInstanceTtl ago, and for a record that only has the waits of others.
std::optional<MergedInstance> merge_instance_records(std::span<const InstanceRecord> records,
                                                     std::span<const InstanceRecord> linked,
                                                     const InstanceMergeContext& context);

}  // namespace cc::service
