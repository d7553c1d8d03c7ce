#include "server/service/instances/instance_codec.h"

#include <algorithm>
#include <utility>

#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using WireRecord = peer::InstancesResponse::Record;

constexpr std::size_t kMessageHeaderBytes = 4;  // the tag and the length of a field, at most
// Keeps ages positive for requests that are recorded while the response is being built.
constexpr std::chrono::milliseconds kAgeOffset{1000};

void encode_reported_text(const ReportedText& in, peer::InstancesResponse::Text& out) {
  out.set_text(in.text);
  out.set_is_redacted(in.is_redacted);
  for (const ReportedText::Scope& scope : in.reporter_scopes) {
    peer::InstancesResponse::Text::Scope& encoded = *out.add_reporter_scopes();
    encoded.set_environment(scope.environment);
    encoded.set_application(scope.application);
    encoded.set_can_reveal(scope.can_reveal);
  }
}

ReportedTextPtr decode_reported_text(const peer::InstancesResponse::Text& in) {
  auto out = std::make_shared<ReportedText>(in.text());
  out->is_redacted = in.is_redacted();
  for (const peer::InstancesResponse::Text::Scope& scope : in.reporter_scopes())
    out->reporter_scopes.push_back({scope.environment(), scope.application(), scope.can_reveal()});
  return out;
}

void encode_process(const ProcessRecord& in, Timestamp now, bool omit_samples, peer::InstancesResponse::Process& out) {
  out.set_id(in.id);
  out.set_started_at(encode_relative_timestamp(in.started_at, now));
  out.set_last_alive_at(encode_relative_timestamp(in.last_alive_at, now));
  out.set_in_contact_since(encode_relative_timestamp(in.in_contact_since, now));
  out.set_open_waits(in.open_wait_count);
  out.set_is_watcher(in.is_watcher);
  out.set_says_goodbye(in.says_goodbye);
  out.set_has_said_goodbye(in.has_said_goodbye);
  out.set_has_unusable_metrics(in.has_unusable_metrics);
  if (omit_samples) return;
  for (const WorkSample& sample : in.samples) {
    peer::InstancesResponse::Process::Sample& encoded = *out.add_samples();
    encoded.set_time(encode_relative_timestamp(sample.time, now));
    if (sample.is_healthy) encoded.set_is_healthy(*sample.is_healthy);
    if (sample.logged_errors) encoded.set_logged_errors(*sample.logged_errors);
    if (!sample.requests) continue;
    encoded.set_completed(sample.requests->completed);
    encoded.set_failed(sample.requests->failed);
    encoded.set_slow(sample.requests->slow);
    encoded.set_declined(sample.requests->declined);
    encoded.set_duration_ms(sample.requests->duration_ms);
  }
}

ProcessRecord decode_process(const peer::InstancesResponse::Process& in, Timestamp now) {
  ProcessRecord out{.id = in.id(),
                    .started_at = decode_relative_timestamp(in.started_at(), now),
                    .last_alive_at = decode_relative_timestamp(in.last_alive_at(), now),
                    .in_contact_since = decode_relative_timestamp(in.in_contact_since(), now),
                    .open_wait_count = in.open_waits(),
                    .is_watcher = in.is_watcher(),
                    .says_goodbye = in.says_goodbye(),
                    .has_said_goodbye = in.has_said_goodbye(),
                    .has_unusable_metrics = in.has_unusable_metrics()};
  for (const peer::InstancesResponse::Process::Sample& sample : in.samples()) {
    WorkSample& decoded = out.samples.emplace_back(decode_relative_timestamp(sample.time(), now));
    if (sample.has_is_healthy()) decoded.is_healthy = sample.is_healthy();
    if (sample.has_completed())
      decoded.requests = {sample.completed(), sample.failed(), sample.slow(), sample.declined(), sample.duration_ms()};
    if (sample.has_logged_errors()) decoded.logged_errors = sample.logged_errors();
  }
  return out;
}

ReportedKeys decode_reported_keys(const peer::InstancesResponse::Reports& in) {
  ReportedKeys keys{.restart = {in.restart_keys().begin(), in.restart_keys().end()},
                    .overridden = {in.overridden_keys().begin(), in.overridden_keys().end()}};
  if (in.knows_unused_keys()) keys.unused.emplace(in.unused_keys().begin(), in.unused_keys().end());
  return keys;
}

