#include "server/service/cluster/cluster_instances.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/context.h"
#include "server/service/on_worker.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using std::chrono::milliseconds;

// Both answers have the position after which the node has more.
constexpr std::size_t kRoomForPosition = 4096;
constexpr std::size_t kBytesOfFieldHead = 4;  // the tag and the length of a field, at most

std::uint32_t age_in_ms(Wall seen, Wall now) {
  return static_cast<std::uint32_t>(std::max<std::int64_t>((now - seen).count(), 0));
}

// The newest of the records that several nodes have of one instance. A node records a repeated read only once a second,
// and answers take different times to arrive: so among the records of the last second, the highest revision wins.
template <class Records>
auto& newest_record(Records&& records) {
  using Record = std::ranges::range_value_t<Records>;
  const Wall recent = std::ranges::max_element(records, {}, &Record::seen)->seen - std::chrono::seconds(1);
  return *std::ranges::max_element(
      records, {}, [&](const Record& each) { return std::tuple(each.seen >= recent, each.revision, each.seen); });
}

// --- lists ---

peer::Question instances_question(const InstanceRange& range, std::size_t limit, std::size_t max_bytes) {
  peer::Question question;
  peer::InstancesQuestion& out = *question.mutable_instances();
  out.set_limit(static_cast<std::uint32_t>(limit));
  out.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
  out.set_key(range.key);
  out.set_is_prefix(range.is_prefix);
  out.set_after(range.after);
  for (const auto& [environment, application] : range.scopes) {
    peer::InstancesQuestion::Scope& scope = *out.add_scopes();
    scope.set_environment(environment);
    scope.set_application(application);
  }
  return question;
}

void encode_instance(const Instance& instance, Wall now, peer::InstancesAnswer::Instance& out) {
  out.set_key(instance.key);
  out.set_address(instance.address);
  out.set_client(instance.client);
  out.set_name(instance.name);
  out.set_protocol(instance.protocol);
  out.set_gray(instance.gray);
  out.set_version(instance.version);
  out.set_revision(instance.revision);
  out.set_gray_content(instance.gray_content);
  out.set_age_ms(age_in_ms(instance.seen, now));
  out.set_sees_own(instance.who.sees == InstanceIdentity::Sees::own);
  out.set_place(instance.who.place);
  out.mutable_ip()->assign(instance.who.address.begin(), instance.who.address.end());
  out.mutable_labels()->Add(instance.who.labels.begin(), instance.who.labels.end());
}

Instance decode_instance(const peer::InstancesAnswer::Instance& in, Wall now) {
  Instance instance{.key = in.key(),
                    .address = in.address(),
                    .client = in.client(),
                    .name = in.name(),
                    .protocol = in.protocol(),
                    .version = in.version(),
                    .revision = in.revision(),
                    .gray = in.gray(),
                    .gray_content = in.gray_content(),
                    .who = {.place = in.place(), .labels = {in.labels().begin(), in.labels().end()}},
                    .seen = now - milliseconds(in.age_ms())};
  if (in.sees_own()) instance.who.sees = InstanceIdentity::Sees::own;
  if (in.ip().size() == instance.who.address.size()) std::ranges::copy(in.ip(), instance.who.address.begin());
  return instance;
}

// Adds instances after `range.after` to `into`. Returns the position up to which all nodes have sent theirs; "": the
// end.
std::string merge_round(Survey& survey, const InstanceRange& range, std::size_t wanted,
                        std::vector<LocatedInstance>& into) {
  std::map<std::string, std::vector<LocatedInstance>> records;  // by position
  std::string complete_to;
  for (const Survey::Answer& answer :
       survey.ask([&](const NodeId&, std::size_t max) { return instances_question(range, wanted, max); })) {
    const auto in = consensus::parse_as<peer::InstancesAnswer>(answer.bytes);
    if (!in || (!in->more_after().empty() && in->more_after() <= range.after)) {
      survey.give_up(answer.node);
      continue;
    }
    for (const peer::InstancesAnswer::Instance& record : in->instances()) {
      LocatedInstance each{decode_instance(record, answer.received), answer.node, answer.site};
      if (range.contains(each)) records[position_of(each)].push_back(std::move(each));
    }
    if (!in->more_after().empty() && (complete_to.empty() || in->more_after() < complete_to))
      complete_to = in->more_after();
  }
  for (auto& [position, same] : records) {
    if (complete_to.empty() || position <= complete_to) into.push_back(std::move(newest_record(same)));
  }
  return complete_to;
}

InstanceListing survey_instances(Survey& survey, InstanceRange range, std::size_t limit) {
  InstanceListing listing;
  do {
    range.after = merge_round(survey, range, limit + 1 - listing.items.size(), listing.items);
  } while (!range.after.empty() && listing.items.size() <= limit);
  if (listing.items.size() > limit) {
    listing.items.resize(limit);
    listing.next = position_of(listing.items.back());
  }
  listing.missing_nodes = survey.missing();
  return listing;
}

