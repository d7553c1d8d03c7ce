#include "cli/administration/password_option.h"

#include <CLI/CLI.hpp>

#include "base/system/file.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::cli {

void add_password_options(CLI::App& command, PasswordSource& source) {
  CLI::Option* input = command.add_flag("--password-stdin", source.from_stdin, "Read the password from standard input");
  command.add_option("--password-file", source.file, "Read the password from a file")
      ->type_name("FILE")
      ->excludes(input);
}

Result<std::string> read_password(const PasswordSource& source, std::string_view prompt, bool require_confirmation) {
  if (source.is_set()) {
    TRY(std::string text, source.from_stdin ? read_stdin() : read_file(source.file));
    if (text.ends_with('\n')) text.pop_back();
    if (text.ends_with('\r')) text.pop_back();
    return text;
  }
  auto first = prompt_line(prompt, true);
  if (!first) {
    return usage_error(tr("no terminal to ask for the password; use --password-stdin or --password-file"));
  }
  if (require_confirmation) {
    TRY(const std::string second, prompt_line(tr("Confirm password: "), true));
    if (second != *first) return fail(Code::invalid_argument, tr("the passwords do not match; nothing was changed"));
  }
  return first;
}

}  // namespace cc::cli
