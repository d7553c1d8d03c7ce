#include "server/service/instances/instance_tracking.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <set>
#include <utility>

#include <boost/container/small_vector.hpp>

#include "base/crypto/crypto.h"
#include "base/system/ip_address.h"
#include "base/text/utf8.h"
#include "model/changes/evidence.h"
#include "model/name_mappings.h"
#include "server/identity/ip_address.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// Limits of the work for one request.
constexpr std::size_t kMaxConfigsPerWait = 1000, kMaxDirectoriesPerWait = 100;
// How often a process reports its work, and how often while the leader judges that.
constexpr std::chrono::seconds kIdleReportInterval{10}, kWorkReportInterval{2};

std::string credential_application(const identity::Caller& caller) {
  if (caller.kind != identity::Caller::Kind::access_key || caller.grants.empty()) return {};
  // A job that tests a branch must not speak for the programs in production.
  if (caller.has_permission_anywhere(Permission::edit_draft)) return {};
  // The grants for its own applications come first.
  const std::string& application = caller.grants.front().scope.application;
  const auto matches = [&](const identity::CallerPtr& key_caller) {
    return key_caller->grants.front().scope.application == application;
  };
  return std::ranges::all_of(caller.access_key_callers, matches) ? application : std::string();
}

// Drops the names that the address already contains, so that an instance's records can share their traits.
RequestedScopeNames keep_mapped_names(const NameMappings& mappings, RequestedScopeNames names) {
  const auto clear_unmapped = [&](NameMappingKind kind, std::string& name) {
    if (mappings.resolve(kind, name) == name) name = {};
  };
  if (names.nacos_group.empty()) return names;
  if (names.nacos_tenant.empty()) names.nacos_tenant = kNacosPublicNamespace;
  clear_unmapped(NameMappingKind::nacos_namespace, names.nacos_tenant);
  if (!mappings.has_nacos_group_patterns(names.nacos_group))
    clear_unmapped(NameMappingKind::nacos_group, names.nacos_group);
  clear_unmapped(NameMappingKind::nacos_data_id, names.nacos_data_id);
  return names;
}

InstanceDescriptor make_instance_descriptor(const ServiceContext& services, const Requester& requester) {
  constexpr std::size_t kMaxName = 200;
  const IpAddress& instance_ip = requester.instance.ip;
  const bool is_named = !requester.instance_name.empty() && !parse_ip(requester.instance_name);
  const bool is_anonymous = requester.caller.kind == identity::Caller::Kind::anonymous;
  InstanceDescriptor descriptor{
      .instance_name = is_named                     ? std::string(utf8_prefix(requester.instance_name, kMaxName))
                       : instance_ip != IpAddress{} ? cc::to_string(instance_ip)
                                                    : std::string(requester.client_ip),
      .credential_id =
          is_anonymous ? "network " + identity::client_network_prefix(requester.client_ip) : requester.caller.name,
      .quota_owner = requester.caller.quota_owner(requester.client_ip),
      .has_explicit_name = !requester.instance_name.empty(),
      .traits = {.protocol = std::string(requester.protocol),
                 .user_agent = std::string(utf8_prefix(requester.user_agent, kMaxName)),
                 .is_anonymous = is_anonymous,
                 .reads_consul_directories = requester.reads_consul_directories,
                 .requested_names = keep_mapped_names(*services.mappings, requester.requested_names)},
      .instance = requester.instance,
      .process = requester.process,
      .process_id = requester.process != nullptr ? hash_process_id(requester.process->id) : 0,
      .is_process_watcher = requester.process != nullptr};
  descriptor.traits.application = requester.instance.application;
  descriptor.traits.access_key_application = credential_application(requester.caller);
  if (!requester.instance.application.empty() && requester.caller.access_key_application().empty())
    descriptor.shared_application = services.user_directory->auth_policy().shared_application;
  if (requester.polls_without_ip && requester.instance_name.empty()) {
    if (const auto connection = parse_ip(requester.client_ip); connection && *connection != instance_ip)
      descriptor.traits.poll_ip = cc::to_string(*connection);
  }
  return descriptor;
}

// Returns false for users and pipelines, unless they say that they are instances.
bool is_program(const Requester& requester, const ConfigAddressParts& parts, bool waits) {
  if (!requester.is_possibly_admin_tool) return true;
  return requester.caller.kind != identity::Caller::Kind::user &&
         (waits || !requester.caller.has_permission(Permission::publish, parts.environment, parts.application));
}

