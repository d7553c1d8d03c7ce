#include "net/monitor/condition.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>

#include "base/errors.h"
#include "base/text/text.h"
#include "net/monitor/catalog.h"
#include "net/monitor/errors.h"

namespace cc::monitor {
namespace {

// How strongly an operator binds.
enum Strength { kUnion, kFilter, kComparison, kSum, kProduct, kOperand };

struct Operator {
  std::string_view sign;
  Strength strength;
  double (*apply)(double, double) = nullptr;  // a comparison returns 0 or 1
};
// Longer signs first, because "<=" begins with "<".
constexpr auto kOperators = std::to_array<Operator>({
    {"or", kUnion},
    {"and", kFilter},
    {"unless", kFilter},
    {"==", kComparison, [](double a, double b) -> double { return a == b; }},
    {"!=", kComparison, [](double a, double b) -> double { return a != b; }},
    {"<=", kComparison, [](double a, double b) -> double { return a <= b; }},
    {">=", kComparison, [](double a, double b) -> double { return a >= b; }},
    {"<", kComparison, [](double a, double b) -> double { return a < b; }},
    {">", kComparison, [](double a, double b) -> double { return a > b; }},
    {"+", kSum, [](double a, double b) { return a + b; }},
    {"-", kSum, [](double a, double b) { return a - b; }},
    {"*", kProduct, [](double a, double b) { return a * b; }},
    {"/", kProduct, [](double a, double b) { return a / b; }},
});
constexpr std::size_t kLongestCondition = 1000;  // limits the depth of the recursion

const Operator& operator_of(const Condition& condition) {
  return *std::ranges::find(kOperators, std::string_view(condition.sign), &Operator::sign);
}

bool uses_metric(const Condition& condition) {
  return !condition.metric.empty() || std::ranges::any_of(condition.operands, uses_metric);
}

// Whether it selects series by their values. A metric alone would always be an alert.
bool compares(const Condition& condition) {
  if (condition.sign.empty()) return false;
  const Strength strength = operator_of(condition).strength;
  if (strength < kComparison) return std::ranges::all_of(condition.operands, compares);
  return strength == kComparison && uses_metric(condition);
}

// Parses text from its beginning.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : whole_(text), rest_(trim(text)) {}

  std::string_view whole() const { return whole_; }
  bool at_end() const { return rest_.empty(); }
  bool take(std::string_view sign) {
    if (!rest_.starts_with(sign)) return false;
    rest_ = trim(rest_.substr(sign.size()));
    return true;
  }
  // Reads letters, digits, '_' and ':'; "" if there are none.
  std::string name() {
    const auto end = std::ranges::find_if_not(rest_, [](char c) {
      return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == ':';
    });
    return taken(static_cast<std::size_t>(end - rest_.begin()));
  }
  // Reads a text in double quotes, with the escapes \\, \" and \n.
  std::optional<std::string> quoted() {
    if (!rest_.starts_with('"')) return {};
    std::string text;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      char c = rest_[at];
      if (c == '"') {
        rest_ = trim(rest_.substr(at + 1));
        return text;
      }
      if (c == '\\' && at + 1 < rest_.size()) {
        c = rest_[++at];
        if (c == 'n') c = '\n';
      }
      text += c;
    }
    return {};
  }
  // Like take(), but the word must not be the beginning of a longer name.
  bool take_word(std::string_view word) {
    Scanner after = *this;
    if (after.name() != word) return false;
    *this = after;
    return true;
  }
  std::optional<double> number() {
    const std::string text(rest_);
    char* end = nullptr;
    const double value = std::strtod(text.c_str(), &end);
    if (end == text.c_str()) return {};
    taken(static_cast<std::size_t>(end - text.c_str()));
    return value;
  }

 private:
  std::string taken(std::size_t size) {
    std::string text(rest_.substr(0, size));
    rest_ = trim(rest_.substr(size));
    return text;
  }
  std::string_view whole_, rest_;
};

