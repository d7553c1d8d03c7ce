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
#include "model/errors.h"
#include "model/sealed.h"

namespace cc {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kGolden = 0x9E3779B97F4A7C15;  // 2^64 / golden ratio
constexpr std::size_t kMaxDigits = 18;                 // maximum digits of the number at the end of a name
constexpr std::size_t kMaxLabelsOfInstance = 32, kLongestLabel = 128,
                      kLongestMember = 199;  // longer names are stored cut off
constexpr std::size_t kMaxInRule = 1000;     // labels, addresses and members
constexpr std::size_t kMaxRules = 64;        // maximum rules in a history: of 20 releases, and one more for each change

std::uint64_t place_of_name(std::string_view name) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  std::size_t begin = name.size();
  while (begin > 0 && name.size() - begin < kMaxDigits && is_digit(name[begin - 1]))
    --begin;
  std::uint64_t number = 0;
  std::from_chars(name.data() + begin, name.data() + name.size(), number);
  return hash64(name.substr(0, begin)) + number * kGolden;
}

std::uint64_t place_of_address(const IpAddress& address) {
  const auto number = [&](std::size_t begin, std::size_t end) {
    std::uint64_t value = 0;
    for (std::size_t i = begin; i < end; ++i)
      value = value << 8 | address.at(i);
    return value;
  };
  if (is_ipv4(address)) return number(12, 16) * kGolden;
  return hash64({reinterpret_cast<const char*>(address.data()), 8}) + number(8, 16) * kGolden;
}

// An address range, including both ends.
struct AddressSpan {
  IpAddress first{}, last{};
  bool operator==(const AddressSpan&) const = default;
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
  return span;
}

IpAddress next_address(IpAddress address) {
  std::size_t at = address.size();
  while (at > 0 && ++address.at(at - 1) == 0)
    --at;
  return address;
}

// The instances that a rule is for, without its slots. Equal for all notations of the same labels and addresses.
struct Audience {
  std::vector<std::string> labels{};
  std::vector<AddressSpan> addresses{};
  bool operator==(const Audience&) const = default;
};

