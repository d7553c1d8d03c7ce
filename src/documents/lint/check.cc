#include "documents/lint/check.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/keys/plain_secrets.h"
#include "documents/lint/errors.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

constexpr std::string_view kFirstMark = "\xEF\xBB\xBF";

const Rule kByteOrderMarkRule{"byte-order-mark",
                              errors::LintByteOrderMark{},
                              errors::FixSaveWithoutMark{},
                              {{"java-properties", errors::AsPartOfFirstKey{}},
                               {"spring-boot", errors::AsPartOfFirstKey{}},
                               {"go-json"},
                               {"javascript-json"},
                               {"serde_json"},
                               {"tomllib"},
                               {"tomli"},
                               {"go-toml"}}};

// After a byte order mark serde_yaml counts columns wrongly, and refuses the next unindented line.
const Rule kYamlMark{kByteOrderMarkRule.code, kByteOrderMarkRule.message, kByteOrderMarkRule.write, {{"serde_yaml"}}};

bool is_indented_by_mark(std::string_view content) {
  if (content.empty() || std::string_view("# \t\r\n{[").contains(content[0])) return false;
  for (std::size_t at = content.find('\n'); at != std::string_view::npos; at = content.find('\n', at + 1)) {
    if (at + 1 < content.size() && !std::string_view("# \t\r\n").contains(content[at + 1])) return true;
  }
  return false;
}

Problem problem_of(const Error& error) {
  Problem problem{.severity = Severity::error, .code = kSyntax, .message = error.message};
  if (!error.is<errors::SyntaxError>()) return problem;
  problem.line = error.values.at("line").to_number<std::size_t>();
  problem.column = error.values.at("column").to_number<std::size_t>();
  const boost::json::value& named = error.values.at("problem");
  Error cause = restore_error(error.code, named.at("reason").as_string(), named.at("values").as_object());
  problem.message = std::move(cause.message);
  problem.phrase = Phrase{.reason = cause.reason, .values = std::move(cause.values)};
  return problem;
}

// What Git leaves in place of a content. Properties and text would accept it, and other formats give no useful error.
// This is no part of check_format(), which contents that were published must pass.
std::optional<Problem> leftover_of_git(std::string_view content) {
  const auto problem = [](std::size_t offset, const Phrase& why) {
    return Problem{.severity = Severity::error,
                   .code = kSyntax,
                   .offset = offset,
                   .message = sentence_of(why, ErrorLanguage::english),
                   .phrase = why};
  };
  if (content.starts_with("version https://git-lfs.github.com/spec/")) return problem(0, errors::GitLfsPointer{});
  if (!content.contains("<<<<<<<") && !content.contains(">>>>>>>")) return std::nullopt;
  std::set<std::size_t> separators;  // the lengths of the lines that have only "="
  for (const std::string_view line : split(content, '\n')) {
    if (trim(line).find_first_not_of('=') == std::string_view::npos) separators.insert(trim(line).size());
  }
  for (const std::string_view marker : {"<<<<<<<", ">>>>>>>"}) {
    for (std::size_t at = content.find(marker); at != std::string_view::npos; at = content.find(marker, at + 1)) {
      if (at != 0 && content[at - 1] != '\n') continue;
      const std::size_t end = std::min(content.find_first_not_of(marker.front(), at), content.size());
      // A longer one (conflict-marker-size) can be a banner, so it counts only with its label and its separator.
      const bool is_marker = end - at == marker.size()
                                 ? end == content.size() || std::string_view(" \r\n").contains(content[end])
                                 : content.substr(end).starts_with(' ') && separators.contains(end - at);
      if (is_marker) return problem(at, errors::GitConflictMarker{});
    }
  }
  return std::nullopt;
}

Result<> lint_format(Format format, Problems& problems) {
  if (format == Format::yaml) {
    TRYV(lint_yaml(problems));
    lint_key_case(format, problems);
    lint_spring_profiles(format, problems);
    lint_flagd(format, problems);
    return {};
  }
  TRYV(check_format(format, problems.content()));
  switch (format) {
    case Format::properties:
      lint_properties(problems);
      lint_spring_profiles(format, problems);
      break;
    case Format::json:
      lint_json(problems);
      lint_flagd(format, problems);
      break;
    case Format::toml:
      lint_toml(problems);
      lint_key_case(format, problems);
      break;
    case Format::xml:
      lint_xml(problems);
      break;
    case Format::yaml:
    case Format::env:
    case Format::text:
      break;
  }
  return {};
}

