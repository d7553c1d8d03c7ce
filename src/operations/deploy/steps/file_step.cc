#include "operations/deploy/steps/file_step.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"

namespace cc::deploy {
namespace {

std::string for_basic_expression(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (std::string_view(R"(\/.*[]^$&)").contains(c)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

}  // namespace

std::string masking(const RenderedFile& file, const Secrets& secrets) {
  if (!file.secret) return "";
  std::set<std::string> masks;
  for (const std::string_view line : split(file.content, '\n')) {
    auto begin = std::string_view::npos;
    for (const std::string& secret : all_of(secrets))
      begin = std::min(begin, line.find(secret));
    if (begin == std::string_view::npos) continue;
    masks.insert(fmt::format(R"(s/^\({}\).*/\1••••/)", for_basic_expression(line.substr(0, begin))));
  }
  return masks.empty() ? "s/.*/••••/" : fmt::to_string(fmt::join(masks, "\n"));
}

Step file_step(const std::string& host, const RenderedFile& file, const Secrets& secrets, const Run& run,
               bool overwrite) {
  const std::string content = file.content.ends_with('\n') ? file.content : file.content + "\n";
  const std::string fresh = file.path + ".config-center-new";
  std::string validator = file.validator;
  if (const auto place = validator.find("{}"); place != std::string::npos) validator.replace(place, 2, fresh);
  const ShellVariables place{{"file", file.path}, {"kept", std::string(kKept)}, {"run", run.kept()}};
  const ShellVariables all =
      place + ShellVariables{{"content", content},
                             {"mode", fmt::format("{:o}", file.mode)},
                             {"owner", file.owner},
                             {"masks", masking(file, secrets)},
                             {"status_if_changed_by_hand", std::to_string(overwrite ? 1 : kChangedByHand)},
                             {"new", fresh},
                             {"validator", validator},
                             {"writer", file.once ? unit_of(file.path) : ""}};
  return {.host = host,
          .name = errors::StepFile{.path = file.path},
          .check = file.once ? host_script("files", "check_created", place) : host_script("files", "check_file", all),
          .action = host_script("files", "write_file", all),
          .undo = host_script("files", "restore_file", place)};
}

}  // namespace cc::deploy
