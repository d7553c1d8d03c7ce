// Decides which instances get a change. The answer depends only on the audience and on the identity of the instance,
// so it is the same on all nodes and after a restart.
//
//   slot = ((ring position + hash64(Audience::seed)) >> 32) * kSlotCount >> 32
//
// The ring position is hash64(name without its final number) + that number * 2^64 / golden ratio (Fibonacci hashing;
// Knuth, TAOCP 6.4). It spreads consecutive pods and addresses evenly, so a percentage is accurate even for ten.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/system/ip_address.h"
#include "model/changes/steps.h"

namespace cc {

// The identity of a client that reads a config.
struct InstanceIdentity {
  // Which changes in progress the client sees.
  enum class Visibility : unsigned char {
    published_only,  // None. For users, pipelines and the node itself.
    matching,        // Those whose audience includes it.
    unlabelled,      // A watcher that has not sent its labels. Every change with labels wakes it.
    any,             // A watcher that has not said how it will read. Every change wakes it.
  };
  Visibility visibility = Visibility::published_only;
  std::uint64_t ring_position = 0;
  IpAddress ip{};
  std::vector<std::uint64_t> labels{};  // hash64() of each label, except that of its application
  std::string application{};            // The application that it belongs to, or empty if that is unknown.
  std::string label_text{};             // The first `labels`, separated by commas. Untrusted, and only for display.
  bool operator==(const InstanceIdentity&) const = default;

  void add_label(std::string_view label);
};
// Followed by the name of an application, this is a label of all its instances.
inline constexpr std::string_view kApplicationLabelPrefix = "application=";

// `name` and `labels` ("blue,zone=a") are as sent by the instance, or empty. A name that is an IP address replaces
// `ip`. A label with kApplicationLabelPrefix names the application.
InstanceIdentity make_instance_identity(std::string_view name, std::string_view labels, std::string_view ip);

struct SlotRange {
  std::uint32_t begin = 0, end = 0;
  bool operator==(const SlotRange&) const = default;
};

// The members, plus a share of the instances that match the selector.
struct Audience {
  // The selector. An instance needs any one of these; if both are empty, all instances match.
  std::vector<std::string> labels{}, ip_ranges{};
  std::vector<SlotRange> slots{};  // In the order in which they were added.
  // Names of instances, or addresses of those without one. A person has chosen them, or the leader for a first step.
  std::vector<std::string> members{};
  std::string seed{};  // Only audiences with the same seed put an instance into the same slot.
  bool operator==(const Audience&) const = default;

  bool has_selector() const { return !labels.empty() || !ip_ranges.empty(); }
  std::uint32_t share() const;
};
// Returns true if an audience can name the instance, which takes one line of readable text.
bool is_valid_member_name(std::string_view name);
// Returns the audience with its addresses in canonical form. Fails with invalid_argument unless each address is like
// "10.0.0.7", "10.0.0.0/24" or "10.0.0.10-10.0.0.20", each label has no commas or surrounding blanks, and each member
// satisfies is_valid_member_name().
Result<Audience> normalize_audience(Audience audience);

// Gives the audience `share` slots. It keeps those that it has as far as possible, and drops the latest first.
// Audiences with an equivalent selector never share a slot, and others only if none is free. Fails with conflict if
// there are too few.
Result<> allocate_slots(Audience& audience, std::uint32_t share, std::span<const Audience> others);

// The stored form, in JSON. Parsing fails with corrupt data.
std::string serialize(const Audience& audience);
Result<Audience> parse_audience(std::string_view text);

// An audience, prepared for comparison with instances.
class AudienceMatcher {
 public:
  explicit AudienceMatcher(const Audience& audience);

  bool matches(const InstanceIdentity& identity) const;
  bool has_slots() const { return !slots_.empty(); }
  bool is_member(const InstanceIdentity& identity) const;
  // Returns true if a share of 100 % would include the instance.
  bool matches_selector(const InstanceIdentity& identity) const;

 private:
  std::vector<std::uint64_t> labels_;
  std::vector<std::string> applications_;
  std::vector<std::pair<IpAddress, IpAddress>> addresses_;  // Ranges that include both ends.
  std::vector<std::uint64_t> members_;                      // Sorted ring positions.
  std::vector<SlotRange> slots_;
  std::uint64_t seed_hash_;
};

}  // namespace cc
