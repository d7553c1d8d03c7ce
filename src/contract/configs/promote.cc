#include "contract/configs/promote.h"

#include <array>

#include <boost/json.hpp>

#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

using PromotedValues = PromotionRequest::ValueOverrides;

// The maps of the library reject null.
Result<PromotedValues> decode_promoted_values(const json::object& input) {
  PromotedValues values;
  for (const auto& [key, value] : input) {
    if (!value.is_string() && !value.is_null()) return fail(errors::PromotedValueIsNoString{});
    values[std::string(key)] = value.is_string() ? std::optional<std::string>(value.get_string()) : std::nullopt;
  }
  return values;
}

const Codec& promoted_values_codec() {
  return converting_codec<PromotedValues, json::object,
                          [](const PromotedValues& values) { return to_json(values).as_object(); },
                          decode_promoted_values>();
}

}  // namespace

RecordDescriptor describe(TypeTag<PromotionChange> tag) {
  using T = PromotionChange;
  return make_descriptor(
      tag, {.name = "PromotionChange", .description = "The change that gets the promoted drafts of an application"},
      member<&T::application>("application", "Absent for all applications that have no entry of their own")
          .omit_empty(),
      member<&T::number>("number",
                         "Update this change instead of opening one: it has the drafts and `edits` afterwards")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::if_match>("if_match", "The expected revision of its edits").with_schema(kPositiveIntegerSchema),
      member<&T::title>("title"), member<&T::description>("description"),
      member<&T::edits>("edits", "Further edits, for example deletions").omit_empty(),
      member<&T::reviewers>("reviewers"));
}

RecordDescriptor describe(TypeTag<PromotionRequest> tag) {
  using T = PromotionRequest;
  return make_descriptor(
      tag, {.name = "PromotionRequest", .example = R"({"from": "dev/order-service", "to": "prod",
         "values": {"spring.datasource.url": "jdbc:mysql://db/orders"}, "dry_run": true})"},
      member<&T::from>("from", "environment[/application[/cluster[/name]]]"),
      member<&T::to>("to", "The target environment"),
      member<&T::configs>("configs", "Only configs with these names").omit_empty(),
      member<&T::keys>("keys", "Only these keys, as patterns: server.port, pool.*").omit_empty(),
      member<&T::overwrite_keys>("take",
                                 "Keys that get the value of the source in any case, as patterns. Here, in `keep` and "
                                 "in `values`, [[APPLICATION/]CLUSTER/]NAME:KEY means the key of one config")
          .omit_empty(),
      member<&T::keep_keys>("keep", "Further keys that stay as they are in the target, as patterns").omit_empty(),
      member<&T::values>(
          "values",
          "Values of keys in the target; the items of a list are separated by commas; null: omit the key in the target")
          .with_codec(promoted_values_codec())
          .omit_empty()
          .with_schema(R"({"additionalProperties": {"type": ["string", "null"]}})"),
      member<&T::takes_conflicts>(
          "take_conflicts", "Decide all other conflicts for the source. Environment-specific keys keep their values")
          .omit_empty(),
      member<&T::dry_run>("dry_run", "Only show the changes").omit_empty(),
      member<&T::fingerprint>("fingerprint",
                              "The fingerprint from a dry run: refuse the promotion if that preview is outdated")
          .omit_empty(),
      member<&T::force>("force", "Replace drafts of other users, and an own one that cannot be merged").omit_empty(),
      member<&T::with_diff>("diff", "Also return the differences of the texts").omit_empty(),
      member<&T::as_files>("as_files",
                           "Return the new contents instead of saving drafts, except those of secret configs. The "
                           "promotion counts once they are imported as they are")
          .omit_empty(),
      member<&T::changes>("changes",
                          "Also open a change with the drafts of each application. No drafts are saved if one would be "
                          "refused. With dry_run, they are only checked")
          .omit_empty());
}

std::string_view to_string(PromotionOutcome outcome) noexcept {
  switch (outcome) {
    case PromotionOutcome::created:
      return "new";
    case PromotionOutcome::keys_changed:
      return "keys";
    case PromotionOutcome::text_changed:
      return "text";
    case PromotionOutcome::unchanged:
      return "unchanged";
    case PromotionOutcome::hidden:
      return "hidden";
    case PromotionOutcome::target_only:
      break;
  }
  return "target_only";
}

const Codec& get_codec(TypeTag<PromotionOutcome>) {
  return lenient_enum_codec<PromotionOutcome::target_only, PromotionOutcome::text_changed>();
}

std::string_view to_string(PromotionReason reason) noexcept {
  constexpr std::array<std::string_view, 11> kNames{
      "changed_in_source", "differs",         "chosen",    "unchanged_in_source", "environment_specific",
      "names_source",      "changed_in_both", "base_lost", "undecided",           "only_in_target",
      "in_draft"};
  return kNames[static_cast<std::size_t>(reason)];
}

