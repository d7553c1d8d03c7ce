#include "documents/lint/check.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "base/text/unicode.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/lint/errors.h"
#include "documents/lint/format_rules.h"
#include "documents/merge/declaration.h"
#include "documents/search/plaintext_secrets.h"

namespace cc::lint {
namespace {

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

// After a byte order mark serde_yaml counts columns wrongly, and rejects the next unindented line.
const Rule kYamlBomRule{
    kByteOrderMarkRule.code, kByteOrderMarkRule.message, kByteOrderMarkRule.suggestion, {{"serde_yaml"}}};

bool is_indented_by_bom(std::string_view content) {
  if (content.empty() || std::string_view("# \t\r\n{[").contains(content[0])) return false;
  for (std::size_t pos = content.find('\n'); pos != std::string_view::npos; pos = content.find('\n', pos + 1)) {
    if (pos + 1 < content.size() && !std::string_view("# \t\r\n").contains(content[pos + 1])) return true;
  }
  return false;
}

Problem error_to_problem(const Error& error) {
  Problem problem{.severity = Severity::error, .code = kSyntaxErrorCode, .message = error.message};
  if (!error.is<errors::SyntaxError>()) return problem;
  problem.line = error.values.at("line").to_number<std::size_t>();
  problem.column = error.values.at("column").to_number<std::size_t>();
  const boost::json::value& named = error.values.at("problem");
  Error cause = error_from_fields(error.code, named.at("reason").as_string(), named.at("values").as_object());
  problem.message = std::move(cause.message);
  problem.localized_message = LocalizedMessage{.reason = cause.reason, .values = std::move(cause.values)};
  return problem;
}

// Names a likely cause that nobody can see, if the line of the error or the one before it has one.
Problem name_invisible_character(std::string_view content, Problem problem) {
  if (find_invalid_utf8(content) != std::string_view::npos) return problem;
  const std::vector<std::string_view> lines = split(content, '\n');
  for (std::size_t line = std::min(problem.line, lines.size()); line > 0 && line + 2 > problem.line; --line) {
    if (const auto code_point = find_invisible_character(lines[line - 1])) {
      append_to_message(
          problem, errors::LineHasInvisibleCharacter{.line = line, .code_point = fmt::format("{:04X}", *code_point)});
      break;
    }
  }
  return problem;
}

// What Git or a shell leaves in place of a content. Properties and text would accept it, and other formats give no
// useful error. This is no part of validate_syntax(), which contents that were published must pass.
std::optional<Problem> find_tool_artifact(ConfigFormat format, std::string_view content) {
  const auto problem = [](std::size_t offset, const LocalizedMessage& reason) {
    return Problem{.severity = Severity::error,
                   .code = kSyntaxErrorCode,
                   .offset = offset,
                   .message = format_message(reason, MessageLanguage::english),
                   .localized_message = reason};
  };
  if (content.starts_with("version https://git-lfs.github.com/spec/")) return problem(0, errors::GitLfsPointer{});
  if (const std::size_t zero = content.find('\0'); zero != std::string_view::npos && format != ConfigFormat::text &&
                                                   find_invalid_utf8(content) == std::string_view::npos)
    return problem(zero, errors::NullCharacter{});
  if (!content.contains("<<<<<<<") && !content.contains(">>>>>>>")) return std::nullopt;
  std::set<std::size_t> separators;  // the lengths of the lines that have only "="
  for (const std::string_view line : split(content, '\n')) {
    if (trim(line).find_first_not_of('=') == std::string_view::npos) separators.insert(trim(line).size());
  }
  for (const std::string_view marker : {"<<<<<<<", ">>>>>>>"}) {
    for (std::size_t pos = content.find(marker); pos != std::string_view::npos; pos = content.find(marker, pos + 1)) {
      if (pos != 0 && content[pos - 1] != '\n') continue;
      const std::size_t end = std::min(content.find_first_not_of(marker.front(), pos), content.size());
      // A longer one (conflict-marker-size) can be a banner, so it counts only with its label and its separator.
      const bool is_marker = end - pos == marker.size()
                                 ? end == content.size() || std::string_view(" \r\n").contains(content[end])
                                 : content.substr(end).starts_with(' ') && separators.contains(end - pos);
      if (is_marker) return problem(pos, errors::GitConflictMarker{});
    }
  }
  return std::nullopt;
}

Result<> lint_format(ConfigFormat format, ProblemCollector& problems) {
  if (format == ConfigFormat::xml) TRYV(validate_syntax(format, problems.content()));
  TRY(const Document document, parse_document(format, problems.content()));
  lint_slips(document, problems);
  switch (format) {
    case ConfigFormat::yaml:
      lint_yaml(document, problems);
      lint_key_case(document, problems);
      lint_spring_profiles(document, problems);
      lint_flagd(document, problems);
      break;
    case ConfigFormat::properties:
      lint_properties(document, problems);
      lint_spring_profiles(document, problems);
      break;
    case ConfigFormat::json:
      lint_json(document, problems);
      lint_key_case(document, problems);
      lint_flagd(document, problems);
      break;
    case ConfigFormat::toml:
      lint_toml(problems);
      lint_key_case(document, problems);
      break;
    case ConfigFormat::xml:
      lint_xml(problems);
      break;
    case ConfigFormat::env:
      lint_env(document, problems);
      break;
    case ConfigFormat::text:
      break;
  }
  return {};
}

// The line at `pos`, shortened to kMaxText bytes.
std::string line_excerpt(std::string_view content, std::size_t pos) {
  constexpr std::size_t kBefore = 80, kMaxText = 160;
  const auto is_inside = [&](std::size_t i) { return (static_cast<unsigned char>(content[i]) & 0xC0) == 0x80; };
  pos = std::min(pos, content.size());
  std::size_t begin = pos, end = pos;
  while (begin > 0 && content[begin - 1] != '\n' && content[begin - 1] != '\r' &&
         (pos - begin < kBefore || is_inside(begin)))
    --begin;
  while (end < content.size() && content[end] != '\n' && content[end] != '\r' &&
         (end - begin < kMaxText || is_inside(end)))
    ++end;
  return std::string(content.substr(begin, end - begin));
}

std::size_t apply_replacements(std::string& content, const std::vector<Problem>& problems) {
  std::vector<const Replacement*> fixes;
  for (const Problem& problem : problems) {
    if (problem.fix) fixes.push_back(&*problem.fix);
  }
  std::ranges::sort(fixes, {}, &Replacement::offset);
  std::string out;
  std::size_t pos = 0, changes = 0;
  for (const Replacement* fix : fixes) {
    if (fix->offset < pos) continue;  // overlaps the previous change
    out.append(content, pos, fix->offset - pos);
    out += fix->text;
    pos = fix->offset + fix->size;
    ++changes;
  }
  content = out.append(content, pos);
  return changes;
}

}  // namespace

std::string_view to_string(Verdict verdict) noexcept {
  switch (verdict) {
    case Verdict::ok:
      return "ok";
    case Verdict::warn:
      return "warn";
    case Verdict::reject:
      break;
  }
  return "refuse";
}

Verdict compute_verdict(const std::vector<Problem>& problems) noexcept {
  Verdict verdict = Verdict::ok;
  for (const Problem& problem : problems) {
    if (problem.severity == Severity::error) return Verdict::reject;
    if (problem.severity == Severity::warning) verdict = Verdict::warn;
  }
  return verdict;
}

void fill_line_info(std::string_view content, std::vector<Problem>& problems) {
  std::size_t pos = 0, line = 1, column = 1;
  for (Problem& problem : problems) {
    for (; pos < problem.offset && pos < content.size(); ++pos) {
      const char c = content[pos];
      if (c == '\n' || (c == '\r' && !content.substr(pos + 1).starts_with('\n'))) {
        ++line;
        column = 1;
      } else if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) {
        ++column;
      }
    }
    problem.line = line;
    problem.column = column;
    problem.line_text = line_excerpt(content, problem.offset);
  }
}

