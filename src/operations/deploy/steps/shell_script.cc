#include "operations/deploy/steps/shell_script.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "base/errors.h"
#include "base/text/text.h"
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

std::string functions_of(std::string_view file) {
  std::set<std::string_view> included;
  return with_sourced_files(fmt::format("{}.sh", file), included);
}

// The separators of ASCII, as `say` writes them: begin, reason, then a separator before each NAME=VALUE, end.
constexpr char kPhraseBegins = '\x1e', kPhraseField = '\x1f', kPhraseEnds = '\x1d';

ErrorValue said_phrase(std::string_view text) {
  const std::vector<std::string_view> words = split(text, kPhraseField);
  boost::json::object values;
  for (const std::string_view word : words | std::views::drop(1))
    values[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
  return restore_error(Code::unavailable, text.substr(0, text.find(kPhraseField)), std::move(values));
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
  std::string script = functions_of(file);
  for (const auto& [name, value] : variables)
    script += fmt::format("{}={}\n", name, shell_word(value));
  // A command that asks a question must not wait for an answer.
  return fmt::format("{}{} </dev/null\n", script, function);
}

ErrorValue message_of_script(std::string_view output) {
  output = trim(output);
  if (!output.contains(kPhraseBegins)) return output;
  Error all = errors::Other{.text = ""};
  while (!output.empty()) {
    const std::size_t begin = output.find(kPhraseBegins), end = output.find(kPhraseEnds, begin);
    if (end == std::string_view::npos) return std::move(all).with_advice(output);
    if (begin > 0) all = std::move(all).with_advice(output.substr(0, begin));
    all = std::move(all).with_advice(said_phrase(output.substr(begin + 1, end - begin - 1)));
    output.remove_prefix(end + 1);
  }
  return all;
}

ErrorValue phrases_of_script(std::string_view output) {
  std::string said;
  for (std::size_t begin = output.find(kPhraseBegins); begin != std::string_view::npos;) {
    const std::size_t end = output.find(kPhraseEnds, begin);
    if (end == std::string_view::npos) break;
    said.append(output.substr(begin, end + 1 - begin)).push_back('\n');
    begin = output.find(kPhraseBegins, end);
  }
  return message_of_script(said);
}

std::string as_root(std::string_view script) {
  const bool has_version = script.contains("postgresql/VERSION") || script.contains("postgresql@VERSION");
  return functions_of("root") + (has_version ? "run_as_root_with_version" : "run_as_root") + here_document(script);
}

}  // namespace cc::deploy
