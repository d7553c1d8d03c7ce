// Lint rules as data: which versions of which parsers read something differently.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/lint/errors.h"
#include "documents/lint/parser.h"
#include "documents/lint/problem.h"
#include "documents/lint/tool_detector.h"

namespace cc::lint {

inline constexpr std::nullopt_t kRejectedByParser = std::nullopt;

struct ParserQuirk {
  std::string_view parser_name;
  std::optional<LocalizedMessage> parsed_as = kRejectedByParser;  // what the parser treats it as
  ParserVersion since_version{}, before_version{9999, 0};
};

struct Rule {
  std::string_view code;
  LocalizedMessage message;           // the problem, in a few words
  LocalizedMessage suggestion;        // what to do
  std::vector<ParserQuirk> quirks{};  // empty: all parsers refuse it or read it differently than intended
  Severity severity = Severity::warning;
};

// Shortens text of the document for a message: at most 80 bytes, with "…" at the end.
std::string abbreviate(std::string_view text);

// "<what>: PyYAML reads it as 420; serde_yaml rejects it"
LocalizedMessage append_interpretations(const LocalizedMessage& summary,
                                        const std::vector<Interpretation>& interpretations);

// "Spring Boot reads NO as false". nullopt if the parsers reject the text, or read something that has no literal.
std::optional<LocalizedMessage> describe_literal_interpretation(std::string_view text,
                                                                const Interpretation& interpretation);

// Fills in message, phrase and write: "<what>. <write>".
Problem with_message(Problem problem, const LocalizedMessage& summary, const LocalizedMessage& suggestion);

// Collects the problems found so far; a rule is reported once for each position.
class ProblemCollector {
 public:
  ProblemCollector(std::string_view content, Parsers parsers) : content_(content), parsers_(std::move(parsers)) {}

  std::string_view content() const { return content_; }
  const Parsers& parsers() const { return parsers_; }

  // Ignored when none of the parsers is among the rule's exceptions.
  void add(const Rule& rule, std::size_t offset, std::optional<Replacement> fix = {});
  void add(Problem problem);
  // Whether further problems of this kind are ignored. The first one of each kind is always kept: it can be an error,
  // or a warning that an environment refuses.
  bool has_reached_limit(Severity severity, std::string_view code) const;

  // Whether one of the parsers is among the rule's exceptions.
  bool is_applicable(const Rule& rule) const;

  // Groups parsers by what they read.
  template <class Interpret>
  std::vector<Interpretation> group_interpretations(const Interpret& interpret) const {
    std::vector<Interpretation> groups;
    for (const Parser& parser : parsers_) {
      std::string value = interpret(parser);
      if (value.empty()) continue;
      const auto it = std::ranges::find(groups, value, &Interpretation::value);
      if (it == groups.end()) {
        groups.push_back({{std::string(parser.display_name)}, std::move(value)});
      } else {
        it->parser_names.emplace_back(parser.display_name);
      }
    }
    return groups;
  }

  void filter_for_tool(const ToolDetector& tool) { tool.remove_irrelevant_problems(problems_, parsers_.size()); }
  std::vector<Problem> take_problems() { return std::move(problems_); }

 private:
  void store(Problem problem);

  std::string_view content_;
  Parsers parsers_;
  std::vector<Problem> problems_;
  std::set<std::pair<Severity, std::string_view>> seen_codes_;  // of `problems_`
};

}  // namespace cc::lint
