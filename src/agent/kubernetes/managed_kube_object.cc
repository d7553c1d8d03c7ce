#include "agent/kubernetes/managed_kube_object.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agent/kubernetes/errors.h"
#include "agent/kubernetes/object_data.h"
#include "agent/logger.h"
#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::string_view kOwnerAnnotation = "config-center/owner";
constexpr std::string_view kWriterAnnotation = "config-center/writer";
constexpr std::string_view kRevisionAnnotation = "config-center/revision";
constexpr std::string_view kTimelineAnnotation = "config-center/timeline";
constexpr std::string_view kSaltAnnotation = "config-center/salt";
constexpr std::string_view kSnapshotsAnnotation = "config-center/snapshots";
constexpr std::string_view kRefusedAnnotation = "config-center/refused";
constexpr std::string_view kEarlierAnnotation = "config-center/earlier";
constexpr std::size_t kSaltBytes = 16;
constexpr std::size_t kWriterIdLength = 16;

std::string get_annotation(const json::value& object, std::string_view name) {
  return get_nested_string(object, {"metadata", "annotations", name});
}

// The member `data` of an object.
json::object encode_data(const ResourceRef& resource, const KubeObjectData& data) {
  json::object encoded;
  for (const auto& [key, value] : data)
    encoded[key] = resource.kind == ResourceKind::secret ? to_base64(value) : value;
  return encoded;
}

KubeObjectData decode_data(const ResourceRef& resource, const json::value& live) {
  KubeObjectData data;
  const json::value* const encoded = find_nested(live, {"data"});
  if (encoded == nullptr || !encoded->is_object()) return data;
  for (const json::key_value_pair& entry : encoded->get_object()) {
    const std::string value = get_nested_string(entry.value(), {});
    data[std::string(entry.key())] = resource.kind == ResourceKind::secret ? from_base64(value).value_or("") : value;
  }
  return data;
}

// The merge patch of `data` that gives `live` exactly the keys and values of `desired`.
json::object make_data_patch(const json::value& live, json::object desired) {
  const json::value* const data = find_nested(live, {"data"});
  if (data == nullptr || !data->is_object()) return desired;
  for (const auto& entry : data->get_object()) {
    const json::value* const value = desired.if_contains(entry.key());
    if (value == nullptr) {
      desired[entry.key()] = nullptr;
    } else if (*value == entry.value()) {
      desired.erase(entry.key());
    }
  }
  return desired;
}

json::object make_label_patch(const json::value& live, const std::map<std::string, std::string>& desired) {
  json::object changes;
  for (const auto& [name, value] : desired) {
    const json::value* const existing = find_nested(live, {"metadata", "labels", name});
    if (existing == nullptr || get_nested_string(*existing, {}) != value) changes[name] = value;
  }
  return changes;
}

json::object make_object(std::string_view type, json::object labels, json::object annotations, json::object data) {
  json::object object, metadata;
  if (!type.empty()) object["type"] = type;
  labels.emplace("app.kubernetes.io/managed-by", "config-center-agent");
  metadata["labels"] = std::move(labels);
  metadata["annotations"] = std::move(annotations);
  object["metadata"] = std::move(metadata);
  object["data"] = std::move(data);
  return object;
}

// A change of this function restarts all workloads.
std::string compute_data_checksum(const KubeObjectData& data, std::string_view salt) {
  Sha256 digest;
  digest.update(salt);
  for (const auto& [key, value] : data) {
    digest.update(fmt::format("\n{} {}\n", key, value.size()));
    digest.update(value);
  }
  return to_hex(digest.finish());
}

// Hashes everything other than the configs that determines the content and labels.
std::string hash_settings(const KubeObjectSettings& object, const AgentSettings& agent_settings) {
  std::string text = fmt::format("{}\n{}\n{}", fmt::join(object.variable_selectors, " "), object.variable_prefix,
                                 fmt::join(agent_settings.profiles, " "));
  // Defaults add nothing, so that an upgrade of the agent restarts no workload.
  const auto add_key_settings = [&](const KeyRenderOptions& keys) {
    if (keys != KeyRenderOptions{})
      text += fmt::format(" {} {}", std::to_underlying(keys.variable_style), keys.keep_placeholders);
  };
  add_key_settings(object.key_options);
  for (const auto& [name, value] : object.labels)
    text += fmt::format("\n{}={}", name, value);
  for (const KubeObjectFileSettings& file : object.files) {
    text +=
        fmt::format("\n{} {} {}", file.data_key, std::to_underlying(file.render_mode), fmt::join(file.selectors, " "));
    add_key_settings(file.key_options);
    if (file.render_mode == RenderMode::from_template) text += read_file(file.template_file).value_or("");
  }
  for (const auto& [header, value] : http::instance_headers_from_env())
    text += fmt::format("\n{}: {}", header, value);
  return sha256_hex(text);
}

