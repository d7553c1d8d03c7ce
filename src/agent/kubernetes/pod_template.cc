#include "agent/kubernetes/pod_template.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "agent/kubernetes/kubernetes_client.h"
#include "base/crypto/crypto.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxAnnotationNameLength = 63;  // after the slash
constexpr std::size_t kNameHashLength = 16;
constexpr std::size_t kSnapshotSuffixLength = 10;

std::string shorten_name(const ResourceRef& object) {
  const std::string& name = object.name;
  if (name.size() <= kMaxAnnotationNameLength) return name;
  return name.substr(0, kMaxAnnotationNameLength - kNameHashLength) + sha256_hex(name).substr(0, kNameHashLength);
}

// Volumes and projected volumes have "configMap" or "secret", envFrom has "…Ref", and valueFrom has "…KeyRef".
bool is_reference_member(std::string_view member, ResourceKind kind) {
  if (kind == ResourceKind::secret) return member == "secret" || member == "secretRef" || member == "secretKeyRef";
  return member == "configMap" || member == "configMapRef" || member == "configMapKeyRef";
}

void collect_references(json::value& node, const ResourceRef& object, std::vector<json::string*>& found) {
  if (node.is_array()) {
    for (json::value& item : node.get_array())
      collect_references(item, object, found);
  }
  if (!node.is_object()) return;
  for (json::key_value_pair& member : node.get_object()) {
    if (!is_reference_member(member.key(), object.kind) || !member.value().is_object()) {
      collect_references(member.value(), object, found);
      continue;
    }
    for (const std::string_view field : {"name", "secretName"}) {
      json::value* const value = member.value().get_object().if_contains(field);
      if (value == nullptr || !value->is_string()) continue;
      const std::string_view name = value->get_string();
      if (name == object.name || is_snapshot_name(object, name)) found.push_back(&value->get_string());
    }
  }
}

// The names in `node` that are those of the object or of its snapshots.
std::vector<json::string*> find_references(json::value& node, const ResourceRef& object) {
  std::vector<json::string*> found;
  collect_references(node, object, found);
  return found;
}

json::value pod_spec(const json::value& workload) {
  const json::value* const spec = find_nested(workload, {"spec", "template", "spec"});
  return spec != nullptr && spec->is_object() ? *spec : json::value(json::object_kind);
}

}  // namespace

ResourceRef make_snapshot_ref(const ResourceRef& object, std::string_view checksum) {
  return {.kind = object.kind,
          .name = fmt::format("{}-{}", shorten_name(object), checksum.substr(0, kSnapshotSuffixLength))};
}

bool is_snapshot_name(const ResourceRef& object, std::string_view name) {
  const std::string prefix = shorten_name(object) + "-";
  return name.size() == prefix.size() + kSnapshotSuffixLength && name.starts_with(prefix) &&
         name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string_view::npos;
}

// One annotation for each object, so that several agents can restart one workload.
std::string checksum_annotation_key(const ResourceRef& object) {
  return fmt::format("{}.config-center/{}", object.kind_name(), shorten_name(object));
}

bool workload_uses_object(const json::value& workload, const ResourceRef& object) {
  json::value spec = pod_spec(workload);
  return !find_references(spec, object).empty();
}

bool mounts_with_sub_path(const json::value& workload, const ResourceRef& object) {
  const json::value spec = pod_spec(workload);
  for (json::value volume : get_nested_array(spec, {"volumes"})) {
    if (find_references(volume, object).empty()) continue;
    const auto has_sub_path = [&](const json::value& mount) {
      return get_nested_string(mount, {"name"}) == get_nested_string(volume, {"name"}) &&
             !(get_nested_string(mount, {"subPath"}).empty() && get_nested_string(mount, {"subPathExpr"}).empty());
    };
    for (const json::value& container : get_nested_array(spec, {"containers"}))
      if (std::ranges::any_of(get_nested_array(container, {"volumeMounts"}), has_sub_path)) return true;
  }
  return false;
}

std::optional<json::object> make_pod_template_patch(const json::value& workload,
                                                    std::span<const KubeObjectVersion> versions) {
  const json::value before = pod_spec(workload);
  json::value spec = before;
  // `workload_annotations` records the checksum at which the template last referred to the object by its own name.
  json::object annotations, workload_annotations;
  for (const KubeObjectVersion& content : versions) {
    const std::string annotation = checksum_annotation_key(content.object);
    const std::string current_checksum =
        get_nested_string(workload, {"spec", "template", "metadata", "annotations", annotation});
    const bool is_recorded = get_nested_string(workload, {"metadata", "annotations", annotation}) == content.checksum;
    const std::string snapshot = make_snapshot_ref(content.object, content.checksum).name;
    const std::vector<json::string*> references = find_references(spec, content.object);
    const auto is_object = [&](const json::string* name) { return std::string_view(*name) == content.object.name; };
    // `helm upgrade` and `kubectl apply` bring back the name of the object. That needs no second rollout.
    const auto has_content = [&](const json::string* name) {
      return is_object(name) ? content.is_in_live_object : content.has_snapshot && std::string_view(*name) == snapshot;
    };
    if (current_checksum == content.checksum && std::ranges::all_of(references, has_content)) continue;
    annotations[annotation] = content.checksum;
    const bool use_snapshot = content.has_snapshot && !(is_recorded && content.is_in_live_object);
    if (is_recorded) workload_annotations[annotation] = nullptr;
    if (use_snapshot && !current_checksum.empty() && current_checksum != content.checksum &&
        std::ranges::any_of(references, is_object))
      workload_annotations[annotation] = current_checksum;
    for (json::string* const reference : references)
      *reference = use_snapshot ? snapshot : content.object.name;
  }
  if (annotations.empty()) return std::nullopt;
  json::object patch, metadata, pod, lists;
  if (!workload_annotations.empty()) metadata["annotations"] = std::move(workload_annotations);
  pod["metadata"].emplace_object()["annotations"] = std::move(annotations);
  for (const json::key_value_pair& member : spec.get_object())
    if (member.value() != before.at(member.key())) lists[member.key()] = member.value();
  if (!lists.empty()) {
    pod["spec"] = std::move(lists);
    // A merge patch replaces whole lists. The resourceVersion keeps it from undoing a concurrent image change.
    metadata["resourceVersion"] = get_nested_string(workload, {"metadata", "resourceVersion"});
  }
  if (!metadata.empty()) patch["metadata"] = std::move(metadata);
  patch["spec"].emplace_object()["template"] = std::move(pod);
  return patch;
}

}  // namespace cc::agent
