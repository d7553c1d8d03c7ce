#include "model/changes/evidence.h"

#include <array>
#include <utility>

#include <boost/json.hpp>

#include "model/changes/errors.h"

namespace cc {
namespace {

// The end in Unix milliseconds, and then the three counts of the canaries and those of the controls.
using StoredWindow = std::array<std::uint64_t, 7>;

RequestCounts add_counts(const RequestCounts& a, const RequestCounts& b) {
  return {a.completed + b.completed, a.failed + b.failed, a.slow + b.slow};
}

}  // namespace

void Evidence::add_requests(std::span<const RequestWindow> windows) {
  for (const RequestWindow& window : windows) {
    if (!requests.empty() && window.end <= requests.back().end) continue;
    if (requests.size() == kMaxWindows) {
      for (std::size_t i = 0; i < kMaxWindows / 2; ++i) {
        const RequestWindow first = requests[2 * i], second = requests[2 * i + 1];
        requests[i] = {second.end, add_counts(first.canaries, second.canaries),
                       add_counts(first.controls, second.controls)};
      }
      requests.resize(kMaxWindows / 2);
    }
    requests.push_back(window);
  }
}

std::string serialize(const Evidence& evidence) {
  std::vector<StoredWindow> windows;
  windows.reserve(evidence.requests.size());
  for (const auto& [end, canaries, controls] : evidence.requests) {
    windows.push_back({static_cast<std::uint64_t>(end.time_since_epoch().count()), canaries.completed, canaries.failed,
                       canaries.slow, controls.completed, controls.failed, controls.slow});
  }
  return boost::json::serialize(boost::json::object{{"healthy", evidence.healthy},
                                                    {"validated", evidence.validated},
                                                    {"running", evidence.running},
                                                    {"unobserved", evidence.unobserved},
                                                    {"restart_keys", boost::json::value_from(evidence.restart_keys)},
                                                    {"requests", boost::json::value_from(windows)}});
}

Result<Evidence> parse_evidence(std::string_view text) {
  try {
    const boost::json::value stored = boost::json::parse(text);
    const auto get = [&](const char* member) { return stored.at(member).to_number<std::uint64_t>(); };
    Evidence evidence{.healthy = get("healthy"),
                      .validated = get("validated"),
                      .running = get("running"),
                      .unobserved = get("unobserved"),
                      .restart_keys = boost::json::value_to<std::vector<std::string>>(stored.at("restart_keys"))};
    for (const StoredWindow& row : boost::json::value_to<std::vector<StoredWindow>>(stored.at("requests"))) {
      evidence.requests.push_back(
          {Timestamp(std::chrono::milliseconds(row[0])), {row[1], row[2], row[3]}, {row[4], row[5], row[6]}});
    }
    return evidence;
  } catch (const std::exception&) {
    return fail(errors::StoredChangeCorrupt{});
  }
}

}  // namespace cc
