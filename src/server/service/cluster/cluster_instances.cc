#include "server/service/cluster/cluster_instances.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/crypto/crypto.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/context.h"
#include "server/service/on_worker.h"
#include "store/consensus/messages.h"

namespace cc::service {
namespace {

using consensus::BinaryReader;
using consensus::BinaryWriter;
using std::chrono::milliseconds;

// Both answers begin with the position after which the node has more, or with "".
constexpr std::size_t kRoomForPosition = 4096;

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

std::string instances_question(const InstanceRange& range, std::size_t limit, std::size_t max_bytes) {
  BinaryWriter out = question_about(Topic::instances);
  out.put(static_cast<std::uint32_t>(limit));
  out.put(static_cast<std::uint32_t>(max_bytes));
  out.put(range.key);
  out.put(static_cast<std::uint8_t>(range.is_prefix));
  out.put(range.after);
  for (const auto& [environment, application] : range.scopes) {
    out.put(environment);
    out.put(application);
  }
  return out.take();
}

std::string encode_instance(const Instance& instance, Wall now) {
  BinaryWriter out;
  for (const std::string* text :
       {&instance.key, &instance.address, &instance.client, &instance.name, &instance.protocol, &instance.gray})
    out.put(*text);
  out.put(instance.version);
  out.put(instance.revision);
  out.put(instance.gray_content);
  out.put(age_in_ms(instance.seen, now));
  out.put(static_cast<std::uint8_t>(instance.who.sees == InstanceIdentity::Sees::own));
  out.put(instance.who.place);
  for (const unsigned char byte : instance.who.address)
    out.put(byte);
  out.put(static_cast<std::uint8_t>(instance.who.labels.size()));
  for (const std::uint64_t label : instance.who.labels)
    out.put(label);
  return out.take();
}

Instance decode_instance(BinaryReader& in, Wall now) {
  Instance instance;
  for (std::string* text :
       {&instance.key, &instance.address, &instance.client, &instance.name, &instance.protocol, &instance.gray})
    *text = in.get_bytes();
  instance.version = in.get<Version>();
  instance.revision = in.get<Revision>();
  instance.gray_content = in.get<Revision>();
  instance.seen = now - milliseconds(in.get<std::uint32_t>());
  if (in.get<std::uint8_t>() != 0) instance.who.sees = InstanceIdentity::Sees::own;
  instance.who.place = in.get<std::uint64_t>();
  for (unsigned char& byte : instance.who.address)
    byte = in.get<std::uint8_t>();
  instance.who.labels.resize(in.get<std::uint8_t>());
  for (std::uint64_t& label : instance.who.labels)
    label = in.get<std::uint64_t>();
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
    BinaryReader in(answer.bytes);
    const std::string_view more_after = in.get_bytes();
    while (in.has_more()) {
      LocatedInstance each{decode_instance(in, answer.received), answer.node, answer.site};
      if (in.whole() && range.contains(each)) records[position_of(each)].push_back(std::move(each));
    }
    if (!in.whole() || (!more_after.empty() && more_after <= range.after)) {
      survey.give_up(answer.node);
    } else if (!more_after.empty() && (complete_to.empty() || more_after < complete_to)) {
      complete_to = more_after;
    }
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

std::string counts_question(const std::vector<std::string>& keys, std::string_view after, std::size_t max_bytes) {
  BinaryWriter out = question_about(Topic::instance_counts);
  out.put(static_cast<std::uint32_t>(max_bytes));
  out.put(after);
  for (const std::string& key : keys)
    out.put(key);
  return out.take();
}

// By key, version, gray release and Instance::gray_content.
using CountsByContent = std::map<std::tuple<std::string, Version, std::string, Revision>, InstanceCount>;
struct SurveyedCounts {
  CountsByContent counts{};
  std::vector<NodeId> missing_nodes{};
};

void read_fingerprints(BinaryReader& in, Wall now, CountsByContent& counts, std::vector<Fingerprint>& into) {
  while (in.has_more()) {
    const std::string key(in.get_bytes()), gray(in.get_bytes());
    const auto version = in.get<Version>();
    const auto revision = in.get<Revision>();
    const auto gray_content = in.get<Revision>();
    InstanceCount& count = counts[{key, version, gray, gray_content}] = {.key = key, .version = version, .gray = gray};
    for (BinaryReader each(in.get_bytes()); each.has_more();) {
      const auto hash = each.get<std::uint64_t>();
      into.push_back(
          {.hash = hash, .seen = now - milliseconds(each.get<std::uint32_t>()), .revision = revision, .count = &count});
    }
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
      BinaryReader in(answer.bytes);
      const std::string_view more_after = in.get_bytes();
      read_fingerprints(in, answer.received, counts, records);
      if (in.whole() && more_after.empty()) {
        survey.finished(answer.node);
      } else if (!in.whole() || more_after <= after[answer.node] || records.size() > kMaxCounted) {
        survey.give_up(answer.node);
      }
      after[answer.node] = more_after;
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

Result<std::string> answer_about_instances(const SurveySources& sources, BinaryReader in) {
  std::size_t wanted = in.get<std::uint32_t>();
  const std::size_t max = std::min<std::size_t>(in.get<std::uint32_t>(), consensus::PeerQuestion::kMaxBytes);
  InstanceRange range{.key = std::string(in.get_bytes()),
                      .is_prefix = in.get<std::uint8_t>() != 0,
                      .after = std::string(in.get_bytes()),
                      .scopes = {}};
  while (in.has_more()) {
    const std::string_view environment = in.get_bytes();
    range.scopes.emplace(environment, in.get_bytes());
  }
  if (!in.whole()) return consensus::not_understood();

  const Wall now = sources.clock.wall();
  std::string records, more_after;
  if (sources.instances != nullptr) {
    more_after = sources.instances->visit(range, now, [&](std::string_view, const Instance& each) {
      records += encode_instance(each, now);
      return --wanted > 0 && records.size() + 2 * kRoomForPosition < max;  // for it, and for a further record
    });
  }
  BinaryWriter out;
  out.put(more_after);
  return out.take() + records;
}

Result<std::string> answer_about_instance_counts(const SurveySources& sources, BinaryReader in) {
  const std::size_t max = std::min<std::size_t>(in.get<std::uint32_t>(), consensus::PeerQuestion::kMaxBytes);
  InstanceRange range{.key = {}, .after = std::string(in.get_bytes())};
  const Wall now = sources.clock.wall();
  std::map<HeldContent, BinaryWriter> fingerprints;
  std::size_t bytes = 2 * kRoomForPosition;  // for it, and for a further record
  const auto add = [&](std::string_view position, const Instance& each) {
    const auto [at, is_new] = fingerprints.try_emplace({.key = each.key,
                                                        .gray = each.gray,
                                                        .version = each.version,
                                                        .revision = each.revision,
                                                        .gray_content = each.gray_content});
    at->second.put(hash64(position));
    at->second.put(age_in_ms(each.seen, now));
    constexpr std::size_t kNumbersOfContent = 36;  // three lengths, version and two revisions
    bytes += kBytesOfFingerprint + (is_new ? kNumbersOfContent + each.key.size() + each.gray.size() : 0);
    return bytes < max;
  };
  std::string more_after;
  while (sources.instances != nullptr && more_after.empty() && in.has_more()) {
    range.key = in.get_bytes();
    more_after = sources.instances->visit(range, now, add);
  }
  if (!in.whole()) return consensus::not_understood();

  BinaryWriter out;
  out.put(more_after);
  for (auto& [content, of_content] : fingerprints) {
    out.put(content.key);
    out.put(content.gray);
    out.put(content.version);
    out.put(content.revision);
    out.put(content.gray_content);
    out.put(of_content.take());
  }
  return out.take();
}

}  // namespace cc::service
