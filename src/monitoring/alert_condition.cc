#include "monitoring/alert_condition.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>

#include "base/errors.h"
#include "base/text/text.h"
#include "monitoring/errors.h"
#include "monitoring/metric_catalog.h"

namespace cc::monitoring {
namespace {

// How strongly an operator binds.
enum Precedence { kUnion, kFilter, kComparison, kSum, kProduct, kOperand };

struct Operator {
  std::string_view op;
  Precedence precedence;
  double (*apply)(double, double) = nullptr;  // a comparison returns 0 or 1
};
// Longer operators come first, because "<=" begins with "<".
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
constexpr std::size_t kMaxConditionBytes = 1000;  // limits the depth of the recursion

const Operator& find_operator(const AlertExpression& condition) {
  return *std::ranges::find(kOperators, std::string_view(condition.op), &Operator::op);
}

bool uses_metric(const AlertExpression& condition) {
  return !condition.metric_name.empty() || std::ranges::any_of(condition.operands, uses_metric);
}

// Whether it selects series by their values. A metric alone would always be an alert.
bool is_comparison(const AlertExpression& condition) {
  if (condition.op.empty()) return false;
  const Precedence precedence = find_operator(condition).precedence;
  if (precedence < kComparison) return std::ranges::all_of(condition.operands, is_comparison);
  return precedence == kComparison && uses_metric(condition);
}

// Parses text from its beginning.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : input_(text), rest_(trim(text)) {}

