#include "cli/completion_engine.h"

#include <algorithm>
#include <map>
#include <set>

#include <CLI/CLI.hpp>

#include "cli/help_formatter.h"
#include "cli/i18n.h"
#include "cli/usage_errors.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

// The completion for options and arguments, by the value name in --help.
const std::map<std::string_view, CompletionResult::CandidateSource> kCompletionSources = {
    {"CONFIG", CompletionResult::CandidateSource::config_addresses},
    {"CONFIG|PREFIX", CompletionResult::CandidateSource::config_addresses},
    {"PREFIX", CompletionResult::CandidateSource::config_addresses},
    {"SCOPE", CompletionResult::CandidateSource::config_addresses},
    {"FILE", CompletionResult::CandidateSource::files},
    {"DIR|ZIP", CompletionResult::CandidateSource::files},
    {"ENV", CompletionResult::CandidateSource::environments},
    {"APP", CompletionResult::CandidateSource::applications},
    {"USER", CompletionResult::CandidateSource::users},
    {"SCOPE|A..B", CompletionResult::CandidateSource::config_addresses},
    {"DIR|ZIP|URL", CompletionResult::CandidateSource::files}};
const std::map<std::string_view, std::vector<std::string>> kChoices = {
    {"FORM", {"table", "json", "yaml"}},
    {"FORMAT", supported_format_names()},
    {"ROLE", {"admin", "developer", "publisher", "operator", "viewer"}},
    {"SHELL", {"bash", "zsh"}},
    {"SCOPE|A..B", {"published..draft", "1..2"}}};

const CLI::Option* find_option(const CLI::App* command, const std::string& word) {
  for (; command != nullptr; command = command->get_parent())
    for (const CLI::Option* option : command->get_options())
      if (!option->get_positional() && option->check_name(word)) return option;
  return nullptr;
}

bool takes_value(const CLI::Option& option) {
  return option.get_items_expected_max() > 0;
}

// Only the first part of the description is shown next to a candidate.
std::string short_description(const std::string& description) {
  const std::string text = translate(description);
  return text.substr(0, std::min(text.find(';'), text.find("；")));
}

void add_if_prefix_matches(std::vector<CompletionCandidate>& out, std::string text, std::string description,
                           std::string_view prefix) {
  if (text.starts_with(prefix)) out.push_back({std::move(text), std::move(description)});
}

void complete_value(CompletionResult& completion, const CLI::Option& option, std::string_view prefix) {
  const std::string type = option_value_name(option);
  if (const auto source = kCompletionSources.find(type); source != kCompletionSources.end())
    completion.candidate_source = source->second;
  if (const auto choices = kChoices.find(type); choices != kChoices.end())
    for (const std::string_view choice : choices->second)
      add_if_prefix_matches(completion.candidates, std::string(choice), "", prefix);
}

void complete_options(CompletionResult& completion, const CLI::App& command, std::string_view prefix) {
  std::set<std::string> seen;
  for (const CLI::App* current = &command; current != nullptr; current = current->get_parent()) {
    for (const CLI::Option* option : current->get_options()) {
      if (current != &command && option->get_group() != "Global options") continue;
      for (const std::string& name : option->get_lnames())
        if (seen.insert(name).second)
          add_if_prefix_matches(completion.candidates, "--" + name, short_description(option->get_description()),
                                prefix);
    }
  }
}

void complete_argument(CompletionResult& completion, const CLI::App& command, std::size_t position,
                       std::string_view prefix) {
  std::vector<const CLI::Option*> arguments;
  for (const CLI::Option* option : command.get_options())
    if (option->get_positional()) arguments.push_back(option);
  if (arguments.empty()) return;
  if (position < arguments.size()) return complete_value(completion, *arguments[position], prefix);
  if (arguments.back()->get_items_expected_max() > 1) complete_value(completion, *arguments.back(), prefix);
}

}  // namespace

