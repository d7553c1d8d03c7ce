#include "contract/cluster/instances.h"

#include "contract/cluster/errors.h"
#include "contract/errors.h"

namespace cc::contract {
namespace {

Result<> check_instance_filter(const InstanceFilter& filter) {
  if (filter.key && filter.prefix) return fail(errors::KeyWithPrefix{});
  return {};
}

Result<> check_instance_report(const InstanceReport& report) {
  if (report.configs.empty() || report.configs.size() > InstanceReport::kMaxConfigs)
    return fail(errors::ReportConfigsOutOfRange{.count = report.configs.size(), .max = InstanceReport::kMaxConfigs});
  return {};
}

std::string word_of_report(Report report) {
  return report == Report::refused ? "refused" : report == Report::applying ? "applying" : "applied";
}

Result<Report> report_of_word(const std::string& word) {
  for (const Report each : {Report::applied, Report::refused, Report::applying}) {
    if (word == word_of_report(each)) return each;
  }
  return fail(errors::ReportStateUnknown{.value = word});
}

}  // namespace

const Type& type_of(Of<Report>) {
  return converted<Report, std::string, word_of_report, report_of_word>(
      [](json::object& named) { return words_schema(named, {}, {}, {"applied", "refused", "applying"}); });
}

const Type& type_of(Of<InstanceState>) {
  return response_word<InstanceState::unknown, InstanceState::unknown>();
}

Record describe(Of<StateCounts> of) {
  using T = StateCounts;
  return record(of, {.name = "StateCounts", .description = "The number of instances in each state"},
                member<&T::applied>("applied", "As reported by the instances themselves"),
                member<&T::refused>("refused", "As reported by the instances themselves"),
                member<&T::running>("running", "They have kept waiting since they got the content"),
                member<&T::lost>("lost", "They have stopped waiting, or keep restarting"),
                member<&T::unknown>("unknown", "They only read, or a node has not answered"));
}

Record describe(Of<InstanceRefusal> of) {
  using T = InstanceRefusal;
  return record(of, {.name = "InstanceRefusal"}, member<&T::version>("version", "The refused release; 0: not known"),
                member<&T::gray>("gray", "The refused gray release; empty: the published content"),
                member<&T::reason>("reason", "Untrusted text; absent unless the caller may see that content").if_set(),
                member<&T::time>("time"));
}

Record describe(Of<Instance> of) {
  using T = Instance;
  return record(
      of,
      {.name = "Instance", .example = R"({"key": "prod/order-service/default/application.yaml", "address": "10.0.0.7",
          "client": "order-service/2.1", "protocol": "config-center", "version": 3, "revision": 42,
          "behind": false, "state": "running", "seen": "2026-01-02T03:04:05.678Z", "instance": "order-3",
          "gray": "canary", "node": 1})"},
      member<&T::key>("key"),
      member<&T::address>("address",
                          "The address by which gray releases select the instance: the one that it sends, otherwise "
                          "that of its connection"),
      member<&T::client>("client", "The User-Agent of the client"),
      member<&T::name>("instance", "The name of the instance in X-Config-Instance; can be empty"),
      member<&T::protocol>("protocol", "config-center, or the product whose protocol it uses, such as apollo"),
      member<&T::application>("application",
                              "The application of the instance: that of its access key, or the one that it names; "
                              "absent: not known")
          .if_set(),
      member<&T::version>(
          "version",
          "The release that the instance runs; 0: not known. In the state refused, it is an earlier one "
          "than in refusal"),
      member<&T::revision>("revision"),
      member<&T::gray>("gray",
                       "The gray release that the instance runs; empty: the content published for all instances"),
      member<&T::behind>("behind", "Whether there is a newer release"),
      member<&T::state>("state", "What is known about the instance and the content that it last received"),
      member<&T::refusal>("refusal", "The last content that it refused, even if it has received other content since"),
      member<&T::got>("got", "When it got its last content").if_set(),
      member<&T::seen>("seen", "The time of its latest request"),
      member<&T::node>("node", "The node that got this request").if_set(),
      member<&T::site>("site", "The site of that node; absent: the default site").if_set(),
      member<&T::access_key>(
          "access_key",
          "The ID of its access key; absent: it has none, or the config is shared and the caller may neither "
          "edit it nor read the application of that access key")
          .if_set(),
      member<&T::access_key_name>("access_key_name", "The name of that access key").if_set());
}

Record describe(Of<InstancePage> of) {
  using T = InstancePage;
  return record(of, about_page(record_of<Instance>()), member<&T::items>("items"),
                member<&T::next>("next", "The cursor for the next page").if_set(),
                member<&T::missing_nodes>("missing_nodes", kMissingNodes).if_set(),
                member<&T::filling>("filling", kFilling).if_set());
}

Record describe(Of<InstanceCountsRequest> of) {
  using T = InstanceCountsRequest;
  return record(of, {},
                in_query<&T::key>("key", "The config", R"("prod/order-service/default/application.yaml")").required());
}

Record describe(Of<InstanceCount> of) {
  using T = InstanceCount;
  return record(of, {.name = "InstanceCount"}, member<&T::version>("version"),
                member<&T::gray>("gray", "The gray release; empty: the content published for all instances"),
                member<&T::instances>("instances", "The number of instances that last received this content"),
                member<&T::states>("states"));
}

Record describe(Of<InstancesOfApplication> of) {
  using T = InstancesOfApplication;
  return record(of, {.name = "InstancesOfApplication"}, member<&T::application>("application", "Empty: not known"),
                member<&T::instances>("instances"), member<&T::states>("states"));
}

Record describe(Of<InstanceCounts> of) {
  using T = InstanceCounts;
  return record(of, {.name = "InstanceCounts", .example = R"({"items": [{"version": 3, "gray": "", "instances": 18,
          "states": {"applied": 0, "refused": 0, "running": 17, "lost": 1, "unknown": 0}}]})"},
                member<&T::items>("items"),
                member<&T::applications>("applications", "The same instances by their application").if_set(),
                member<&T::missing_nodes>("missing_nodes", kMissingNodes).if_set(),
                member<&T::filling>("filling", kFilling).if_set());
}

Record describe(Of<ReportedConfig> of) {
  using T = ReportedConfig;
  return record(of, {}, member<&T::key>("key"),
                member<&T::revision>(
                    "revision", "X-Config-Revision of the content; absent: the content that the instance last received")
                    .if_set());
}

Record describe(Of<InstanceReport> of) {
  using T = InstanceReport;
  return checked_by<T, check_instance_report>(
      record(of, {.name = "InstanceReport", .example = R"({"state": "refused", "reason": "pool.size must be positive",
          "configs": [{"key": "prod/order-service/default/application.yaml", "revision": 42}]})"},
             member<&T::state>("state", "applying: the instance is still applying the content, which can take minutes"),
             member<&T::reason>("reason", "The reason for a refusal. Only the first 300 bytes are kept").if_set(),
             member<&T::configs>("configs").schema(R"({"minItems": 1, "maxItems": 1000})")));
}

Record describe(Of<InstanceFilter> of) {
  using T = InstanceFilter;
  return checked_by<T, check_instance_filter>(
      record(of, {}, in_query<&T::key>("key", "Only instances that read this config"),
             in_query<&T::prefix>("prefix", "Only instances that read configs whose addresses begin with this"),
             flat<&T::page>()));
}

}  // namespace cc::contract
