// For tests: a local folder that acts as a host. Scripts run in it, as the user who runs the test. It has no
// systemd, also if this machine has.
#pragma once

#include <string>
#include <utility>

#include "base/errors.h"
#include "base/system/file.h"
#include "base/system/process.h"
#include "operations/deploy/hosts/connection.h"

namespace cc::deploy {

// The name of a step or probe of a test.
inline Phrase named(std::string_view name) {
  return {.reason = errors::Other::kReason, .values = {{"text", name}}};
}

class FakeHost final : public Connection {
 public:
  FakeHost(Path folder, bool reached) : folder_(std::move(folder)), reached_(reached) {}
  Result<ProcessResult> run(std::string_view script, const Deadline& until) override {
    if (!reached_) return fail(Code::unavailable, folder_.filename().string() + " cannot be reached");
    const std::string here = "sudo() { shift; \"$@\"; }\ncd '" + folder_.string() + "'\n";
    std::string whole = here + std::string(script);
    constexpr std::string_view kHasSystemd = "-d /run/systemd/system";
    for (auto at = whole.find(kHasSystemd); at != std::string::npos; at = whole.find(kHasSystemd, at))
      whole.replace(at, kHasSystemd.size(), "-d /nonexistent");
    return run_process({"sh", "-s"}, whole, until);
  }
  Result<> put(const Path& from, const std::string& to, const Deadline&) override {
    return cc::copy_file(from, folder_ / to);
  }
  Result<> get(const std::string& from, const Path& to, const Deadline&) override {
    return cc::copy_file(folder_ / from, to);
  }

 private:
  Path folder_;
  bool reached_;
};

}  // namespace cc::deploy
