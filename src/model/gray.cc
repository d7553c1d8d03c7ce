#include "model/gray.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <stdexcept>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "model/errors.h"

namespace cc {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;  // 2^64 / golden ratio
constexpr std::size_t kMaxDigits = 18;                      // maximum digits of the number at the end of a name
// Longer names are stored cut off.
constexpr std::size_t kMaxInstanceLabels = 32, kMaxLabelBytes = 128, kMaxMemberBytes = 199;
constexpr std::size_t kMaxRuleEntries = 1000;  // labels, addresses and members
constexpr std::size_t kMaxRules = 64;  // maximum rules in a history: of 20 releases, and one more for each change

std::uint64_t name_ring_position(std::string_view name) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  std::size_t begin = name.size();
  while (begin > 0 && name.size() - begin < kMaxDigits && is_digit(name[begin - 1]))
    --begin;
  std::uint64_t number = 0;
  std::from_chars(name.data() + begin, name.data() + name.size(), number);
  return hash64(name.substr(0, begin)) + number * kGoldenRatio;
}

std::uint64_t ip_ring_position(const IpAddress& address) {
  const auto number = [&](std::size_t begin, std::size_t end) {
    std::uint64_t value = 0;
    for (std::size_t i = begin; i < end; ++i)
      value = value << 8 | address.at(i);
    return value;
  };
  if (is_ipv4(address)) return number(12, 16) * kGoldenRatio;
  return hash64({reinterpret_cast<const char*>(address.data()), 8}) + number(8, 16) * kGoldenRatio;
}

// An address range, including both ends.
struct AddressSpan {
  IpAddress first{}, last{};
  std::optional<std::uint64_t> prefix_length{};  // if it was written with one
  bool operator==(const AddressSpan& other) const { return first == other.first && last == other.last; }
};

std::optional<AddressSpan> parse_span(std::string_view text) {
  if (const std::size_t dash = text.find('-'); dash != std::string_view::npos) {
    const auto first = parse_ip(trim(text.substr(0, dash))), last = parse_ip(trim(text.substr(dash + 1)));
    if (!first || !last || is_ipv4(*first) != is_ipv4(*last) || *last < *first) return std::nullopt;
    return AddressSpan{.first = *first, .last = *last};
  }
  const std::size_t slash = text.find('/');
  const auto base = parse_ip(text.substr(0, slash));
  if (!base) return std::nullopt;
  AddressSpan span{.first = *base, .last = *base};
  if (slash == std::string_view::npos) return span;
  const std::size_t before = is_ipv4(*base) ? 96 : 0;  // bits
  const auto bits = parse_uint(text.substr(slash + 1), "the prefix length");
  if (!bits || *bits > 128 - before) return std::nullopt;
  for (std::size_t bit = before + *bits; bit < 128; ++bit) {
    const auto mask = static_cast<unsigned char>(0x80 >> bit % 8);
    if ((span.first.at(bit / 8) & mask) != 0) return std::nullopt;
    span.last.at(bit / 8) |= mask;
  }
  span.prefix_length = *bits;
  return span;
}

std::string format_span(const AddressSpan& span) {
  const std::string first = to_string(span.first);
  if (span.prefix_length) return fmt::format("{}/{}", first, *span.prefix_length);
  return span.first == span.last ? first : fmt::format("{}-{}", first, to_string(span.last));
}

IpAddress next_address(IpAddress address) {
  std::size_t index = address.size();
  while (index > 0 && ++address.at(index - 1) == 0)
    --index;
  return address;
}

// The instances that a rule is for, without its slots. Equal for all notations of the same labels and addresses.
struct Audience {
  std::vector<std::string> labels{};
  std::vector<AddressSpan> addresses{};
  bool operator==(const Audience&) const = default;
};