CompletionResult compute_completions(const CLI::App& root, const std::vector<std::string>& words) {
  CompletionResult completion;
  const CLI::App* command = &root;
  const CLI::Option* pending_option = nullptr;  // an option that still needs its value
  std::size_t arguments = 0;
  const auto record_option = [&](const CLI::Option& option, std::string_view value) {
    if (option.check_lname("server")) completion.server = value;
    if (option.check_lname("ca-file")) completion.tls.ca_file = value;
    if (option.check_lname("cert-file")) completion.tls.cert_file = value;
    if (option.check_lname("cert-key-file")) completion.tls.key_file = value;
  };
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& word = words[i];
    if (pending_option != nullptr) {
      record_option(*pending_option, word);
      pending_option = nullptr;
    } else if (word.starts_with('-') && word != "-") {
      const std::size_t equals = word.find('=');
      const CLI::Option* option = find_option(command, word.substr(0, equals));
      if (option == nullptr || !takes_value(*option)) continue;
      if (equals == std::string::npos) {
        pending_option = option;
      } else {
        record_option(*option, std::string_view(word).substr(equals + 1));
      }
    } else if (const auto subcommands = list_subcommands(*command); !subcommands.empty()) {
      const auto found =
          std::ranges::find_if(subcommands, [&](const CLI::App* subcommand) { return subcommand->check_name(word); });
      if (found == subcommands.end()) return completion;
      command = *found;
    } else {
      ++arguments;
    }
  }

  completion.partial_word = words.empty() ? "" : words.back();
  std::string& partial_word = completion.partial_word;
  if (pending_option != nullptr) {
    complete_value(completion, *pending_option, partial_word);
  } else if (const std::size_t equals = partial_word.find('=');
             partial_word.starts_with("--") && equals != std::string::npos) {
    const CLI::Option* option = find_option(command, partial_word.substr(0, equals));
    completion.option_prefix = partial_word.substr(0, equals + 1);
    partial_word.erase(0, equals + 1);
    if (option != nullptr && takes_value(*option)) complete_value(completion, *option, partial_word);
  } else if (partial_word.starts_with('-')) {
    complete_options(completion, *command, partial_word);
  } else if (const auto subcommands = list_subcommands(*command); !subcommands.empty()) {
    for (const CLI::App* subcommand : subcommands)
      add_if_prefix_matches(completion.candidates, subcommand->get_name(),
                            short_description(subcommand->get_description()), partial_word);
  } else {
    complete_argument(completion, *command, arguments, partial_word);
  }
  return completion;
}

std::vector<CompletionCandidate> complete_path_segment(std::string_view partial_word,
                                                       const std::vector<std::string>& paths) {
  std::set<CompletionCandidate> segments;
  for (const std::string& path : paths) {
    if (!path.starts_with(partial_word)) continue;
    const std::size_t slash = path.find('/', partial_word.size());
    segments.insert({slash == std::string::npos ? path : path.substr(0, slash + 1), ""});
  }
  return {segments.begin(), segments.end()};
}

std::string_view bash_completion_script() {
  return R"script(# bash completion for config-center; load it with:  source <(config-center completion bash)
# What could come next is asked of the program itself, as in: config-center __complete publish dev/
_config_center() {
  # Split as typed: the shell's own words are cut at ':' and '=', which addresses and names hold.
  local line=${COMP_LINE:0:COMP_POINT} words=() word= begun= quote= i c
  for ((i = 0; i < ${#line}; i++)); do
    c=${line:i:1}
    if [[ $quote ]]; then
      if [[ $c == "$quote" ]]; then quote=; else word+=$c; fi
    elif [[ $c == [\"\'] ]]; then
      quote=$c begun=1
    elif [[ $c == \\ ]]; then
      ((i++)); word+=${line:i:1} begun=1
    elif [[ $c == [[:space:]] ]]; then
      [[ $begun ]] && words+=("$word")
      word= begun=
    else
      word+=$c begun=1
    fi
  done
  local candidate split=
  [[ $word == *[:=]* && ! $quote ]] && split=${word%"${word##*[:=]}"}
  COMPREPLY=()
  while IFS= read -r candidate; do
    candidate=${candidate%%$'\t'*}
    if [[ $candidate == :files ]]; then
      compopt -o filenames 2>/dev/null
      [[ $word == --*=* ]] && word=${word#*=}
      mapfile -t COMPREPLY < <(compgen -f -- "$word")
      return
    fi
    [[ $candidate == */ ]] && compopt -o nospace 2>/dev/null
    candidate=${candidate#"$split"}
    [[ $quote ]] || candidate=${candidate// /\\ }
    COMPREPLY+=("$candidate")
  done < <("${words[0]}" __complete "${words[@]:1}" "$word" 2>/dev/null)
}
complete -F _config_center config-center
)script";
}

std::string_view zsh_completion_script() {
  return R"script(#compdef config-center
# zsh completion for config-center; load it with:  source <(config-center completion zsh)
# What could come next is asked of the program itself, as in: config-center __complete publish dev/
_config_center() {
  local line text current=$PREFIX
  local -a further last shown_further shown_last
  [[ -z $compstate[quote] ]] && current=${(Q)PREFIX}
  for line in "${(@f)$("${words[1]}" __complete "${(@Q)words[2,CURRENT-1]}" "$current" 2>/dev/null)}"; do
    text=${line%%$'\t'*}
    case $text in
      '') ;;
      :files) [[ $current == --*=* ]] && compset -P '*='; _files; return ;;
      */) further+=("$text"); shown_further+=("$text") ;;
      *) last+=("$text")
         if [[ $line == *$'\t'* ]]; then shown_last+=("$text  -- ${line#*$'\t'}"); else shown_last+=("$text"); fi ;;
    esac
  done
  (( $#further )) && compadd -S '' -d shown_further -a further
  (( $#last )) && compadd -l -d shown_last -a last
}
if [[ $funcstack[1] == _config_center ]]; then _config_center "$@"; else compdef _config_center config-center; fi
)script";
}

}  // namespace cc::cli
