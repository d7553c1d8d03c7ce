#include "operations/deploy/steps/file_step.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"

namespace cc::deploy {

std::string secret_masking_script(const RenderedFile& file, const Secrets& secrets) {
  if (!file.is_secret) return "";
  std::set<std::string> masks;
  for (const std::string_view line : split(file.content, '\n')) {
    auto begin = std::string_view::npos;
    for (const std::string& secret : secret_values(secrets))
      begin = std::min(begin, line.find(secret));
    if (begin == std::string_view::npos) continue;
    const std::string prefix_regex = escape_with_backslash(line.substr(0, begin), R"(\/.*[]^$&)");
    masks.insert(fmt::format(R"(s/^\({}\).*/\1••••/)", prefix_regex));
  }
  return masks.empty() ? "s/.*/••••/" : fmt::to_string(fmt::join(masks, "\n"));
}

Step make_file_step(const std::string& host, const RenderedFile& file, const Secrets& secrets, const DeploymentRun& run,
                    bool overwrite_manual_changes) {
  const std::string content = file.content.ends_with('\n') ? file.content : file.content + "\n";
  const std::string temp_path = file.path + ".config-center-new";
  std::string validator = file.validate_command;
  if (const auto pos = validator.find("{}"); pos != std::string::npos) validator.replace(pos, 2, temp_path);
  const ShellVariables paths{
      {"file", file.path}, {"state_dir", std::string(kDeployStateDir)}, {"run_dir", run.state_dir()}};
  const ShellVariables variables =
      paths + ShellVariables{{"content", content},
                             {"mode", fmt::format("{:o}", file.mode)},
                             {"owner", file.owner},
                             {"masks", secret_masking_script(file, secrets)},
                             {"drift_status", std::to_string(overwrite_manual_changes ? 1 : kExitManuallyModified)},
                             {"temp_file", temp_path},
                             {"validator", validator},
                             {"writer", file.create_only ? find_owning_systemd_unit(file.path) : ""}};
  return {.host = host,
          .name = errors::StepFile{.path = file.path},
          .check_script = file.create_only ? make_host_script("files", "check_created", paths)
                                           : make_host_script("files", "check_file", variables),
          .apply_script = make_host_script("files", "write_file", variables),
          .undo_script = make_host_script("files", "restore_file", paths)};
}

}  // namespace cc::deploy
