#include "contract/cluster/nodes.h"

#include <boost/json.hpp>

#include "contract/cluster/errors.h"
#include "contract/configs/publish_response.h"

namespace cc::contract {
namespace {

// A client reads 0 as no node.
Result<> decode_node_id(const json::value& input, void* out, std::string_view name, DecodeMode mode) {
  if (mode == DecodeMode::lenient && input == 0) return {};
  const std::string text = input.is_string() ? std::string(input.get_string()) : json::serialize(input);
  TRY(*static_cast<NodeId*>(out), NodeId::parse(text, name));
  return {};
}

json::object node_id_schema(json::object& named_schemas) {
  return add_named_schema(named_schemas, "NodeId",
                          json::parse(R"({"description": "A node: its raft.node_id, a name or a number",
          "oneOf": [{"type": "integer", "minimum": 1, "maximum": 4294967296}, {"type": "string",
          "pattern": "^[A-Za-z][A-Za-z0-9._-]*$", "maxLength": 63}]})")
                              .as_object());
}

json::object leader_id_schema(json::object& named_schemas) {
  return {{"anyOf", json::array{json::object{{"type", "integer"}, {"const", 0}}, node_id_schema(named_schemas)}}};
}

const Codec& node_path_codec() {
  return converting_codec<NodeId, std::string, [](const NodeId& node) { return node.text(); },
                          [](const std::string& text) { return NodeId::parse(text, "the node"); }>([](json::object&) {
    return json::parse(R"({"type": "string", "pattern": "^([1-9][0-9]*|[A-Za-z][A-Za-z0-9._-]*)$", "maxLength": 63})")
        .as_object();
  });
}

Result<> validate_membership(const ChangeMembershipRequest& change) {
  if (change.membership == "voter" || change.membership == "observer") return {};
  return fail(errors::MembershipWordUnknown{.value = change.membership});
}

}  // namespace

const Codec& get_codec(TypeTag<NodeId>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::string_or_number,
      .encode = [](const void* value) { return cc::to_json(*static_cast<const NodeId*>(value)); },
      .decode = decode_node_id,
      .make_schema = node_id_schema};
  return kCodec;
}

RecordDescriptor describe(TypeTag<PendingWork> tag) {
  using T = PendingWork;
  return make_descriptor(
      tag, {},
      member<&T::kind>("kind",
                       "write: to the log on its disk; apply: of committed changes to its state; commit: an "
                       "entry waits for a majority")
          .with_schema(R"({"enum": ["write", "apply", "commit"]})"),
      member<&T::age>("age_ms"));
}

RecordDescriptor describe(TypeTag<MemberInfo> tag) {
  using T = MemberInfo;
  return make_descriptor(
      tag, {.name = "Member"}, member<&T::node>("node"),
      member<&T::address>("address", "The address for the other nodes"),
      member<&T::membership>("membership",
                             "voter; observer: replicates and serves reads, but does not vote; joining: "
                             "becomes a voter when it has caught up")
          .with_schema(R"({"enum": ["voter", "observer", "joining"]})"),
      member<&T::site>("site", "Its raft.site; absent: the default site").omit_empty(),
      member<&T::is_leader>("is_leader"),
      member<&T::reachable>("reachable",
                            "Whether it responded within the election timeout. This and the following members "
                            "come from the leader. Absent: unknown, because there is no response from a leader."),
      member<&T::match_index>("match", "The index up to which the node has the log"),
      member<&T::lag_entries>("behind", "The number of log entries that the node lacks"),
      member<&T::clock_skew>("clock_ahead_ms",
                             "How far its clock is ahead of those of the other nodes; negative: behind. Absent if "
                             "less than a second. Every node knows this for all nodes."),
      member<&T::slow>("slow", "It writes or applies much more slowly than a majority of the voters").omit_empty(),
      member<&T::stalled>("stalled",
                          "Its oldest unfinished work is older than both two election timeouts and two seconds")
          .omit_empty(),
      member<&T::persistently_stale>(
          "left_behind",
          "It has been stale for a long time while another node of its site is current, so it is not ready")
          .omit_empty(),
      member<&T::oldest_work>("oldest_work",
                              "The oldest unfinished work of a node that is slow or stalled. Absent: it has none at "
                              "the moment, or did not answer"));
}

RecordDescriptor describe(TypeTag<ClusterStatus> tag) {
  using T = ClusterStatus;
  return make_descriptor(
      tag,
      {.name = "ClusterStatus",
       .description = "The members after a change, as known by this node",
       .example = R"({"node_id": 1, "role": "leader", "leader_id": 1, "term": 2, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "is_leader": true,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "is_leader": false, "reachable": true, "match": 57,
          "behind": 0}, {"node": 3, "address": "10.0.0.3:7848", "membership": "voter",
          "is_leader": false, "reachable": false, "match": 41, "behind": 16}, {"node": 4,
          "address": "10.0.0.4:7848", "membership": "joining", "is_leader": false, "reachable": false,
          "match": 0, "behind": 57}]})"},
      member<&T::node_id>("node_id"),
      member<&T::role>("role").with_schema(R"({"enum": ["unavailable", "follower", "candidate", "leader"]})"),
      member<&T::leader_id>("leader_id", "0: there is no leader")
          .with_codec(codec_with_schema<NodeId, leader_id_schema>()),
      member<&T::term>("term"),
      member<&T::stale>("stale",
                        "The node has no contact with a leader, is behind it, or is slow: "
                        "other nodes may have acknowledged newer changes"),
      member<&T::members>("members"),
      member<&T::error>("error", "Why changes are refused; absent: they are accepted").omit_empty());
}

