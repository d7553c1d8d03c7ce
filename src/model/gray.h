// Gray releases: new content that some instances of a config get before all others.
//
// The content of an instance, and the revision since which it has it, depend only on the identity of the instance and
// on the state. So all nodes give the same answer, also after a restart, and an instance is notified only when its
// own content changes.
//
// slot of an instance = (place of the instance + hash64(config key)) / 2^32 * 10,000 / 2^32
//
// For gray releases of change request 12, "change-request/12" replaces the config key: they select the same instances
// for all configs of the request.
//
// A gray release has some of the 10,000 slots. The place of an instance is hash64(name without its final number) +
// that number * 2^64 / golden ratio. So instances with consecutive numbers, such as pods and addresses, are evenly
// distributed, and a percentage is accurate even for ten of them.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/system/ip_address.h"
#include "model/types.h"

namespace cc {

inline constexpr std::uint32_t kGraySlotCount = 10'000;
inline constexpr std::size_t kMaxGrayReleases = 20;  // per config at the same time

// The identity of a client that reads a config.
struct InstanceIdentity {
  enum class GrayVisibility : unsigned char {
    published_only,  // the published content: for users and for the node itself
    matching,        // the content of the first matching gray release, otherwise the published one
    unlabelled,      // a watcher that has not sent its labels: changes of gray releases with labels wake it
    any,             // a watcher that has not sent how it will read: every change of a gray release wakes it
  };
  GrayVisibility visibility = GrayVisibility::published_only;
  std::uint64_t ring_position = 0;
  IpAddress ip{};
  std::vector<std::uint64_t> labels{};  // hash64() of each label, except that of its application
  std::string application{};            // the one that it belongs to; empty if that is not known
  bool operator==(const InstanceIdentity&) const = default;
};
// Followed by the name of an application, it is a label of all instances of that application.
inline constexpr std::string_view kApplicationLabelPrefix = "application=";

// `name` and `labels` ("blue,zone=a") as sent by the instance, or empty; `ip` as text. A name that is an IP
// address replaces `ip`. A label with kApplicationLabelPrefix names its application.
InstanceIdentity make_instance_identity(std::string_view name, std::string_view labels, std::string_view ip);

struct SlotRange {
  std::uint32_t begin = 0, end = 0;
  bool operator==(const SlotRange&) const = default;
};

// Selects the instances of a gray release.
struct GrayRule {
  std::vector<std::string> labels{}, ip_ranges{};  // matches any of them; if both are empty, all
  std::vector<SlotRange> slots{};  // the percentage of these instances, as slots in the order in which they were added
  // Gray releases with the same name and the same number here select the same instances and change together. 0: it
  // changes alone. It is the number of a change request, or the revision that has started a rollout.
  std::uint64_t group = 0;
  // These instances get it beside the percentage, which can then be 0. Each is a name, or the address of an instance
  // without one. A person has chosen them, or the leader for a first step.
  std::vector<std::string> members{};
  bool operator==(const GrayRule&) const = default;

  bool has_audience() const { return !labels.empty() || !ip_ranges.empty(); }
  bool targets_all_instances() const { return !has_audience() && !slots.empty(); }
  std::uint32_t slot_count() const;  // number of slots
};
// Whether a rule can name the instance: one line of readable text.
bool is_valid_member_name(std::string_view name);
// Returns the rule with its addresses as to_string() writes them, so that nothing that parsing ignores is stored.
// invalid_argument unless each address is "10.0.0.7", "10.0.0.0/24" or "10.0.0.10-10.0.0.20", each label is text
// without commas and without blanks at its ends, and each member has is_valid_member_name().
Result<GrayRule> normalize_gray_rule(GrayRule rule);

// A rule in the form in which instances are compared with it.
class GrayMatcher {
 public:
  GrayMatcher(const GrayRule& rule, std::string_view config_address);

  bool matches(const InstanceIdentity& identity) const;
  bool has_slots() const { return !slots_.empty(); }
  bool is_member(const InstanceIdentity& identity) const;
  // Whether 100 % would select the instance.
  bool is_in_audience(const InstanceIdentity& identity) const;

