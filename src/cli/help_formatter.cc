#include "cli/help_formatter.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "base/text/table.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

constexpr std::size_t kHelpWidth = 110;
constexpr std::size_t kFirstColumnWidth = 34;
constexpr std::size_t kNameColumnWidth = 12;  // of a command in the help of the program

// Translates the heading in the output of CLI11.
std::string translate_heading(std::string text, const std::string& heading) {
  const std::size_t pos = text.find(heading);
  return pos == std::string::npos ? text : text.replace(pos, heading.size(), translate(heading));
}

// A line below the options. In an example only the comment is translated, which begins after at least three spaces.
std::string translate_help_line(const std::string& line) {
  if (!line.starts_with("  ")) return translate(line);
  const std::size_t gap = line.find("   ", 2);
  const std::size_t comment = gap == std::string::npos ? gap : line.find_first_not_of(' ', gap);
  return comment == std::string::npos ? line : line.substr(0, comment) + translate(line.substr(comment));
}

// Divides a word where a line can be broken: next to Chinese characters, but not before closing or after opening
// punctuation.
std::vector<std::string_view> split_at_break_points(std::string_view word) {
  constexpr std::string_view kClosing = "，。；：、？！）”》", kOpening = "（“《";
  std::vector<std::string_view> parts;
  bool can_break = false;  // whether a line can be broken here
  std::size_t begin = 0;
  for (std::size_t pos = 0; pos < word.size();) {
    const std::string_view character = word.substr(pos, decode_first_utf8_char(word.substr(pos)).bytes_to_advance());
    const bool wide = display_width(character) == 2;
    if (pos > begin && (wide || can_break) && !(wide && kClosing.contains(character)) &&
        !(begin < pos && kOpening.contains(word.substr(begin, pos - begin)))) {
      parts.push_back(word.substr(begin, pos - begin));
      begin = pos;
    }
    can_break = wide;
    pos += character.size();
  }
  parts.push_back(word.substr(begin));
  return parts;
}

std::string translate_help_lines(std::string_view text) {
  std::string out;
  for (const std::string_view line : split(trim(text), '\n'))
    out += translate_help_line(std::string(line)) + "\n";
  return out;
}

std::string pad_to_width(std::string text, std::size_t width) {
  return text.append(width - std::min(width - 1, display_width(text)), ' ');
}

std::string format_command_group(const CommandGroup& group) {
  const auto entry = [&](std::size_t index) {
    const CommandSpec& command = group.commands[index];
    return "  " + pad_to_width(std::string(command.name), kNameColumnWidth) + translate(std::string(command.summary));
  };
  std::string out = translate(std::string(group.heading) + ":") + "\n";
  const std::size_t rows = (group.commands.size() + 1) / 2;
  for (std::size_t row = 0; row < rows; ++row)
    out += (rows + row < group.commands.size() ? pad_to_width(entry(row), kHelpWidth / 2) + entry(rows + row)
                                               : entry(row)) +
           "\n";
  return out;
}

class HelpFormatter final : public CLI::Formatter {
 public:
  explicit HelpFormatter(const ProgramSpec* program) : program_(program) {
    column_width(kFirstColumnWidth);
    label("OPTIONS", tr("OPTIONS"));
    label("Positionals", "Arguments");
    label("SUBCOMMAND", tr("COMMAND"));
  }

