#include "contract/cluster/instances.h"

#include "contract/cluster/errors.h"
#include "contract/errors.h"

namespace cc::contract {
namespace {

Result<> validate_instance_filter(const ListInstancesRequest& filter) {
  if ((filter.address && filter.prefix) || (filter.change && (filter.address || filter.prefix)))
    return fail(errors::KeyWithPrefix{});
  return {};
}

template <class Report>
Result<> validate_report(const Report& report) {
  if (report.configs.empty() || report.configs.size() > Report::kMaxConfigs)
    return fail(errors::ReportConfigsOutOfRange{.count = report.configs.size(), .max = Report::kMaxConfigs});
  return {};
}

Result<> validate_process_report(const ProcessReport& report) {
  if (report.id.empty() || report.id.size() > ProcessReport::kMaxIdBytes)
    return fail(errors::ProcessIdInvalid{.max = ProcessReport::kMaxIdBytes});
  return {};
}

std::string format_reported_state(ReportedApplyState report) {
  return report == ReportedApplyState::refused     ? "refused"
         : report == ReportedApplyState::applying  ? "applying"
         : report == ReportedApplyState::delivered ? "delivered"
                                                   : "applied";
}

Result<ReportedApplyState> parse_reported_state(const std::string& name) {
  for (const ReportedApplyState state : {ReportedApplyState::applied, ReportedApplyState::refused,
                                         ReportedApplyState::applying, ReportedApplyState::delivered}) {
    if (name == format_reported_state(state)) return state;
  }
  return fail(errors::ReportStateUnknown{.value = name});
}

}  // namespace

const Codec& get_codec(TypeTag<ReportedApplyState>) {
  return converting_codec<ReportedApplyState, std::string, format_reported_state, parse_reported_state>(
      [](json::object& named_schemas) {
        return make_enum_schema(named_schemas, {}, {}, {"applied", "refused", "applying", "delivered"});
      });
}

const Codec& get_codec(TypeTag<InstanceState>) {
  return lenient_enum_codec<InstanceState::unknown, InstanceState::unknown>();
}

RecordDescriptor describe(TypeTag<InstanceStateCounts> tag) {
  using T = InstanceStateCounts;
  return make_descriptor(
      tag, {.name = "StateCounts", .description = "The number of instances in each state"},
      member<&T::applied>("applied", "As reported by the instances themselves"),
      member<&T::refused>("refused", "As reported by the instances themselves"),
      member<&T::delivered>("delivered", "Their agents have passed it on, and the programs have not confirmed it"),
      member<&T::running>("running", "They have kept waiting since they got the content"),
      member<&T::lost>("lost", "They have stopped waiting, or keep restarting"),
      member<&T::unknown>("unknown", "They only read, or a node has not answered"));
}

RecordDescriptor describe(TypeTag<InstanceConfigRefusal> tag) {
  using T = InstanceConfigRefusal;
  return make_descriptor(
      tag, {.name = "InstanceRefusal"}, member<&T::release_number>("release", "The refused release; 0: not known"),
      member<&T::change>("change", "The refused change, unless it is published").omit_empty(),
      member<&T::reason>("reason", "Untrusted text; absent unless the caller may see that content").omit_empty(),
      member<&T::time>("time"));
}

RecordDescriptor describe(TypeTag<InstanceConfig> tag) {
  using T = InstanceConfig;
  return make_descriptor(tag, {.name = "InstanceConfig", .description = "The members are those of Instance"},
                         member<&T::address>("address"), member<&T::release_number>("release"),
                         member<&T::change>("change").omit_empty(), member<&T::has_outdated_release>("behind"),
                         member<&T::state>("state"));
}

RecordDescriptor describe(TypeTag<Instance> tag) {
  using T = Instance;
  return make_descriptor(
      tag,
      {.name = "Instance", .example = R"({"address": "prod/order-service/default/application.yaml", "ip": "10.0.0.7",
          "client": "order-service/2.1", "protocol": "config-center", "release": 3, "revision": 42,
          "behind": false, "state": "running", "seen": "2026-01-02T03:04:05.678Z", "instance": "order-3",
          "change": 12, "node": 1})"},
      member<&T::address>("address", "The config that the other members describe: the one in the worst state"),
      member<&T::ip>("ip",
                     "The address by which audiences select the instance: the one that it sends, otherwise "
                     "that of its connection"),
      member<&T::user_agent>("client", "The User-Agent of the client"),
      member<&T::name>("instance", "The name of the instance in X-Config-Instance; can be empty"),
      member<&T::protocol>("protocol", "config-center, or the product whose protocol it uses, such as apollo"),
      member<&T::application>("application",
                              "The application of the instance: that of its access key, or the one that it names; "
                              "absent: not known")
          .omit_empty(),
      member<&T::labels>("labels", "The labels that it sends, separated by commas; a long list ends with an ellipsis")
          .omit_empty(),
      member<&T::release_number>(
          "release",
          "The release that the instance runs; 0: not known. In the state refused, it is an earlier one "
          "than in refusal"),
      member<&T::revision>("revision"),
      member<&T::change>("change", "The change in progress that the instance runs; absent: the published content")
          .omit_empty(),
      member<&T::has_outdated_release>("behind", "Whether one of its configs has a newer release"),
      member<&T::needs_restart>("restart_needed", "It will only use some changed keys after a restart").omit_empty(),
      member<&T::is_in_experiment>("in_experiment", "An experiment withholds a change from it").omit_empty(),
      member<&T::has_unusable_metrics>("unusable_metrics", "Its metrics have no status, or their counters jump")
          .omit_empty(),
      member<&T::state>("state", "What is known about the instance and the content that it last received"),
      member<&T::refusal>("refusal", "The last content that it refused, even if it has received other content since"),
      member<&T::received_at>("received", "When it got its last content").omit_empty(),
      member<&T::last_seen_at>("seen", "The time of its latest request"),
      member<&T::node>("node", "The node that got this request").omit_empty(),
      member<&T::site>("site", "The site of that node; absent: the default site").omit_empty(),
      member<&T::access_key_id>(
          "access_key",
          "The ID of its access key; absent: it has none, or the config is shared and the caller may neither "
          "edit it nor read the application of that access key")
          .omit_empty(),
      member<&T::access_key_name>("access_key_name", "The name of that access key").omit_empty(),
      member<&T::configs>("configs", "Those of the requested configs that it reads; absent for the parameter address")
          .omit_empty(),
      member<&T::has_change>("has_change", "For the parameter change: whether it has received that change"));
}