// Evidence counts only from a caller who gets the content. `release` is null if the view does not know the address.
bool counts_as_instance(const Requester& requester, std::string_view address, const view::PackedRelease* release,
                        bool waits) {
  const ConfigAddressParts parts = split_config_address(address);
  const bool can_read = release != nullptr ? can_read_content(requester.caller, *release)
                                           : waits && requester.caller.has_permission(
                                                          Permission::read, parts.environment, parts.application);
  return can_read && is_program(requester, parts, waits);
}

// A record has the address in its key, and the caller can make one up.
bool fits_record_key(const ServiceContext& services, std::string_view address) {
  return address.size() <= services.limits.max_address_bytes() && !address.contains('\n');
}

TimeAndRevision request_stamp(const ServiceContext& services) {
  return {.time = services.clock.wall_time(), .revision = services.view.revision()};
}

// Returns what the instance has of a config after it was sent `release`.
DeliveredContent describe_sent_release(const view::PackedRelease& published, const InstanceIdentity& instance,
                                       const Release& release) {
  DeliveredContent content = resolve_delivered_content(published, instance);
  if (content.revision == release.revision) return content;
  // The config has changed since the request began.
  return {.release_number = release.number,
          .revision = release.revision,
          .content_id = content_id(release),
          .change = release.is_candidate ? release.change_number : 0};
}

InstanceDescriptor make_reporter_descriptor(const ServiceContext& services, const Requester& requester,
                                            const std::optional<ProcessReport>& process) {
  InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  if (process) {
    descriptor.process = &*process;
    descriptor.process_id = hash_process_id(process->id);
  }
  return descriptor;
}

std::vector<std::uint64_t> hash_keys(const std::vector<std::string>& keys,
                                     std::size_t limit = Evidence::kMaxRestartKeys) {
  std::vector<std::uint64_t> hashes;
  for (const std::string& key : keys | std::views::take(limit))
    hashes.push_back(hash64(key));
  std::ranges::sort(hashes);
  return hashes;
}

bool can_record_missing(const ServiceContext& services, const Requester& requester, std::string_view address) {
  return std::ranges::count(address, '/') >= 2 && fits_record_key(services, address) &&
         counts_as_instance(requester, address, nullptr, true);
}

// Returns the parts of `prefix` of which the requester counts as an instance.
std::vector<std::string> list_bulk_prefixes(const ServiceContext& services, const Requester& requester,
                                            std::string_view prefix, bool waits) {
  // No config has such an address.
  if (!fits_record_key(services, prefix) || prefix.find_first_of("\r\t") != std::string_view::npos) return {};
  std::vector<std::string> prefixes = readable_prefixes(services.view, requester.caller, prefix);
  std::erase_if(prefixes,
                [&](const std::string& part) { return !is_program(requester, split_config_address(part), waits); });
  if (prefixes.size() > kMaxConfigsPerWait) return {std::string(prefix)};
  return prefixes;
}

// A change that creates a config is judged like any other: by the past work of those who would read it, and by the work
// of those who have not got it yet. Returns whether the work is being judged.
bool record_prefix_report(ServiceContext& services, const Requester& requester, InstanceDescriptor descriptor,
                          std::string_view prefix, const MergeSelectionPtr& selection) {
  if (!can_record_missing(services, requester, prefix)) return false;
  descriptor.selection = selection;
  services.instances->record_future_reader(descriptor, make_prefix_record_address(prefix, selection),
                                           request_stamp(services));
  descriptor.selection = nullptr;
  std::vector<std::string_view> created;
  for (const std::string& address : list_tracked_configs(services, requester.caller, record_prefix_stem(prefix))) {
    if (!matches_record_prefix(prefix, address)) continue;
    const view::PackedRelease* const release = services.view.find_packed(address);
    const bool is_being_created = release != nullptr && release->is_deleted() && release->overlay() != nullptr &&
                                  !release->overlay()->changes().empty();
    if (is_being_created && can_read_content(requester.caller, *release)) created.push_back(release->address());
  }
  bool is_judged = false;
  for (const std::string_view address : selection && !created.empty() ? selection->select(created) : created) {
    if (services.instances->record_process(descriptor, *services.view.find_packed(address), request_stamp(services)))
      is_judged = true;
  }
  return is_judged;
}

}  // namespace