  std::string_view input() const { return input_; }
  bool at_end() const { return rest_.empty(); }
  bool consume(std::string_view op) {
    if (!rest_.starts_with(op)) return false;
    rest_ = trim(rest_.substr(op.size()));
    return true;
  }
  // Reads letters, digits, '_' and ':'; "" if there are none.
  std::string read_name() {
    const auto end = std::ranges::find_if_not(rest_, [](char c) {
      return (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == ':';
    });
    return advance(static_cast<std::size_t>(end - rest_.begin()));
  }
  // Reads a text in double quotes, with the escapes \\, \" and \n.
  std::optional<std::string> read_quoted() {
    if (!rest_.starts_with('"')) return {};
    std::string text;
    for (std::size_t pos = 1; pos < rest_.size(); ++pos) {
      char c = rest_[pos];
      if (c == '"') {
        rest_ = trim(rest_.substr(pos + 1));
        return text;
      }
      if (c == '\\' && pos + 1 < rest_.size()) {
        c = rest_[++pos];
        if (c == 'n') c = '\n';
      }
      text += c;
    }
    return {};
  }
  // Like consume(), but the word must not be the beginning of a longer name.
  bool consume_keyword(std::string_view word) {
    Scanner after = *this;
    if (after.read_name() != word) return false;
    *this = after;
    return true;
  }
  std::optional<double> read_number() {
    const std::string text(rest_);
    char* end = nullptr;
    const double value = std::strtod(text.c_str(), &end);
    if (end == text.c_str()) return {};
    advance(static_cast<std::size_t>(end - text.c_str()));
    return value;
  }

 private:
  std::string advance(std::size_t size) {
    std::string text(rest_.substr(0, size));
    rest_ = trim(rest_.substr(size));
    return text;
  }
  std::string_view input_, rest_;
};

std::optional<MetricSample> parse_line(std::string_view line) {
  Scanner scanner(line);
  MetricSample series{.name = scanner.read_name()};
  if (scanner.consume("{")) {
    while (!scanner.consume("}")) {
      const std::string label = scanner.read_name();
      if (label.empty() || !scanner.consume("=")) return {};
      auto value = scanner.read_quoted();
      if (!value) return {};
      series.labels[label] = *std::move(value);
      scanner.consume(",");
    }
  }
  const auto value = scanner.read_number();
  if (series.name.empty() || !value) return {};
  series.value = *value;
  return series;
}

// Finds the metric of a series, including the series of a histogram (NAME_bucket, NAME_sum, NAME_count).
const MetricInfo* find_series_metric(std::string_view series) {
  if (const MetricInfo* metric = find_metric(series)) return metric;
  for (const std::string_view part : {"_bucket", "_sum", "_count"}) {
    if (!series.ends_with(part)) continue;
    const MetricInfo* metric = find_metric(series.substr(0, series.size() - part.size()));
    if (metric != nullptr && metric->type == MetricType::histogram) return metric;
  }
  return nullptr;
}

Result<> validate_selector(const AlertExpression& condition) {
  const MetricInfo* metric = find_series_metric(condition.metric_name);
  if (metric == nullptr) {
    std::vector<std::string_view> names;
    for (const MetricInfo& info : metric_catalog())
      names.push_back(info.name);
    const std::string_view suggestion = find_closest_match(condition.metric_name, names);
    return fail(errors::MetricUnknown{
        .metric = condition.metric_name,
        .suggestion = suggestion.empty() ? MessageArg("") : MessageArg(errors::DidYouMean{.name = suggestion})});
  }
  const auto labels = split(metric->label_names, ',');
  for (const AlertExpression::LabelMatcher& matcher : condition.matchers) {
    if (std::ranges::find(labels, matcher.label) == labels.end() &&
        !(matcher.label == "le" && condition.metric_name.ends_with("_bucket"))) {
      return fail(errors::MetricLabelUnknown{.metric = condition.metric_name,
                                             .label = matcher.label,
                                             .labels = metric->label_names.empty()
                                                           ? MessageArg(errors::MetricNoLabels{})
                                                           : MessageArg(metric->label_names)});
    }
  }
  return {};
}

std::unexpected<Error> syntax_error(const Scanner& scanner, const LocalizedMessage& cause) {
  return fail(errors::AlertExpressionInvalid{.expression = scanner.input(), .cause = cause});
}

Result<AlertExpression> parse_binary_expression(Scanner& scanner, Precedence precedence);

Result<AlertExpression> parse_operand(Scanner& scanner) {
  if (scanner.consume("(")) {
    TRY(AlertExpression inner, parse_binary_expression(scanner, kUnion));
    if (!scanner.consume(")")) return syntax_error(scanner, errors::AlertExpressionOpenParenthesis{});
    return inner;
  }
  if (const auto number = scanner.read_number()) {
    if (std::isnan(*number)) return syntax_error(scanner, errors::AlertExpressionNan{});
    return AlertExpression{.constant = *number};
  }
  AlertExpression series{.metric_name = scanner.read_name()};
  if (series.metric_name.empty()) return syntax_error(scanner, errors::AlertExpressionNoOperand{});
  if (scanner.consume("(")) return syntax_error(scanner, errors::AlertExpressionFunction{});
  if (scanner.consume("{")) {
    while (!scanner.consume("}")) {
      AlertExpression::LabelMatcher matcher{.label = scanner.read_name()};
      matcher.must_equal = !scanner.consume("!=");
      if (matcher.label.empty() || (matcher.must_equal && !scanner.consume("=")))
        return syntax_error(scanner, errors::AlertExpressionLabelOperator{});
      auto value = scanner.read_quoted();
      if (!value) return syntax_error(scanner, errors::AlertExpressionLabelValue{});
      matcher.value = *std::move(value);
      series.matchers.push_back(std::move(matcher));
      scanner.consume(",");
    }
  }
  TRYV(validate_selector(series));
  return series;
}

// Parses operands that are joined by operators of at least this strength.
Result<AlertExpression> parse_binary_expression(Scanner& scanner, Precedence precedence) {
  if (precedence == kOperand) return parse_operand(scanner);
  const auto next_precedence = static_cast<Precedence>(precedence + 1);
  TRY(AlertExpression left, parse_binary_expression(scanner, next_precedence));
  while (true) {
    const auto found = std::ranges::find_if(kOperators, [&](const Operator& candidate) {
      return candidate.precedence == precedence &&
             (precedence < kComparison ? scanner.consume_keyword(candidate.op) : scanner.consume(candidate.op));
    });
    if (found == kOperators.end()) return left;
    TRY(AlertExpression right, parse_binary_expression(scanner, next_precedence));
    AlertExpression combined{.op = std::string(found->op)};
    combined.operands.push_back(std::move(left));
    combined.operands.push_back(std::move(right));
    left = std::move(combined);
  }
}

bool has_label(const MetricSample& series, const AlertExpression::LabelMatcher& matcher) {
  const auto found = series.labels.find(matcher.label);
  if (found == series.labels.end()) return false;
  // Prometheus 3 writes the bucket "1" as "1.0".
  if (matcher.label == "le")
    return std::strtod(found->second.c_str(), nullptr) == std::strtod(matcher.value.c_str(), nullptr);
  return found->second == matcher.value;
}

std::vector<MetricSample> select_series(const AlertExpression& condition, const std::vector<MetricSample>& samples) {
  std::vector<MetricSample> selected;
  for (const MetricSample& series : samples) {
    const auto matches = [&](const AlertExpression::LabelMatcher& matcher) {
      return has_label(series, matcher) == matcher.must_equal;
    };
    if (series.name == condition.metric_name && std::ranges::all_of(condition.matchers, matches))
      selected.push_back(series);
  }
  return selected;
}

bool labels_match(const MetricSample& left, const MetricSample& right) {
  return left.labels == right.labels || left.labels.empty() || right.labels.empty();
}

}  // namespace

std::vector<MetricSample> parse_exposition(std::string_view text) {
  std::vector<MetricSample> samples;
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with('#')) continue;
    if (auto series = parse_line(line)) samples.push_back(*std::move(series));
  }
  return samples;
}

