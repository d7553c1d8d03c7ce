#include "model/changes/audience.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/errors.h"
#include "model/types.h"

namespace cc {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;  // 2^64 / golden ratio
constexpr std::size_t kMaxDigits = 18;                      // maximum digits of the number at the end of a name
// Longer names are stored cut off.
constexpr std::size_t kMaxInstanceLabels = 32, kMaxLabelBytes = 128, kMaxMemberBytes = 199;
constexpr std::size_t kMaxAudienceEntries = 1000;  // Labels, addresses and members together.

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

// The selector of an audience, in a form that is equal for all notations of the same labels and addresses.
struct Selector {
  std::vector<std::string> labels{};
  std::vector<AddressSpan> addresses{};
  bool operator==(const Selector&) const = default;
};

Selector canonical_selector(const Audience& audience) {
  Selector selector{.labels = audience.labels};
  std::ranges::sort(selector.labels);
  const auto repeated = std::ranges::unique(selector.labels);
  selector.labels.erase(repeated.begin(), repeated.end());
  std::vector<AddressSpan> spans;
  for (const std::string& address : audience.ip_ranges) {
    if (const auto span = parse_span(address)) spans.push_back(*span);
  }
  std::ranges::sort(spans, {}, &AddressSpan::first);
  for (const AddressSpan& span : spans) {
    const bool continues = !selector.addresses.empty() && (span.first <= selector.addresses.back().last ||
                                                           span.first == next_address(selector.addresses.back().last));
    if (continues) {
      selector.addresses.back().last = std::max(selector.addresses.back().last, span.last);
    } else {
      selector.addresses.push_back(span);
    }
  }
  return selector;
}

}  // namespace

void InstanceIdentity::add_label(std::string_view label) {
  constexpr std::size_t kMaxTextBytes = 200;  // A node keeps the text for each config that the instance reads.
  labels.push_back(hash64(label));
  if (label_text.ends_with("…")) return;
  if (!label_text.empty()) label_text += ',';
  label_text += label_text.size() + label.size() <= kMaxTextBytes ? label : std::string_view("…");
}

InstanceIdentity make_instance_identity(std::string_view name, std::string_view labels, std::string_view ip) {
  InstanceIdentity identity{.visibility = InstanceIdentity::Visibility::matching};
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
      identity.add_label(label);
    }
  }
  return identity;
}

std::uint32_t Audience::share() const {
  std::uint32_t count = 0;
  for (const SlotRange& range : slots)
    count += range.end - range.begin;
  return count;
}

bool is_valid_member_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxMemberBytes && validate_display_text(name, "name").has_value();
}

Result<Audience> normalize_audience(Audience audience) {
  if (audience.labels.size() + audience.ip_ranges.size() + audience.members.size() > kMaxAudienceEntries)
    return fail(errors::AudienceTooLarge{.limit = kMaxAudienceEntries});
  for (const std::string& label : audience.labels) {
    if (label.empty() || label.size() > kMaxLabelBytes || label.contains(',') || trim(label) != label ||
        find_invalid_utf8(label) != std::string_view::npos) {
      return fail(errors::InvalidAudienceLabel{.label = label, .limit = kMaxLabelBytes});
    }
    if (label.starts_with(kApplicationLabelPrefix))
      TRYV(validate_name(label.substr(kApplicationLabelPrefix.size()), "application"));
  }
  for (std::string& address : audience.ip_ranges) {
    const auto span = parse_span(address);
    if (!span) return fail(errors::InvalidAudienceAddress{.address = address});
    address = format_span(*span);
  }
  for (const std::string& member : audience.members) {
    if (!is_valid_member_name(member))
      return fail(errors::InvalidAudienceMember{.name = member, .limit = kMaxMemberBytes});
  }
  return audience;
}