  std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
    if (command->get_parent() != nullptr || program_ == nullptr) {
      std::string out = CLI::Formatter::make_help(command, std::move(name), mode);
      // CLI11 leaves two blank lines between groups of options.
      for (std::size_t at; (at = out.find("\n\n\n")) != std::string::npos;)
        out.erase(at, 1);
      return out;
    }
    if (mode == CLI::AppFormatMode::All) return make_groups(command, mode).substr(1) + "\n" + make_footer(command);
    std::string out = make_description(command) + make_usage(command, std::move(name)) + "\n" +
                      translate_help_lines(program_->quick_start) + "\n";
    for (const CommandGroup& group : program_->groups)
      out += format_command_group(group);
    return out + "\n" +
           translate_help_lines("More help: config-center COMMAND --help, config-center help options\n" +
                                program_->help_footer);
  }

  std::string make_description(const CLI::App* command) const override {
    const std::string description = translate(command->get_description());
    return description.empty() ? "" : description + "\n";
  }

  std::string make_group(std::string group, bool is_positional,
                         std::vector<const CLI::Option*> options) const override {
    std::string out =
        translate_heading(CLI::Formatter::make_group(group, is_positional, std::move(options)), group + ":");
    while (out.ends_with("\n\n"))
      out.pop_back();
    return out;
  }

  std::string make_footer(const CLI::App* command) const override {
    return translate_help_lines(command->get_footer());
  }

  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    return is_positional ? option_value_name(*option) : CLI::Formatter::make_option_name(option, false);
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_positional() || option->get_items_expected_max() == 0) return "";
    const std::string default_value = option->get_default_str();
    return " " + option_value_name(*option) + (default_value.empty() ? "" : " [" + default_value + "]");
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    return wrap_text(translate(option->get_description()), kHelpWidth - kFirstColumnWidth);
  }

  std::string make_subcommand(const CLI::App* command) const override {
    std::stringstream out;
    const std::string description = translate(command->get_description());
    CLI::detail::format_help(out, command->get_name(), wrap_text(description, kHelpWidth - kFirstColumnWidth),
                             kFirstColumnWidth);
    return out.str();
  }

  std::string make_usage(const CLI::App* command, std::string name) const override {
    return translate_heading(CLI::Formatter::make_usage(command, std::move(name)), "Usage: ");
  }

  std::string make_subcommands(const CLI::App* command, CLI::AppFormatMode) const override {
    std::string out, heading;
    for (const CLI::App* subcommand : command->get_subcommands([](const CLI::App*) { return true; })) {
      if (subcommand->get_group() != heading) out += "\n" + translate(subcommand->get_group() + ":") + "\n";
      heading = subcommand->get_group();
      out += make_subcommand(subcommand);
    }
    return out;
  }

 private:
  const ProgramSpec* program_;
};

void render_help_recursively(const CLI::App& command) {
  static_cast<void>(command.help());
  for (const CLI::App* subcommand : command.get_subcommands([](const CLI::App*) { return true; }))
    render_help_recursively(*subcommand);
}

}  // namespace

std::shared_ptr<CLI::FormatterBase> make_help_formatter(const ProgramSpec* program) {
  return std::make_shared<HelpFormatter>(program);
}

std::string format_options_help(const CLI::App& root) {
  return root.help("", CLI::AppFormatMode::All);
}

std::string option_value_name(const CLI::Option& option) {
  // CLI11 appends descriptions of its checks: "FORMAT:{yaml,json}". A default value may also contain a colon.
  const std::string type = option.get_type_name();
  return type.starts_with('[') ? type : type.substr(0, type.find(':'));
}

std::vector<std::string> collect_help_texts(const CLI::App& root) {
  std::vector<std::string> texts;
  set_message_catalog({.lookup = [&](const TranslationKey& key) -> const char* {
    if (std::ranges::find(texts, key.text) == texts.end()) texts.emplace_back(key.text);
    return nullptr;
  }});
  render_help_recursively(root);
  static_cast<void>(format_options_help(root));
  set_message_catalog({});
  return texts;
}

std::string wrap_text(const std::string& text, std::size_t width) {
  std::string out, line;
  for (const std::string_view word : split(text, ' ')) {
    bool first = true;  // with a space before it
    for (const std::string_view part : split_at_break_points(word)) {
      const bool needs_space = first && !line.empty();
      if (!line.empty() && display_width(line) + (needs_space ? 1 : 0) + display_width(part) > width) {
        out += line + "\n";
        line.clear();
      } else if (needs_space) {
        line += ' ';
      }
      line += part;
      first = false;
    }
  }
  return out + line;
}

}  // namespace cc::cli