void assign_instance_application(InstanceIdentity& instance, const identity::Caller& caller,
                                 std::string_view requested_application) {
  if (const std::string_view key_application = caller.access_key_application(); !key_application.empty()) {
    instance.application = key_application;
  } else if (!requested_application.empty() && requested_application != caller.shared_application &&
             validate_name(requested_application, "application")) {
    instance.application = requested_application;
  }
}

bool can_read_content(const identity::Caller& caller, const view::PackedRelease& release) {
  const ConfigAddressParts parts = split_config_address(release.address());
  const auto has_secrets = [](const ReleasePtr& edit) {
    return edit && !edit->deleted && (edit->is_secret || edit->revealed_copy);
  };
  // A config that a change creates has no other content.
  const bool is_secret = release.is_secret() || release.has_encrypted_values() ||
                         (release.is_deleted() && release.overlay() != nullptr &&
                          std::ranges::any_of(release.overlay()->contents(), has_secrets));
  return caller.has_permission(Permission::read, parts.environment, parts.application) &&
         (!is_secret || can_reveal_secret(caller, ConfigAddress::from_parts(parts)));
}

void record_instance_read(ServiceContext& services, const Requester& requester, const Release& release,
                          bool is_initial_read) {
  const view::PackedRelease* const published = services.view.find_packed(release.address_text);
  if (services.instances == nullptr || published == nullptr ||
      !counts_as_instance(requester, published->address(), published, false))
    return;
  services.instances->record_read(make_instance_descriptor(services, requester), release.address_text,
                                  describe_sent_release(*published, requester.instance, release), is_initial_read,
                                  request_stamp(services));
}

void record_instance_reads(ServiceContext& services, const Requester& requester, std::span<const ReleasePtr> releases,
                           bool is_initial_read) {
  if (services.instances == nullptr) return;
  const InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  for (const ReleasePtr& release : releases) {
    const view::PackedRelease* const published = services.view.find_packed(release->address_text);
    if (published == nullptr || !counts_as_instance(requester, published->address(), published, false)) continue;
    services.instances->record_read(descriptor, release->address_text,
                                    describe_sent_release(*published, requester.instance, *release), is_initial_read,
                                    request_stamp(services));
  }
}

void record_instance_reads(ServiceContext& services, const Requester& requester, std::span<const std::string> addresses,
                           bool is_initial_read) {
  if (services.instances == nullptr || addresses.empty()) return;
  const InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  for (const std::string& address : addresses) {
    const view::PackedRelease* const published = services.view.find_packed(address);
    if (published == nullptr || !counts_as_instance(requester, published->address(), published, false)) continue;
    services.instances->record_read(descriptor, address, resolve_delivered_content(*published, requester.instance),
                                    is_initial_read, request_stamp(services));
  }
}

void record_future_reads(ServiceContext& services, const Requester& requester, std::span<const std::string> directories,
                         const MergeSelectionPtr& selection) {
  if (services.instances == nullptr) return;
  InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  descriptor.selection = selection;
  for (const std::string& directory : directories | std::views::take(kMaxDirectoriesPerWait)) {
    if (fits_record_key(services, directory) && is_program(requester, split_config_address(directory), false))
      services.instances->record_future_reader(descriptor, make_prefix_record_address(directory, selection),
                                               request_stamp(services));
  }
  for (const std::string& directory : directories | std::views::drop(kMaxDirectoriesPerWait))
    record_bulk_read(services, requester, leading_scope(directory));
}

void record_bulk_read(ServiceContext& services, const Requester& requester, std::string_view prefix) {
  if (services.instances == nullptr) return;
  const InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  for (const std::string& part : list_bulk_prefixes(services, requester, prefix, false))
    services.instances->record_future_reader(descriptor, make_bulk_record_address(part), request_stamp(services));
}

std::vector<std::string> list_tracked_configs(const ServiceContext& services, const identity::Caller& caller,
                                              std::string_view prefix) {
  const auto releases = list_readable_configs(services.view, caller, prefix, "", kMaxTrackedConfigsPerPrefix + 1,
                                              view::TombstonePolicy::with_overlay);
  std::vector<std::string> addresses;
  if (releases.size() > kMaxTrackedConfigsPerPrefix) return addresses;
  addresses.reserve(releases.size());
  for (const view::PackedReleasePtr& release : releases)
    addresses.emplace_back(release->address());
  return addresses;
}