const Codec& get_codec(TypeTag<PromotionReason>) {
  return lenient_enum_codec<PromotionReason::in_draft, PromotionReason::differs>();
}

RecordDescriptor describe(TypeTag<PromotedKey> tag) {
  using T = PromotedKey;
  return make_descriptor(
      tag, {}, member<&T::key>("key"), member<&T::before>("before"), member<&T::after>("after"),
      member<&T::item_name>("item", "The name of the list item or document around the key").omit_empty(),
      member<&T::moved>("moved", "`before` and `after` are the places of a list item or document").omit_empty(),
      member<&T::reason>(
          "reason",
          "Why the key is taken, kept or in conflict. differs: there is no base. chosen: by `take`, "
          "`keep` or `values`. names_source: the value names the source environment. base_lost: the "
          "base cannot be read. undecided: it depends on the conflicts. in_draft: the caller's draft has the value"));
}

RecordDescriptor describe(TypeTag<PromotionConflict> tag) {
  using T = PromotionConflict;
  return make_descriptor(
      tag, {},
      member<&T::key>("key", "What to name in `take` or `keep`: a key, or the config if its lines cannot be merged"),
      member<&T::reason>("reason"), member<&T::values>("values", "The differences, as in `kept_values`"));
}

RecordDescriptor describe(TypeTag<PromotionTargetDraft> tag) {
  using T = PromotionTargetDraft;
  return make_descriptor(tag, {}, member<&T::author>("author"), member<&T::revision>("revision"),
                         member<&T::time>("time"));
}

RecordDescriptor describe(TypeTag<PromotedConfig> tag) {
  using T = PromotedConfig;
  return make_descriptor(
      tag, {.name = "PromotedConfig"}, member<&T::address>("address", "The address of the config in the target"),
      member<&T::source_address>("from"),
      member<&T::result>(
          "result",
          "new: the config does not exist in the target. keys: values differ. text: only comments or layout "
          "differ. hidden: a secret config that is not promoted, because the caller lacks the permission "
          "`reveal`. target_only: the source has no such config; it is not changed."),
      member<&T::secret>("secret"), member<&T::source_release>("from_release").with_schema(kPositiveIntegerSchema),
      member<&T::target_release>("release", "The published release in the target; absent: none")
          .with_schema(kPositiveIntegerSchema),
      member<&T::base_release>("base_release",
                               "The release of the source at the last promotion, or else one that both configs had; "
                               "absent: this is the first promotion")
          .with_schema(kPositiveIntegerSchema),
      member<&T::keys>("keys", "The keys whose values differ from those published in the target; secrets are masked"),
      member<&T::retained_keys>("kept", "Environment-specific keys, which keep their values"),
      ignored_member<&T::missing>(),
      member<&T::retained_values>(
          "kept_values",
          "Where the result differs from the source. before: in the target. after: in the source. Secrets are masked")
          .omit_empty(),
      member<&T::conflicts>("conflicts", "Nothing is saved until all are decided").omit_empty(),
      member<&T::draft>("draft", "The draft that existed in the target before the promotion"),
      member<&T::diff>("diff", "In unified format; absent for secret configs").omit_empty(),
      member<&T::problem>("problem"), warnings_field<&T::warnings>(),
      member<&T::content>("content", "With as_files: the new content"),
      member<&T::format>("format", "With as_files: its format"));
}

RecordDescriptor describe(TypeTag<MissingPromotionValue> tag) {
  return make_descriptor(
      tag, {}, member<&MissingPromotionValue::config>("config"), member<&MissingPromotionValue::key>("key"),
      member<&MissingPromotionValue::source_value>("in_source", "The value in the source; secrets are masked")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<PromotionResponse> tag) {
  using T = PromotionResponse;
  return make_descriptor(
      tag, {.name = "Promotion", .example = R"({"saved": true, "revision": 57, "missing": [], "configs": [
         {"address": "prod/order-service/default/application.yaml",
          "from": "staging/order-service/default/application.yaml", "result": "keys", "secret": false,
          "from_release": 7, "release": 3, "base_release": 5,
          "keys": [{"key": "server.port", "before": "80", "after": "8080",
          "reason": "changed_in_source"}],
          "kept": ["spring.datasource.url"]}]})"},
      member<&T::saved>("saved", "Whether drafts were saved"),
      member<&T::revision>("revision", "The revision of the commit; the latest one if nothing was saved"),
      member<&T::missing>("missing", "Environment-specific keys that have no value in the target"),
      member<&T::configs>("configs"),
      member<&T::fingerprint>("fingerprint",
                              "Changes with the releases of both environments, the drafts of others and the patterns")
          .omit_empty(),
      member<&T::rejection>("refused",
                            "Only in a dry run: the error that the promotion itself would get, because values are "
                            "missing, there are conflicts or another user has a draft"),
      member<&T::changes>("changes", "The changes that were opened or updated").omit_empty());
}

}  // namespace cc::contract