std::vector<MetricSample> AlertExpression::evaluate(const std::vector<MetricSample>& samples) const {
  if (!metric_name.empty()) return select_series(*this, samples);
  if (op.empty()) return {MetricSample{.value = constant}};
  const Operator& operation = find_operator(*this);
  std::vector<MetricSample> left = operands.front().evaluate(samples);
  const std::vector<MetricSample> right = operands.back().evaluate(samples);
  if (operation.precedence == kUnion) {
    for (const MetricSample& series : right)
      if (std::ranges::find(left, series.labels, &MetricSample::labels) == left.end()) left.push_back(series);
    return left;
  }
  if (operation.precedence == kFilter) {
    std::erase_if(left, [&](const MetricSample& series) {
      const bool found =
          std::ranges::any_of(right, [&](const MetricSample& other) { return labels_match(series, other); });
      return found != (op == "and");
    });
    return left;
  }
  std::vector<MetricSample> results;
  for (const MetricSample& first : left) {
    for (const MetricSample& second : right) {
      if (!labels_match(first, second)) continue;
      double value = operation.apply(first.value, second.value);
      if (operation.precedence == kComparison) {
        if (value == 0) continue;
        value = uses_metric(operands.front()) ? first.value : second.value;
      }
      results.push_back({.labels = first.labels.empty() ? second.labels : first.labels, .value = value});
    }
  }
  return results;
}

Result<AlertExpression> parse_alert_expression(std::string_view text) {
  if (text.size() > kMaxConditionBytes) return fail(errors::AlertExpressionTooLong{.limit = kMaxConditionBytes});
  Scanner scanner(text);
  TRY(AlertExpression condition, parse_binary_expression(scanner, kUnion));
  if (!scanner.at_end()) return syntax_error(scanner, errors::AlertExpressionOperator{});
  if (!is_comparison(condition)) return syntax_error(scanner, errors::AlertExpressionNoComparison{});
  return condition;
}

}  // namespace cc::monitoring
