#include "cli/configs/content_option.h"

#include <CLI/CLI.hpp>

#include "cli/i18n.h"
#include "cli/terminal.h"
#include "documents/formats/format.h"

namespace cc::cli {

void add_allow_empty_flag(CLI::App& command, bool& allow_empty) {
  command.add_flag("--empty", allow_empty, "Allow empty content, even if it replaces existing content");
}

Result<std::string> read_content(const std::string& path, bool allow_empty) {
  TRY(std::string content, read_file_or_stdin(path));
  if (path != "-" || allow_empty || !is_blank_text(content)) return content;
  return fail(Code::invalid_argument, tr("standard input is empty, so the previous command in the pipe "
                                         "probably failed; to use empty content, add --empty"));
}

}  // namespace cc::cli