// --- waits ---

struct InstanceWaitGuard::State {
  explicit State(ServiceContext& service_context)
      : services(service_context), start_revision(service_context.view.revision()) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() {
    const Timestamp now = services.clock.wall_time();
    const bool aborted = is_pending && !services.stopping;
    // Avoid the view in these cases: at shutdown, the destructor may run on another thread.
    const bool may_have_changed = !is_pending && !services.stopping && services.view.revision() != start_revision;
    for (const InstanceRegistry::RecordHandle handle : handles) {
      const view::PackedRelease* const release =
          may_have_changed ? services.view.find_packed(InstanceRegistry::config_address(handle)) : nullptr;
      services.instances->finish_poll(handle, aborted,
                                      release != nullptr && release->last_change_revision() > start_revision, now);
    }
  }

  ServiceContext& services;
  const Revision start_revision;
  boost::container::small_vector<InstanceRegistry::RecordHandle, 1> handles;
  std::set<std::string, std::less<>> bulk_prefixes;  // those that have one of the handles
  bool is_pending = false;

  void record_poll(const InstanceDescriptor& descriptor, std::string_view address, const view::PackedRelease* release,
                   PollRequest poll) {
    if (handles.size() == handles.capacity())
      handles.reserve(2 * handles.size());  // so that a failed allocation cannot leak the handle
    const InstanceRegistry::RecordHandle handle =
        services.instances->record_poll(descriptor, address, release, poll, request_stamp(services));
    if (handle.entry != nullptr) handles.push_back(handle);
  }
};

InstanceWaitGuard::InstanceWaitGuard() = default;
InstanceWaitGuard::~InstanceWaitGuard() = default;
InstanceWaitGuard::InstanceWaitGuard(InstanceWaitGuard&&) noexcept = default;
InstanceWaitGuard& InstanceWaitGuard::operator=(InstanceWaitGuard&&) noexcept = default;

void InstanceWaitGuard::acquire_handle(ServiceContext& services, const InstanceDescriptor& descriptor,
                                       std::string_view address, const view::PackedRelease* release, PollRequest poll) {
  if (release == nullptr && !fits_record_key(services, address)) return;
  if (!state_) state_ = std::make_unique<State>(services);
  if (state_->handles.size() < kMaxConfigsPerWait) return state_->record_poll(descriptor, address, release, poll);
  acquire_bulk_handle(services, descriptor, leading_scope(address), poll.kind);
}

void InstanceWaitGuard::acquire_bulk_handle(ServiceContext& services, const InstanceDescriptor& descriptor,
                                            std::string_view prefix, PollRequest::Kind kind) {
  if (!state_) state_ = std::make_unique<State>(services);
  auto& prefixes = state_->bulk_prefixes;
  if (prefixes.size() >= kMaxConfigsPerWait && !prefixes.contains(prefix)) prefix = {};
  if (prefixes.emplace(prefix).second)
    state_->record_poll(descriptor, make_bulk_record_address(prefix), nullptr, {.kind = kind});
}

void InstanceWaitGuard::track(ServiceContext& services, const Requester& requester, std::string_view address,
                              PollRequest poll) {
  const view::PackedRelease* const release = services.view.find_packed(address);
  if (services.instances != nullptr &&
      counts_as_instance(requester, address, release, poll.kind != PollRequest::Kind::immediate))
    acquire_handle(services, make_instance_descriptor(services, requester), address, release, poll);
}

void InstanceWaitGuard::track_prefix(ServiceContext& services, const Requester& requester, std::string_view prefix,
                                     MergeSelectionPtr selection) {
  std::string address(prefix);
  if (std::ranges::count(address, '/') == 1 && !address.ends_with('/')) address += '/';
  if (services.instances == nullptr || !can_record_missing(services, requester, address)) return;
  address = make_prefix_record_address(address, selection);
  InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  descriptor.selection = std::move(selection);
  acquire_handle(services, descriptor, address, nullptr, {});
}