class InstanceRecordDecoder {
 public:
  InstanceRecordDecoder(const peer::InstancesResponse& in, Timestamp now) : now_(now) {
    for (const peer::InstancesResponse::Content& item : in.contents()) {
      contents_.push_back(
          std::make_shared<const DeliveredContent>(DeliveredContent{.release_number = item.release_number(),
                                                                    .revision = item.revision(),
                                                                    .content_id = item.id(),
                                                                    .change = item.change()}));
    }
    for (const peer::InstancesResponse::Traits& item : in.traits()) {
      const RequestedScopeNames names{.nacos_tenant = item.tenant(),
                                      .nacos_group = item.group(),
                                      .nacos_data_id = item.data_id(),
                                      .spring_label = item.label(),
                                      .spring_applications = item.applications(),
                                      .datacenter = item.datacenter()};
      traits_.push_back(
          std::make_shared<const ClientTraits>(ClientTraits{.protocol = item.protocol(),
                                                            .user_agent = item.user_agent(),
                                                            .application = item.application(),
                                                            .access_key_application = item.access_key_application(),
                                                            .is_anonymous = item.is_anonymous(),
                                                            .reads_consul_directories = item.reads_directories(),
                                                            .poll_ip = item.poll_ip(),
                                                            .requested_names = names}));
    }
    for (const peer::InstancesResponse::Selection& item : in.selections()) {
      selections_.push_back(std::make_shared<const MergeSelection>(
          MergeSelection{.cluster = item.cluster(),
                         .address_hashes = {item.address_hashes().begin(), item.address_hashes().end()},
                         .hidden_hashes = {item.hidden_hashes().begin(), item.hidden_hashes().end()},
                         .names = {item.names().begin(), item.names().end()},
                         .profiles = {item.profiles().begin(), item.profiles().end()},
                         .main_profiles = {item.main_profiles().begin(), item.main_profiles().end()},
                         .active_profiles = {item.active_profiles().begin(), item.active_profiles().end()},
                         .patterns = {item.patterns().begin(), item.patterns().end()},
                         .listed_application = item.listed_application()}));
    }
  }

  // False if it is invalid.
  bool decode(const WireRecord& in, std::string_view previous, InstanceRecord& out) {
    if (!in.owner().empty()) owner_ = in.owner();
    out.record_key.assign(previous.substr(0, in.shared_prefix_bytes()))
        .append(in.key_suffix())
        .append(owner_)
        .push_back('\n');
    if (std::ranges::count(out.record_key, '\n') != 3 || out.record_key <= previous || in.traits() == 0 ||
        in.traits() > traits_.size() || in.selection() > selections_.size())
      return false;
    out.traits = traits_[in.traits() - 1];
    if (in.selection() != 0) out.selection = selections_[in.selection() - 1];
    out.identity = {.ring_position = in.ring_position(),
                    .labels = {in.labels().begin(), in.labels().end()},
                    .application = out.traits->application,
                    .label_text = in.label_text()};
    if (in.sees_own()) out.identity.visibility = InstanceIdentity::Visibility::matching;
    if (in.ip().size() == out.identity.ip.size()) std::ranges::copy(in.ip(), out.identity.ip.begin());
    out.current_content = content(in.current_content());
    out.received_at = time(in.received_at());
    out.confirmed_at = time(in.confirmed_at());
    out.previous_content = content(in.previous_content());
    out.notified_content = content(in.notified_content());
    out.notified_at = time(in.notified_at());
    out.first_seen_revision = in.first_seen_revision();
    out.first_seen_at = time(in.first_seen_at());
    out.last_seen_at = time(in.last_seen_at());
    out.last_alive_at = time(in.last_alive_at());
    out.watching_since = time(in.watching_since());
    for (int i = 0; i + 2 < in.active_periods_size() && out.active_periods.size() < InstanceRecord::kMaxActivePeriods;
         i += 3)
      out.active_periods.push_back({.start = time(in.active_periods(i)),
                                    .end = time(in.active_periods(i + 1)),
                                    .aborted = in.active_periods(i + 2) != 0});
    for (int i = 0; i < in.cold_reads_size() && out.initial_read_times.size() < InstanceRecord::kMaxInitialReads; ++i)
      out.initial_read_times.push_back(time(in.cold_reads(i)));
    out.open_wait_count = in.open_waits();
    out.detail_level = static_cast<InstanceRecord::DetailLevel>(in.detail());
    out.has_explicit_name = in.has_name();
    out.has_read = in.has_read();
    out.is_proxy = in.is_proxy();
    out.backs_off_after_abort = in.backs_off_after_abort();
    for (const peer::InstancesResponse::Process& process : in.processes())
      out.processes.records.push_back(decode_process(process, now_));
    out.processes.incomplete_until = time(in.processes_incomplete_until());
    return !in.has_reports() || decode_reports(in.reports(), out);
  }