RecordDescriptor describe(TypeTag<ObjectCounts> tag) {
  using T = ObjectCounts;
  return make_descriptor(tag, {}, member<&T::environments>("environments"), member<&T::applications>("applications"),
                         member<&T::configs>("configs"), member<&T::releases>("releases"), member<&T::drafts>("drafts"),
                         member<&T::users>("users"), member<&T::access_keys>("keys"),
                         member<&T::audit_records>("audit_records"));
}

RecordDescriptor describe(TypeTag<StateChecksum> tag) {
  using T = StateChecksum;
  return make_descriptor(tag, {}, member<&T::revision>("revision"),
                         member<&T::applied_index>("applied", "The index of the latest applied entry"),
                         member<&T::sha256>("sha256"));
}

RecordDescriptor describe(TypeTag<BackupStatus> tag) {
  using T = BackupStatus;
  return make_descriptor(
      tag, {.name = "BackupStatus"}, member<&T::is_scheduled>("scheduled"),
      member<&T::last_success_at>("last_success", "The time of the latest verified backup in the leader's storage"),
      member<&T::failing_since>("failing_since", "When this leader first noticed the failure"),
      member<&T::failure>("failure",
                          "Why the latest backup or trial restore failed, or why the storage cannot be read; absent: "
                          "nothing fails"));
}

RecordDescriptor describe(TypeTag<NodeStatus> tag) {
  using T = NodeStatus;
  return make_descriptor(
      tag,
      {.name = "Node",
       .description = "The state of this node, and what it knows about its cluster",
       .example = R"({"cluster_id": "01jgk3m2v4w5x6y7z8a9b0c1d2", "node_id": 1, "role": "leader",
          "leader_id": 1, "term": 2, "first": 1, "last": 57, "last_term": 2, "commit": 57,
          "applied": 57, "revision": 42, "version": "2.0.0", "counts": {"environments": 3,
          "applications": 1, "configs": 1, "releases": 3, "drafts": 0, "users": 2, "keys": 1,
          "audit_records": 917}, "stale": false, "members": [{"node": 1, "address": "10.0.0.1:7848",
          "membership": "voter", "is_leader": true, "reachable": true, "match": 57,
          "behind": 0}, {"node": 2, "address": "10.0.0.2:7848", "membership": "voter",
          "is_leader": false, "reachable": true, "match": 57, "behind": 0}, {"node": 3,
          "address": "10.0.0.3:7848", "membership": "voter", "is_leader": false, "reachable": false,
          "match": 41, "behind": 16}], "checksum": {"revision": 42, "applied": 57,
          "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3"}})"},
      flattened_member<&T::cluster>(), member<&T::cluster_id>("cluster_id"),
      member<&T::first_index>("first", "The index of the first entry in the log"), member<&T::last_index>("last"),
      member<&T::last_term>("last_term",
                            "The term of the last entry. If the majority of the nodes is lost, the node with the "
                            "highest last_term, and among those with the highest last, has all acknowledged changes."),
      member<&T::commit_index>("commit"),
      member<&T::applied_index>("applied", "The index up to which the log has been applied"),
      member<&T::revision>("revision", "The latest revision that this node serves"),
      member<&T::version>("version", "The version of config-center"),
      member<&T::counts>("counts", "Absent while this node is stalled, or far behind the others"),
      member<&T::checksum>("checksum",
                           "The checksum of the whole state: nodes that have applied the log up to the same entry have "
                           "the same one. Only with ?checksum=true"),
      member<&T::missing_nodes>("missing_nodes",
                                "The members whose state is unknown, because there is no response from a leader")
          .omit_empty(),
      member<&T::backups>("backups",
                          "The scheduled backups, which the leader makes. Absent without `operate`, or if there is no "
                          "response from a leader"));
}

RecordDescriptor describe(TypeTag<NodeStatusRequest> tag) {
  using T = NodeStatusRequest;
  return make_descriptor(
      tag, {},
      query_param<&T::include_checksum>(
          "checksum", "true: also return a checksum of the whole state. Requires `operate`.", R"("true")")
          .with_schema(R"({"type": "string", "enum": ["true", "false"]})"));
}

RecordDescriptor describe(TypeTag<AddMemberRequest> tag) {
  using T = AddMemberRequest;
  return make_descriptor(
      tag, {.name = "AddMemberRequest", .example = R"({"node": 4, "address": "10.0.0.4:7848", "observer": false})"},
      member<&T::node>("node"), member<&T::address>("address", "host:port, its raft.address"),
      member<&T::observer>("observer", "The node will never vote").default_if_absent());
}

RecordDescriptor describe(TypeTag<RemoveMemberRequest> tag) {
  using T = RemoveMemberRequest;
  return make_descriptor(tag, {},
                         path_param<&T::node>("node", "The node: its raft.node_id, a name or a number", "4")
                             .with_codec(node_path_codec()));
}

RecordDescriptor describe(TypeTag<ChangeMembershipRequest> tag) {
  using T = ChangeMembershipRequest;
  return with_validator<T, validate_membership>(make_descriptor(
      tag, {.name = "MembershipChange", .example = R"({"membership": "observer"})"},
      path_param<&T::node>("node", "The node: its raft.node_id, a name or a number", "4").with_codec(node_path_codec()),
      member<&T::membership>("membership").with_schema(R"({"enum": ["voter", "observer"]})")));
}

RecordDescriptor describe(TypeTag<TransferLeadershipRequest> tag) {
  using T = TransferLeadershipRequest;
  return make_descriptor(tag, {.name = "LeadershipTransfer", .example = R"({"to": 2})"},
                         member<&T::target>("to", "The new leader; default: the most up-to-date node"));
}

}  // namespace cc::contract
