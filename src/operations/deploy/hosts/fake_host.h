// A local directory that acts as a host in tests. Scripts run in it as the current user. It appears to have no systemd,
// even if this machine does.
#pragma once

#include <string>
#include <utility>

#include "base/errors.h"
#include "base/system/file.h"
#include "base/system/process.h"
#include "operations/deploy/hosts/connection.h"

namespace cc::deploy {

// The name of a step or probe of a test.
inline LocalizedMessage make_test_message(std::string_view name) {
  return {.reason = errors::Other::kReason, .values = {{"text", name}}};
}

class FakeHost final : public HostConnection {
 public:
  FakeHost(Path directory, bool reachable) : directory_(std::move(directory)), reachable_(reachable) {}
  Result<ProcessResult> run(std::string_view script, const Deadline& deadline) override {
    if (!reachable_) return fail(Code::unavailable, directory_.filename().string() + " cannot be reached");
    const std::string prelude = "sudo() { shift; \"$@\"; }\ncd '" + directory_.string() + "'\n";
    std::string full_script = prelude + std::string(script);
    constexpr std::string_view kHasSystemd = "-d /run/systemd/system";
    for (auto pos = full_script.find(kHasSystemd); pos != std::string::npos; pos = full_script.find(kHasSystemd, pos))
      full_script.replace(pos, kHasSystemd.size(), "-d /nonexistent");
    return run_process({"sh", "-s"}, full_script, deadline);
  }
  Result<> upload(const Path& local_path, const std::string& remote_path, const Deadline&) override {
    return cc::copy_file(local_path, directory_ / remote_path);
  }
  Result<> download(const std::string& remote_path, const Path& local_path, const Deadline&) override {
    return cc::copy_file(directory_ / remote_path, local_path);
  }

 private:
  Path directory_;
  bool reachable_;
};

}  // namespace cc::deploy