std::vector<Problem> lint_content(ConfigFormat format, std::string_view content, const ParserSpecs& parsers) {
  const std::size_t bom_size = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  if (auto leftover = find_tool_artifact(format, content.substr(bom_size))) {
    std::vector<Problem> only{*std::move(leftover)};
    fill_line_info(content.substr(bom_size), only);
    return only;
  }
  ProblemCollector problems(content.substr(bom_size), filter_parsers(format, parsers));
  if (auto checked = lint_format(format, problems); !checked)
    return {name_invisible_character(problems.content(), error_to_problem(checked.error()))};
  std::vector<Problem> found = problems.take_problems();
  std::ranges::sort(found, {}, [](const Problem& problem) { return std::pair(problem.offset, problem.code); });
  fill_line_info(problems.content(), found);
  for (Problem& problem : found) {
    problem.offset += bom_size;
    if (problem.fix) problem.fix->offset += bom_size;
  }
  const bool is_yaml = format == ConfigFormat::yaml;
  if (bom_size != 0 && format != ConfigFormat::xml && format != ConfigFormat::text &&
      (!is_yaml || is_indented_by_bom(problems.content()))) {
    ProblemCollector first(content, filter_parsers(format, parsers));
    first.add(is_yaml ? kYamlBomRule : kByteOrderMarkRule, 0, Replacement{0, bom_size, ""});
    std::vector<Problem> begin = first.take_problems();
    found.insert(found.begin(), std::make_move_iterator(begin.begin()), std::make_move_iterator(begin.end()));
  }
  return found;
}

