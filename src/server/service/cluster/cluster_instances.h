// The instances of all nodes. An instance that has used several nodes appears once: instance_record.h merges what they
// know.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/instance.h"
#include "model/node_id.h"
#include "server/service/cluster/instance_record.h"
#include "server/service/cluster/instances.h"
#include "server/service/cluster/survey.h"

namespace cc::peer {
class ChangedConfigsQuestion;
class InstancesQuestion;
}  // namespace cc::peer

namespace cc::service {

struct Call;

// --- for requests ---
//
// An instance whose gray release was promoted is not notified, and appears with the published version at once. One that
// has ended long after it got its content does not appear: it was replaced, and says nothing about that content.

// Why an answer may lack instances.
struct InstanceGaps {
  std::vector<NodeId> missing_nodes{};  // their instances may be absent, or appear with an older content
  bool is_filling = false;              // see Instances::start()

  bool may_lack_instances() const { return is_filling || !missing_nodes.empty(); }
};

// A part of the list of instances.
struct InstanceRange {
  std::string key;  // of one config, or a prefix
  bool is_prefix = false;
  std::string after{};  // InstanceListing::next of the previous page
};

struct InstanceListing : InstanceGaps {
  std::vector<MergedInstance> items{};  // each is a cc::Instance; sorted by key and member_name()
  std::string next{};                   // `after` of the next page; empty: this is the last one
};
// At most `limit` instances of the range, for the configs that the caller may read. A refusal has its reason only if
// the caller may see the refused content. requires: limit > 0
Task<Result<InstanceListing>> list_instances(Context& context, const Call& call, InstanceRange range,
                                             std::size_t limit);

// The instances of one config that have got the same content last.
struct InstanceCount {
  std::string key;
  Version version = 0;
  std::string gray{};
  StateCounts states{};
  bool operator==(const InstanceCount&) const = default;
};
struct InstanceCounts : InstanceGaps {
  std::vector<InstanceCount> items{};                   // sorted by key, version and gray release
  std::map<std::string, StateCounts> by_application{};  // of all the configs together; "": it is not known
};
// Counts for those of the configs that the caller may read.
Task<Result<InstanceCounts>> count_instances(Context& context, const Call& call, std::vector<std::string> keys);

// Those of the configs for which Fleet::is_empty() holds; none if the nodes do not answer briefly. It checks no
// permissions, because a caller may publish without the permission to read.
Task<std::set<std::string>> configs_without_instances(Context& context, const Call& call,
                                                      std::vector<std::string> keys);

// For the response to a change, which is already made: the same call, but it waits only briefly for other nodes.
Call with_short_deadline(const Context& context, Call call);

// --- for the jobs of the leader ---
//
// They block for about a second at most, on any thread, and check no permissions.

struct Fleet {
  // Each that has ended stays for kLostFor, however long it had its content. Instance::version and gray are those of
  // the request: compare Instance::content.
  std::vector<cc::Instance> instances{};
  bool has_missing_nodes = false;
  bool is_filling = false;
  bool is_cut_off = false;  // a missing node has answered at first: it may have more records than the time allows

  // Whether it is certain that the config has no instance. One that has ended still counts: it may only be cut off by
  // a proxy, and Apollo's client then waits for up to two minutes before it tries again.
  bool is_empty() const { return instances.empty() && !has_missing_nodes && !is_filling; }
};
Fleet survey_fleet(const SurveySources& sources, const std::string& key);

// The keys of the configs of which a waiting or reporting instance has got another content than it had, or has
// reported a new refusal, within Instances::kChangedFor. Sorted. Its cost does not depend on the number of instances.
std::vector<std::string> survey_changed_configs(const SurveySources& sources);

// --- for answer_question() ---

std::string answer_about_instances(const SurveySources& sources, const peer::InstancesQuestion& question,
                                   const std::vector<std::string>& served);
std::string answer_about_changed_configs(const SurveySources& sources, const peer::ChangedConfigsQuestion& question);

}  // namespace cc::service
