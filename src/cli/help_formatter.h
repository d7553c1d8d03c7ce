// The format of --help, and its translation.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/cli.h"

namespace CLI {
class App;
class FormatterBase;
class Option;
}  // namespace CLI

namespace cc::cli {

// Shows values by name ("--file FILE", or "[64]" for a default) without their checks. Wraps text to 110 columns.
// Translates descriptions, headings and the comments of examples.
//
// The help of the program itself fits one screen: it has the quick start and the commands of `program`, in two columns,
// and no options. `program` must outlive the formatter.
std::shared_ptr<CLI::FormatterBase> make_help_formatter(const ProgramSpec* program = nullptr);

// For `help options`: the options and the footer of the program itself.
std::string format_options_help(const CLI::App& root);

// The name of an option's or argument's value: "FILE", "CONFIG".
std::string option_value_name(const CLI::Option& option);

// All translatable texts in the help of a command and its subcommands, without line ends and duplicates.
std::vector<std::string> collect_help_texts(const CLI::App& root);

// Wraps text to lines of at most `width` columns. A longer word gets its own line. Chinese text can be broken between
// characters.
std::string wrap_text(const std::string& text, std::size_t width);

}  // namespace cc::cli
