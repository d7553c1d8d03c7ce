#include "contract/configs/promote.h"

#include <boost/json.hpp>

#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

using PromotedValues = PromotionRequest::Values;

// The maps of the library refuse null.
Result<PromotedValues> promoted_values_in(const json::object& given) {
  PromotedValues values;
  for (const auto& [key, value] : given) {
    if (!value.is_string() && !value.is_null()) return fail(errors::PromotedValueIsNoString{});
    values[std::string(key)] = value.is_string() ? std::optional<std::string>(value.get_string()) : std::nullopt;
  }
  return values;
}

const Type& promoted_values_type() {
  return converted<PromotedValues, json::object,
                   [](const PromotedValues& values) { return to_json(values).as_object(); }, promoted_values_in>();
}

}  // namespace

Record describe(Of<ChangeRequestOfPromotion> of) {
  using T = ChangeRequestOfPromotion;
  return record(
      of, {},
      member<&T::number>(
          "number",
          "Change this change request instead of opening a new one: it has the drafts and `configs` afterwards")
          .if_set()
          .schema(kFromOne),
      member<&T::if_match>("if_match", "The expected revision of its contents").schema(kFromOne), flat<&T::edit>());
}

Record describe(Of<PromotionRequest> of) {
  using T = PromotionRequest;
  return record(
      of, {.name = "PromotionRequest", .example = R"({"from": "dev/order-service", "to": "prod",
         "values": {"spring.datasource.url": "jdbc:mysql://db/orders"}, "dry_run": true})"},
      member<&T::from>("from", "environment[/application[/cluster[/name]]]"),
      member<&T::to>("to", "The target environment"),
      member<&T::configs>("configs", "Only configs with these names").if_set(),
      member<&T::keys>("keys", "Only these keys, as patterns: server.port, pool.*").if_set(),
      member<&T::take>("take",
                       "Environment-specific keys that get the value of the source, as patterns. Here, in `keep` and "
                       "in `values`, [[APPLICATION/]CLUSTER/]NAME:KEY means the key of one config")
          .if_set(),
      member<&T::keep>("keep", "Further keys that stay as they are in the target, as patterns").if_set(),
      member<&T::values>(
          "values",
          "Values of keys in the target; the items of a list are separated by commas; null: omit the key in the target")
          .as(promoted_values_type())
          .if_set()
          .schema(R"({"additionalProperties": {"type": ["string", "null"]}})"),
      member<&T::dry_run>("dry_run", "Only show the changes").if_set(),
      member<&T::fingerprint>("fingerprint",
                              "The fingerprint from a dry run: refuse the promotion if that preview is outdated")
          .if_set(),
      member<&T::force>("force", "Also replace drafts of other users").if_set(),
      member<&T::with_diff>("diff", "Also return the differences of the texts").if_set(),
      member<&T::change_request>("change_request",
                                 "Also open a change request with the drafts, and with its `configs`, for example to "
                                 "delete. No drafts are saved if it would be refused. With dry_run, it is only checked")
          .schema(R"({"additionalProperties": false})"));
}

std::string_view to_string(Promoted promoted) noexcept {
  switch (promoted) {
    case Promoted::created:
      return "new";
    case Promoted::keys:
      return "keys";
    case Promoted::text:
      return "text";
    case Promoted::unchanged:
      return "unchanged";
    case Promoted::hidden:
      return "hidden";
    case Promoted::target_only:
      break;
  }
  return "target_only";
}

const Type& type_of(Of<Promoted>) {
  return response_word<Promoted::target_only, Promoted::text>();
}

Record describe(Of<ChangeInTarget> of) {
  using T = ChangeInTarget;
  return record(of, {}, member<&T::version>("version").schema(kFromOne), member<&T::author>("author"),
                member<&T::time>("time"), member<&T::emergency>("emergency"));
}

Record describe(Of<PromotedKey> of) {
  using T = PromotedKey;
  return record(of, {}, member<&T::key>("key"), member<&T::before>("before"), member<&T::after>("after"),
                member<&T::item>("item", "The name of the list item or document around the key").if_set(),
                member<&T::moved>("moved", "`before` and `after` are the places of a list item or document").if_set(),
                member<&T::changed_in_target>("changed_in_target",
                                              "The key was changed in the target after its last change in the source"));
}

Record describe(Of<DraftInTarget> of) {
  using T = DraftInTarget;
  return record(of, {}, member<&T::author>("author"), member<&T::revision>("revision"), member<&T::time>("time"));
}

Record describe(Of<PromotedConfig> of) {
  using T = PromotedConfig;
  return record(
      of, {.name = "PromotedConfig"}, member<&T::key>("key", "The address of the config in the target"),
      member<&T::from>("from"),
      member<&T::result>(
          "result",
          "new: the config does not exist in the target. keys: values differ. text: only comments or layout "
          "differ. hidden: a secret config that is not promoted, because the caller lacks the permission "
          "`reveal`. target_only: the source has no such config; it is not changed."),
      member<&T::secret>("secret"), member<&T::from_version>("from_version").schema(kFromOne),
      member<&T::version>("version", "The published release in the target; absent: none").schema(kFromOne),
      member<&T::keys>("keys", "The keys whose values differ from those published in the target; secrets are masked"),
      member<&T::kept>("kept", "Environment-specific keys, which keep their values"), hidden<&T::missing>(),
      member<&T::kept_values>(
          "kept_values",
          "Where the result differs from the source. before: in the target. after: in the source. Secrets are masked")
          .if_set(),
      member<&T::changed_in_target>("changed_in_target",
                                    "Only for XML and text: the target was changed after the source"),
      member<&T::draft>("draft", "The draft that existed in the target before the promotion"),
      member<&T::diff>("diff", "In unified format; absent for secret configs").if_set(), member<&T::problem>("problem"),
      warnings_member<&T::warnings>());
}

Record describe(Of<MissingValue> of) {
  return record(of, {}, member<&MissingValue::config>("config"), member<&MissingValue::key>("key"),
                member<&MissingValue::in_source>("in_source", "The value in the source; secrets are masked").if_set());
}

Record describe(Of<Promotion> of) {
  using T = Promotion;
  return record(
      of, {.name = "Promotion", .example = R"({"saved": true, "revision": 57, "missing": [], "configs": [
         {"key": "prod/order-service/default/application.yaml",
          "from": "staging/order-service/default/application.yaml", "result": "keys", "secret": false,
          "from_version": 7, "version": 3, "keys": [{"key": "server.port", "before": "80", "after": "8080"}],
          "kept": ["spring.datasource.url"]}]})"},
      member<&T::saved>("saved", "Whether drafts were saved"),
      member<&T::revision>("revision", "The revision of the commit; the latest one if nothing was saved"),
      member<&T::missing>("missing", "Environment-specific keys that have no value in the target"),
      member<&T::configs>("configs"),
      member<&T::fingerprint>("fingerprint", "Changes with the releases of both environments and with the patterns")
          .if_set(),
      member<&T::refusal>("refused",
                          "Only in a dry run: the error that the promotion itself would get, because values are "
                          "missing or another user has a draft"),
      member<&T::change_request>("change_request"));
}

}  // namespace cc::contract
