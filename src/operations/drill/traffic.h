// The requests of a drill's clients. They make changes, which are numbered from 1.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "operations/drill/entry_points.h"

namespace cc::drill {

// One thread may call each of the functions.
class Traffic {
 public:
  virtual ~Traffic() = default;

  struct Written {
    std::uint64_t revision = 0;              // 0: the change has none
    std::optional<std::uint64_t> lost = {};  // earlier acknowledged changes that are gone; nullopt: cannot be known
  };
  virtual Result<Written> write(EntryPoints& through, std::uint64_t number) = 0;
  // An error if the request fails, or if its result was never written.
  virtual Result<> read(EntryPoints& through) = 0;
  // Waits a moment for the change with this number. Returns the number of a change that has arrived, or 0.
  virtual Result<std::uint64_t> watch(EntryPoints& through, std::uint64_t number) = 0;
};

// Publishes, reads and watches a config in the environment dev. Needs a login.
std::unique_ptr<Traffic> config_traffic();

// Writes, reads and waits for probes, which take the way of a config. They need no user, environment or approval, and
// leave no release, audit record or notification.
std::unique_ptr<Traffic> probe_traffic(std::string jwt_secret);

// The response also has the node's revision, and those of the archive and the edge copy.
http::ClientRequest probe_request(const std::string& jwt_secret, const std::string& id);

}  // namespace cc::drill
