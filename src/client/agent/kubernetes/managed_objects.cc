#include "client/agent/kubernetes/managed_objects.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/agent/kubernetes/errors.h"
#include "client/agent/kubernetes/object_data.h"
#include "client/agent/logger.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::string_view kOwnerAnnotation = "config-center/owner";
constexpr std::string_view kRevisionAnnotation = "config-center/revision";
constexpr std::string_view kTimelineAnnotation = "config-center/timeline";
constexpr std::string_view kSaltAnnotation = "config-center/salt";
constexpr std::size_t kLongestAnnotationName = 63;  // after the slash
constexpr std::size_t kDigitsForLongName = 16;
constexpr std::size_t kSaltBytes = 16;

std::string annotation_of(const json::value& object, std::string_view name) {
  return text_at(object, {"metadata", "annotations", name});
}

// The member `data` of an object.
json::object encoded_data(const Resource& resource, const ObjectData& data) {
  json::object encoded;
  for (const auto& [key, value] : data)
    encoded[key] = resource.kind == ResourceKind::secret ? to_base64(value) : value;
  return encoded;
}

// The merge patch of `data` that gives `live` exactly the keys and values of `wanted`.
json::object data_changes(const json::value& live, json::object wanted) {
  const json::value* const data = member_at(live, {"data"});
  if (data == nullptr || !data->is_object()) return wanted;
  for (const auto& entry : data->get_object()) {
    const json::value* const value = wanted.if_contains(entry.key());
    if (value == nullptr) {
      wanted[entry.key()] = nullptr;
    } else if (*value == entry.value()) {
      wanted.erase(entry.key());
    }
  }
  return wanted;
}

// One annotation for each object, so that several agents can restart one workload.
std::string checksum_annotation(const Resource& resource) {
  std::string name = resource.name;
  if (name.size() > kLongestAnnotationName) {
    name = name.substr(0, kLongestAnnotationName - kDigitsForLongName) + sha256_hex(name).substr(0, kDigitsForLongName);
  }
  return fmt::format("{}.config-center/{}", resource.kind_name(), name);
}

// A change of this function restarts all workloads.
std::string checksum_of_data(const ObjectData& data, std::string_view salt) {
  Sha256 digest;
  digest.add(salt);
  for (const auto& [key, value] : data) {
    digest.add(fmt::format("\n{} {}\n", key, value.size()));
    digest.add(value);
  }
  return to_hex(digest.finish());
}

}  // namespace

ManagedObjects::ManagedObjects(const AgentSettings& settings) : settings_(settings) {
  for (const ObjectSettings& each : settings_.objects) {
    Object& object = objects_.emplace_back();
    object.settings = &each;
    if (each.resource.kind == ResourceKind::secret) object.salt = to_hex(random_bytes(kSaltBytes));
  }
}

void ManagedObjects::render(Object& object, const Configs& configs) const {
  auto data = data_of(*object.settings, configs, settings_.profiles);
  if (!data) {
    object.invalid = std::move(data).error();
    return;
  }
  object.data = *std::move(data);
  object.revision = configs.position.revision;
  object.timeline = configs.position.timeline;
  object.is_timeline_confirmed = configs.is_timeline_confirmed;
  object.invalid.reset();
}