Audience audience_of(const GrayRule& rule) {
  Audience audience{.labels = rule.labels};
  std::ranges::sort(audience.labels);
  const auto repeated = std::ranges::unique(audience.labels);
  audience.labels.erase(repeated.begin(), repeated.end());
  std::vector<AddressSpan> spans;
  for (const std::string& address : rule.addresses) {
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

json::array texts_json(const std::vector<std::string>& texts) {
  json::array out;
  for (const std::string& text : texts)
    out.emplace_back(text);
  return out;
}

std::vector<std::string> texts_in(const json::value& list) {
  std::vector<std::string> texts;
  for (const json::value& text : list.as_array())
    texts.emplace_back(std::string(text.as_string()));
  return texts;
}

json::object rule_json(const GrayRule& rule) {
  json::array slots;
  for (const SlotRange& range : rule.slots) {
    slots.emplace_back(range.begin);
    slots.emplace_back(range.end);
  }
  json::object out{
      {"labels", texts_json(rule.labels)}, {"addresses", texts_json(rule.addresses)}, {"slots", std::move(slots)}};
  if (!rule.members.empty()) out["members"] = texts_json(rule.members);
  if (rule.group != 0) out["group"] = rule.group;  // find_gray_members() searches this text
  return out;
}

// Throws if rule_json() has not written the value.
GrayRule rule_in(const json::value& value) {
  GrayRule rule{.labels = texts_in(value.at("labels")), .addresses = texts_in(value.at("addresses"))};
  const json::array& slots = value.at("slots").as_array();
  for (std::size_t i = 0; i + 1 < slots.size(); i += 2)
    rule.slots.push_back(
        {.begin = slots[i].to_number<std::uint32_t>(), .end = slots[i + 1].to_number<std::uint32_t>()});
  if (const json::value* const group = value.as_object().if_contains("group"))
    rule.group = group->to_number<std::uint64_t>();
  if (const json::value* const members = value.as_object().if_contains("members")) rule.members = texts_in(*members);
  return rule;
}

// Parses a text from the state with `read`; an exception becomes a corruption error.
template <class Read>
auto read_kept(std::string_view text, const Read& read) -> Result<decltype(read(json::value()))> {
  try {
    return read(json::parse(json::string_view(text.data(), text.size())));
  } catch (const std::exception&) {
    return fail(errors::GrayReleaseDamaged{});
  }
}

// A copy of the release for instances that get it since `revision`. `content`: the revision that identifies its
// content.
ReleasePtr given_since(const Release& release, Revision revision, Revision content) {
  const auto copy = [&](const Release& from, std::string_view tag) {
    auto made = std::make_shared<Release>(from);
    made->gray = nullptr;
    made->revision = revision;
    made->etag = fmt::format("\"{}{}{}{}\"", revision, kTagOfGray, content, tag);
    return made;
  };
  auto given = copy(release, "");
  if (release.with_values) given->with_values = copy(*release.with_values, kTagOfValues);
  return given;
}

}  // namespace

// --- identity of an instance ---

InstanceIdentity identify(std::string_view name, std::string_view labels, std::string_view address) {
  InstanceIdentity who{.sees = InstanceIdentity::Sees::own};
  // Clients of Apollo and Nacos send their address, others use it as their name: both are the same instance.
  const auto named = parse_ip(name);
  if (named) name = {};
  const auto parsed = named ? named : parse_ip(address);
  if (parsed) who.address = *parsed;
  who.place = !name.empty() ? place_of_name(name) : parsed ? place_of_address(*parsed) : place_of_name(address);
  if (labels.empty()) return who;
  for (const std::string_view each : split(labels, ',')) {
    const std::string_view label = trim(each);
    if (label.starts_with(kApplicationLabel)) {
      const std::string_view application = label.substr(kApplicationLabel.size());
      if (check_name(application, "application")) who.application = application;
    } else if (!label.empty() && who.labels.size() < kMaxLabelsOfInstance) {
      who.labels.push_back(hash64(label));
    }
  }
  return who;
}

// --- rules ---

std::uint32_t GrayRule::share() const {
  std::uint32_t count = 0;
  for (const SlotRange& range : slots)
    count += range.end - range.begin;
  return count;
}

bool is_member_name(std::string_view name) {
  return !name.empty() && name.size() <= kLongestMember && check_label(name, "name").has_value();
}

Result<> check_rule(const GrayRule& rule) {
  if (rule.labels.size() + rule.addresses.size() + rule.members.size() > kMaxInRule)
    return fail(errors::GrayRuleTooLarge{.limit = kMaxInRule});
  for (const std::string& label : rule.labels) {
    if (label.empty() || label.size() > kLongestLabel || label.contains(',') || trim(label) != label ||
        find_invalid_utf8(label) != std::string_view::npos) {
      return fail(errors::InvalidGrayLabel{.label = label, .limit = kLongestLabel});
    }
    if (label.starts_with(kApplicationLabel)) TRYV(check_name(label.substr(kApplicationLabel.size()), "application"));
  }
  for (const std::string& address : rule.addresses) {
    if (!parse_span(address)) {
      return fail(errors::InvalidGrayAddress{.address = address});
    }
  }
  for (const std::string& member : rule.members) {
    if (!is_member_name(member)) return fail(errors::InvalidGrayMember{.name = member, .limit = kLongestMember});
  }
  return {};
}

GrayMatcher::GrayMatcher(const GrayRule& rule, std::string_view key)
    : slots_(rule.slots), hash_(rule.group == 0 ? hash64(key) : hash64(fmt::format("change-request/{}", rule.group))) {
  for (const std::string& label : rule.labels) {
    if (label.starts_with(kApplicationLabel)) {
      applications_.push_back(label.substr(kApplicationLabel.size()));
    } else {
      labels_.push_back(hash64(label));
    }
  }
  for (const std::string& address : rule.addresses) {
    if (const auto span = parse_span(address)) addresses_.emplace_back(span->first, span->last);
  }
  for (const std::string& member : rule.members)
    members_.push_back(identify(member, "", "").place);
  std::ranges::sort(members_);
}

bool GrayMatcher::matches(const InstanceIdentity& who) const {
  const auto slot = static_cast<std::uint32_t>(((who.place + hash_) >> 32) * kSlots >> 32);
  const auto has_slot = [&](const SlotRange& range) { return range.begin <= slot && slot < range.end; };
  return is_member(who) || (std::ranges::any_of(slots_, has_slot) && is_in_audience(who));
}

bool GrayMatcher::is_member(const InstanceIdentity& who) const {
  return std::ranges::binary_search(members_, who.place);
}

bool GrayMatcher::is_in_audience(const InstanceIdentity& who) const {
  if (labels_.empty() && applications_.empty() && addresses_.empty()) return true;
  if (std::ranges::find(applications_, who.application) != applications_.end()) return true;
  const auto is_labelled = [&](std::uint64_t label) { return std::ranges::find(labels_, label) != labels_.end(); };
  const auto is_there = [&](const auto& span) { return span.first <= who.address && who.address <= span.second; };
  return std::ranges::any_of(who.labels, is_labelled) || std::ranges::any_of(addresses_, is_there);
}

Result<> allot(GrayRule& rule, std::uint32_t share, std::span<const GrayRule> others) {
  enum class Slot : unsigned char { free, shared, taken, own };
  std::array<Slot, kSlots> slots{};
  const Audience audience = audience_of(rule);
  for (const GrayRule& other : others) {
    const bool is_same = audience_of(other) == audience;
    for (const SlotRange& range : other.slots) {
      for (std::uint32_t slot = range.begin; slot < range.end; ++slot)
        slots.at(slot) = is_same ? Slot::taken : std::max(slots.at(slot), Slot::shared);
    }
  }
  std::uint32_t count = 0;
  std::vector<SlotRange> kept;
  const auto take = [&](std::uint32_t slot) {
    if (!kept.empty() && kept.back().end == slot) {
      ++kept.back().end;
    } else {
      kept.push_back({.begin = slot, .end = slot + 1});
    }
    slots.at(slot) = Slot::own;
    ++count;
  };
  for (const SlotRange& range : rule.slots) {
    for (std::uint32_t slot = range.begin; slot < range.end && count < share; ++slot)
      if (slots.at(slot) != Slot::taken) take(slot);
  }
  for (const Slot kind : {Slot::free, Slot::shared}) {
    for (std::uint32_t slot = 0; slot < kSlots && count < share; ++slot)
      if (slots.at(slot) == kind) take(slot);
  }
  if (count < share) {
    return fail(errors::GrayPercentUnavailable{.percent = percent_text(share), .left = percent_text(count)},
                fmt::format(R"({{"left":{}}})", percent_text(count)));
  }
  rule.slots = std::move(kept);
  return {};
}

std::string to_text(const GrayRule& rule) {
  return json::serialize(rule_json(rule));
}

Result<GrayRule> parse_rule(std::string_view text) {
  return read_kept(text, [](const json::value& value) { return rule_in(value); });
}

// --- history ---

Result<GrayHistory> GrayHistory::parse(std::string_view text) {
  return read_kept(text, [](const json::value& value) {
    const auto number = [](const json::value& each) { return each.to_number<Revision>(); };
    GrayHistory history;
    for (const json::value& rule : value.at("rules").as_array())
      history.rules_.push_back(rule_in(rule));
    for (const json::value& each : value.at("generations").as_array()) {
      const json::array& numbers = each.as_array();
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

std::string GrayHistory::to_text() const {
  json::array rules, generations;
  for (const GrayRule& rule : rules_)
    rules.push_back(rule_json(rule));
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
  if (next.main == newest().main && next.assignments == newest().assignments) return false;
  add(std::move(next));
  return true;
}

void GrayHistory::add_unchanged(Revision revision) {
  Generation next = newest();
  next.revision = revision;
  add(std::move(next));
}

void GrayHistory::add(Generation next) {
  generations_.push_back(std::move(next));
  if (generations_.size() > kMaxGenerations) generations_.erase(generations_.begin());
  forget_unused_rules();
}

void GrayHistory::begin_anew(Revision revision) {
  generations_.erase(generations_.begin(), generations_.end() - 1);
  generations_.front().revision = revision;
  forget_unused_rules();
}

void GrayHistory::forget_unused_rules() {
  std::vector<GrayRule> used;
  std::vector<std::optional<std::uint32_t>> places(rules_.size());
  for (Generation& generation : generations_) {
    for (Assignment& assignment : generation.assignments) {
      auto& place = places.at(assignment.rule);
      if (!place) {
        place = static_cast<std::uint32_t>(used.size());
        used.push_back(std::move(rules_.at(assignment.rule)));
      }
      assignment.rule = *place;
    }
  }
  rules_ = std::move(used);
}

// --- releases for clients ---

GrayReleases::GrayReleases(std::string key, GrayHistory history, std::vector<ReleasePtr> contents)
    : key_(std::move(key)), history_(std::move(history)), contents_(std::move(contents)) {
  for (const GrayRule& rule : history_.rules()) {
    matchers_.emplace_back(rule, key_);
    for (const std::string& label : rule.labels)
      has_labels_ = has_labels_ || !label.starts_with(kApplicationLabel);
  }
  made_ = std::make_unique<Made[]>(history_.generations().size() * (contents_.size() + 1));
}

GrayReleases::~GrayReleases() = default;

std::shared_ptr<const GrayReleases> GrayReleases::with_contents(std::vector<ReleasePtr> contents) const {
  return std::make_shared<const GrayReleases>(key_, history_, std::move(contents));
}

ReleasePtr GrayReleases::find(std::string_view name) const {
  const auto at = std::ranges::find(contents_, name, [](const ReleasePtr& each) { return each->gray_name; });
  return at == contents_.end() ? nullptr : *at;
}

bool GrayReleases::is_published_now(std::string_view name, Revision content) const {
  const GrayHistory::Generation& newest = history_.newest();
  for (std::size_t i = 0; i < contents_.size(); ++i) {
    if (contents_[i]->gray_name == name && newest.assignments[i].content == content) return false;
  }
  return content == newest.main;
}

GrayReleases::Choice GrayReleases::choose(const InstanceIdentity& who) const {
  std::array<signed char, kMaxRules> known{};  // 0 if not evaluated yet
  const auto place_in = [&](const GrayHistory::Generation& generation) {
    std::size_t at = 0;
    for (; at < generation.assignments.size(); ++at) {
      const std::uint32_t rule = generation.assignments[at].rule;
      if (known[rule] == 0) known[rule] = matchers_[rule].matches(who) ? 1 : -1;
      if (known[rule] > 0) break;
    }
    return at;
  };
  const auto content_in = [&](const GrayHistory::Generation& generation) {
    const std::size_t at = place_in(generation);
    return at == generation.assignments.size() ? generation.main : generation.assignments[at].content;
  };
  const auto& generations = history_.generations();
  Choice choice{.content = place_in(generations.back()), .generation = generations.size() - 1};
  const Revision content = content_in(generations.back());
  while (choice.generation > 0 && content_in(generations[choice.generation - 1]) == content)
    --choice.generation;
  return choice;
}

ReleasePtr GrayReleases::release_for(const ReleasePtr& main, const InstanceIdentity& who) const {
  if (who.sees != InstanceIdentity::Sees::own) return main;
  const Choice choice = choose(who);
  const GrayHistory::Generation& newest = history_.newest();
  const bool is_main = choice.content == contents_.size();
  const Revision since = history_.generations()[choice.generation].revision;
  if (is_main && since == main->revision) return main;
  Made& made = made_[choice.generation * (contents_.size() + 1) + choice.content];
  std::call_once(made.once, [&] {
    made.release = is_main ? given_since(*main, since, newest.main)
                           : given_since(*contents_[choice.content], since, newest.assignments[choice.content].content);
  });
  return made.release;
}

Revision GrayReleases::revision_for(Revision main, const InstanceIdentity& who) const {
  using Sees = InstanceIdentity::Sees;
  if (who.sees == Sees::main) return main;
  if (who.sees == Sees::any || (who.sees == Sees::unlabelled && has_labels_)) return changed();
  return history_.generations()[choose(who).generation].revision;
}

bool GrayReleases::is_first_to_try(const InstanceIdentity& who) const {
  if (who.sees != InstanceIdentity::Sees::own) return false;
  for (const GrayHistory::Assignment& each : history_.newest().assignments) {
    if (matchers_[each.rule].matches(who)) return !matchers_[each.rule].has_slots();
  }
  return false;
}

Revision content_id(const Release& release) {
  if (!is_given(release)) return release.gray ? release.gray->published_content() : release.revision;
  const std::string_view rest =
      std::string_view(release.etag).substr(release.etag.find(kTagOfGray) + kTagOfGray.size());
  return parse_uint(rest.substr(0, rest.find_first_not_of("0123456789")), "content").value_or(0);
}

// --- steps ---

GraySteps GraySteps::usual() {
  return {.instances = 1, .shares = {kSlots / 10, kSlots / 2, kSlots}, .every = kUsualStep, .promote = true};
}

std::string to_text(const GraySteps& steps) {
  if (steps == GraySteps()) return "";
  return json::serialize(json::object{{"instances", steps.instances},
                                      {"shares", json::value_from(steps.shares)},
                                      {"every_ms", steps.every.count()},
                                      {"prometheus", steps.prometheus},
                                      {"query", steps.query},
                                      {"webhook", steps.webhook},
                                      {"sealed_guard", steps.sealed_guard},
                                      {"abandon", steps.abandon},
                                      {"promote", steps.promote},
                                      {"passed", json::value_from(steps.passed)},
                                      {"tried", texts_json(steps.tried)}});
}

Result<GraySteps> parse_steps(std::string_view text) {
  if (text.empty()) return GraySteps();
  return read_kept(text, [](const json::value& value) {
    const auto text_in = [&](const char* member) { return std::string(value.at(member).as_string()); };
    const auto shares_in = [&](const char* member) {
      return json::value_to<std::vector<std::uint32_t>>(value.at(member));
    };
    return GraySteps{.instances = value.at("instances").to_number<std::uint32_t>(),
                     .shares = shares_in("shares"),
                     .every = std::chrono::milliseconds(value.at("every_ms").to_number<std::int64_t>()),
                     .prometheus = text_in("prometheus"),
                     .query = text_in("query"),
                     .webhook = text_in("webhook"),
                     .sealed_guard = text_in("sealed_guard"),
                     .abandon = value.at("abandon").as_bool(),
                     .promote = value.at("promote").as_bool(),
                     .passed = shares_in("passed"),
                     .tried = texts_in(value.at("tried"))};
  });
}

}  // namespace cc