 private:
  bool decode_reports(const peer::InstancesResponse::Reports& in, InstanceRecord& out) const {
    const auto last = static_cast<ReportedApplyState>(in.last_state());
    if (!content(in.content()) || last < ReportedApplyState::applying || last > ReportedApplyState::delivered)
      return false;
    out.reports = std::make_shared<const ApplyReportSummary>(
        ApplyReportSummary{.last_state = last,
                           .reported_at = time(in.reported_at()),
                           .has_revision = in.has_revision(),
                           .reported_content = content(in.content()),
                           .applied_content = content(in.applied()),
                           .refused_content = content(in.refused()),
                           .refusal_reason = in.has_reason() ? decode_reported_text(in.reason()) : nullptr,
                           .refused_at = time(in.refused_at()),
                           .process_id = in.process(),
                           .keys = decode_reported_keys(in)});
    return true;
  }
  DeliveredContentPtr content(std::uint32_t number) const {
    return number == 0 || number > contents_.size() ? nullptr : contents_[number - 1];
  }
  Timestamp time(std::uint64_t age) const { return decode_relative_timestamp(age, now_); }

  const Timestamp now_;
  std::string owner_;  // of the previous record
  std::vector<DeliveredContentPtr> contents_;
  std::vector<std::shared_ptr<const ClientTraits>> traits_;
  std::vector<MergeSelectionPtr> selections_;
};

}  // namespace

std::uint64_t encode_relative_timestamp(Timestamp time, Timestamp now) {
  return time == Timestamp{} ? 0
                             : static_cast<std::uint64_t>(std::max<std::int64_t>((now + kAgeOffset - time).count(), 1));
}

Timestamp decode_relative_timestamp(std::uint64_t encoded_age_ms, Timestamp now) {
  constexpr std::uint64_t kMaxAge = std::uint64_t{1} << 48;  // avoids an overflow
  return encoded_age_ms == 0 ? Timestamp{}
                             : now + kAgeOffset - std::chrono::milliseconds(std::min(encoded_age_ms, kMaxAge));
}

std::uint32_t InstanceRecordEncoder::intern(const DeliveredContentPtr& content) {
  if (!content) return 0;
  std::uint32_t& number = interned_ids_[content];
  if (number != 0) return number;
  peer::InstancesResponse::Content& out = *out_.add_contents();
  out.set_release_number(content->release_number);
  out.set_revision(content->revision);
  out.set_id(content->content_id);
  out.set_change(content->change);
  encoded_bytes_ += kMessageHeaderBytes + out.ByteSizeLong();
  return number = static_cast<std::uint32_t>(out_.contents_size());
}

std::uint32_t InstanceRecordEncoder::intern(const std::shared_ptr<const ClientTraits>& traits) {
  std::uint32_t& number = interned_ids_[traits];
  if (number != 0) return number;
  peer::InstancesResponse::Traits& out = *out_.add_traits();
  out.set_protocol(traits->protocol);
  out.set_user_agent(traits->user_agent);
  out.set_application(traits->application);
  out.set_access_key_application(traits->access_key_application);
  out.set_is_anonymous(traits->is_anonymous);
  out.set_reads_directories(traits->reads_consul_directories);
  out.set_poll_ip(traits->poll_ip);
  out.set_tenant(traits->requested_names.nacos_tenant);
  out.set_group(traits->requested_names.nacos_group);
  out.set_data_id(traits->requested_names.nacos_data_id);
  out.set_label(traits->requested_names.spring_label);
  out.set_applications(traits->requested_names.spring_applications);
  out.set_datacenter(traits->requested_names.datacenter);
  encoded_bytes_ += kMessageHeaderBytes + out.ByteSizeLong();
  return number = static_cast<std::uint32_t>(out_.traits_size());
}

std::uint32_t InstanceRecordEncoder::intern(const MergeSelectionPtr& selection) {
  if (!selection) return 0;
  std::uint32_t& number = interned_ids_[selection];
  if (number != 0) return number;
  peer::InstancesResponse::Selection& out = *out_.add_selections();
  out.mutable_address_hashes()->Add(selection->address_hashes.begin(), selection->address_hashes.end());
  out.mutable_hidden_hashes()->Add(selection->hidden_hashes.begin(), selection->hidden_hashes.end());
  out.mutable_names()->Add(selection->names.begin(), selection->names.end());
  out.mutable_profiles()->Add(selection->profiles.begin(), selection->profiles.end());
  out.mutable_main_profiles()->Add(selection->main_profiles.begin(), selection->main_profiles.end());
  out.mutable_active_profiles()->Add(selection->active_profiles.begin(), selection->active_profiles.end());
  out.mutable_patterns()->Add(selection->patterns.begin(), selection->patterns.end());
  out.set_cluster(selection->cluster);
  out.set_listed_application(selection->listed_application);
  encoded_bytes_ += kMessageHeaderBytes + out.ByteSizeLong();
  return number = static_cast<std::uint32_t>(out_.selections_size());
}