Audience normalize_audience(const GrayRule& rule) {
  Audience audience{.labels = rule.labels};
  std::ranges::sort(audience.labels);
  const auto repeated = std::ranges::unique(audience.labels);
  audience.labels.erase(repeated.begin(), repeated.end());
  std::vector<AddressSpan> spans;
  for (const std::string& address : rule.ip_ranges) {
    if (const auto span = parse_span(address)) spans.push_back(*span);
  }
  std::ranges::sort(spans, {}, &AddressSpan::first);
  for (const AddressSpan& span : spans) {
    const bool continues = !audience.addresses.empty() && (span.first <= audience.addresses.back().last ||
                                                           span.first == next_address(audience.addresses.back().last));
    if (continues) {
      audience.addresses.back().last = std::max(audience.addresses.back().last, span.last);
    } else {
      audience.addresses.push_back(span);
    }
  }
  return audience;
}

json::array strings_to_json(const std::vector<std::string>& texts) {
  json::array out;
  for (const std::string& text : texts)
    out.emplace_back(text);
  return out;
}

std::vector<std::string> strings_from_json(const json::value& list) {
  std::vector<std::string> texts;
  for (const json::value& text : list.as_array())
    texts.emplace_back(std::string(text.as_string()));
  return texts;
}

json::object rule_to_json(const GrayRule& rule) {
  json::array slots;
  for (const SlotRange& range : rule.slots) {
    slots.emplace_back(range.begin);
    slots.emplace_back(range.end);
  }
  json::object out{{"labels", strings_to_json(rule.labels)},
                   {"addresses", strings_to_json(rule.ip_ranges)},
                   {"slots", std::move(slots)}};
  if (!rule.members.empty()) out["members"] = strings_to_json(rule.members);
  if (rule.group != 0) out["group"] = rule.group;  // find_gray_members() searches this text
  return out;
}

// Throws if rule_to_json() has not written the value.
GrayRule rule_from_json(const json::value& value) {
  GrayRule rule{.labels = strings_from_json(value.at("labels")), .ip_ranges = strings_from_json(value.at("addresses"))};
  const json::array& slots = value.at("slots").as_array();
  for (std::size_t i = 0; i + 1 < slots.size(); i += 2)
    rule.slots.push_back(
        {.begin = slots[i].to_number<std::uint32_t>(), .end = slots[i + 1].to_number<std::uint32_t>()});
  if (const json::value* const group = value.as_object().if_contains("group"))
    rule.group = group->to_number<std::uint64_t>();
  if (const json::value* const members = value.as_object().if_contains("members"))
    rule.members = strings_from_json(*members);
  return rule;
}

// Parses a text from the state with `read`; an exception becomes a corruption error.
template <class Read>
auto parse_stored_json(std::string_view text, const Read& read) -> Result<decltype(read(json::value()))> {
  try {
    return read(json::parse(json::string_view(text.data(), text.size())));
  } catch (const std::exception&) {
    return fail(errors::GrayReleaseDamaged{});
  }
}

// A copy of the release for instances that get it since `revision`. `content`: the revision that identifies its
// content.
ReleasePtr copy_with_revision(const Release& release, Revision revision, Revision content) {
  const auto copy = [&](const Release& from, std::string_view tag) {
    auto clone = std::make_shared<Release>(from);
    clone->gray_releases = nullptr;
    clone->revision = revision;
    clone->etag = fmt::format("\"{}{}{}{}\"", revision, kGrayEtagSuffix, content, tag);
    return clone;
  };
  auto result = copy(release, "");
  if (release.revealed_copy) result->revealed_copy = copy(*release.revealed_copy, kRevealedEtagSuffix);
  return result;
}

}  // namespace

// --- identity of an instance ---