std::optional<Series> parse_line(std::string_view line) {
  Scanner scanner(line);
  Series series{.name = scanner.name()};
  if (scanner.take("{")) {
    while (!scanner.take("}")) {
      const std::string label = scanner.name();
      if (label.empty() || !scanner.take("=")) return {};
      auto value = scanner.quoted();
      if (!value) return {};
      series.labels[label] = *std::move(value);
      scanner.take(",");
    }
  }
  const auto value = scanner.number();
  if (series.name.empty() || !value) return {};
  series.value = *value;
  return series;
}

// Finds the metric of a series, including the series of a histogram (NAME_bucket, NAME_sum, NAME_count).
const MetricInfo* metric_of(std::string_view series) {
  if (const MetricInfo* metric = find_metric(series)) return metric;
  for (const std::string_view part : {"_bucket", "_sum", "_count"}) {
    if (!series.ends_with(part)) continue;
    const MetricInfo* metric = find_metric(series.substr(0, series.size() - part.size()));
    if (metric != nullptr && metric->type == MetricType::histogram) return metric;
  }
  return nullptr;
}

Result<> check(const Condition& condition) {
  const MetricInfo* metric = metric_of(condition.metric);
  if (metric == nullptr) {
    std::vector<std::string_view> names;
    for (const MetricInfo& each : catalog())
      names.push_back(each.name);
    const std::string_view near = closest_match(condition.metric, names);
    return fail(errors::MetricUnknown{
        .metric = condition.metric,
        .suggestion = near.empty() ? ErrorValue("") : ErrorValue(errors::DidYouMean{.name = near})});
  }
  const auto labels = split(metric->labels, ',');
  for (const Condition::Matcher& each : condition.matchers) {
    if (std::ranges::find(labels, each.label) == labels.end() &&
        !(each.label == "le" && condition.metric.ends_with("_bucket"))) {
      return fail(errors::MetricLabelUnknown{
          .metric = condition.metric,
          .label = each.label,
          .labels = metric->labels.empty() ? ErrorValue(errors::MetricNoLabels{}) : ErrorValue(metric->labels)});
    }
  }
  return {};
}

std::unexpected<Error> wrong_syntax(const Scanner& scanner, const Phrase& what) {
  return fail(errors::AlertExpressionInvalid{.expression = scanner.whole(), .cause = what});
}

Result<Condition> parse_operations(Scanner& scanner, Strength strength);

Result<Condition> parse_operand(Scanner& scanner) {
  if (scanner.take("(")) {
    TRY(Condition inner, parse_operations(scanner, kUnion));
    if (!scanner.take(")")) return wrong_syntax(scanner, errors::AlertExpressionOpenParenthesis{});
    return inner;
  }
  if (const auto number = scanner.number()) {
    if (std::isnan(*number)) return wrong_syntax(scanner, errors::AlertExpressionNan{});
    return Condition{.number = *number};
  }
  Condition series{.metric = scanner.name()};
  if (series.metric.empty()) return wrong_syntax(scanner, errors::AlertExpressionNoOperand{});
  if (scanner.take("(")) return wrong_syntax(scanner, errors::AlertExpressionFunction{});
  if (scanner.take("{")) {
    while (!scanner.take("}")) {
      Condition::Matcher matcher{.label = scanner.name()};
      matcher.equal = !scanner.take("!=");
      if (matcher.label.empty() || (matcher.equal && !scanner.take("=")))
        return wrong_syntax(scanner, errors::AlertExpressionLabelOperator{});
      auto value = scanner.quoted();
      if (!value) return wrong_syntax(scanner, errors::AlertExpressionLabelValue{});
      matcher.value = *std::move(value);
      series.matchers.push_back(std::move(matcher));
      scanner.take(",");
    }
  }
  TRYV(check(series));
  return series;
}

