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
#include "documents/lint/file_kind_detector.h"
#include "documents/lint/parser.h"
#include "documents/lint/problem.h"

namespace cc::lint {

inline constexpr std::nullopt_t kRejectedByParser = std::nullopt;

// How a range of versions of one parser treats the construct that a rule detects.
struct ParserQuirk {
  std::string_view parser_name;
  std::optional<LocalizedMessage> parsed_as = kRejectedByParser;  // what the parser treats it as
  ParserVersion since_version{}, before_version{9999, 0};
};

struct Rule {
  std::string_view code;
  LocalizedMessage message;           // the problem, in a few words
  LocalizedMessage suggestion;        // what to do
  std::vector<ParserQuirk> quirks{};  // if empty, the rule applies to all parsers
  Severity severity = Severity::warning;
};

// Shortens text of the document for a message: at most 80 bytes, with "…" at the end.
std::string truncate_for_message(std::string_view text);

// Returns a message such as "<summary>: PyYAML reads it as 420; serde_yaml rejects it".
LocalizedMessage append_interpretations(const LocalizedMessage& summary,
                                        const std::vector<ParserInterpretation>& interpretations);

// Returns a message such as "Spring Boot reads NO as false", or nullopt if the parsers reject the text or their result
// has no literal form.
std::optional<LocalizedMessage> describe_literal_interpretation(std::string_view text,
                                                                const ParserInterpretation& interpretation);

// Returns `problem` with its suggestion set, and "<summary>. <suggestion>" as its plain and localized message.
Problem with_message(Problem problem, const LocalizedMessage& summary, const LocalizedMessage& suggestion);

// Collects the problems of one document, reporting each rule once per position. `content` must outlive the collector.
// Not thread-safe.
class ProblemCollector {
 public:
  ProblemCollector(std::string_view content, ParserSpecs parsers) : content_(content), parsers_(std::move(parsers)) {}

  std::string_view content() const { return content_; }
  const ParserSpecs& parsers() const { return parsers_; }
  bool has_explicit_parsers() const { return has_explicit_parsers_; }  // see ParserSpec::is_user_specified

  // Reports a violation at byte `offset`, unless the rule applies to none of the parsers.
  void add(const Rule& rule, std::size_t offset, std::optional<Replacement> fix = {});
  void add(Problem problem);
  // Returns true if further problems of this kind are ignored. The first one of each kind is always kept: it can be an
  // error, or a warning that an environment refuses.
  bool has_reached_problem_limit(Severity severity, std::string_view code) const;

  // Returns true if one of the rule's quirks applies to one of the parsers.
  bool has_matching_quirk(const Rule& rule) const;

  // Groups the parsers by the result of `interpret(parser)`, skipping empty results.
  template <class Interpret>
  std::vector<ParserInterpretation> group_parsers_by_interpretation(const Interpret& interpret) const {
    std::vector<ParserInterpretation> groups;
    for (const ParserSpec& parser : parsers_) {
      std::string value = interpret(parser);
      if (value.empty()) continue;
      const auto it = std::ranges::find(groups, value, &ParserInterpretation::value);
      if (it == groups.end()) {
        groups.push_back({{std::string(parser.display_name)}, std::move(value)});
      } else {
        it->parser_names.emplace_back(parser.display_name);
      }
    }
    return groups;
  }

  void filter_for_file_kind(const FileKindDetector& detector) {
    detector.remove_irrelevant_problems(problems_, parsers_.size());
  }
  std::vector<Problem> take_problems() { return std::move(problems_); }

 private:
  void store(Problem problem);

  std::string_view content_;
  ParserSpecs parsers_;
  bool has_explicit_parsers_ = std::ranges::any_of(parsers_, &ParserSpec::is_user_specified);
  std::vector<Problem> problems_;
  std::set<std::pair<Severity, std::string_view>> seen_codes_;  // the kinds that occur in `problems_`
};

}  // namespace cc::lint