InstanceIdentity make_instance_identity(std::string_view name, std::string_view labels, std::string_view ip) {
  InstanceIdentity identity{.visibility = InstanceIdentity::GrayVisibility::matching};
  // Clients of Apollo and Nacos send their address, others use it as their name: both are the same instance.
  const auto name_as_ip = parse_ip(name);
  if (name_as_ip) name = {};
  const auto parsed = name_as_ip ? name_as_ip : parse_ip(ip);
  if (parsed) identity.ip = *parsed;
  identity.ring_position = !name.empty() ? name_ring_position(name)
                           : parsed      ? ip_ring_position(*parsed)
                                         : name_ring_position(ip);
  if (labels.empty()) return identity;
  for (const std::string_view item : split(labels, ',')) {
    const std::string_view label = trim(item);
    if (label.starts_with(kApplicationLabelPrefix)) {
      const std::string_view application = label.substr(kApplicationLabelPrefix.size());
      if (validate_name(application, "application")) identity.application = application;
    } else if (!label.empty() && identity.labels.size() < kMaxInstanceLabels) {
      identity.labels.push_back(hash64(label));
    }
  }
  return identity;
}

// --- rules ---

std::uint32_t GrayRule::slot_count() const {
  std::uint32_t count = 0;
  for (const SlotRange& range : slots)
    count += range.end - range.begin;
  return count;
}

bool is_valid_member_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxMemberBytes && validate_display_text(name, "name").has_value();
}

Result<GrayRule> normalize_gray_rule(GrayRule rule) {
  if (rule.labels.size() + rule.ip_ranges.size() + rule.members.size() > kMaxRuleEntries)
    return fail(errors::GrayRuleTooLarge{.limit = kMaxRuleEntries});
  for (const std::string& label : rule.labels) {
    if (label.empty() || label.size() > kMaxLabelBytes || label.contains(',') || trim(label) != label ||
        find_invalid_utf8(label) != std::string_view::npos) {
      return fail(errors::InvalidGrayLabel{.label = label, .limit = kMaxLabelBytes});
    }
    if (label.starts_with(kApplicationLabelPrefix))
      TRYV(validate_name(label.substr(kApplicationLabelPrefix.size()), "application"));
  }
  for (std::string& address : rule.ip_ranges) {
    const auto span = parse_span(address);
    if (!span) return fail(errors::InvalidGrayAddress{.address = address});
    address = format_span(*span);
  }
  for (const std::string& member : rule.members) {
    if (!is_valid_member_name(member)) return fail(errors::InvalidGrayMember{.name = member, .limit = kMaxMemberBytes});
  }
  return rule;
}

GrayMatcher::GrayMatcher(const GrayRule& rule, std::string_view config_address)
    : slots_(rule.slots),
      hash_(rule.group == 0 ? hash64(config_address) : hash64(fmt::format("change-request/{}", rule.group))) {
  for (const std::string& label : rule.labels) {
    if (label.starts_with(kApplicationLabelPrefix)) {
      applications_.push_back(label.substr(kApplicationLabelPrefix.size()));
    } else {
      labels_.push_back(hash64(label));
    }
  }
  for (const std::string& address : rule.ip_ranges) {
    if (const auto span = parse_span(address)) addresses_.emplace_back(span->first, span->last);
  }
  for (const std::string& member : rule.members)
    members_.push_back(make_instance_identity(member, "", "").ring_position);
  std::ranges::sort(members_);
}

bool GrayMatcher::matches(const InstanceIdentity& identity) const {
  const auto slot = static_cast<std::uint32_t>(((identity.ring_position + hash_) >> 32) * kGraySlotCount >> 32);
  const auto has_slot = [&](const SlotRange& range) { return range.begin <= slot && slot < range.end; };
  return is_member(identity) || (std::ranges::any_of(slots_, has_slot) && is_in_audience(identity));
}

bool GrayMatcher::is_member(const InstanceIdentity& identity) const {
  return std::ranges::binary_search(members_, identity.ring_position);
}

bool GrayMatcher::is_in_audience(const InstanceIdentity& identity) const {
  if (labels_.empty() && applications_.empty() && addresses_.empty()) return true;
  if (std::ranges::find(applications_, identity.application) != applications_.end()) return true;
  const auto is_labelled = [&](std::uint64_t label) { return std::ranges::find(labels_, label) != labels_.end(); };
  const auto contains_ip = [&](const auto& span) { return span.first <= identity.ip && identity.ip <= span.second; };
  return std::ranges::any_of(identity.labels, is_labelled) || std::ranges::any_of(addresses_, contains_ip);
}