 private:
  std::vector<std::uint64_t> labels_;
  std::vector<std::string> applications_;
  std::vector<std::pair<IpAddress, IpAddress>> addresses_;  // ranges, with both ends
  std::vector<std::uint64_t> members_;                      // their places, sorted
  std::vector<SlotRange> slots_;
  std::uint64_t hash_;  // is added to the place of an instance
};

// Gives the rule this number of slots. It keeps its current slots as far as possible; if there are too many, the last
// ones are removed. Rules for the same instances never share a slot. Other rules of the config share slots only if
// none is free. The order and the notation of labels and addresses do not matter. conflict if there are not enough
// slots.
Result<> allocate_slots(GrayRule& rule, std::uint32_t share, std::span<const GrayRule> others);

// Which instances got which content, and since which revision. Keeps the last 32 changes. Of earlier ones only the
// revision is known: it then applies to all instances.
class GrayHistory {
 public:
  static constexpr std::size_t kMaxGenerations = 32;

  // Contents are identified by the revision of the commit that first had them.
  struct Assignment {
    std::uint32_t rule = 0;  // index in rules()
    Revision content = 0;
    bool operator==(const Assignment&) const = default;
  };
  struct Generation {
    Revision revision = 0;
    Revision main = 0;                      // the content for all other instances
    std::vector<Assignment> assignments{};  // the first matching rule decides
  };
  struct Entry {
    GrayRule rule;
    Revision content = 0;
  };

  // A history in which all instances have the content published with this revision.
  explicit GrayHistory(Revision main) : generations_{{.revision = main, .main = main}} {}
  static Result<GrayHistory> parse(std::string_view text);
  std::string serialize() const;

  // Adds a change. Returns false if no instance gets another content than before.
  bool add(Revision revision, Revision main, const std::vector<Entry>& entries);
  // Adds a change that gives no instance another content. The views need it to replace the gray releases that they
  // have.
  void add_unchanged(Revision revision);
  // Notifies all instances again of their current content.
  void restart(Revision revision);

  const std::vector<GrayRule>& rules() const { return rules_; }
  const std::vector<Generation>& generations() const { return generations_; }
  const Generation& latest() const { return generations_.back(); }

 private:
  GrayHistory() = default;
  void add(Generation next);
  void remove_unused_rules();

  std::vector<GrayRule> rules_;
  std::vector<Generation> generations_;  // oldest first; never empty
};

// The gray releases of a config for clients. Includes ended ones as long as they make a difference between instances.
// Immutable, and shared by all threads.
class GrayReleases {
 public:
  // `contents`: the contents of the latest generation of the history, in its order, each with its gray_name.
  GrayReleases(std::string config_address, GrayHistory history, std::vector<ReleasePtr> contents);
  ~GrayReleases();
  GrayReleases(const GrayReleases&) = delete;
  GrayReleases& operator=(const GrayReleases&) = delete;

  const std::vector<ReleasePtr>& contents() const { return contents_; }
  std::shared_ptr<const GrayReleases> with_contents(std::vector<ReleasePtr> contents) const;
  ReleasePtr find(std::string_view name) const;  // null if there is none

  // Whether the content that an instance got from the gray release `name` is now the published one, and no longer that
  // of this gray release. Such an instance is not notified. `content`: content_id() of its release.
  bool is_published_now(std::string_view name, Revision content) const;

  // See content_id().
  Revision published_content() const { return history_.latest().main; }
  // The revision of the latest change for any instance.
  Revision last_change_revision() const { return history_.latest().revision; }
  // The release for the instance; `main` is the published release. Its revision is that of the change that gave it to
  // the instance.
  ReleasePtr select_release(const ReleasePtr& main, const InstanceIdentity& identity) const;
  // Only the revision of that release; `main` is the revision of the published release.
  Revision select_revision(Revision main, const InstanceIdentity& identity) const;
  // Whether the instance gets a gray release that only its members get, as in a first step.
  bool is_initial_canary(const InstanceIdentity& identity) const;

 private:
  struct Choice {
    std::size_t content = 0;     // index in contents_; after the last one for the published release
    std::size_t generation = 0;  // the generation since which the instance gets it
  };
  // A release for instances, created at the first request.
  struct CachedRelease {
    std::once_flag once;
    ReleasePtr release;
  };
  Choice choose(const InstanceIdentity& identity) const;

