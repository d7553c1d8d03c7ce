#include "documents/lint/rule.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/lint/errors.h"

namespace cc::lint {
namespace {

// limits memory; more than a person reads
constexpr std::size_t kMaxProblems = 1000;

bool is_about(const Exception& exception, const Reader& reader) {
  return exception.reader == reader.name && reader.version >= exception.since && reader.version < exception.before;
}

}  // namespace

std::string_view to_string(Severity severity) noexcept {
  switch (severity) {
    case Severity::note:
      return "note";
    case Severity::warning:
      return "warning";
    case Severity::error:
      break;
  }
  return "error";
}

std::string sentence(const Problem& problem) {
  std::string text = problem.message;
  for (const Reading& reading : problem.readings)
    text += fmt::format("; {}: {}", fmt::join(reading.readers, ", "), reading.reads);
  if (problem.write.empty()) return text;
  std::string advice = problem.write;
  if (advice[0] >= 'a' && advice[0] <= 'z') advice[0] = static_cast<char>(advice[0] - 'a' + 'A');
  return text + ". " + advice;
}

ErrorValue description(const Problem& problem) {
  return problem.phrase ? ErrorValue(*problem.phrase) : ErrorValue(sentence(problem));
}

void add_remark(Problem& problem, const Phrase& remark) {
  problem.message += fmt::format(" ({})", sentence_of(remark, ErrorLanguage::english));
  if (problem.phrase) problem.phrase = errors::ProblemWithRemark{.problem = *problem.phrase, .remark = remark};
}

boost::json::object to_json(const Problem& problem) {
  boost::json::array readings;
  for (const Reading& reading : problem.readings) {
    readings.push_back(
        boost::json::object{{"readers", boost::json::value_from(reading.readers)}, {"reads", reading.reads}});
  }
  return {{"severity", to_string(problem.severity)},
          {"code", problem.code},
          {"line", problem.line},
          {"column", problem.column},
          {"text", printable(problem.text)},
          {"message", problem.message},
          {"readings", std::move(readings)},
          {"write", problem.write},
          {"fixable", problem.fix.has_value()}};
}

std::string shortened(std::string_view text) {
  constexpr std::size_t kLongest = 80;
  return text.size() <= kLongest ? std::string(text) : printable(text, kLongest);
}

void Problems::add(Problem problem) {
  if (is_full(problem.severity, problem.code)) return;
  for (Reading& reading : problem.readings)
    reading.reads = shortened(reading.reads);
  keep(std::move(problem));
}

void Problems::keep(Problem problem) {
  kinds_.emplace(problem.severity, problem.code);
  found_.push_back(std::move(problem));
}

bool Problems::is_full(Severity severity, std::string_view code) const {
  return found_.size() >= kMaxProblems && kinds_.contains({severity, code});
}

bool Problems::concerns(const Rule& rule) const {
  return std::ranges::any_of(readers_, [&](const Reader& reader) {
    return std::ranges::any_of(rule.exceptions,
                               [&](const Exception& exception) { return is_about(exception, reader); });
  });
}

void Problems::add(const Rule& rule, std::size_t offset, std::optional<Replacement> fix) {
  if (is_full(rule.severity, rule.code)) return;
  std::vector<Reading> readings;
  for (const Reader& reader : readers_) {
    for (const Exception& exception : rule.exceptions) {
      if (!is_about(exception, reader)) continue;
      const auto same = std::ranges::find(readings, exception.reads, &Reading::reads);
      if (same == readings.end()) {
        readings.push_back({{std::string(reader.title)}, std::string(exception.reads)});
      } else {
        same->readers.emplace_back(reader.title);
      }
    }
  }
  if (readings.empty() && !rule.exceptions.empty()) return;
  keep({.severity = rule.severity,
        .code = rule.code,
        .offset = offset,
        .message = std::string(rule.message),
        .readings = std::move(readings),
        .write = std::string(rule.write),
        .fix = std::move(fix)});
}

}  // namespace cc::lint