Result<> allocate_slots(GrayRule& rule, std::uint32_t share, std::span<const GrayRule> others) {
  enum class Slot : unsigned char { free, shared, taken, own };
  std::array<Slot, kGraySlotCount> slots{};
  const Audience audience = normalize_audience(rule);
  for (const GrayRule& other : others) {
    const bool is_same = normalize_audience(other) == audience;
    for (const SlotRange& range : other.slots) {
      for (std::uint32_t slot = range.begin; slot < range.end; ++slot)
        slots.at(slot) = is_same ? Slot::taken : std::max(slots.at(slot), Slot::shared);
    }
  }
  std::uint32_t count = 0;
  std::vector<SlotRange> allocated;
  const auto take = [&](std::uint32_t slot) {
    if (!allocated.empty() && allocated.back().end == slot) {
      ++allocated.back().end;
    } else {
      allocated.push_back({.begin = slot, .end = slot + 1});
    }
    slots.at(slot) = Slot::own;
    ++count;
  };
  for (const SlotRange& range : rule.slots) {
    for (std::uint32_t slot = range.begin; slot < range.end && count < share; ++slot)
      if (slots.at(slot) != Slot::taken) take(slot);
  }
  for (const Slot kind : {Slot::free, Slot::shared}) {
    for (std::uint32_t slot = 0; slot < kGraySlotCount && count < share; ++slot)
      if (slots.at(slot) == kind) take(slot);
  }
  if (count < share) {
    return fail(
        errors::GrayPercentUnavailable{.percent = format_slot_percent(share), .left = format_slot_percent(count)},
        fmt::format(R"({{"left":{}}})", format_slot_percent(count)));
  }
  rule.slots = std::move(allocated);
  return {};
}

std::string serialize(const GrayRule& rule) {
  return json::serialize(rule_to_json(rule));
}

Result<GrayRule> parse_gray_rule(std::string_view text) {
  return parse_stored_json(text, [](const json::value& value) { return rule_from_json(value); });
}

// --- history ---

Result<GrayHistory> GrayHistory::parse(std::string_view text) {
  return parse_stored_json(text, [](const json::value& value) {
    const auto number = [](const json::value& item) { return item.to_number<Revision>(); };
    GrayHistory history;
    for (const json::value& rule : value.at("rules").as_array())
      history.rules_.push_back(rule_from_json(rule));
    for (const json::value& item : value.at("generations").as_array()) {
      const json::array& numbers = item.as_array();
      Generation generation{.revision = number(numbers.at(0)), .main = number(numbers.at(1))};
      for (std::size_t i = 2; i + 1 < numbers.size(); i += 2) {
        const auto rule = numbers[i].to_number<std::uint32_t>();
        static_cast<void>(history.rules_.at(rule));
        generation.assignments.push_back({.rule = rule, .content = number(numbers[i + 1])});
      }
      history.generations_.push_back(std::move(generation));
    }
    if (history.generations_.empty() || history.rules_.size() > kMaxRules) throw std::out_of_range("history");
    return history;
  });
}

std::string GrayHistory::serialize() const {
  json::array rules, generations;
  for (const GrayRule& rule : rules_)
    rules.push_back(rule_to_json(rule));
  for (const Generation& generation : generations_) {
    json::array numbers{json::value(generation.revision), json::value(generation.main)};
    for (const Assignment& assignment : generation.assignments) {
      numbers.emplace_back(assignment.rule);
      numbers.emplace_back(assignment.content);
    }
    generations.push_back(std::move(numbers));
  }
  return json::serialize(json::object{{"rules", std::move(rules)}, {"generations", std::move(generations)}});
}