AudienceMatcher::AudienceMatcher(const Audience& audience) : slots_(audience.slots), seed_hash_(hash64(audience.seed)) {
  for (const std::string& label : audience.labels) {
    if (label.starts_with(kApplicationLabelPrefix)) {
      applications_.push_back(label.substr(kApplicationLabelPrefix.size()));
    } else {
      labels_.push_back(hash64(label));
    }
  }
  for (const std::string& address : audience.ip_ranges) {
    if (const auto span = parse_span(address)) addresses_.emplace_back(span->first, span->last);
  }
  for (const std::string& member : audience.members)
    members_.push_back(make_instance_identity(member, "", "").ring_position);
  std::ranges::sort(members_);
}

bool AudienceMatcher::matches(const InstanceIdentity& identity) const {
  const auto slot = static_cast<std::uint32_t>(((identity.ring_position + seed_hash_) >> 32) * kSlotCount >> 32);
  const auto has_slot = [&](const SlotRange& range) { return range.begin <= slot && slot < range.end; };
  return is_member(identity) || (std::ranges::any_of(slots_, has_slot) && matches_selector(identity));
}

bool AudienceMatcher::is_member(const InstanceIdentity& identity) const {
  return std::ranges::binary_search(members_, identity.ring_position);
}

bool AudienceMatcher::matches_selector(const InstanceIdentity& identity) const {
  if (labels_.empty() && applications_.empty() && addresses_.empty()) return true;
  if (std::ranges::find(applications_, identity.application) != applications_.end()) return true;
  const auto is_labelled = [&](std::uint64_t label) { return std::ranges::find(labels_, label) != labels_.end(); };
  const auto contains_ip = [&](const auto& span) { return span.first <= identity.ip && identity.ip <= span.second; };
  return std::ranges::any_of(identity.labels, is_labelled) || std::ranges::any_of(addresses_, contains_ip);
}

Result<> allocate_slots(Audience& audience, std::uint32_t share, std::span<const Audience> others) {
  enum class Slot : unsigned char { free, shared, taken, own };
  std::array<Slot, kSlotCount> slots{};
  const Selector selector = canonical_selector(audience);
  for (const Audience& other : others) {
    const bool is_same = canonical_selector(other) == selector;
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
  for (const SlotRange& range : audience.slots) {
    for (std::uint32_t slot = range.begin; slot < range.end && count < share; ++slot)
      if (slots.at(slot) != Slot::taken) take(slot);
  }
  for (const Slot kind : {Slot::free, Slot::shared}) {
    for (std::uint32_t slot = 0; slot < kSlotCount && count < share; ++slot)
      if (slots.at(slot) == kind) take(slot);
  }
  if (count < share) {
    return fail(errors::PercentUnavailable{.percent = format_percent(share), .left = format_percent(count)},
                fmt::format(R"({{"left":{}}})", format_percent(count)));
  }
  audience.slots = std::move(allocated);
  return {};
}

std::string serialize(const Audience& audience) {
  json::array slots;
  for (const SlotRange& range : audience.slots) {
    slots.emplace_back(range.begin);
    slots.emplace_back(range.end);
  }
  return json::serialize(json::object{{"labels", json::value_from(audience.labels)},
                                      {"addresses", json::value_from(audience.ip_ranges)},
                                      {"slots", std::move(slots)},
                                      {"members", json::value_from(audience.members)},
                                      {"seed", audience.seed}});
}

Result<Audience> parse_audience(std::string_view text) {
  try {
    const json::value value = json::parse(text);
    const auto strings = [&](const char* name) { return json::value_to<std::vector<std::string>>(value.at(name)); };
    Audience audience{.labels = strings("labels"),
                      .ip_ranges = strings("addresses"),
                      .members = strings("members"),
                      .seed = std::string(value.at("seed").as_string())};
    const auto slots = json::value_to<std::vector<std::uint32_t>>(value.at("slots"));
    for (std::size_t i = 0; i + 1 < slots.size(); i += 2)
      audience.slots.push_back({.begin = slots[i], .end = slots[i + 1]});
    return audience;
  } catch (const std::exception&) {
    return fail(errors::AudienceCorrupt{});
  }
}

}  // namespace cc