RecordDescriptor describe(TypeTag<InstancePage> tag) {
  using T = InstancePage;
  return make_descriptor(tag, make_page_metadata(get_descriptor<Instance>()), member<&T::items>("items"),
                         member<&T::next>("next", "The cursor for the next page").omit_empty(),
                         member<&T::missing_nodes>("missing_nodes", kMissingNodesDescription).omit_empty(),
                         member<&T::warming_up>("filling", kWarmingUpFieldDescription).omit_empty(),
                         member<&T::overflow>("overflow", kOverflowFieldDescription).omit_empty());
}

RecordDescriptor describe(TypeTag<InstanceCountsRequest> tag) {
  using T = InstanceCountsRequest;
  return make_descriptor(
      tag, {},
      query_param<&T::address>("address", "The config", R"("prod/order-service/default/application.yaml")").required());
}

RecordDescriptor describe(TypeTag<ReleaseInstanceCount> tag) {
  using T = ReleaseInstanceCount;
  return make_descriptor(
      tag, {.name = "InstanceCount"}, member<&T::release_number>("release"),
      member<&T::change>("change", "The change in progress; absent: the published content").omit_empty(),
      member<&T::instances>("instances", "The number of instances that last received this content"),
      member<&T::states>("states"));
}

RecordDescriptor describe(TypeTag<ApplicationInstanceCount> tag) {
  using T = ApplicationInstanceCount;
  return make_descriptor(tag, {.name = "ApplicationInstances"},
                         member<&T::application>("application", "Empty: not known"), member<&T::instances>("instances"),
                         member<&T::states>("states"));
}

RecordDescriptor describe(TypeTag<InstanceCountsResponse> tag) {
  using T = InstanceCountsResponse;
  return make_descriptor(
      tag, {.name = "InstanceCounts", .example = R"({"items": [{"release": 3, "instances": 18,
          "states": {"applied": 0, "refused": 0, "delivered": 0, "running": 17, "lost": 1, "unknown": 0}}]})"},
      member<&T::items>("items"),
      member<&T::applications>("applications", "The same instances by their application").omit_empty(),
      member<&T::missing_nodes>("missing_nodes", kMissingNodesDescription).omit_empty(),
      member<&T::warming_up>("filling", kWarmingUpFieldDescription).omit_empty(),
      member<&T::overflow>("overflow", kOverflowFieldDescription).omit_empty());
}

RecordDescriptor describe(TypeTag<UnusedKeysRequest> tag) {
  using T = UnusedKeysRequest;
  return make_descriptor(
      tag, {},
      query_param<&T::prefix>("prefix", "Only configs whose addresses begin with this", R"("prod/order-service/")"));
}

RecordDescriptor describe(TypeTag<UnusedKey> tag) {
  using T = UnusedKey;
  return make_descriptor(tag, {.name = "UnusedKey"}, member<&T::address>("address"), member<&T::key>("key"),
                         member<&T::instances>("instances", "The number of programs that read the config"));
}

RecordDescriptor describe(TypeTag<UnusedKeysResponse> tag) {
  using T = UnusedKeysResponse;
  return make_descriptor(
      tag,
      {.name = "UnusedKeys",
       .example = R"({"items": [{"address": "prod/order-service/default/application.yaml", "key": "db.pool_size",
           "instances": 3}]})"},
      member<&T::items>("items", "Up to 10,000"),
      member<&T::unknown_configs>("unknown_configs", "Configs with a running program that does not report its keys")
          .omit_empty(),
      member<&T::is_incomplete>("incomplete", "A node has not answered or has just started, or there are too many")
          .omit_empty());
}