std::vector<Problem> lint_plaintext_passwords(ConfigFormat format, std::string_view content) {
  std::vector<Problem> found;
  // The search parses a config with keys, and finds nothing in an invalid one.
  if (!can_flatten(format) && !validate_syntax(format, content)) return found;
  for (const TextMatch& match : find_plaintext_secrets(format, content)) {
    const LocalizedMessage reason =
        match.key.empty() ? LocalizedMessage(errors::PlainPassword{}) : errors::PlainPasswordOfKey{.key = match.key};
    found.push_back({.code = "plain-password",
                     .message = format_message(reason, MessageLanguage::english),
                     .line = match.line,
                     .localized_message = reason});
  }
  return found;
}

void lint_merge_declaration(std::string_view name, ConfigFormat format, std::string_view content,
                            std::vector<Problem>& problems) {
  constexpr std::string_view kName = MergeDeclaration::kConfigName;
  if (!equals_ignore_case(name.substr(0, name.rfind('.')), kName.substr(0, kName.rfind('.')))) return;
  if (const auto error = std::ranges::find(problems, kSyntaxErrorCode, &Problem::code); error != problems.end()) {
    if (content.contains('{')) append_to_message(*error, errors::QuotePattern{});
    return;
  }
  const auto parsed = parse_merge_declaration(flatten_config(format, content).value_or(FlatDocuments()));
  if (parsed.has_value() == (name == kName)) return;
  const LocalizedMessage reason = parsed ? errors::DeclarationMisnamed{.name = kName} : parsed.error();
  problems.push_back({.severity = Severity::error,
                      .code = "merge-declaration",
                      .message = format_message(reason, MessageLanguage::english),
                      .localized_message = reason});
}

FixResult apply_fixes(ConfigFormat format, std::string_view content, const ParserSpecs& parsers) {
  const FixResult unchanged{.content = std::string(content),
                            .remaining_problems = lint_content(format, content, parsers)};
  FixResult result = unchanged;
  // lint_content() reports a limited number of problems, and changes may overlap.
  while (
      std::ranges::any_of(result.remaining_problems, [](const Problem& problem) { return problem.fix.has_value(); })) {
    result.fix_count += apply_replacements(result.content, result.remaining_problems);
    result.remaining_problems = lint_content(format, result.content, parsers);
  }
  // Removing the byte order mark can make a key a duplicate.
  return compute_verdict(result.remaining_problems) > compute_verdict(unchanged.remaining_problems) ? unchanged
                                                                                                    : result;
}

}  // namespace cc::lint
