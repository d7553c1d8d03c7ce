// Probes a URL the way each kind of client would use it. Needs no login, and changes nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/servers/doctor/proxy_settings.h"
#include "net/http/client/client.h"

namespace cc::cli::doctor {

enum class Verdict : std::uint8_t {
  ok,
  unknown,  // the check could not be made
  warning,  // it matters only for some installations
  failed,
};

// The result of one check. Its messages are translated.
struct Finding {
  std::string_view check_name{};  // an identifier for scripts
  Verdict verdict = Verdict::ok;
  std::string message{};
  std::string proxy_setting{};  // the fix in the proxy, in its own syntax
  std::string node_setting{};   // the fix on the nodes, such as "server.max_wait: 10s"
  std::string advice{};         // any other remedy
};

// Runs all checks, and calls `on_finding` as each one completes. Blocks; one check takes as long as a long poll. Fails
// unless a node of this version or later responds at the URL.
Result<> run_proxy_checks(const http::ClientOptions& options, const std::function<void(ProxyType)>& on_proxy_detected,
                          const std::function<void(const Finding&)>& on_finding);

}  // namespace cc::cli::doctor