bool GrayHistory::add(Revision revision, Revision main, const std::vector<Entry>& entries) {
  Generation next{.revision = revision, .main = main};
  for (const Entry& entry : entries) {
    const auto known = std::ranges::find(rules_, entry.rule);
    next.assignments.push_back({.rule = static_cast<std::uint32_t>(known - rules_.begin()), .content = entry.content});
    if (known == rules_.end()) rules_.push_back(entry.rule);
  }
  if (next.main == latest().main && next.assignments == latest().assignments) return false;
  add(std::move(next));
  return true;
}

void GrayHistory::add_unchanged(Revision revision) {
  Generation next = latest();
  next.revision = revision;
  add(std::move(next));
}

void GrayHistory::add(Generation next) {
  generations_.push_back(std::move(next));
  if (generations_.size() > kMaxGenerations) generations_.erase(generations_.begin());
  remove_unused_rules();
}

void GrayHistory::restart(Revision revision) {
  generations_.erase(generations_.begin(), generations_.end() - 1);
  generations_.front().revision = revision;
  remove_unused_rules();
}

void GrayHistory::remove_unused_rules() {
  std::vector<GrayRule> used;
  std::vector<std::optional<std::uint32_t>> new_indexes(rules_.size());
  for (Generation& generation : generations_) {
    for (Assignment& assignment : generation.assignments) {
      auto& new_index = new_indexes.at(assignment.rule);
      if (!new_index) {
        new_index = static_cast<std::uint32_t>(used.size());
        used.push_back(std::move(rules_.at(assignment.rule)));
      }
      assignment.rule = *new_index;
    }
  }
  rules_ = std::move(used);
}

// --- releases for clients ---

GrayReleases::GrayReleases(std::string config_address, GrayHistory history, std::vector<ReleasePtr> contents)
    : address_(std::move(config_address)), history_(std::move(history)), contents_(std::move(contents)) {
  for (const GrayRule& rule : history_.rules()) {
    matchers_.emplace_back(rule, address_);
    for (const std::string& label : rule.labels)
      has_labels_ = has_labels_ || !label.starts_with(kApplicationLabelPrefix);
  }
  cache_ = std::make_unique<CachedRelease[]>(history_.generations().size() * (contents_.size() + 1));
}

GrayReleases::~GrayReleases() = default;

std::shared_ptr<const GrayReleases> GrayReleases::with_contents(std::vector<ReleasePtr> contents) const {
  return std::make_shared<const GrayReleases>(address_, history_, std::move(contents));
}

ReleasePtr GrayReleases::find(std::string_view name) const {
  const auto it = std::ranges::find(contents_, name, [](const ReleasePtr& item) { return item->gray_name; });
  return it == contents_.end() ? nullptr : *it;
}

bool GrayReleases::is_published_now(std::string_view name, Revision content) const {
  const GrayHistory::Generation& latest = history_.latest();
  for (std::size_t i = 0; i < contents_.size(); ++i) {
    if (contents_[i]->gray_name == name && latest.assignments[i].content == content) return false;
  }
  return content == latest.main;
}

GrayReleases::Choice GrayReleases::choose(const InstanceIdentity& identity) const {
  std::array<signed char, kMaxRules> known{};  // 0 if not evaluated yet
  const auto find_assignment = [&](const GrayHistory::Generation& generation) {
    std::size_t index = 0;
    for (; index < generation.assignments.size(); ++index) {
      const std::uint32_t rule = generation.assignments[index].rule;
      if (known[rule] == 0) known[rule] = matchers_[rule].matches(identity) ? 1 : -1;
      if (known[rule] > 0) break;
    }
    return index;
  };
  const auto assigned_content = [&](const GrayHistory::Generation& generation) {
    const std::size_t index = find_assignment(generation);
    return index == generation.assignments.size() ? generation.main : generation.assignments[index].content;
  };
  const auto& generations = history_.generations();
  Choice choice{.content = find_assignment(generations.back()), .generation = generations.size() - 1};
  const Revision content = assigned_content(generations.back());
  while (choice.generation > 0 && assigned_content(generations[choice.generation - 1]) == content)
    --choice.generation;
  return choice;
}

