// An instance is a running program that watches a config or reads it for its own use. See docs/users/instances.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "model/changes/audience.h"
#include "model/process.h"
#include "model/types.h"

namespace cc {

// The health of an instance since it received its latest content.
enum class InstanceState : unsigned char {
  applied,    // It reported that it applied the content.
  refused,    // It reported that it refused the content.
  delivered,  // Its agent has written a file or sent a signal, and the program has not confirmed it.
  running,    // It has kept watching since it received the content.
  lost,       // It has not watched for longer than its usual gap between polls, or it keeps restarting.
  unknown,    // It only reads, or a node that may know more did not respond.
};

std::string_view to_string(InstanceState state);

struct InstanceStateCounts {
  std::uint64_t applied = 0, refused = 0, delivered = 0, running = 0, lost = 0, unknown = 0;
  bool operator==(const InstanceStateCounts&) const = default;

  void add(InstanceState state);
  InstanceStateCounts& operator+=(const InstanceStateCounts& other);
  std::uint64_t total() const { return applied + refused + delivered + running + lost + unknown; }
};

// What an instance itself has reported about its latest content.
enum class ReportedApplyState : unsigned char {
  none,      // It does not send such reports.
  pending,   // It reported on earlier content, but not yet on the latest.
  applying,  // It is still applying the content, which can take minutes.
  applied,
  refused,
  delivered,  // See InstanceState::delivered.
};

// What a program says about the keys of its content. Each is a hash64(), which cannot quote a secret as a text could.
struct ReportedKeys {
  static constexpr std::size_t kMaxUnused = 200;

  std::vector<std::uint64_t> restart{};                // It will only use them after a restart.
  std::vector<std::uint64_t> overridden{};             // An inherited variable hides them.
  std::optional<std::vector<std::uint64_t>> unused{};  // No field takes them. Absent if it cannot know.
};
// Returns true if `hashes`, which are sorted, have the flat key or one above it.
bool covers_key(std::span<const std::uint64_t> hashes, std::string_view key);

// One instance of one config, merged from what all nodes know. Times are converted to the clock of the node that
// queried the others, so the same event can differ by a few milliseconds between responses.
struct ClientInstance {
  std::string config_address;
  std::string name{};        // Self-reported and untrusted. May be empty.
  std::string ip{};          // The self-reported address if there is one, otherwise the connection's.
  std::string user_agent{};  // May be empty.
  std::string protocol{};    // "config-center", "consul", …
  InstanceIdentity identity{};

  // The name of its user or access key or, if it is anonymous, its network. This is part of the instance's identity, so
  // nobody can report on behalf of another principal's instance.
  std::string principal_name{};
  bool is_anonymous = false;
  // The first application of its access key, unless that can write, like the key of a pipeline. Unlike the application
  // in `identity`, the instance cannot choose it.
  std::string access_key_application{};

  // These fields describe the latest content that the instance received.
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  ChangeNumber change = 0;  // The change in progress that it belongs to, or 0 for the published release.
  Revision content_id = 0;  // See content_id(). 0 if unknown.
  Timestamp received_at{};  // When it first received this content.

  // The cluster's revision at the time of the earliest request from this instance that any node still remembers.
  Revision first_seen_revision = 0;
  Timestamp first_seen_at{}, last_seen_at{};

  bool is_watcher = false;  // It has watched or polled for changes, so a long silence means that it has exited.
  bool is_waiting = false;  // It has a watch open right now.
  // It has several watches open, so it may really be several programs that share an IP address and a credential.
  bool has_concurrent_watches = false;
  // The last sign of life: the start or end of a watch, a report, or a request that identifies the content it already
  // has. Unconditional reads do not count, because a crash-looping program makes those too.
  Timestamp last_alive_at{};
  Timestamp last_unconditional_read_at{};
  Timestamp last_disconnect_at{};  // When the instance or a proxy last aborted a watch.
  // The last few restarts, oldest first. With `processes`, they are the crashes that the instance has outlived.
  // Otherwise a restart is an aborted watch followed by an unconditional read.
  std::vector<Timestamp> restart_times{};
  std::chrono::milliseconds max_poll_gap{};  // The longest gap between two watches that is normal for it.

  // Empty for the clients of other products, which do not name their processes.
  std::vector<ProcessRecord> processes{};
  bool has_left = false;            // Its last process has said goodbye.
  bool has_silent_process = false;  // One has just stopped polling without a goodbye, and may have crashed.
  bool says_goodbye = false;        // All its processes do, so each other end is a crash.

  ReportedApplyState reported_state = ReportedApplyState::none;
  ReportedKeys keys{};
  InstanceState state = InstanceState::unknown;

  // Returns the name by which an Audience refers to this instance.
  const std::string& name_or_ip() const { return name.empty() ? ip : name; }
  // Returns what the instances of one program have in common.
  std::string program_key() const { return name_or_ip() + '\n' + principal_name + '\n' + identity.application; }
};

}  // namespace cc
