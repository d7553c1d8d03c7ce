#include "server/api/native/gray/gray_body.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"

namespace cc::api::native {
namespace {

Result<std::uint32_t> slots_in(const json::value& value) {
  if (!value.is_number()) return fail(Code::invalid_argument, "a percentage must be a number, such as 20 or 12.5");
  return slots_of_percent(value.to_number<double>());
}

Result<GraySteps> steps_in(const json::value& value) {
  GraySteps steps;
  if (value.is_null()) return steps;
  if (!value.is_object()) return fail(Code::invalid_argument, "steps must be an object, or null for none");
  const json::object& object = value.get_object();
  static const std::set<std::string_view> kKnown = {"percents", "every", "prometheus", "query",
                                                    "webhook",  "token", "on_failure", "then_promote"};
  for (const auto& member : object) {
    if (!kKnown.contains(member.key()))
      return fail(Code::invalid_argument, fmt::format("steps has an unknown member {}", quote(member.key())));
  }
  if (const json::value* const percents = object.if_contains("percents")) {
    if (!percents->is_array()) return fail(Code::invalid_argument, "percents must be a list, such as [25, 100]");
    for (const json::value& percent : percents->get_array()) {
      TRY(steps.shares.emplace_back(), slots_in(percent));
    }
  }
  TRY(const std::string every, required_string(object, "every"));
  TRY(steps.every, parse_duration(every));
  TRY(steps.prometheus, string_in(object, "prometheus"));
  TRY(steps.query, string_in(object, "query"));
  TRY(steps.webhook, string_in(object, "webhook"));
  TRY(const std::string on_failure, string_in(object, "on_failure"));
  if (!on_failure.empty() && on_failure != "hold" && on_failure != "abandon")
    return fail(Code::invalid_argument, "on_failure must be hold or abandon");
  steps.abandon = on_failure == "abandon";
  TRY(const auto promote, optional_bool(object, "then_promote"));
  steps.promote = promote.value_or(false);
  return steps;
}

}  // namespace

Result<service::GrayChange> gray_change_in(const json::object& body) {
  service::GrayChange change;
  TRY(change.content, optional_string(body, "content"));
  TRY(const std::string format, string_in(body, "format"));
  if (!format.empty()) {
    TRY(change.format, parse_format(format));
  }
  if (body.contains("labels") || body.contains("addresses")) {
    GrayRule& rule = change.rule.emplace();
    TRY(rule.labels, optional_strings(body, "labels"));
    TRY(rule.addresses, optional_strings(body, "addresses"));
  }
  if (const json::value* const percent = body.if_contains("percent")) {
    TRY(change.share, slots_in(*percent));
  }
  TRY(change.comment, optional_string(body, "comment"));
  if (const json::value* const steps = body.if_contains("steps")) {
    TRY(change.steps, steps_in(*steps));
    if (steps->is_object()) {
      TRY(change.guard_token, string_in(steps->get_object(), "token"));
    }
  }
  TRY(change.held, optional_bool(body, "held"));
  TRY(const auto empty, optional_bool(body, "empty"));
  change.may_be_empty = empty.value_or(false);
  TRY(const auto force, optional_bool(body, "force"));
  change.force = force.value_or(false);
  return change;
}

}  // namespace cc::api::native