// requires: it has data
Result<> ManagedObjects::write(KubernetesApi& api, Object& object) {
  const Resource& resource = object.settings->resource;
  const auto annotations = [&] {
    json::object all{{kOwnerAnnotation, api.account()},
                     {kRevisionAnnotation, std::to_string(object.revision)},
                     {kTimelineAnnotation, object.timeline}};
    if (!object.salt.empty()) all[kSaltAnnotation] = object.salt;
    return all;
  };
  json::object data = encoded_data(resource, *object.data);
  const auto live = api.get(resource);
  if (!live) {
    if (live.error().code != Code::not_found) return fail(live.error());
    const json::object labels{{"app.kubernetes.io/managed-by", "config-center-agent"}};
    const json::object metadata{{"labels", labels}, {"annotations", annotations()}};
    TRYV(api.create(resource, json::object{{"metadata", metadata}, {"data", std::move(data)}}));
    log.info("object created", {{"object", resource.text()}, {"revision", object.revision}});
    return {};
  }
  if (annotation_of(*live, kOwnerAnnotation) != api.account()) {
    return fail(errors::KubernetesNotOwned{
        .object = resource.text(), .annotation = kOwnerAnnotation, .account = api.account()});
  }
  const std::string salt = annotation_of(*live, kSaltAnnotation);
  if (!salt.empty()) object.salt = salt;
  data = data_changes(*live, std::move(data));
  const bool has_same_data = data.empty() && member_at(*live, {"binaryData"}) == nullptr;
  if (has_same_data && salt == object.salt) return {};
  const json::value* const immutable = member_at(*live, {"immutable"});
  if (!has_same_data && immutable != nullptr && *immutable == json::value(true))
    return fail(errors::KubernetesImmutable{.object = resource.text()});
  // After a start, the configs can come from the last copy, or from a node that is behind.
  const Revision written = parse_uint(annotation_of(*live, kRevisionAnnotation), "revision").value_or(0);
  const std::string timeline = annotation_of(*live, kTimelineAnnotation);
  if (!timeline.empty() && timeline != object.timeline) {  // revisions of two timelines cannot be compared
    if (!object.is_timeline_confirmed) return fail(errors::KubernetesObjectOfOtherTimeline{.object = resource.text()});
  } else if (written > object.revision) {
    return fail(errors::KubernetesObjectNewer{
        .object = resource.text(), .written = written, .known = object.revision, .annotation = kRevisionAnnotation});
  }
  // With the version, nothing is overwritten that was not checked above.
  const json::object metadata{{"resourceVersion", text_at(*live, {"metadata", "resourceVersion"})},
                              {"annotations", annotations()}};
  TRYV(api.patch(resource, json::object{{"metadata", metadata}, {"data", std::move(data)}, {"binaryData", nullptr}}));
  log.info("object updated", {{"object", resource.text()}, {"revision", object.revision}});
  return {};
}

Result<> ManagedObjects::restart_if_changed(KubernetesApi& api, const Resource& workload) const {
  json::object checksums;
  for (const Object& object : objects_) {
    const Resource& resource = object.settings->resource;
    if (std::ranges::count(object.settings->restart, workload) == 0) continue;
    if (!object.up_to_date) return fail(errors::KubernetesRestartWaits{.object = resource.text()});
    checksums[checksum_annotation(resource)] = checksum_of_data(*object.data, object.salt);
  }
  const auto live = api.get(workload);
  if (!live) return fail(live.error());
  const bool is_current = std::ranges::all_of(checksums, [&](const json::key_value_pair& checksum) {
    const json::value* const there = member_at(*live, {"spec", "template", "metadata", "annotations", checksum.key()});
    return there != nullptr && *there == checksum.value();
  });
  if (is_current) return {};
  json::object changes;
  changes["spec"].emplace_object()["template"].emplace_object()["metadata"].emplace_object()["annotations"] = checksums;
  TRYV(api.patch(workload, changes));
  log.info("restart requested", {{"workload", workload.text()}});
  return {};
}

bool ManagedObjects::report(std::string_view sentence, const std::string& about, const Result<>& result) {
  if (result) {
    problems_.succeeded(about);
  } else {
    problems_.failed(sentence, about, result.error().message);
  }
  return result.has_value();
}

bool ManagedObjects::update(const Configs& configs, bool changed) {
  if (objects_.empty()) return true;
  auto api = KubernetesApi::of_pod();
  bool good = true;
  std::set<Resource> workloads;
  for (Object& object : objects_) {
    if (changed || object.invalid) render(object, configs);
    Result<> done;
    if (!api) {
      done = fail(api.error());
    } else if (object.data) {
      done = write(*api, object);
    }
    if (done && object.invalid) done = fail(*object.invalid);
    object.up_to_date = report("cannot update the object", object.settings->resource.text(), done);
    good &= object.up_to_date;
    if (api) workloads.insert(object.settings->restart.begin(), object.settings->restart.end());
  }
  for (const Resource& workload : workloads)
    good &= report("cannot restart the workload", workload.text(), restart_if_changed(*api, workload));
  return good;
}

}  // namespace cc::agent
