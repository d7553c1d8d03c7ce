#include "client/agent/kubernetes/pod_template.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "client/agent/kubernetes/api.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kLongestAnnotationName = 63;  // after the slash
constexpr std::size_t kDigitsForLongName = 16;
constexpr std::size_t kDigitsOfSnapshot = 10;

std::string short_name_of(const Resource& object) {
  const std::string& name = object.name;
  if (name.size() <= kLongestAnnotationName) return name;
  return name.substr(0, kLongestAnnotationName - kDigitsForLongName) + sha256_hex(name).substr(0, kDigitsForLongName);
}

// Volumes and projected volumes have "configMap" or "secret", envFrom has "…Ref", and valueFrom has "…KeyRef".
bool is_reference_member(std::string_view member, ResourceKind kind) {
  if (kind == ResourceKind::secret) return member == "secret" || member == "secretRef" || member == "secretKeyRef";
  return member == "configMap" || member == "configMapRef" || member == "configMapKeyRef";
}

void add_references(json::value& part, const Resource& object, std::vector<json::string*>& found) {
  if (part.is_array()) {
    for (json::value& item : part.get_array())
      add_references(item, object, found);
  }
  if (!part.is_object()) return;
  for (json::key_value_pair& member : part.get_object()) {
    if (!is_reference_member(member.key(), object.kind) || !member.value().is_object()) {
      add_references(member.value(), object, found);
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

// The names in `part` that are those of the object or of its snapshots.
std::vector<json::string*> references_in(json::value& part, const Resource& object) {
  std::vector<json::string*> found;
  add_references(part, object, found);
  return found;
}

json::value pod_spec_of(const json::value& workload) {
  const json::value* const spec = member_at(workload, {"spec", "template", "spec"});
  return spec != nullptr && spec->is_object() ? *spec : json::value(json::object_kind);
}

}  // namespace

Resource snapshot_of(const Resource& object, std::string_view checksum) {
  return {.kind = object.kind,
          .name = fmt::format("{}-{}", short_name_of(object), checksum.substr(0, kDigitsOfSnapshot))};
}

bool is_snapshot_name(const Resource& object, std::string_view name) {
  const std::string prefix = short_name_of(object) + "-";
  return name.size() == prefix.size() + kDigitsOfSnapshot && name.starts_with(prefix) &&
         name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string_view::npos;
}

// One annotation for each object, so that several agents can restart one workload.
std::string checksum_annotation(const Resource& object) {
  return fmt::format("{}.config-center/{}", object.kind_name(), short_name_of(object));
}

bool uses_object(const json::value& workload, const Resource& object) {
  json::value spec = pod_spec_of(workload);
  return !references_in(spec, object).empty();
}

bool mounts_with_sub_path(const json::value& workload, const Resource& object) {
  const json::value spec = pod_spec_of(workload);
  for (json::value volume : items_at(spec, {"volumes"})) {
    if (references_in(volume, object).empty()) continue;
    const auto is_with_sub_path = [&](const json::value& mount) {
      return text_at(mount, {"name"}) == text_at(volume, {"name"}) &&
             !(text_at(mount, {"subPath"}).empty() && text_at(mount, {"subPathExpr"}).empty());
    };
    for (const json::value& container : items_at(spec, {"containers"}))
      if (std::ranges::any_of(items_at(container, {"volumeMounts"}), is_with_sub_path)) return true;
  }
  return false;
}

std::optional<json::object> template_patch(const json::value& workload, std::span<const PodContent> contents) {
  const json::value before = pod_spec_of(workload);
  json::value spec = before;
  // The notes are annotations of the workload itself: the checksum with which its template has named the object.
  json::object annotations, notes;
  for (const PodContent& content : contents) {
    const std::string annotation = checksum_annotation(content.object);
    const std::string had = text_at(workload, {"spec", "template", "metadata", "annotations", annotation});
    const bool is_noted = text_at(workload, {"metadata", "annotations", annotation}) == content.checksum;
    const std::string snapshot = snapshot_of(content.object, content.checksum).name;
    const std::vector<json::string*> references = references_in(spec, content.object);
    const auto is_object = [&](const json::string* name) { return std::string_view(*name) == content.object.name; };
    // `helm upgrade` and `kubectl apply` bring back the name of the object. That needs no second rollout.
    const auto has_content = [&](const json::string* name) {
      return is_object(name) ? content.is_in_object : content.is_in_snapshot && std::string_view(*name) == snapshot;
    };
    if (had == content.checksum && std::ranges::all_of(references, has_content)) continue;
    annotations[annotation] = content.checksum;
    const bool takes_snapshot = content.is_in_snapshot && !(is_noted && content.is_in_object);
    if (is_noted) notes[annotation] = nullptr;
    if (takes_snapshot && !had.empty() && had != content.checksum && std::ranges::any_of(references, is_object))
      notes[annotation] = had;
    for (json::string* const reference : references)
      *reference = takes_snapshot ? snapshot : content.object.name;
  }
  if (annotations.empty()) return std::nullopt;
  json::object patch, metadata, pod, lists;
  if (!notes.empty()) metadata["annotations"] = std::move(notes);
  pod["metadata"].emplace_object()["annotations"] = std::move(annotations);
  for (const json::key_value_pair& member : spec.get_object())
    if (member.value() != before.at(member.key())) lists[member.key()] = member.value();
  if (!lists.empty()) {
    pod["spec"] = std::move(lists);
    // A merge patch replaces whole lists. With the version, it cannot undo a change of an image.
    metadata["resourceVersion"] = text_at(workload, {"metadata", "resourceVersion"});
  }
  if (!metadata.empty()) patch["metadata"] = std::move(metadata);
  patch["spec"].emplace_object()["template"] = std::move(pod);
  return patch;
}

}  // namespace cc::agent