// --- counts ---
//
// Counts of single nodes cannot be added: an instance may have used several. So a node sends a hash and an age for
// each.

constexpr std::size_t kBytesOfFingerprint = sizeof(std::uint64_t) + sizeof(std::uint32_t);
constexpr std::size_t kMaxCounted = 2'500'000;  // records for one request: the full tables of 25 nodes

struct HeldContent {
  std::string key, gray;
  Version version = 0;
  Revision revision = 0, gray_content = 0;
  auto operator<=>(const HeldContent&) const = default;
};

struct Fingerprint {
  std::uint64_t hash = 0;  // of position_of()
  Wall seen{};
  Revision revision = 0;
  InstanceCount* count = nullptr;  // where it is counted, if it is the newest record
};

peer::Question counts_question(const std::vector<std::string>& keys, const std::string& after, std::size_t max_bytes) {
  peer::Question question;
  peer::InstanceCountsQuestion& out = *question.mutable_instance_counts();
  out.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
  out.set_after(after);
  for (const std::string& key : keys)
    out.add_keys(key);
  return question;
}

// By key, version, gray release and Instance::gray_content.
using CountsByContent = std::map<std::tuple<std::string, Version, std::string, Revision>, InstanceCount>;
struct SurveyedCounts {
  CountsByContent counts{};
  std::vector<NodeId> missing_nodes{};
};

void read_fingerprints(const peer::InstanceCountsAnswer::Content& in, Wall now, CountsByContent& counts,
                       std::vector<Fingerprint>& into) {
  InstanceCount& count = counts[{in.key(), in.version(), in.gray(), in.gray_content()}];
  count = {.key = in.key(), .version = in.version(), .gray = in.gray()};
  for (std::string_view rest = in.fingerprints(); rest.size() >= kBytesOfFingerprint;
       rest.remove_prefix(kBytesOfFingerprint)) {
    into.push_back({.hash = get_little_endian<std::uint64_t>(rest),
                    .seen = now - milliseconds(get_little_endian<std::uint32_t>(rest.substr(sizeof(std::uint64_t)))),
                    .revision = in.revision(),
                    .count = &count});
  }
}

// requires: `keys` is sorted
SurveyedCounts survey_counts(Survey& survey, const std::vector<std::string>& keys, Wall now) {
  CountsByContent counts;
  std::vector<Fingerprint> records;
  std::map<NodeId, std::string> after;
  while (survey.has_remaining()) {
    for (const Survey::Answer& answer :
         survey.ask([&](const NodeId& node, std::size_t max) { return counts_question(keys, after[node], max); })) {
      const auto in = consensus::parse_as<peer::InstanceCountsAnswer>(answer.bytes);
      if (!in) {
        survey.give_up(answer.node);
        continue;
      }
      for (const peer::InstanceCountsAnswer::Content& content : in->contents())
        read_fingerprints(content, answer.received, counts, records);
      if (in->more_after().empty()) {
        survey.finished(answer.node);
      } else if (in->more_after() <= after[answer.node] || records.size() > kMaxCounted) {
        survey.give_up(answer.node);
      }
      after[answer.node] = in->more_after();
    }
  }
  std::ranges::sort(records, {}, &Fingerprint::hash);
  for (auto first = records.begin(); first != records.end();) {
    const auto end =
        std::find_if(first, records.end(), [&](const Fingerprint& each) { return each.hash != first->hash; });
    const Fingerprint& newest = newest_record(std::ranges::subrange(first, end));
    ++newest.count->instances;
    if (newest.seen >= now - InstanceCount::kActiveFor) ++newest.count->active;
    first = end;
  }
  std::erase_if(counts, [&](const auto& each) {
    return each.second.instances == 0 || !std::ranges::binary_search(keys, each.second.key);
  });
  return {.counts = std::move(counts), .missing_nodes = survey.missing()};
}

// --- promoted gray releases ---

// `held`: an instance or a count.
template <class Held>
void follow_promotion(const Context& context, Revision gray_content, Held& held) {
  if (held.gray.empty()) return;
  const ReleasePtr published = context.view.find(held.key);
  if (!published || !published->gray || !published->gray->is_published_now(held.gray, gray_content)) return;
  held.version = published->version;
  held.gray.clear();
}

InstanceCounts counts_after_promotions(const Context& context, SurveyedCounts surveyed) {
  std::map<std::tuple<std::string, Version, std::string>, InstanceCount> sums;
  for (auto& [content, count] : surveyed.counts) {
    follow_promotion(context, std::get<3>(content), count);
    const auto [at, is_new] = sums.try_emplace({count.key, count.version, count.gray}, count);
    if (is_new) continue;
    at->second.instances += count.instances;
    at->second.active += count.active;
  }
  InstanceCounts out{.missing_nodes = std::move(surveyed.missing_nodes)};
  for (auto& [content, sum] : sums)
    out.items.push_back(std::move(sum));
  return out;
}

}  // namespace