void InstanceWaitGuard::track(ServiceContext& services, const Requester& requester,
                              std::span<const view::WatchKey> watch_keys, PollRequest::Kind kind) {
  if (services.instances == nullptr ||
      (requester.is_possibly_admin_tool && requester.caller.kind == identity::Caller::Kind::user))
    return;
  const InstanceDescriptor descriptor = make_instance_descriptor(services, requester);
  const auto add_config = [&](std::string_view address, Revision after) {
    const view::PackedRelease* const release = services.view.find_packed(address);
    if (counts_as_instance(requester, address, release, kind != PollRequest::Kind::immediate))
      acquire_handle(services, descriptor, address, release, {.kind = kind, .known_revision = after});
  };
  if (requester.reads_consul_directories)
    acquire_handle(services, descriptor, kConsulDirectoryWildcard, nullptr, {.kind = kind});
  const bool waits = kind != PollRequest::Kind::immediate;
  const auto add_bulk = [&](std::string_view prefix) {
    for (const std::string& part : list_bulk_prefixes(services, requester, prefix, waits))
      acquire_bulk_handle(services, descriptor, part, kind);
  };
  std::size_t directories = 0;
  for (const view::WatchKey& watch_key : watch_keys) {
    const std::string& address = watch_key.address;
    if (!watch_key.is_prefix) {
      add_config(address, watch_key.after_revision);
      continue;
    }
    if (++directories > kMaxDirectoriesPerWait || (state_ && state_->handles.size() >= kMaxConfigsPerWait)) {
      add_bulk(address);
      continue;
    }
    const std::vector<std::string> addresses = list_tracked_configs(services, requester.caller, address);
    for (const std::string& config : addresses)
      add_config(config, watch_key.after_revision);
    // The list is also empty if the prefix has too many configs to track.
    const bool is_too_large = addresses.empty() && !list_readable_configs(services.view, requester.caller, address, "",
                                                                          1, view::TombstonePolicy::with_overlay)
                                                        .empty();
    // A prefix record cannot stand for the new configs of several applications.
    const bool spans_applications = std::ranges::count(address, '/') < 2;
    if (is_too_large || (waits && spans_applications)) add_bulk(address);
    if (!is_too_large && waits) track_prefix(services, requester, address);
  }
}

void InstanceWaitGuard::set_response_pending(bool is_pending) {
  if (state_) state_->is_pending = is_pending;
}

void InstanceWaitGuard::record_event(std::string_view address,
                                     void (InstanceRegistry::*method)(InstanceRegistry::RecordHandle,
                                                                      const view::PackedRelease&, Timestamp)) {
  if (!state_) return;
  ServiceContext& services = state_->services;
  const view::PackedRelease* const release = services.view.find_packed(address);
  const auto it = std::ranges::find(state_->handles, address, &InstanceRegistry::config_address);
  if (release != nullptr && it != state_->handles.end())
    (services.instances->*method)(*it, *release, services.clock.wall_time());
}

void InstanceWaitGuard::record_delivery(std::string_view address) {
  record_event(address, &InstanceRegistry::record_delivery);
}

void InstanceWaitGuard::record_notification(std::string_view address) {
  record_event(address, &InstanceRegistry::record_notification);
}

std::optional<Timestamp> InstanceWaitGuard::notification_unread_since(bool include_initial_content) const {
  std::optional<Timestamp> latest;
  if (!state_) return latest;
  for (const InstanceRegistry::RecordHandle handle : state_->handles)
    latest = std::max(latest, state_->services.instances->notification_unread_since(handle, include_initial_content));
  return latest;
}

std::optional<std::chrono::milliseconds> InstanceWaitGuard::max_wait_duration() const {
  if (!state_) return std::nullopt;
  const ServiceContext& services = state_->services;
  const Timestamp now = services.clock.wall_time();
  std::optional<Timestamp> latest;
  std::optional<std::chrono::milliseconds> max_wait;
  for (const InstanceRegistry::RecordHandle handle : state_->handles) {
    const std::string_view address = InstanceRegistry::config_address(handle);
    const view::PackedRelease* const release =
        address == kConsulDirectoryWildcard
            ? services.view.find_packed(services.instances->canary_config_address(handle))
            : services.view.find_packed(address);
    if (release == nullptr) continue;
    latest = std::max(latest, services.instances->canary_started_at(handle, *release, now));
    if (services.instances->is_work_judged(handle, *release, now)) max_wait = kWorkReportInterval;
  }
  if (!latest) return max_wait;
  // So an instance that has ended seems to live at most a quarter longer than it did.
  return std::clamp<std::chrono::milliseconds>((now - *latest) / 4, std::chrono::seconds(1),
                                               max_wait.value_or(std::chrono::milliseconds::max()));
}

