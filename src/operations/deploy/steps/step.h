// The steps of a deployment, as values. Each has a check whether it is done, an action, and an undo. All three are
// scripts for root's shell on the host (shell_script.h), so a plan and a deployment use the same text.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::deploy {

// Names and messages are phrases, which the command line prints in its language. JSON has them in English.
inline std::string to_english(const ErrorValue& text) {
  return format_message(text, ErrorLanguage::english);
}

// A local file that the step needs on the host. A directory is uploaded as a .tar.
struct FileUpload {
  Path local_path;
  std::string remote_path;  // in a directory that all users may write to
};

// A file on the host that is needed locally.
struct FileDownload {
  std::string remote_path;
  Path local_path;
};

struct Step {
  std::string host;       // name of the host
  LocalizedMessage name;  // "file /etc/haproxy/haproxy.cfg"
  // Status 0: nothing to do. kExitManuallyModified: the file was changed manually. Otherwise the step is pending, and
  // the output shows the changes. It changes nothing, and also works on a new host.
  std::string check_script;
  std::string apply_script;  // succeeds, after which the check returns 0; or prints the error
  // If a step of the same run fails, the undo scripts of all steps run in reverse order, and then all scripts of
  // `post_undo_script` in that order. Empty: the change is kept, because it is harmless (a package, a user).
  std::string undo_script;
  // Runs after all undo scripts: restarts services with their restored files, and stops added nodes when they have left
  // the cluster.
  std::string post_undo_script = {};
  std::optional<FileUpload> upload = {};      // before the action
  std::optional<FileDownload> download = {};  // after the action
  std::chrono::seconds timeout{120};          // for the action
  bool needs_systemd = false;                 // then a host without systemd is refused before any step runs
};

inline constexpr int kExitManuallyModified = 3;

// The hosts run in parallel, and the steps of each host one after the other. The next stage begins when all are done.
struct Stage {
  std::string name;
  std::vector<Step> steps;
  bool is_serial = false;
  // If the hosts run one after the other: the host where this script succeeds is the last. Empty: in the order of the
  // steps.
  std::string run_last_condition = {};
  // Runs locally after all steps are done, or were done already.
  std::function<Result<>()> on_complete = {};
  // Steps on other hosts cannot change the results of its checks. So they are not repeated after the plan, unless a
  // step has run on the same host.
  bool has_host_local_checks = false;
};
using Stages = std::vector<Stage>;

// A directory on each host with checksums of written files and copies of replaced ones. Only for root.
inline constexpr std::string_view kDeployStateDir = "/var/lib/config-center-deployment";

// A run of a deployment. Replaced files are stored under its number.
struct DeploymentRun {
  std::uint64_t number = 1;
  std::string state_dir() const { return std::string(kDeployStateDir) + "/runs/" + std::to_string(number); }
};

}  // namespace cc::deploy
