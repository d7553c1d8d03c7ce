#include "cli/configs/content_option.h"

#include <CLI/CLI.hpp>

#include "cli/terminal.h"
#include "cli/translated.h"
#include "documents/formats/format.h"

namespace cc::cli {

void add_empty(CLI::App& command, bool& empty) {
  command.add_flag("--empty", empty, "Allow empty content, even if it replaces existing content");
}

Result<std::string> read_content(const std::string& name, bool may_be_empty) {
  TRY(std::string content, read_file_or_input(name));
  if (name != "-" || may_be_empty || !is_blank_text(content)) return content;
  return fail(Code::invalid_argument, translated("standard input is empty, so the previous command in the pipe "
                                                 "probably failed; to use empty content, add --empty"));
}

}  // namespace cc::cli