  const std::string address_;
  const GrayHistory history_;
  const std::vector<ReleasePtr> contents_;
  std::vector<GrayMatcher> matchers_;       // one for each of history_.rules()
  bool has_labels_ = false;                 // whether any of the rules has labels that instances must send
  std::unique_ptr<CachedRelease[]> cache_;  // indexed by generation and content
};

// Suffix of the entity tag of a release that an instance gets in another form than it was published.
inline constexpr std::string_view kGrayEtagSuffix = "-g";
inline bool has_gray_etag(const Release& release) {
  return release.etag.contains(kGrayEtagSuffix);
}
// Identifies the content of the release that an instance gets now. It stays the same when its gray release is promoted,
// and when the instance returns to the published release.
Revision content_id(const Release& release);

// The automatic steps of a gray release.
struct GraySteps {
  static constexpr std::chrono::milliseconds kDefaultInterval = std::chrono::minutes(1);
  // One instance, 10 %, 50 %, 100 %, and then the promotion.
  static GraySteps defaults();

  // The first step is so many instances, which the leader chooses as GrayRule::members; 0: there is no such step. A
  // gray release is in this step while its rule has no slots.
  std::uint32_t instances = 0;
  std::vector<std::uint32_t> shares{};  // the remaining steps, in slots
  std::chrono::milliseconds interval{0};
  std::string prometheus_url{}, query{};  // server address and query: any result means a problem
  std::string webhook_url{};
  // The whole address of the guard and its token, encrypted: server/service/gray/gray_guard.h. In the log and the
  // state, `prometheus_url` and `webhook_url` contain only its server.
  std::string encrypted_guard{};
  // What to do if the guard reports a problem: end the gray release; otherwise pause it.
  bool abandon_on_failure = false;
  bool promote = false;                           // publish the content after the last step
  std::vector<std::uint32_t> completed_shares{};  // the shares before the present one
  std::vector<std::string> tried_members{};       // the members from which the content was taken back
  bool operator==(const GraySteps&) const = default;

  bool has_next_step() const { return !shares.empty() || promote; }  // whether a step or the promotion follows
  bool has_guard() const { return !prometheus_url.empty() || !webhook_url.empty(); }
};
std::string serialize(const GraySteps& steps);  // "" if there are no steps
Result<GraySteps> parse_gray_steps(std::string_view text);

std::string serialize(const GrayRule& rule);
Result<GrayRule> parse_gray_rule(std::string_view text);

// Formats a number of slots as a percentage: "20", "12.5".
std::string format_slot_percent(std::uint32_t slots);
// invalid_argument unless the percentage is 0.01 to 100 with at most two decimals.
Result<std::uint32_t> percent_to_slots(double percent);

// One gray release, without its content.
struct GrayRelease {
  std::string address, name;
  GrayRule rule{};
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;
  std::uint64_t size = 0;
  std::string md5{}, sha256{}, author{}, comment{};
  ReleaseNumber base_release = 0;  // the published release when its content was set
  Revision start_revision = 0;     // revision of the commit that started it
  Revision revision = 0;           // revision of its latest change
  Revision content_revision = 0;   // of the commit that gave it this content, which was checked then
  Revision content_id = 0;         // identifies the content for instances: equal contents of a config have the same one
  Timestamp started_at{};
  std::string started_by{};  // the user or access key that started it; `author` wrote its content
  GraySteps steps{};
  std::string steps_actor{};                   // the user or access key whose permissions the steps need
  Timestamp due_at{};                          // time at which the current step ends; 0 if there is none
  bool paused = false;                         // paused until a user resumes it
  std::string problem{};                       // why the next step is blocked
  std::uint64_t change_request = 0;            // with its contents and approvals; 0 if there is none
  Revision reviewed_revision = 0;              // ChangeRequest::revision of these contents
  std::string source{};                        // of its content, as in ReleaseInfo
  std::vector<std::string> grouped_configs{};  // the other configs whose gray releases change together with this one
};

// invalid_argument unless it has 1 to 64 characters of [A-Za-z0-9._-] and is not "main".
Result<> validate_gray_name(std::string_view name);

}  // namespace cc
