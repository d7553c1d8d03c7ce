#include "server/service/cluster/instance_wire.h"

#include <algorithm>
#include <utility>

#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using WireRecord = peer::InstancesAnswer::Record;

constexpr std::size_t kBytesOfMessageHead = 4;  // the tag and the length of a field, at most
// Not 0, because a request can be noted while the answer is made.
constexpr std::chrono::milliseconds kAgeOfNow{1000};

class RecordDecoder {
 public:
  RecordDecoder(const peer::InstancesAnswer& in, Wall now) : now_(now) {
    for (const peer::InstancesAnswer::Content& each : in.contents()) {
      contents_.push_back(std::make_shared<const HeldContent>(HeldContent{.version = each.version(),
                                                                          .revision = each.revision(),
                                                                          .id = each.id(),
                                                                          .gray = each.gray(),
                                                                          .is_secret = each.is_secret()}));
    }
    for (const peer::InstancesAnswer::Traits& each : in.traits()) {
      const SentNames names{.tenant = each.tenant(),
                            .group = each.group(),
                            .data_id = each.data_id(),
                            .label = each.label(),
                            .applications = each.applications(),
                            .datacenter = each.datacenter()};
      traits_.push_back(std::make_shared<const ClientTraits>(ClientTraits{.protocol = each.protocol(),
                                                                          .client = each.client(),
                                                                          .application = each.application(),
                                                                          .key_application = each.key_application(),
                                                                          .is_anonymous = each.is_anonymous(),
                                                                          .reads_folders = each.reads_folders(),
                                                                          .waits_from = each.waits_from(),
                                                                          .names = names}));
    }
  }

  // False if it is invalid.
  bool decode(const WireRecord& in, std::string_view previous, InstanceRecord& out) {
    if (!in.owner().empty()) owner_ = in.owner();
    out.position.assign(previous.substr(0, in.same_bytes())).append(in.position()).append(owner_).push_back('\n');
    if (std::ranges::count(out.position, '\n') != 3 || out.position <= previous || in.traits() == 0 ||
        in.traits() > traits_.size())
      return false;
    out.traits = traits_[in.traits() - 1];
    out.who = {.place = in.place(),
               .labels = {in.labels().begin(), in.labels().end()},
               .application = out.traits->application};
    if (in.sees_own()) out.who.sees = InstanceIdentity::Sees::own;
    if (in.ip().size() == out.who.address.size()) std::ranges::copy(in.ip(), out.who.address.begin());
    out.held = content(in.held());
    out.got = time(in.got());
    out.confirmed = time(in.confirmed());
    out.earlier = content(in.earlier());
    out.notified = content(in.notified());
    out.notified_at = time(in.notified_at());
    out.known_since = in.known_since();
    out.first_seen = time(in.first_seen());
    out.seen = time(in.seen());
    out.alive = time(in.alive());
    out.waiter_since = time(in.waiter_since());
    for (int i = 0; i + 2 < in.periods_size() && out.periods.size() < InstanceRecord::kMaxPeriods; i += 3)
      out.periods.push_back(
          {.begin = time(in.periods(i)), .end = time(in.periods(i + 1)), .broke = in.periods(i + 2) != 0});
    for (int i = 0; i < in.fresh_reads_size() && out.fresh_reads.size() < InstanceRecord::kMaxFreshReads; ++i)
      out.fresh_reads.push_back(time(in.fresh_reads(i)));
    out.open_waits = in.open_waits();
    out.detail = static_cast<InstanceRecord::Detail>(in.detail());
    out.has_name = in.has_name();
    out.has_read = in.has_read();
    out.is_proxy = in.is_proxy();
    out.pauses_after_break = in.pauses_after_break();
    return !in.has_reports() || decode_reports(in.reports(), out);
  }

 private:
  bool decode_reports(const peer::InstancesAnswer::Reports& in, InstanceRecord& out) const {
    const auto last = static_cast<Report>(in.last());
    if (!content(in.content()) || last < Report::applying || last > Report::refused) return false;
    out.reports = std::make_shared<const InstanceReports>(InstanceReports{.last = last,
                                                                          .time = time(in.time()),
                                                                          .names_revision = in.names_revision(),
                                                                          .content = content(in.content()),
                                                                          .applied = content(in.applied()),
                                                                          .refused = content(in.refused()),
                                                                          .reason = in.reason(),
                                                                          .refused_at = time(in.refused_at())});
    return true;
  }
  HeldContentPtr content(std::uint32_t number) const {
    return number == 0 || number > contents_.size() ? nullptr : contents_[number - 1];
  }
  Wall time(std::uint64_t age) const { return time_of_age(age, now_); }

  const Wall now_;
  std::string owner_;  // of the previous record
  std::vector<HeldContentPtr> contents_;
  std::vector<std::shared_ptr<const ClientTraits>> traits_;
};

}  // namespace

std::uint64_t age_of_time(Wall time, Wall now) {
  return time == Wall{} ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>((now + kAgeOfNow - time).count(), 1));
}

