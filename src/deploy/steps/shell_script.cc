#include "deploy/steps/shell_script.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include "embedded/host_scripts.h"

namespace cc::deploy {
namespace {

// A delimiter that is not a line of the text.
std::string end_of(std::string_view text) {
  std::string end = "end-of-text";
  while (text.contains(end))
    end += '-';
  return end;
}

// `included`: the files that the script already contains.
std::string with_sourced_files(std::string_view name, std::set<std::string_view>& included) {
  const auto* const file =
      std::ranges::find_if(embedded::host_scripts, [&](const auto& each) { return each.first == name; });
  if (file == embedded::host_scripts.end()) return fmt::format("echo 'there is no script {}' >&2; exit 127\n", name);
  if (!included.insert(file->first).second) return "";
  constexpr std::string_view kSource = "source ";
  std::string text;
  for (const auto range : std::views::split(file->second, '\n') | std::views::drop(1)) {  // the line with #!
    const std::string_view line(range);
    text += line.starts_with(kSource) ? with_sourced_files(line.substr(kSource.size()), included)
                                      : fmt::format("{}\n", line);
  }
  return text;
}

}  // namespace

std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text) {
    if (c == '\'') {
      word += R"('\'')";
    } else {
      word += c;
    }
  }
  return word + "'";
}

std::string here_document(std::string_view content) {
  const std::string end = end_of(content);
  return fmt::format(" <<'{0}'\n{1}{2}{0}\n", end, content, content.empty() || content.ends_with('\n') ? "" : "\n");
}

ShellVariables operator+(ShellVariables first, const ShellVariables& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::string yes_or_no(bool value) {
  return value ? "yes" : "no";
}

std::string host_script(std::string_view file, std::string_view function, const ShellVariables& variables) {
  std::set<std::string_view> included;
  std::string script = with_sourced_files(fmt::format("{}.sh", file), included);
  for (const auto& [name, value] : variables)
    script += fmt::format("{}={}\n", name, shell_word(value));
  // The script itself is the standard input of bash: a command that reads it would consume the rest.
  return fmt::format("{}{} </dev/null\n", script, function);
}

std::string as_root(std::string_view script) {
  const std::string start =
      "root=; [ \"$(id -u)\" = 0 ] || root='sudo -n'\n"
      "LC_ALL=C; PATH=\"$PATH:/usr/sbin:/sbin\"; export LC_ALL PATH\n";
  if (!script.contains("postgresql/VERSION") && !script.contains("postgresql@VERSION"))
    return start + "$root bash -eu" + here_document(script);
  // The oldest cluster has the data: an upgrade of Debian adds an empty one.
  return start +
         "version=$(ls -dv /etc/postgresql/[0-9]*/main 2>/dev/null | head -n 1 | cut -d/ -f4)\n"
         "run() { sed -E \"s#(postgresql[/@])VERSION#\\1${version:-VERSION}#g\" | $root bash -eu; }\n"
         "run" +
         here_document(script);
}

}  // namespace cc::deploy