std::string serialize_failed_rollout(const FailedRollout& failure) {
  json::object root;
  root["reason"] = failure.reason;
  root["checksums"] = json::value_from(failure.checksums);
  return json::serialize(root);
}

std::optional<FailedRollout> parse_failed_rollout(std::string_view text) {
  boost::system::error_code parse_error;
  const json::value root = json::parse(text, parse_error);
  const json::value* const checksums = find_nested(root, {"checksums"});
  if (checksums == nullptr || !checksums->is_object() || checksums->get_object().empty()) return std::nullopt;
  FailedRollout failure{.checksums = {}, .reason = get_nested_string(root, {"reason"})};
  for (const json::key_value_pair& entry : checksums->get_object())
    failure.checksums[std::string(entry.key())] = get_nested_string(entry.value(), {});
  return failure;
}

}  // namespace

ManagedKubeObject::ManagedKubeObject(const KubeObjectSettings& settings, const AgentSettings& agent_settings)
    : settings_(&settings), agent_settings_(&agent_settings), settings_hash_(hash_settings(settings, agent_settings)) {
  if (settings.resource.kind == ResourceKind::secret) salt_ = to_hex(random_bytes(kSaltBytes));
}

bool ManagedKubeObject::update_pending_content(const ConfigSet& configs) {
  auto data = render_object_data(*settings_, configs, agent_settings_->profiles);
  if (!data) {
    render_error_ = std::move(data).error();
    return false;
  }
  render_error_.reset();
  const std::optional<RenderedContent>& before = pending_ ? pending_ : desired_;
  const bool differs = !before || before->data != *data;
  pending_ = RenderedContent{
      .data = *std::move(data), .position = configs.position, .is_timeline_confirmed = configs.is_timeline_confirmed};
  if (!desired_ || desired_->data == pending_->data) promote_pending_content();
  return differs;
}

void ManagedKubeObject::promote_pending_content() {
  if (pending_) desired_ = std::exchange(pending_, std::nullopt);
}

std::string ManagedKubeObject::desired_checksum() const {
  return desired_ ? compute_data_checksum(desired_->data, salt_) : "";
}

std::string ManagedKubeObject::last_good_checksum() const {
  return last_good_ ? compute_data_checksum(*last_good_, salt_) : "";
}

void ManagedKubeObject::set_failed_rollout(std::optional<FailedRollout> failure) {
  failed_rollout_ = std::move(failure);
  is_failure_stored_ = false;
}

// Agents that would write the same content have the same ID. The timeline distinguishes config-center clusters.
std::string ManagedKubeObject::writer_id() const {
  return sha256_hex(settings_hash_ + desired_->position.timeline).substr(0, kWriterIdLength);
}

// At startup, the configs can come from the disk cache or from a lagging node.
Result<> ManagedKubeObject::check_not_stale() const {
  const Revision written = parse_uint(get_annotation(live_object_, kRevisionAnnotation), "revision").value_or(0);
  const std::string timeline = get_annotation(live_object_, kTimelineAnnotation);
  if (!timeline.empty() && timeline != desired_->position.timeline) {  // revisions of two timelines cannot be compared
    if (!desired_->is_timeline_confirmed)
      return fail(errors::KubernetesObjectOfOtherTimeline{.object = resource().to_string()});
  } else if (written > desired_->position.revision) {
    return fail(errors::KubernetesObjectNewer{.object = resource().to_string(),
                                              .written = written,
                                              .known = desired_->position.revision,
                                              .annotation = kRevisionAnnotation});
  }
  return {};
}

// The contents to go back to, if the object has `data` and its pods fail.
std::vector<ManagedKubeObject::PreviousContent> ManagedKubeObject::rollback_candidates(
    const KubeObjectData& data) const {
  if (settings_->workloads_to_restart.empty()) return {};
  std::vector<PreviousContent> candidates = previous_contents_;
  candidates.push_back({.checksum = last_good_checksum(), .data = last_good_});
  candidates.erase(std::ranges::find(candidates, compute_data_checksum(data, salt_), &PreviousContent::checksum),
                   candidates.end());
  if (candidates.size() > 2) candidates.erase(candidates.begin() + 1, candidates.end() - 1);
  return candidates;
}