void InstanceRecordEncoder::add(const InstanceRecord& record) {
  const auto age = [&](Timestamp time) { return encode_relative_timestamp(time, now_); };
  WireRecord& out = *out_.add_records();
  const std::string_view owner = record.credential_id();
  const std::string_view start =
      std::string_view(record.record_key).substr(0, record.record_key.size() - owner.size() - 1);
  const auto shared_prefix =
      static_cast<std::size_t>(std::ranges::mismatch(previous_key_, start).in1 - previous_key_.begin());
  out.set_shared_prefix_bytes(static_cast<std::uint32_t>(shared_prefix));
  out.set_key_suffix(std::string(start.substr(shared_prefix)));
  previous_key_ = start;
  if (owner != previous_owner_) out.set_owner(previous_owner_ = owner);
  out.set_traits(intern(record.traits));
  out.set_selection(intern(record.selection));
  if (!omit_details_) {
    out.set_sees_own(record.identity.visibility == InstanceIdentity::Visibility::matching);
    out.set_ring_position(record.identity.ring_position);
    out.mutable_ip()->assign(record.identity.ip.begin(), record.identity.ip.end());
    out.mutable_labels()->Add(record.identity.labels.begin(), record.identity.labels.end());
    out.set_label_text(record.identity.label_text);
    out.set_has_name(record.has_explicit_name);
    out.set_first_seen_revision(record.first_seen_revision);
    out.set_first_seen_at(age(record.first_seen_at));
  }
  out.set_current_content(intern(record.current_content));
  out.set_received_at(age(record.received_at));
  out.set_confirmed_at(age(record.confirmed_at));
  out.set_previous_content(intern(record.previous_content));
  out.set_notified_content(intern(record.notified_content));
  if (record.notified_content) out.set_notified_at(age(record.notified_at));
  out.set_last_seen_at(age(record.last_seen_at));
  out.set_last_alive_at(age(record.last_alive_at));
  out.set_watching_since(age(record.watching_since));
  for (const InstanceRecord::ActivePeriod& period : record.active_periods) {
    out.add_active_periods(age(period.start));
    out.add_active_periods(age(period.end));
    out.add_active_periods(period.aborted ? 1 : 0);
  }
  for (const Timestamp read : record.initial_read_times)
    out.add_cold_reads(age(read));
  out.set_open_waits(record.open_wait_count);
  out.set_detail(static_cast<std::uint32_t>(record.detail_level));
  out.set_has_read(record.has_read);
  out.set_is_proxy(record.is_proxy);
  out.set_backs_off_after_abort(record.backs_off_after_abort);
  if (record.reports) {
    peer::InstancesResponse::Reports& reports = *out.mutable_reports();
    reports.set_last_state(static_cast<std::uint32_t>(record.reports->last_state));
    reports.set_reported_at(age(record.reports->reported_at));
    reports.set_has_revision(record.reports->has_revision);
    reports.set_content(intern(record.reports->reported_content));
    reports.set_applied(intern(record.reports->applied_content));
    reports.set_refused(intern(record.reports->refused_content));
    if (const ReportedTextPtr& reason = record.reports->refusal_reason)
      encode_reported_text(*reason, *reports.mutable_reason());
    reports.set_refused_at(age(record.reports->refused_at));
    reports.set_process(record.reports->process_id);
    const ReportedKeys& keys = record.reports->keys;
    reports.mutable_restart_keys()->Assign(keys.restart.begin(), keys.restart.end());
    reports.mutable_overridden_keys()->Assign(keys.overridden.begin(), keys.overridden.end());
    if (with_unused_keys_ && keys.unused) {
      reports.set_knows_unused_keys(true);
      reports.mutable_unused_keys()->Assign(keys.unused->begin(), keys.unused->end());
    }
  }
  for (const ProcessRecord& process : record.processes.records)
    encode_process(process, now_, omit_details_, *out.add_processes());
  out.set_processes_incomplete_until(age(record.processes.incomplete_until));
  encoded_bytes_ += kMessageHeaderBytes + out.ByteSizeLong();
}

std::optional<std::vector<InstanceRecord>> decode_instance_records(const peer::InstancesResponse& in, Timestamp now) {
  InstanceRecordDecoder decoder(in, now);
  std::vector<InstanceRecord> records(static_cast<std::size_t>(in.records_size()));
  for (std::size_t i = 0; i < records.size(); ++i) {
    const std::string_view previous = i == 0 ? std::string_view() : std::string_view(records[i - 1].record_key);
    if (!decoder.decode(in.records(static_cast<int>(i)), previous, records[i])) return std::nullopt;
  }
  return records;
}

}  // namespace cc::service
