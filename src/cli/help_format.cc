#include "cli/help_format.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "base/text/table.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

constexpr std::size_t kColumns = 110;
constexpr std::size_t kFirstColumn = 34;
constexpr std::size_t kNameColumn = 12;  // of a command in the help of the program

// Translates the heading in the output of CLI11.
std::string with_heading(std::string text, const std::string& heading) {
  const std::size_t at = text.find(heading);
  return at == std::string::npos ? text : text.replace(at, heading.size(), translation_of(heading));
}

// A line below the options. In an example only the comment is translated, which begins after at least three blanks.
std::string translated_line(const std::string& line) {
  if (!line.starts_with("  ")) return translation_of(line);
  const std::size_t blanks = line.find("   ", 2);
  const std::size_t comment = blanks == std::string::npos ? blanks : line.find_first_not_of(' ', blanks);
  return comment == std::string::npos ? line : line.substr(0, comment) + translation_of(line.substr(comment));
}

// Divides a word where a line can be broken: next to Chinese characters, but not before closing or after opening
// punctuation.
std::vector<std::string_view> parts_of(std::string_view word) {
  constexpr std::string_view kClosing = "，。；：、？！）”》", kOpening = "（“《";
  std::vector<std::string_view> parts;
  bool breaks = false;  // whether a line can be broken here
  std::size_t begin = 0;
  for (std::size_t at = 0; at < word.size();) {
    const std::string_view character = word.substr(at, first_character(word.substr(at)).step());
    const bool wide = display_width(character) == 2;
    if (at > begin && (wide || breaks) && !(wide && kClosing.contains(character)) &&
        !(begin < at && kOpening.contains(word.substr(begin, at - begin)))) {
      parts.push_back(word.substr(begin, at - begin));
      begin = at;
    }
    breaks = wide;
    at += character.size();
  }
  parts.push_back(word.substr(begin));
  return parts;
}

std::string translated_lines(std::string_view text) {
  std::string out;
  for (const std::string_view line : split(trim(text), '\n'))
    out += translated_line(std::string(line)) + "\n";
  return out;
}

std::string filled(std::string text, std::size_t width) {
  return text.append(width - std::min(width - 1, display_width(text)), ' ');
}

std::string commands_in_two_columns(const CommandGroup& group) {
  const auto entry = [&](std::size_t index) {
    const Command& command = group.commands[index];
    return "  " + filled(std::string(command.name), kNameColumn) + translation_of(std::string(command.summary));
  };
  std::string out = translation_of(std::string(group.heading) + ":") + "\n";
  const std::size_t rows = (group.commands.size() + 1) / 2;
  for (std::size_t row = 0; row < rows; ++row)
    out +=
        (rows + row < group.commands.size() ? filled(entry(row), kColumns / 2) + entry(rows + row) : entry(row)) + "\n";
  return out;
}

class HelpFormat final : public CLI::Formatter {
 public:
  explicit HelpFormat(const Program* program) : program_(program) {
    column_width(kFirstColumn);
    label("OPTIONS", translated("OPTIONS"));
    label("Positionals", "Arguments");
    label("SUBCOMMAND", translated("COMMAND"));
  }

  std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
    if (command->get_parent() != nullptr || program_ == nullptr)
      return CLI::Formatter::make_help(command, std::move(name), mode);
    if (mode == CLI::AppFormatMode::All) return make_groups(command, mode).substr(1) + "\n" + make_footer(command);
    std::string out = make_description(command) + make_usage(command, std::move(name)) + "\n" +
                      translated_lines(program_->start) + "\n";
    for (const CommandGroup& group : program_->groups)
      out += commands_in_two_columns(group);
    return out + "\n" +
           translated_lines("More help: config-center COMMAND --help, config-center help options\n" + program_->end);
  }

  std::string make_description(const CLI::App* command) const override {
    const std::string description = translation_of(command->get_description());
    return description.empty() ? "" : description + "\n";
  }

  std::string make_group(std::string group, bool is_positional,
                         std::vector<const CLI::Option*> options) const override {
    std::string out = with_heading(CLI::Formatter::make_group(group, is_positional, std::move(options)), group + ":");
    while (out.ends_with("\n\n"))
      out.pop_back();
    return out;
  }

  std::string make_footer(const CLI::App* command) const override { return translated_lines(command->get_footer()); }

  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    return is_positional ? value_name(*option) : CLI::Formatter::make_option_name(option, false);
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_positional() || option->get_items_expected_max() == 0) return "";
    const std::string before = option->get_default_str();
    return " " + value_name(*option) + (before.empty() ? "" : " [" + before + "]");
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    return wrap(translation_of(option->get_description()), kColumns - kFirstColumn);
  }

  std::string make_subcommand(const CLI::App* command) const override {
    std::stringstream out;
    const std::string description = translation_of(command->get_description());
    CLI::detail::format_help(out, command->get_name(), wrap(description, kColumns - kFirstColumn), kFirstColumn);
    return out.str();
  }

  std::string make_usage(const CLI::App* command, std::string name) const override {
    return with_heading(CLI::Formatter::make_usage(command, std::move(name)), "Usage: ");
  }

  std::string make_subcommands(const CLI::App* command, CLI::AppFormatMode) const override {
    std::string out, heading;
    for (const CLI::App* each : command->get_subcommands([](const CLI::App*) { return true; })) {
      if (each->get_group() != heading) out += "\n" + translation_of(each->get_group() + ":") + "\n";
      heading = each->get_group();
      out += make_subcommand(each);
    }
    return out;
  }

 private:
  const Program* program_;
};

void add_help_of(const CLI::App& command) {
  static_cast<void>(command.help());
  for (const CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; }))
    add_help_of(*each);
}

}  // namespace

std::shared_ptr<CLI::FormatterBase> help_format(const Program* program) {
  return std::make_shared<HelpFormat>(program);
}

std::string options_help(const CLI::App& root) {
  return root.help("", CLI::AppFormatMode::All);
}

std::string value_name(const CLI::Option& option) {
  // CLI11 appends descriptions of its checks: "FORMAT:{yaml,json}". A default value may also contain a colon.
  const std::string type = option.get_type_name();
  return type.starts_with('[') ? type : type.substr(0, type.find(':'));
}

std::vector<std::string> help_texts(const CLI::App& root) {
  std::vector<std::string> texts;
  use_catalog({.find = [&](const CatalogKey& key) -> const char* {
    if (std::ranges::find(texts, key.text) == texts.end()) texts.emplace_back(key.text);
    return nullptr;
  }});
  add_help_of(root);
  static_cast<void>(options_help(root));
  use_catalog({});
  return texts;
}

std::string wrap(const std::string& text, std::size_t width) {
  std::string out, line;
  for (const std::string_view word : split(text, ' ')) {
    bool first = true;  // with a blank before it
    for (const std::string_view part : parts_of(word)) {
      const bool blank = first && !line.empty();
      if (!line.empty() && display_width(line) + (blank ? 1 : 0) + display_width(part) > width) {
        out += line + "\n";
        line.clear();
      } else if (blank) {
        line += ' ';
      }
      line += part;
      first = false;
    }
  }
  return out + line;
}

}  // namespace cc::cli