void ManagedKubeObject::load_previous_contents(KubernetesClient& client) {
  const std::string checksums = get_annotation(live_object_, kEarlierAnnotation);
  for (const std::string_view checksum : split(checksums, ' ')) {
    const ResourceRef snapshot = make_snapshot_ref(resource(), checksum);
    if (!is_snapshot_name(resource(), snapshot.name)) continue;
    PreviousContent& previous =
        previous_contents_.emplace_back(PreviousContent{.checksum = std::string(checksum), .data = std::nullopt});
    const auto found = client.get(snapshot);
    if (!found) continue;
    KubeObjectData data = decode_data(resource(), *found);
    if (compute_data_checksum(data, salt_) == checksum) previous.data = std::move(data);
  }
}

Result<> ManagedKubeObject::refresh_live_object(KubernetesClient& client) {
  auto live = client.get(resource());
  if (!live && live.error().code != Code::not_found) return fail(std::move(live).error());
  live_object_ = live ? *std::move(live) : json::value();
  if (!live_object_.is_null()) {
    if (get_annotation(live_object_, kOwnerAnnotation) != client.service_account()) {
      return fail(errors::KubernetesNotOwned{
          .object = resource().to_string(), .annotation = kOwnerAnnotation, .account = client.service_account()});
    }
    if (const std::string type = get_nested_string(live_object_, {"type"});
        !settings_->secret_type.empty() && type != settings_->secret_type)
      return fail(errors::KubernetesOtherType{
          .object = resource().to_string(), .type = type, .wanted = settings_->secret_type});
    // An agent that starts takes the object over, because its settings may have changed. So the earlier one yields.
    const std::string other = get_annotation(live_object_, kWriterAnnotation);
    if (!stored_writer_id_.empty() && !other.empty() && other != stored_writer_id_ && other != writer_id())
      return fail(errors::KubernetesOtherWriter{.object = resource().to_string()});
    // Pods can have a newer content than the object, so an equal content is enough only without workloads.
    if (!settings_->workloads_to_restart.empty() || decode_data(resource(), live_object_) != desired_->data)
      TRYV(check_not_stale());
    if (const std::string salt = get_annotation(live_object_, kSaltAnnotation); !salt.empty()) salt_ = salt;
    if (is_failure_stored_) failed_rollout_ = parse_failed_rollout(get_annotation(live_object_, kRefusedAnnotation));
    const std::string snapshots = get_annotation(live_object_, kSnapshotsAnnotation);
    for (const std::string_view name : split(snapshots, ' '))
      if (is_snapshot_name(resource(), name)) snapshots_.emplace(name);
    if (!last_good_ && !get_annotation(live_object_, kRevisionAnnotation).empty()) {
      last_good_ = decode_data(resource(), live_object_);
      load_previous_contents(client);
    }
  }
  if (!last_good_) last_good_ = desired_->data;
  return {};
}

// A Role can allow `get` only for fixed names. Without it, `create` shows whether the snapshot exists.
Result<> ManagedKubeObject::create_snapshot(KubernetesClient& client, const KubeObjectData& data) {
  const ResourceRef snapshot = make_snapshot_ref(resource(), compute_data_checksum(data, salt_));
  const auto found = client.get(snapshot);
  if (found && get_annotation(*found, kOwnerAnnotation) != client.service_account()) {
    return fail(errors::KubernetesNotOwned{
        .object = snapshot.to_string(), .annotation = kOwnerAnnotation, .account = client.service_account()});
  }
  if (!found) {
    if (found.error().code != Code::not_found && found.error().code != Code::permission_denied)
      return fail(found.error());
    json::object annotations;
    annotations[kOwnerAnnotation] = client.service_account();
    const std::string type =
        live_object_.is_null() ? settings_->secret_type : get_nested_string(live_object_, {"type"});
    json::object object = make_object(type, {}, std::move(annotations), encode_data(resource(), data));
    object["immutable"] = true;
    const auto created = client.create(snapshot, std::move(object));
    if (!created && created.error().code != Code::already_exists) return fail(created.error());
    if (created) log.info("snapshot created", {{"object", snapshot.to_string()}});
  }
  snapshots_.insert(snapshot.name);
  return {};
}

