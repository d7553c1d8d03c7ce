// What a drill breaks: a playground, or the hosts of an installation.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/executor.h"
#include "operations/drill/alerts.h"
#include "operations/drill/clients.h"
#include "operations/drill/faults.h"
#include "operations/playground/component_group.h"
#include "operations/playground/folder.h"

namespace cc::drill {

// How to reach an installation, and how long things take in it.
struct Access {
  Parts parts;
  std::map<std::string, std::uint64_t> node_ids;  // by host
  ClientAccess clients;
  MonitoringAccess monitoring;
  std::chrono::milliseconds startup;   // for the parts to start before the drill; 0: they are running
  std::chrono::milliseconds interval;  // the longest time from an event until Prometheus has evaluated its rules
  std::chrono::milliseconds timeout;   // for an alert after its waiting time, and for the recovery after a repair
};

// All calls block, and must come from the thread that created the target.
class Target {
 public:
  virtual ~Target() = default;
  virtual const Access& access() const = 0;

  // Returns when the parts are down, or when the node is ready with its wrong settings.
  virtual Result<> inject(const Fault& fault) = 0;
  // Starts the parts with their normal settings. Also works after inject() has failed.
  virtual Result<> repair(const Fault& fault) = 0;
  // An error with the reason if a part is not working.
  virtual Result<> check() = 0;
  // Waits. Must be called regularly, also to keep a fault in place.
  virtual void pause(std::chrono::milliseconds time) = 0;
};

// --- a playground ---

Parts parts_of_playground(unsigned nodes);

// Starts a full playground in which no alert is pending for longer than `wait`, and stops it at the end. `rules`: a
// folder with files *.rules.yml that are added, or replace the built-in file of the same name; empty: none. `clock`
// must outlive the target.
Result<std::unique_ptr<Target>> start_playground(const playground::Site& site, const playground::Folder& folder,
                                                 std::chrono::seconds wait, const Path& rules, const Clock& clock);

// --- an installation ---

Parts parts_of(const deploy::Topology& topology);

// The topology must have Prometheus. A host repairs a fault by itself if pause() is not called for three minutes.
// `secrets`, and what `hosts` refers to, must outlive the target. `token`: see ClientAccess.
Result<std::unique_ptr<Target>> installation_target(const deploy::Hosts& hosts, const deploy::Secrets& secrets,
                                                    const Path& ca_file, const std::string& token);

}  // namespace cc::drill
