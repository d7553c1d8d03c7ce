#include "operations/deploy/steps/shell_script.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/errors.h"
#include "base/text/shell_quote.h"
#include "base/text/text.h"
#include "embedded/host_scripts.h"

namespace cc::deploy {
namespace {

// A delimiter that is not a line of the text.
std::string heredoc_delimiter(std::string_view text) {
  std::string end = "end-of-text";
  while (text.contains(end))
    end += '-';
  return end;
}

// `included`: the files that the script already contains.
std::string inline_sourced_files(std::string_view name, std::set<std::string_view>& included) {
  const auto* const file =
      std::ranges::find_if(embedded::host_scripts, [&](const auto& entry) { return entry.first == name; });
  if (file == embedded::host_scripts.end()) return fmt::format("echo 'there is no script {}' >&2; exit 127\n", name);
  if (!included.insert(file->first).second) return "";
  constexpr std::string_view kSource = "source ";
  std::string text;
  for (const auto range : std::views::split(file->second, '\n') | std::views::drop(1)) {  // the line with #!
    const std::string_view line(range);
    text += line.starts_with(kSource) ? inline_sourced_files(line.substr(kSource.size()), included)
                                      : fmt::format("{}\n", line);
  }
  return text;
}

std::string load_script_library(std::string_view file) {
  std::set<std::string_view> included;
  return inline_sourced_files(fmt::format("{}.sh", file), included);
}

// The separators of ASCII, as `say` writes them: begin, reason, then a separator before each NAME=VALUE, end.
constexpr char kPhraseStart = '\x1e', kPhraseSeparator = '\x1f', kPhraseEnd = '\x1d';

MessageArg parse_script_phrase(std::string_view text) {
  const std::vector<std::string_view> fields = split(text, kPhraseSeparator);
  boost::json::object values;
  for (const std::string_view field : fields | std::views::drop(1))
    values[field.substr(0, field.find('='))] = field.substr(field.find('=') + 1);
  return error_from_fields(Code::unavailable, text.substr(0, text.find(kPhraseSeparator)), std::move(values));
}

// Scripts run config-center with -o json, which then reports an error as a line of JSON. People get its message.
std::string unwrap_json_errors(std::string_view output) {
  std::string text;
  for (const std::string_view line : split(output, '\n')) {
    const boost::json::object json = parse_json_object_or_empty(line.starts_with(R"({"error":)") ? line : "");
    const auto error = json.contains("error") ? error_from_json(json.at("error")) : std::nullopt;
    text.append(error ? error->message : line).push_back('\n');
  }
  return text;
}

}  // namespace

std::string make_heredoc(std::string_view content) {
  const std::string end = heredoc_delimiter(content);
  return fmt::format(" <<'{0}'\n{1}{2}{0}\n", end, content, content.empty() || content.ends_with('\n') ? "" : "\n");
}

ShellVariables operator+(ShellVariables first, const ShellVariables& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::string to_yes_no(bool value) {
  return value ? "yes" : "no";
}

std::string make_host_script(std::string_view script_file, std::string_view function_name,
                             const ShellVariables& variables) {
  std::string script = load_script_library(script_file);
  for (const auto& [name, value] : variables)
    script += fmt::format("{}={}\n", name, shell_quote(value));
  // Redirect stdin, so that a command that prompts does not hang.
  return fmt::format("{}{} </dev/null\n", script, function_name);
}

MessageArg script_output_to_message(std::string_view output) {
  const std::string text = unwrap_json_errors(output);
  output = trim(text);
  if (!output.contains(kPhraseStart)) return output;
  Error message = errors::Other{.text = ""};
  while (!output.empty()) {
    const std::size_t begin = output.find(kPhraseStart), end = output.find(kPhraseEnd, begin);
    if (end == std::string_view::npos) return std::move(message).with_advice(output);
    if (begin > 0) message = std::move(message).with_advice(output.substr(0, begin));
    message = std::move(message).with_advice(parse_script_phrase(output.substr(begin + 1, end - begin - 1)));
    output.remove_prefix(end + 1);
  }
  return message;
}

MessageArg extract_script_messages(std::string_view output) {
  std::string phrases;
  for (std::size_t begin = output.find(kPhraseStart); begin != std::string_view::npos;) {
    const std::size_t end = output.find(kPhraseEnd, begin);
    if (end == std::string_view::npos) break;
    phrases.append(output.substr(begin, end + 1 - begin)).push_back('\n');
    begin = output.find(kPhraseStart, end);
  }
  return script_output_to_message(phrases);
}

std::string wrap_as_root(std::string_view script) {
  const bool has_version = script.contains("postgresql/VERSION") || script.contains("postgresql@VERSION");
  return load_script_library("root") + (has_version ? "run_as_root_with_version" : "run_as_root") +
         make_heredoc(script);
}

}  // namespace cc::deploy
