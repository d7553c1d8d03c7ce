// Describes a deployment as plain values. Each step has a check, an action and an undo, all of which are shell scripts
// that run as root on the host (see shell_script.h). Planning and deploying therefore use the same scripts.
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

// Step names and messages are localizable. The command line prints them in the user's language, and JSON in English.
inline std::string to_english(const MessageArg& text) {
  return format_message(text, MessageLanguage::english);
}

// A local file that the step needs on the host. A directory is uploaded as a .tar.
struct FileUpload {
  Path local_path;
  std::string remote_path;  // Must be in a world-writable directory.
};

// A file on the host that is needed locally.
struct FileDownload {
  std::string remote_path;
  Path local_path;
};

struct Step {
  std::string host;       // A Host::name.
  LocalizedMessage name;  // "file /etc/haproxy/haproxy.cfg"
  // Exits with 0 if there is nothing to do, or with kExitManuallyModified if a file was edited by hand. Any other
  // status means that the step is pending, and the output describes the changes. Must change nothing, and must work on
  // a bare host.
  std::string check_script;
  // The action. It either succeeds, after which the check must pass, or prints the error.
  std::string apply_script;
  // If any step of the run fails, the undo scripts of the executed steps run in reverse order. Leave it empty for a
  // change that is harmless to keep, such as a package or a user.
  std::string undo_script = {};
  // Runs after all undo scripts, also in reverse order. Used to restart services with their restored files, and to stop
  // added nodes once they have left the cluster.
  std::string post_undo_script = {};
  std::optional<FileUpload> upload = {};      // before the action
  std::optional<FileDownload> download = {};  // after the action
  std::chrono::seconds timeout{120};          // Limits the action with its transfers, and each undo script.
  bool needs_systemd = false;                 // If set, a host without systemd is rejected before any step runs.
};

inline constexpr int kExitManuallyModified = 3;

// Within a stage, each host runs its steps in order. The next stage starts when all hosts have finished.
struct Stage {
  std::string name;
  std::vector<Step> steps;
  bool is_serial = false;  // Handle one host at a time instead of all in parallel.
  // In a serial stage, hosts on which this optional script succeeds go last. Otherwise hosts follow the order of
  // `steps`.
  std::string is_last_host_script = {};
  // Runs locally once all steps are done, even if none had to run. An error fails the stage.
  std::function<Result<>()> on_complete = {};
  // Set if steps on other hosts cannot affect this stage's checks. A host that the plan found up to date is then not
  // checked again, unless a step has run on it since.
  bool has_host_local_checks = false;
};
using Stages = std::vector<Stage>;

// A root-only directory on each host, with checksums of written files and copies of replaced ones.
inline constexpr std::string_view kDeployStateDir = "/var/lib/config-center-deployment";

// A run of a deployment. Replaced files are stored under its number.
struct DeploymentRun {
  std::uint64_t number = 1;
  std::string state_dir() const { return std::string(kDeployStateDir) + "/runs/" + std::to_string(number); }
};

}  // namespace cc::deploy