// Parses operands that are joined by operators of at least this strength.
Result<Condition> parse_operations(Scanner& scanner, Strength strength) {
  if (strength == kOperand) return parse_operand(scanner);
  const auto stronger = static_cast<Strength>(strength + 1);
  TRY(Condition left, parse_operations(scanner, stronger));
  while (true) {
    const auto found = std::ranges::find_if(kOperators, [&](const Operator& each) {
      return each.strength == strength &&
             (strength < kComparison ? scanner.take_word(each.sign) : scanner.take(each.sign));
    });
    if (found == kOperators.end()) return left;
    TRY(Condition right, parse_operations(scanner, stronger));
    Condition both{.sign = std::string(found->sign)};
    both.operands.push_back(std::move(left));
    both.operands.push_back(std::move(right));
    left = std::move(both);
  }
}

bool has_label(const Series& series, const Condition::Matcher& matcher) {
  const auto found = series.labels.find(matcher.label);
  if (found == series.labels.end()) return false;
  // Prometheus 3 writes the bucket "1" as "1.0".
  if (matcher.label == "le")
    return std::strtod(found->second.c_str(), nullptr) == std::strtod(matcher.value.c_str(), nullptr);
  return found->second == matcher.value;
}

std::vector<Series> selected_by(const Condition& condition, const std::vector<Series>& page) {
  std::vector<Series> selected;
  for (const Series& series : page) {
    const auto fits = [&](const Condition::Matcher& each) { return has_label(series, each) == each.equal; };
    if (series.name == condition.metric && std::ranges::all_of(condition.matchers, fits)) selected.push_back(series);
  }
  return selected;
}

bool are_combined(const Series& left, const Series& right) {
  return left.labels == right.labels || left.labels.empty() || right.labels.empty();
}

}  // namespace

std::vector<Series> parse_page(std::string_view page) {
  std::vector<Series> all;
  for (const std::string_view line : split(page, '\n')) {
    if (line.starts_with('#')) continue;
    if (auto series = parse_line(line)) all.push_back(*std::move(series));
  }
  return all;
}

std::vector<Series> Condition::evaluate(const std::vector<Series>& page) const {
  if (!metric.empty()) return selected_by(*this, page);
  if (sign.empty()) return {Series{.value = number}};
  const Operator& operation = operator_of(*this);
  std::vector<Series> left = operands.front().evaluate(page);
  const std::vector<Series> right = operands.back().evaluate(page);
  if (operation.strength == kUnion) {
    for (const Series& each : right)
      if (std::ranges::find(left, each.labels, &Series::labels) == left.end()) left.push_back(each);
    return left;
  }
  if (operation.strength == kFilter) {
    std::erase_if(left, [&](const Series& each) {
      const bool found = std::ranges::any_of(right, [&](const Series& other) { return are_combined(each, other); });
      return found != (sign == "and");
    });
    return left;
  }
  std::vector<Series> results;
  for (const Series& first : left) {
    for (const Series& second : right) {
      if (!are_combined(first, second)) continue;
      double value = operation.apply(first.value, second.value);
      if (operation.strength == kComparison) {
        if (value == 0) continue;
        value = uses_metric(operands.front()) ? first.value : second.value;
      }
      results.push_back({.labels = first.labels.empty() ? second.labels : first.labels, .value = value});
    }
  }
  return results;
}

Result<Condition> parse_condition(std::string_view text) {
  if (text.size() > kLongestCondition) return fail(errors::AlertExpressionTooLong{.limit = kLongestCondition});
  Scanner scanner(text);
  TRY(Condition condition, parse_operations(scanner, kUnion));
  if (!scanner.at_end()) return wrong_syntax(scanner, errors::AlertExpressionOperator{});
  if (!compares(condition)) return wrong_syntax(scanner, errors::AlertExpressionNoComparison{});
  return condition;
}

}  // namespace cc::monitor