Result<> ManagedKubeObject::store_data(KubernetesClient& client, const KubeObjectData& data) {
  const std::vector<PreviousContent> previous = rollback_candidates(data);
  const std::pair<std::string_view, std::string> desired_annotations[] = {
      {kOwnerAnnotation, client.service_account()},
      {kWriterAnnotation, writer_id()},
      {kSaltAnnotation, salt_},
      {kSnapshotsAnnotation, fmt::format("{}", fmt::join(snapshots_, " "))},
      {kEarlierAnnotation,
       fmt::format("{}", fmt::join(previous | std::views::transform(&PreviousContent::checksum), " "))},
      {kRefusedAnnotation, failed_rollout_ ? serialize_failed_rollout(*failed_rollout_) : ""}};
  json::object annotations;
  for (const auto& [name, value] : desired_annotations)
    if (value != get_annotation(live_object_, name))
      annotations[name] = value.empty() ? json::value() : json::value(value);
  json::object changes = make_data_patch(live_object_, encode_data(resource(), data));
  const bool has_same_data = changes.empty() && find_nested(live_object_, {"binaryData"}) == nullptr;
  if (has_same_data && !check_not_stale()) return {};
  json::object labels = make_label_patch(live_object_, settings_->labels);
  if (!has_same_data || !annotations.empty() || !labels.empty()) {
    const Revision revision = desired_->position.revision;
    annotations[kRevisionAnnotation] = std::to_string(revision);
    annotations[kTimelineAnnotation] = desired_->position.timeline;
    if (live_object_.is_null()) {
      TRY(live_object_, client.create(resource(), make_object(settings_->secret_type, std::move(labels),
                                                              std::move(annotations), std::move(changes))));
      log.info("object created", {{"object", resource().to_string()}, {"revision", revision}});
    } else {
      if (!has_same_data && get_nested_bool(live_object_, {"immutable"}))
        return fail(errors::KubernetesImmutable{.object = resource().to_string()});
      json::object patch, metadata;
      // The resourceVersion prevents overwriting anything that refresh_live_object() has not checked.
      metadata["resourceVersion"] = get_nested_string(live_object_, {"metadata", "resourceVersion"});
      metadata["labels"] = std::move(labels);
      metadata["annotations"] = std::move(annotations);
      patch["metadata"] = std::move(metadata);
      patch["data"] = std::move(changes);
      patch["binaryData"] = nullptr;
      TRY(live_object_, client.patch(resource(), patch));
      if (!has_same_data) log.info("object updated", {{"object", resource().to_string()}, {"revision", revision}});
    }
  }
  stored_writer_id_ = writer_id();
  is_failure_stored_ = true;
  return {};
}

Result<> ManagedKubeObject::write(KubernetesClient& client, bool use_snapshots, bool update_in_place) {
  snapshot_error_.reset();
  has_snapshot_ = false;
  if (use_snapshots) {
    const Result<> created = create_snapshot(client, target_data());
    if (!created && !created.error().is<errors::KubernetesForbidden>()) return created;
    has_snapshot_ = created.has_value();
    if (!created) snapshot_error_ = created.error();
  }
  return store_data(client, update_in_place || snapshot_error_ ? target_data() : *last_good_);
}

KubeObjectVersion ManagedKubeObject::desired_version() const {
  return {.object = resource(),
          .checksum = compute_data_checksum(target_data(), salt_),
          .has_snapshot = has_snapshot_,
          .is_in_live_object = decode_data(resource(), live_object_) == target_data()};
}

Result<> ManagedKubeObject::commit_rollout(KubernetesClient& client) {
  TRYV(store_data(client, desired_->data));
  previous_contents_ = rollback_candidates(desired_->data);
  last_good_ = desired_->data;
  return {};
}

bool ManagedKubeObject::try_roll_back() {
  if (previous_contents_.empty() || !previous_contents_.back().data) return false;
  last_good_ = std::move(previous_contents_.back().data);
  previous_contents_.pop_back();
  return true;
}

Result<> ManagedKubeObject::delete_old_snapshots(KubernetesClient& client) {
  std::set<std::string> needed{make_snapshot_ref(resource(), last_good_checksum()).name};
  for (const PreviousContent& entry : previous_contents_)
    needed.insert(make_snapshot_ref(resource(), entry.checksum).name);
  Result<> result;
  for (const std::string& name : std::set<std::string>(snapshots_)) {
    if (needed.contains(name)) continue;
    const Result<> deleted = client.remove({.kind = resource().kind, .name = name});
    if (!deleted) result = deleted;
    if (deleted || deleted.error().code == Code::permission_denied) snapshots_.erase(name);
  }
  TRYV(store_data(client, *last_good_));
  return result;
}

}  // namespace cc::agent
