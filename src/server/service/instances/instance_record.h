// What one node knows about one instance of one config, and how the records of all nodes are merged into a
// cc::ClientInstance. Behind a load balancer, an instance reads, waits and reports on different nodes. So a record
// holds only observations, and all conclusions are drawn when merging.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/container/static_vector.hpp>

#include "base/clock.h"
#include "model/changes/overlay.h"
#include "model/instance.h"
#include "model/node_id.h"
#include "model/types.h"
#include "server/service/instances/merge_selection.h"
#include "server/service/instances/process_table.h"
#include "server/service/instances/reported_text.h"

namespace cc::service {

inline constexpr std::chrono::minutes kLostInstanceTtl{5};  // how long a stopped instance remains listed
// An instance that stops at least this long after receiving its content counts as replaced, not as a failure.
inline constexpr std::chrono::minutes kInstanceReplacementThreshold{10};
// How long an Apollo client is renotified of a change that it has not read. By then it has refreshed by itself.
inline constexpr std::chrono::minutes kApolloRenotifyWindow{5};

// Identifies the content, or the deletion, that an instance has received. Shared among records.
struct DeliveredContent {
  ReleaseNumber release_number = 0;
  Revision revision = 0;    // the change that delivered it to the instance
  Revision content_id = 0;  // see content_id(); 0 if only the revision is known
  ChangeNumber change = 0;  // 0 unless it was the edit of a change in progress
  bool operator==(const DeliveredContent&) const = default;
};
using DeliveredContentPtr = std::shared_ptr<const DeliveredContent>;
// Returns true if both describe the same delivery. Ignores the release number and the change, which differ
// once the change is published.
inline bool is_same_delivery(const DeliveredContent& a, const DeliveredContent& b) {
  return a.revision == b.revision && a.content_id == b.content_id;
}

// The names in a request that a mapping can change.
struct RequestedScopeNames {
  // Nacos names. A record stores only those that are mapped, since the others are part of its address.
  std::string nacos_tenant{}, nacos_group{}, nacos_data_id{};
  std::string spring_label{}, spring_applications{};  // Spring names; empty without a label
  std::string datacenter{};                           // a Consul name
  bool operator==(const RequestedScopeNames&) const = default;
};

// Properties that many instances have in common. Shared among records.
struct ClientTraits {
  std::string protocol{}, user_agent{};
  std::string application{}, access_key_application{};  // as in InstanceIdentity and Instance
  bool is_anonymous = false;
  // Spring Cloud Consul waits for one directory after the other. So each wait for a directory also counts for
  // kConsulDirectoryWildcard.
  bool reads_consul_directories = false;
  // agollo reports its own IP address only when it reads. Its polls are recorded under this one, that of its
  // connection.
  std::string poll_ip{};
  RequestedScopeNames requested_names{};
  bool operator==(const ClientTraits&) const = default;
};
inline constexpr std::string_view kConsulDirectoryWildcard = "\xff";  // a pseudo-address that sorts after all real ones
// A *prefix record* says that an instance would read a new config whose address starts with `prefix`, which must
// include the slash after the application. Returns the record's pseudo-address. Those of one application share
// prefix_record_range(), and each request of an instance, if it has a `selection`, has its own.
std::string make_prefix_record_address(std::string_view prefix, const MergeSelectionPtr& selection);
// A prefix that ends with this stands only for the extensions of configs with keys: "prod/shop/default/db.*".
inline constexpr std::string_view kAnyExtension = ".*";
// Returns how the addresses of the configs begin that `prefix` can stand for: "prod/shop/default/db" for the above.
std::string_view record_prefix_stem(std::string_view prefix);
// Returns whether `prefix` stands for the config at `address`.
bool matches_record_prefix(std::string_view prefix, std::string_view address);
// Returns nullopt for the address of any other record.
std::optional<std::string> parse_prefix_record_address(std::string_view address);
// Returns how the addresses of the prefix records begin that can stand for the config at `address`.
std::string prefix_record_range(std::string_view address);

// A *bulk record* says that an instance reads any config whose address starts with `prefix`, existing or new. It stands
// in for records that would be too many. Returns its pseudo-address, which is also that of a prefix record.
std::string make_bulk_record_address(std::string_view prefix);
// Returns nullopt for the address of any other record.
std::optional<std::string> parse_bulk_record_address(std::string_view address);
// Returns how the addresses of the bulk records begin that can stand for the config at `address`.
std::vector<std::string> bulk_record_ranges(std::string_view address);
// Returns the complete environment and application with which `prefix` begins: "prod/shop/", "prod/" or "".
std::string_view leading_scope(std::string_view prefix);

// What an instance has reported about applying a config.
struct ApplyReportSummary {
  ReportedApplyState last_state = ReportedApplyState::none;
  Timestamp reported_at{};
  bool has_revision = false;               // if false, the report refers to whatever the instance had at the time
  DeliveredContentPtr reported_content{};  // this node's best guess if the report had no revision
  DeliveredContentPtr applied_content{};   // the last one applied; may be null
  DeliveredContentPtr refused_content{};   // the last one refused; may be null
  ReportedTextPtr refusal_reason{};        // may be null
  Timestamp refused_at{};
  std::uint64_t process_id = 0;  // of the last report; 0 if it names no process
  ReportedKeys keys{};
};

// Returns a key such as "prod/shop/default/a.yaml\nshop-1\nkey:7\n". It includes the credential, so that no caller can
// modify another's record. It omits the protocol, so that a sidecar can report for an Apollo client.
std::string make_instance_record_key(std::string_view address, std::string_view instance_name,
                                     std::string_view credential_id);
// In the record key of a shared config, this separator and the instance's application may follow the owner, because
// several applications on one machine can have the same credential or none.
inline constexpr char kRecordKeyApplicationSeparator = '\t';

struct InstanceRecord {
  static constexpr std::size_t kMaxActivePeriods = 4, kMaxInitialReads = 3;