ReleasePtr GrayReleases::select_release(const ReleasePtr& main, const InstanceIdentity& identity) const {
  if (identity.visibility != InstanceIdentity::GrayVisibility::matching) return main;
  const Choice choice = choose(identity);
  const GrayHistory::Generation& latest = history_.latest();
  const bool is_main = choice.content == contents_.size();
  const Revision since = history_.generations()[choice.generation].revision;
  if (is_main && since == main->revision) return main;
  CachedRelease& cached = cache_[choice.generation * (contents_.size() + 1) + choice.content];
  std::call_once(cached.once, [&] {
    cached.release =
        is_main ? copy_with_revision(*main, since, latest.main)
                : copy_with_revision(*contents_[choice.content], since, latest.assignments[choice.content].content);
  });
  return cached.release;
}

Revision GrayReleases::select_revision(Revision main, const InstanceIdentity& identity) const {
  using GrayVisibility = InstanceIdentity::GrayVisibility;
  if (identity.visibility == GrayVisibility::published_only) return main;
  if (identity.visibility == GrayVisibility::any || (identity.visibility == GrayVisibility::unlabelled && has_labels_))
    return last_change_revision();
  return history_.generations()[choose(identity).generation].revision;
}

bool GrayReleases::is_initial_canary(const InstanceIdentity& identity) const {
  if (identity.visibility != InstanceIdentity::GrayVisibility::matching) return false;
  for (const GrayHistory::Assignment& item : history_.latest().assignments) {
    if (matchers_[item.rule].matches(identity)) return !matchers_[item.rule].has_slots();
  }
  return false;
}

Revision content_id(const Release& release) {
  if (!has_gray_etag(release))
    return release.gray_releases ? release.gray_releases->published_content() : release.revision;
  const std::string_view rest =
      std::string_view(release.etag).substr(release.etag.find(kGrayEtagSuffix) + kGrayEtagSuffix.size());
  return parse_uint(rest.substr(0, rest.find_first_not_of("0123456789")), "content").value_or(0);
}

// --- steps ---

GraySteps GraySteps::defaults() {
  return {.instances = 1,
          .shares = {kGraySlotCount / 10, kGraySlotCount / 2, kGraySlotCount},
          .interval = kDefaultInterval,
          .promote = true};
}

std::string serialize(const GraySteps& steps) {
  if (steps == GraySteps()) return "";
  return json::serialize(json::object{{"instances", steps.instances},
                                      {"shares", json::value_from(steps.shares)},
                                      {"every_ms", steps.interval.count()},
                                      {"prometheus", steps.prometheus_url},
                                      {"query", steps.query},
                                      {"webhook", steps.webhook_url},
                                      {"sealed_guard", steps.encrypted_guard},
                                      {"abandon", steps.abandon_on_failure},
                                      {"promote", steps.promote},
                                      {"passed", json::value_from(steps.completed_shares)},
                                      {"tried", strings_to_json(steps.tried_members)}});
}

Result<GraySteps> parse_gray_steps(std::string_view text) {
  if (text.empty()) return GraySteps();
  return parse_stored_json(text, [](const json::value& value) {
    const auto get_string = [&](const char* member) { return std::string(value.at(member).as_string()); };
    const auto get_shares = [&](const char* member) {
      return json::value_to<std::vector<std::uint32_t>>(value.at(member));
    };
    return GraySteps{.instances = value.at("instances").to_number<std::uint32_t>(),
                     .shares = get_shares("shares"),
                     .interval = std::chrono::milliseconds(value.at("every_ms").to_number<std::int64_t>()),
                     .prometheus_url = get_string("prometheus"),
                     .query = get_string("query"),
                     .webhook_url = get_string("webhook"),
                     .encrypted_guard = get_string("sealed_guard"),
                     .abandon_on_failure = value.at("abandon").as_bool(),
                     .promote = value.at("promote").as_bool(),
                     .completed_shares = get_shares("passed"),
                     .tried_members = strings_from_json(value.at("tried"))};
  });
}

}  // namespace cc
