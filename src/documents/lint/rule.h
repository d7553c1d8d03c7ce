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
#include "documents/lint/problem.h"
#include "documents/lint/reader.h"
#include "documents/lint/tool_files.h"

namespace cc::lint {

inline constexpr std::nullopt_t kRejected = std::nullopt;

struct Exception {
  std::string_view reader;
  std::optional<Phrase> reads = kRejected;  // what the parser treats it as
  Version since{}, before{9999, 0};
};

struct Rule {
  std::string_view code;
  Phrase message;                       // the problem, in a few words
  Phrase write;                         // what to do
  std::vector<Exception> exceptions{};  // empty: all parsers refuse it or read it differently than intended
  Severity severity = Severity::warning;
};

// Shortens text of the document for a message: at most 80 bytes, with "…" at the end.
std::string shortened(std::string_view text);

// "<what>: PyYAML reads it as 420; serde_yaml rejects it"
Phrase with_readings(const Phrase& what, const std::vector<Reading>& readings);

// "Spring Boot reads NO as false". nullopt if the parsers reject the text, or read something that has no literal.
std::optional<Phrase> read_as_literal(std::string_view text, const Reading& reading);

// Fills in message, phrase and write: "<what>. <write>".
Problem explained(Problem problem, const Phrase& what, const Phrase& write);

// Collects the problems found so far; a rule is reported once for each position.
class Problems {
 public:
  Problems(std::string_view content, Readers readers) : content_(content), readers_(std::move(readers)) {}

  std::string_view content() const { return content_; }
  const Readers& readers() const { return readers_; }

  // Ignored when none of the parsers is among the rule's exceptions.
  void add(const Rule& rule, std::size_t offset, std::optional<Replacement> fix = {});
  void add(Problem problem);
  // Whether further problems of this kind are ignored. The first one of each kind is always kept: it can be an error,
  // or a warning that an environment refuses.
  bool is_full(Severity severity, std::string_view code) const;

  // Whether one of the parsers is among the rule's exceptions.
  bool concerns(const Rule& rule) const;

  // Groups parsers by what they read.
  template <class Read>
  std::vector<Reading> readings(const Read& read) const {
    std::vector<Reading> all;
    for (const Reader& reader : readers_) {
      std::string reads = read(reader);
      if (reads.empty()) continue;
      const auto same = std::ranges::find(all, reads, &Reading::reads);
      if (same == all.end()) {
        all.push_back({{std::string(reader.title)}, std::move(reads)});
      } else {
        same->readers.emplace_back(reader.title);
      }
    }
    return all;
  }

  void keep_for(const KnownTool& tool) { tool.remove_what_it_reads(found_, readers_.size()); }
  std::vector<Problem> take() { return std::move(found_); }

 private:
  void keep(Problem problem);

  std::string_view content_;
  Readers readers_;
  std::vector<Problem> found_;
  std::set<std::pair<Severity, std::string_view>> kinds_;  // of `found_`
};

}  // namespace cc::lint
