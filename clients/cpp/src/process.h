#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "config_center/detail/watcher.h"
#include "metrics.h"
#include "transport.h"

namespace config_center::detail {

// Gathers what a client says about its process. It is not thread-safe.
class Process {
 public:
  // The settings must come from resolve_settings(), and must outlive this object.
  Process(const Settings& settings, std::shared_ptr<const Work> work);

  // Reads the metrics URL and the health URL at the same time, within a second.
  void probe(Transport& transport);
  // Reads the final counts, within a quarter of a second. It keeps the last known health, because the health URL of a
  // program that is shutting down fails.
  void prepare_goodbye(Transport& transport);
  // Returns the member "process" of a request.
  nlohmann::json report() const;

 private:
  // One fall of the counts can be the restart of a worker. Two within this many reads are not.
  static constexpr std::uint64_t kReadsForTwoFalls = 20;

  void take_counts(const Response& page);
  void warn_once(const std::string& message);

  const Settings& settings_;
  const std::shared_ptr<const Work> work_;
  std::string id_;
  std::optional<bool> probed_health_;
  std::optional<RequestCounts> probed_counts_;
  std::uint64_t last_completed_ = 0, reads_since_fall_ = kReadsForTwoFalls;
  bool is_goodbye_ = false, lacks_status_ = false, counters_jump_ = false;
  std::set<std::string> warnings_;
};

}  // namespace config_center::detail
