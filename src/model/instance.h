// An instance is a running program that waits for a config, or reads it for itself: docs/users/instances.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "model/gray.h"
#include "model/types.h"

namespace cc {

// What is known about an instance and the content that it has got last.
enum class InstanceState : unsigned char {
  applied,  // by its own report
  refused,  // likewise
  running,  // it has kept waiting since it got the content
  lost,     // it has stopped waiting for longer than its usual pause, or starts again and again
  unknown,  // it only reads, or a node that may know more has not answered
};

std::string_view to_string(InstanceState state);

struct InstanceStateCounts {
  std::uint64_t applied = 0, refused = 0, running = 0, lost = 0, unknown = 0;
  bool operator==(const InstanceStateCounts&) const = default;

  void add(InstanceState state);
  InstanceStateCounts& operator+=(const InstanceStateCounts& other);
  std::uint64_t total() const { return applied + refused + running + lost + unknown; }
};

// What an instance has said about the content that it has got last.
enum class ReportedApplyState : unsigned char {
  none,      // it does not report that it has applied a content
  pending,   // it has reported on an earlier content, but not yet on this one
  applying,  // it works on it, which can take minutes
  applied,
  refused,
};

// What all nodes together know about one instance of one config. Times are by the clock of the node that has asked the
// others, so the same event can differ by some milliseconds between two answers.
struct Instance {
  std::string config_address;
  std::string name{};        // as it has sent it; may be empty. Untrusted
  std::string ip{};          // the one that it has sent, otherwise that of its connection
  std::string user_agent{};  // User-Agent; may be empty
  std::string protocol{};    // "config-center", "consul", …
  InstanceIdentity identity{};

  // Its credential is part of its identity, so nobody can speak for the instance of another one.
  std::string principal_name{};  // the name of its user or access key; without a login, its network
  bool is_anonymous = false;     // it has no credential
  // The first one that its access key is for; may be empty. Unlike that of `identity`, the instance cannot choose it.
  std::string access_key_application{};

  // The content that it has got last.
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  std::string gray_name{};  // "": the published release
  Revision content_id = 0;  // content_id(); 0: not known
  Timestamp received_at{};  // when it first got this content

  Revision first_seen_revision = 0;  // the latest revision at the time of its first request that a node still remembers
  Timestamp first_seen_at{}, last_seen_at{};

  bool is_watcher = false;  // it has waited for changes, or asked for them: a long silence means that it has ended
  bool is_waiting = false;  // now
  // It has several open waits, so it may be several programs with the same address and credential.
  bool has_concurrent_watches = false;
  // Its last sign of life: a wait that began or ended, a report, or a request that names the content that it has. A
  // program that ends at each start also reads, so a read without such a name is none.
  Timestamp last_alive_at{};
  Timestamp last_unconditional_read_at{};  // its last read without such a name
  Timestamp last_disconnect_at{};          // when it, or a proxy, last broke off a wait
  // When it has started again: a wait broke off, and the next request was a fresh read. The last few, oldest first.
  std::vector<Timestamp> restart_times{};
  std::chrono::milliseconds max_poll_gap{};  // the longest usual time between two of its waits

  ReportedApplyState reported_state = ReportedApplyState::none;
  InstanceState state = InstanceState::unknown;

  // What a GrayRule calls it.
  const std::string& name_or_ip() const { return name.empty() ? ip : name; }
};

}  // namespace cc