// --- reports ---

Result<> record_instance_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                const contract::InstanceReport& report) {
  for (const contract::ReportedConfig& config : report.configs) {
    TRY(const ConfigAddress address, ConfigAddress::parse(config.address));
    TRYV(ctx.caller->require_permission(Permission::read, address.environment, address.application));
  }
  if (services.instances == nullptr) return {};
  const InstanceDescriptor descriptor = make_reporter_descriptor(services, requester, report.process);
  ReportedKeys keys{.restart = hash_keys(report.restart_keys), .overridden = hash_keys(report.overridden_keys)};
  if (report.unused_keys) keys.unused = hash_keys(*report.unused_keys, ReportedKeys::kMaxUnused);
  const ReportedTextPtr reason = make_reported_text(*ctx.caller, report.reason, report.is_redacted);
  for (const contract::ReportedConfig& config : report.configs) {
    const view::PackedRelease* const release = services.view.find_packed(config.address);
    if (release == nullptr || !can_read_content(*ctx.caller, *release)) continue;
    services.instances->record_apply_report(descriptor, *release, report.state, config.revision, reason, keys,
                                            request_stamp(services));
  }
  return {};
}

std::chrono::seconds record_client_report(ServiceContext& services, const Requester& requester,
                                          const contract::ClientReport& report,
                                          std::span<const FollowedConfigs> followed) {
  if (services.instances == nullptr) return kIdleReportInterval;
  struct Config {
    const view::PackedRelease* release;
    Revision revision;
    ReportedApplyState state;
    bool is_shared;
  };
  using enum ReportedApplyState;
  std::vector<Config> configs;
  std::vector<std::string_view> missing;
  // A program that is stuck at a config of its own says nothing about a shared config that changes later.
  Revision stuck_since = std::numeric_limits<Revision>::max();
  for (const FollowedConfigs& group : followed) {
    for (const std::string& address : group.addresses) {
      const view::PackedRelease* const release = services.view.find_packed(address);
      if (release == nullptr && missing.size() < kMaxConfigsPerWait) missing.push_back(address);
      if (release == nullptr || !can_read_content(requester.caller, *release)) continue;
      if (configs.size() == kMaxConfigsPerWait) break;
      const Revision revision = view::effective_revision(*release, requester.instance);
      const ReportedApplyState state = revision == 0               ? none
                                       : revision <= group.applied ? applied
                                       : revision > group.received ? none
                                       : report.refusal.empty()    ? applying
                                                                   : refused;
      const bool is_shared =
          split_config_address(address).application == services.user_directory->auth_policy().shared_application;
      if (state == refused && !is_shared) stuck_since = std::min(stuck_since, revision);
      configs.push_back({release, revision, state, is_shared});
    }
  }
  const InstanceDescriptor descriptor = make_reporter_descriptor(services, requester, report.process);
  const ReportedKeys keys{.restart = hash_keys(report.restart_keys)};
  const ReportedTextPtr reason = make_reported_text(requester.caller, report.refusal, report.is_redacted);
  bool is_judged = false;
  for (const auto& [release, revision, state, is_shared] : configs) {
    if (state != none && !(state == refused && is_shared && revision > stuck_since)) {
      services.instances->record_apply_report(descriptor, *release, state, revision, reason, keys,
                                              request_stamp(services));
    }
    if (services.instances->record_process(descriptor, *release, request_stamp(services))) is_judged = true;
  }
  if (descriptor.process == nullptr) return kIdleReportInterval;
  for (const std::string_view address : missing) {
    if (can_record_missing(services, requester, address))
      services.instances->record_future_reader(descriptor, address, request_stamp(services));
  }
  std::size_t prefix_count = 0;
  for (const FollowedConfigs& group : followed) {
    for (const std::string& prefix : group.prefixes) {
      if (++prefix_count <= kMaxConfigsPerWait &&
          record_prefix_report(services, requester, descriptor, prefix, group.selection))
        is_judged = true;
    }
  }
  return is_judged ? kWorkReportInterval : kIdleReportInterval;
}

}  // namespace cc::service