Task<Result<InstanceListing>> list_instances(Context& context, const Call& call, InstanceRange range,
                                             std::size_t limit) {
  const auto ask_nodes = [&](const Deadline& until) -> Result<InstanceListing> {
    range.scopes = readable_scopes(*call.caller);
    Survey survey(context, until);
    return survey_instances(survey, std::move(range), limit);
  };
  CO_TRY(InstanceListing listing, co_await on_worker(context, call, Work::survey, ask_nodes));
  for (LocatedInstance& each : listing.items)
    follow_promotion(context, each.gray_content, each);
  co_return listing;
}

Task<Result<InstanceCounts>> count_instances(Context& context, const Call& call, std::vector<std::string> keys) {
  std::erase_if(keys, [&](const std::string& key) {
    const KeyParts parts = parts_of(key);
    return !call.caller->may(Permission::read, parts.environment, parts.application);
  });
  if (keys.empty()) co_return InstanceCounts{};
  const auto ask_nodes = [&](const Deadline& until) -> Result<SurveyedCounts> {
    std::ranges::sort(keys);
    keys.erase(std::ranges::unique(keys).begin(), keys.end());
    Survey survey(context, until);
    return survey_counts(survey, keys, context.clock.wall());
  };
  CO_TRY(SurveyedCounts surveyed, co_await on_worker(context, call, Work::survey, ask_nodes));
  co_return counts_after_promotions(context, std::move(surveyed));
}

Call with_short_deadline(const Context& context, Call call) {
  if (!context.group->alone()) call.deadline = std::min(call.deadline, context.clock.now() + milliseconds(500));
  return call;
}

std::string answer_about_instances(const SurveySources& sources, const peer::InstancesQuestion& question) {
  if (sources.instances == nullptr) return {};
  const std::size_t max = std::min<std::size_t>(question.max_bytes(), consensus::PeerQuestion::kMaxBytes);
  InstanceRange range{
      .key = question.key(), .is_prefix = question.is_prefix(), .after = question.after(), .scopes = {}};
  for (const peer::InstancesQuestion::Scope& scope : question.scopes())
    range.scopes.emplace(scope.environment(), scope.application());

  const Wall now = sources.clock.wall();
  peer::InstancesAnswer out;
  std::size_t bytes = 2 * kRoomForPosition;  // for it, and for a further record
  out.set_more_after(sources.instances->visit(range, now, [&](std::string_view, const Instance& each) {
    peer::InstancesAnswer::Instance& record = *out.add_instances();
    encode_instance(each, now, record);
    bytes += kBytesOfFieldHead + record.ByteSizeLong();
    return std::cmp_less(out.instances_size(), question.limit()) && bytes < max;
  }));
  return out.SerializeAsString();
}

std::string answer_about_instance_counts(const SurveySources& sources, const peer::InstanceCountsQuestion& question) {
  if (sources.instances == nullptr) return {};
  const std::size_t max = std::min<std::size_t>(question.max_bytes(), consensus::PeerQuestion::kMaxBytes);
  const Wall now = sources.clock.wall();
  peer::InstanceCountsAnswer out;
  std::map<HeldContent, peer::InstanceCountsAnswer::Content*> contents;  // of `out`
  std::size_t bytes = 2 * kRoomForPosition;                              // for it, and for a further record
  const auto add = [&](std::string_view position, const Instance& each) {
    peer::InstanceCountsAnswer::Content*& content = contents[{.key = each.key,
                                                              .gray = each.gray,
                                                              .version = each.version,
                                                              .revision = each.revision,
                                                              .gray_content = each.gray_content}];
    if (content == nullptr) {
      content = out.add_contents();
      content->set_key(each.key);
      content->set_gray(each.gray);
      content->set_version(each.version);
      content->set_revision(each.revision);
      content->set_gray_content(each.gray_content);
      bytes += 2 * kBytesOfFieldHead + content->ByteSizeLong();  // its own head, and that of its fingerprints
    }
    char fingerprint[kBytesOfFingerprint];
    put_little_endian(fingerprint, hash64(position));
    put_little_endian(fingerprint + sizeof(std::uint64_t), age_in_ms(each.seen, now));
    content->mutable_fingerprints()->append(fingerprint, sizeof fingerprint);
    bytes += sizeof fingerprint;
    return bytes < max;
  };
  for (const std::string& key : question.keys()) {
    out.set_more_after(sources.instances->visit({.key = key, .after = question.after()}, now, add));
    if (!out.more_after().empty()) break;
  }
  return out.SerializeAsString();
}

}  // namespace cc::service