  // How much of `identity` and `traits` the requests have shown.
  enum class DetailLevel : unsigned char { report_only, without_labels, full };
  // An interval in which the instance was waiting on this node, or otherwise showed that it had its content.
  struct ActivePeriod {
    Timestamp start{}, end{};
    bool aborted = false;  // the client, or a proxy, ended it
  };

  std::string record_key;
  std::shared_ptr<const ClientTraits> traits{};
  InstanceIdentity identity{};
  MergeSelectionPtr selection{};  // in a prefix record, which of the configs the instance would read

  DeliveredContentPtr current_content{};    // what the instance has read or claims to have; may be null
  Timestamp received_at{}, confirmed_at{};  // the first and the last request that showed current_content
  DeliveredContentPtr previous_content{};   // the one before; may be null
  // Other content that the instance was notified of, and may have read from another node. May be null.
  DeliveredContentPtr notified_content{};
  Timestamp notified_at{};
  std::shared_ptr<const ApplyReportSummary> reports{};  // may be null
  ProcessTable processes{};

  Revision first_seen_revision = 0;
  Timestamp first_seen_at{}, last_seen_at{}, last_alive_at{};
  Timestamp watching_since{};
  // Oldest first. The first period absorbs those that are dropped, so a gap between two periods is always real.
  std::vector<ActivePeriod> active_periods{};  // at most kMaxActivePeriods
  // Reads between waits, oldest first.
  boost::container::static_vector<Timestamp, kMaxInitialReads> initial_read_times{};
  std::uint32_t open_wait_count = 0;  // if there are any, the last period lasts until now

  std::uint16_t node_index = 0;  // identifies the source node during a merge
  DetailLevel detail_level = DetailLevel::report_only;
  bool has_explicit_name = false;
  bool has_read = false;
  bool is_proxy = false;               // another record's ClientTraits::poll_ip refers to this one
  bool backs_off_after_abort = false;  // an Apollo client that polls without reporting its IP address

  // These return views into record_key.
  std::string_view config_address() const;
  std::string_view instance_name() const;
  std::string_view credential_id() const;
};
// Returns the key of the other records whose waits count for this instance, or "" if there are none.
std::string linked_record_key(std::span<const InstanceRecord> records);

struct MergedInstance : cc::ClientInstance {
  struct Refusal {
    DeliveredContent content;
    ReportedTextPtr reason;  // null if there is none, or if it is withheld
    Timestamp refused_at{};
  };

  std::string record_key{};
  std::uint16_t node_index = 0;  // a node on which it is waiting, or else that of its latest request
  NodeId node{};                 // the node of `node_index`
  std::string site{};
  RequestedScopeNames requested_names{};
  MergeSelectionPtr selection{};       // Of a prefix record.
  DeliveredContent running_content{};  // earlier content if it refused the latest; empty if unknown
  std::optional<Refusal> refusal{};    // the last one
  bool was_replaced = false;  // it has left, or stopped more than kInstanceReplacementThreshold after its last delivery
};

// Describes how complete the nodes' records are.
struct InstanceMergeContext {
  Timestamp now{};
  bool is_coverage_incomplete = false;  // a node is missing or still warming up
  Timestamp last_node_started_at{};     // the latest start of any node; earlier requests may be unknown
};
// Merges `records`, which must be non-empty and have the same key. `linked_records` holds the records for their
// linked_record_key(). Returns nullopt if the instance stopped more than kLostInstanceTtl ago, or if the records only
// hold the waits of other instances.
std::optional<MergedInstance> merge_instance_records(std::span<const InstanceRecord> records,
                                                     std::span<const InstanceRecord> linked_records,
                                                     const InstanceMergeContext& context);

}  // namespace cc::service