const Codec& get_codec(TypeTag<MetricsProblem>) {
  return lenient_enum_codec<MetricsProblem::counters_jump, MetricsProblem::no_status>();
}

RecordDescriptor describe(TypeTag<ReportedConfig> tag) {
  using T = ReportedConfig;
  return make_descriptor(
      tag, {}, member<&T::address>("address"),
      member<&T::revision>("revision",
                           "X-Config-Revision of the content; absent: the content that the instance last received")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<RequestCounts> tag) {
  using T = RequestCounts;
  return make_descriptor(
      tag, {.name = "RequestCounts", .description = "Counts since the process started"},
      member<&T::completed>("completed", "Including the failed, the slow and the declined ones"),
      member<&T::failed>("failed", "In HTTP, those with a status of 500 or more").omit_empty(),
      member<&T::slow>("slow", "Those that took more than a second").omit_empty(),
      member<&T::declined>("declined", "In HTTP, those with a status from 300 to 499, except 304").omit_empty(),
      member<&T::duration_ms>("duration_ms", "The sum of the durations of the completed ones").omit_empty());
}

RecordDescriptor describe(TypeTag<ProcessReport> tag) {
  using T = ProcessReport;
  return with_validator<T, validate_process_report>(make_descriptor(
      tag, {.name = "ProcessReport", .description = "What one process of an instance says about itself"},
      member<&T::id>("id", "Random, and new for each process").with_schema(R"({"minLength": 1, "maxLength": 64})"),
      member<&T::says_goodbye>("says_goodbye", "It will send `goodbye` at each planned exit, also after SIGTERM")
          .omit_empty(),
      member<&T::is_goodbye>("goodbye", "It exits as planned. Ignored while it is unhealthy").omit_empty(),
      member<&T::is_healthy>("healthy", "Absent if it does not know").omit_empty(),
      member<&T::requests>("requests", "Absent if it does not count them").omit_empty(),
      member<&T::logged_errors>("logged_errors", "Since it started. Absent if it does not count them").omit_empty(),
      member<&T::metrics_problem>("metrics_problem", "Why its metrics page cannot be used").omit_empty()));
}

RecordDescriptor describe(TypeTag<InstanceReport> tag) {
  using T = InstanceReport;
  return with_validator<T, validate_report<T>>(make_descriptor(
      tag, {.name = "InstanceReport", .example = R"({"state": "refused", "reason": "pool.size must be positive",
          "configs": [{"address": "prod/order-service/default/application.yaml", "revision": 42}]})"},
      member<&T::state>("state",
                        "applying: the instance is still applying the content, which can take minutes. "
                        "delivered: it was passed on to a program that has not confirmed it"),
      member<&T::reason>("reason", "The reason for a refusal. Only the first 300 bytes are kept").omit_empty(),
      member<&T::is_redacted>("redacted",
                              "The program has removed every secret that it holds from the reason, which is then "
                              "shown to everyone who can read the change")
          .omit_empty(),
      member<&T::configs>("configs").with_schema(R"({"minItems": 1, "maxItems": 1000})"),
      member<&T::restart_keys>("restart_keys",
                               "The keys that the program will only use after a restart. The server keeps 20")
          .omit_empty(),
      member<&T::overridden_keys>("overridden_keys", "The keys that an inherited variable hides. The server keeps 20")
          .omit_empty(),
      member<&T::unused_keys>("unused_keys", "The keys that no field takes, if it can know. The server keeps 200"),
      member<&T::process>("process").omit_empty()));
}

RecordDescriptor describe(TypeTag<ClientReport::Config> tag) {
  using T = ClientReport::Config;
  return make_descriptor(tag, {}, member<&T::name>("name"), member<&T::group>("group").omit_empty(),
                         member<&T::received>("received").omit_empty(), member<&T::applied>("applied").omit_empty());
}

RecordDescriptor describe(TypeTag<ClientReport> tag) {
  using T = ClientReport;
  return with_validator<T, validate_report<T>>(make_descriptor(
      tag, {}, member<&T::configs>("configs"), member<&T::refusal>("refusal").omit_empty(),
      member<&T::is_redacted>("redacted").omit_empty(), member<&T::restart_keys>("restart_keys").omit_empty(),
      member<&T::process>("process").omit_empty(), member<&T::is_query>("query").omit_empty()));
}

RecordDescriptor describe(TypeTag<ListInstancesRequest> tag) {
  using T = ListInstancesRequest;
  return with_validator<T, validate_instance_filter>(make_descriptor(
      tag, {}, query_param<&T::address>("address", "Only instances that read this config"),
      query_param<&T::prefix>("prefix", "Only instances that read configs whose addresses begin with this"),
      query_param<&T::change>("change", "Only instances that read a config of this change, or would if it existed"),
      flattened_member<&T::page>()));
}

}  // namespace cc::contract
