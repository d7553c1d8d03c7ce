// Tries a URL as each kind of client would. Needs no login, and changes nothing.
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

// Texts are in the user's language.
struct Finding {
  std::string_view check_name{};  // its name, for programs
  Verdict verdict = Verdict::ok;
  std::string message{};
  std::string proxy_setting{};  // what helps in the proxy, in its syntax
  std::string node_setting{};   // what helps on the nodes: "server.max_wait: 10s"
  std::string advice{};         // what helps besides these
};

// Passes on each finding as soon as it is known; one takes as long as a long poll. Fails if no node of this or a
// later version answers at the URL.
Result<> run_proxy_checks(const http::ClientOptions& options, const std::function<void(ProxyType)>& on_proxy_detected,
                          const std::function<void(const Finding&)>& on_finding);

}  // namespace cc::cli::doctor