Wall time_of_age(std::uint64_t age, Wall now) {
  constexpr std::uint64_t kOldest = std::uint64_t{1} << 48;  // avoids an overflow
  return age == 0 ? Wall{} : now + kAgeOfNow - std::chrono::milliseconds(std::min(age, kOldest));
}

std::uint32_t RecordEncoder::number_of(const HeldContentPtr& content) {
  if (!content) return 0;
  std::uint32_t& number = numbers_[content];
  if (number != 0) return number;
  peer::InstancesAnswer::Content& out = *out_.add_contents();
  out.set_version(content->version);
  out.set_revision(content->revision);
  out.set_id(content->id);
  out.set_gray(content->gray);
  out.set_is_secret(content->is_secret);
  bytes_ += kBytesOfMessageHead + out.ByteSizeLong();
  return number = static_cast<std::uint32_t>(out_.contents_size());
}

std::uint32_t RecordEncoder::number_of(const std::shared_ptr<const ClientTraits>& traits) {
  std::uint32_t& number = numbers_[traits];
  if (number != 0) return number;
  peer::InstancesAnswer::Traits& out = *out_.add_traits();
  out.set_protocol(traits->protocol);
  out.set_client(traits->client);
  out.set_application(traits->application);
  out.set_key_application(traits->key_application);
  out.set_is_anonymous(traits->is_anonymous);
  out.set_reads_folders(traits->reads_folders);
  out.set_waits_from(traits->waits_from);
  out.set_tenant(traits->names.tenant);
  out.set_group(traits->names.group);
  out.set_data_id(traits->names.data_id);
  out.set_label(traits->names.label);
  out.set_applications(traits->names.applications);
  out.set_datacenter(traits->names.datacenter);
  bytes_ += kBytesOfMessageHead + out.ByteSizeLong();
  return number = static_cast<std::uint32_t>(out_.traits_size());
}

void RecordEncoder::add(const InstanceRecord& record) {
  const auto age = [&](Wall time) { return age_of_time(time, now_); };
  WireRecord& out = *out_.add_records();
  const std::string_view owner = record.owner();
  const std::string_view start = std::string_view(record.position).substr(0, record.position.size() - owner.size() - 1);
  const auto same = static_cast<std::size_t>(std::ranges::mismatch(previous_, start).in1 - previous_.begin());
  out.set_same_bytes(static_cast<std::uint32_t>(same));
  out.set_position(std::string(start.substr(same)));
  previous_ = start;
  if (owner != previous_owner_) out.set_owner(previous_owner_ = owner);
  out.set_traits(number_of(record.traits));
  if (!is_brief_) {
    out.set_sees_own(record.who.sees == InstanceIdentity::Sees::own);
    out.set_place(record.who.place);
    out.mutable_ip()->assign(record.who.address.begin(), record.who.address.end());
    out.mutable_labels()->Add(record.who.labels.begin(), record.who.labels.end());
    out.set_has_name(record.has_name);
    out.set_known_since(record.known_since);
    out.set_first_seen(age(record.first_seen));
  }
  out.set_held(number_of(record.held));
  out.set_got(age(record.got));
  out.set_confirmed(age(record.confirmed));
  out.set_earlier(number_of(record.earlier));
  out.set_notified(number_of(record.notified));
  if (record.notified) out.set_notified_at(age(record.notified_at));
  out.set_seen(age(record.seen));
  out.set_alive(age(record.alive));
  out.set_waiter_since(age(record.waiter_since));
  for (const InstanceRecord::Period& period : record.periods) {
    out.add_periods(age(period.begin));
    out.add_periods(age(period.end));
    out.add_periods(period.broke ? 1 : 0);
  }
  for (const Wall read : record.fresh_reads)
    out.add_fresh_reads(age(read));
  out.set_open_waits(record.open_waits);
  out.set_detail(static_cast<std::uint32_t>(record.detail));
  out.set_has_read(record.has_read);
  out.set_is_proxy(record.is_proxy);
  out.set_pauses_after_break(record.pauses_after_break);
  if (record.reports) {
    peer::InstancesAnswer::Reports& reports = *out.mutable_reports();
    reports.set_last(static_cast<std::uint32_t>(record.reports->last));
    reports.set_time(age(record.reports->time));
    reports.set_names_revision(record.reports->names_revision);
    reports.set_content(number_of(record.reports->content));
    reports.set_applied(number_of(record.reports->applied));
    reports.set_refused(number_of(record.reports->refused));
    reports.set_reason(record.reports->reason);
    reports.set_refused_at(age(record.reports->refused_at));
  }
  bytes_ += kBytesOfMessageHead + out.ByteSizeLong();
}

std::optional<std::vector<InstanceRecord>> decode_records(const peer::InstancesAnswer& in, Wall now) {
  RecordDecoder decoder(in, now);
  std::vector<InstanceRecord> records(static_cast<std::size_t>(in.records_size()));
  for (std::size_t i = 0; i < records.size(); ++i) {
    const std::string_view previous = i == 0 ? std::string_view() : std::string_view(records[i - 1].position);
    if (!decoder.decode(in.records(static_cast<int>(i)), previous, records[i])) return std::nullopt;
  }
  return records;
}

}  // namespace cc::service