// The line at `at`, shortened to kLongestText bytes.
std::string line_around(std::string_view content, std::size_t at) {
  constexpr std::size_t kBefore = 80, kLongestText = 160;
  const auto is_inside = [&](std::size_t i) { return (static_cast<unsigned char>(content[i]) & 0xC0) == 0x80; };
  at = std::min(at, content.size());
  std::size_t begin = at, end = at;
  while (begin > 0 && content[begin - 1] != '\n' && content[begin - 1] != '\r' &&
         (at - begin < kBefore || is_inside(begin)))
    --begin;
  while (end < content.size() && content[end] != '\n' && content[end] != '\r' &&
         (end - begin < kLongestText || is_inside(end)))
    ++end;
  return std::string(content.substr(begin, end - begin));
}

std::size_t make_changes(std::string& content, const std::vector<Problem>& problems) {
  std::vector<const Replacement*> fixes;
  for (const Problem& problem : problems) {
    if (problem.fix) fixes.push_back(&*problem.fix);
  }
  std::ranges::sort(fixes, {}, &Replacement::offset);
  std::string out;
  std::size_t at = 0, changes = 0;
  for (const Replacement* fix : fixes) {
    if (fix->offset < at) continue;  // overlaps the previous change
    out.append(content, at, fix->offset - at);
    out += fix->text;
    at = fix->offset + fix->size;
    ++changes;
  }
  content = out.append(content, at);
  return changes;
}

}  // namespace

std::string_view to_string(Verdict verdict) noexcept {
  switch (verdict) {
    case Verdict::ok:
      return "ok";
    case Verdict::warn:
      return "warn";
    case Verdict::refuse:
      break;
  }
  return "refuse";
}

Verdict verdict_of(const std::vector<Problem>& problems) noexcept {
  Verdict verdict = Verdict::ok;
  for (const Problem& problem : problems) {
    if (problem.severity == Severity::error) return Verdict::refuse;
    if (problem.severity == Severity::warning) verdict = Verdict::warn;
  }
  return verdict;
}

void find_lines(std::string_view content, std::vector<Problem>& problems) {
  std::size_t at = 0, line = 1, column = 1;
  for (Problem& problem : problems) {
    for (; at < problem.offset && at < content.size(); ++at) {
      const char c = content[at];
      if (c == '\n' || (c == '\r' && !content.substr(at + 1).starts_with('\n'))) {
        ++line;
        column = 1;
      } else if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) {
        ++column;
      }
    }
    problem.line = line;
    problem.column = column;
    problem.text = line_around(content, problem.offset);
  }
}

std::vector<Problem> check(Format format, std::string_view content, const Readers& readers) {
  const std::size_t mark = content.starts_with(kFirstMark) ? kFirstMark.size() : 0;
  if (auto leftover = leftover_of_git(content.substr(mark))) {
    std::vector<Problem> only{*std::move(leftover)};
    find_lines(content.substr(mark), only);
    return only;
  }
  Problems problems(content.substr(mark), readers_of(format, readers));
  if (auto checked = lint_format(format, problems); !checked) return {problem_of(checked.error())};
  std::vector<Problem> found = problems.take();
  std::ranges::sort(found, {}, [](const Problem& problem) { return std::pair(problem.offset, problem.code); });
  find_lines(problems.content(), found);
  for (Problem& problem : found) {
    problem.offset += mark;
    if (problem.fix) problem.fix->offset += mark;
  }
  const bool is_yaml = format == Format::yaml;
  if (mark != 0 && format != Format::xml && format != Format::text &&
      (!is_yaml || is_indented_by_mark(problems.content()))) {
    Problems first(content, readers_of(format, readers));
    first.add(is_yaml ? kYamlMark : kByteOrderMarkRule, 0, Replacement{0, mark, ""});
    std::vector<Problem> begin = first.take();
    found.insert(found.begin(), std::make_move_iterator(begin.begin()), std::make_move_iterator(begin.end()));
  }
  return found;
}

std::vector<Problem> check_passwords(Format format, std::string_view content) {
  std::vector<Problem> found;
  if (!check_format(format, content)) return found;
  for (const TextMatch& match : plain_secrets_in(format, content)) {
    const Phrase why =
        match.key.empty() ? Phrase(errors::PlainPassword{}) : errors::PlainPasswordOfKey{.key = match.key};
    found.push_back({.code = "plain-password",
                     .message = sentence_of(why, ErrorLanguage::english),
                     .line = match.line,
                     .phrase = why});
  }
  return found;
}

Corrected correct(Format format, std::string_view content, const Readers& readers) {
  const Corrected unchanged{.content = std::string(content), .problems = check(format, content, readers)};
  Corrected corrected = unchanged;
  // check() reports a limited number of problems, and changes may overlap.
  while (std::ranges::any_of(corrected.problems, [](const Problem& problem) { return problem.fix.has_value(); })) {
    corrected.changes += make_changes(corrected.content, corrected.problems);
    corrected.problems = check(format, corrected.content, readers);
  }
  // Removing the byte order mark can make a key a duplicate.
  return verdict_of(corrected.problems) > verdict_of(unchanged.problems) ? unchanged : corrected;
}

}  // namespace cc::lint
