#include "cli/configs/content_option.h"

#include <CLI/CLI.hpp>

#include "base/text/decode_text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "documents/formats/format.h"

namespace cc::cli {

void add_allow_empty_flag(CLI::App& command, bool& allow_empty) {
  command.add_flag("--empty", allow_empty, "Allow empty content, even if it replaces existing content");
}

void add_encoding_option(CLI::App& command, std::string& encoding) {
  command
      .add_option("--encoding", encoding, "Encoding of a file without a byte order mark, such as GBK; default: UTF-8")
      ->type_name("NAME");
}

Result<std::string> read_text(const std::string& path, const std::string& encoding) {
  TRY(std::string bytes, read_file_or_stdin(path));
  Result<std::string> text = decode_text(std::move(bytes), encoding);
  return text ? std::move(text) : fail(std::move(text).error().with_context(path));
}

Result<std::string> read_content(const std::string& path, bool allow_empty, const std::string& encoding) {
  TRY(std::string content, read_text(path, encoding));
  if (path != "-" || allow_empty || !is_blank_text(content)) return content;
  return fail(Code::invalid_argument, tr("standard input is empty, so the previous command in the pipe "
                                         "probably failed; to use empty content, add --empty"));
}

}  // namespace cc::cli
