#include "contract/configs/compare.h"

#include <algorithm>

#include "base/text/text.h"
#include "contract/configs/publish_response.h"

namespace cc::contract {
namespace {

std::string format_point_in_time(const PointInTime& point) {
  if (const auto* const revision = std::get_if<Revision>(&point)) return std::to_string(*revision);
  if (const auto* const time = std::get_if<Timestamp>(&point)) return format_timestamp(*time);
  return {};
}

}  // namespace

Result<PointInTime> parse_point_in_time(std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; })) {
    TRY(const Revision revision, parse_uint(text, "revision"));
    return revision;
  }
  TRY(const Timestamp time, parse_timestamp(text));
  return text.contains('.') ? time : time + std::chrono::milliseconds(999);
}

const Codec& get_codec(TypeTag<PointInTime>) {
  return converting_codec<PointInTime, std::string, format_point_in_time, parse_point_in_time>();
}

RecordDescriptor describe(TypeTag<CompareRequest> tag) {
  using T = CompareSide;
  static const RecordDescriptor kLeft = make_descriptor(
      TypeTag<T>(), {},
      query_param<&T::scope>("left", "environment[/application[/cluster[/name]]]", R"("dev")").required(),
      query_param<&T::as_of>("left_at", "Read the left side as of this revision or time", R"("1")"));
  static const RecordDescriptor kRight = make_descriptor(
      TypeTag<T>(), {},
      query_param<&T::scope>("right", "The right side, of the same kind as the left", R"("dev")").required(),
      query_param<&T::as_of>("right_at", "Read the right side as of this revision or time",
                             R"("2026-12-24T08:00:00Z")"));
  return make_descriptor(
      tag, {}, flattened_member<&CompareRequest::left>(kLeft), flattened_member<&CompareRequest::right>(kRight),
      query_param<&CompareRequest::ignore_environment_keys>(
          "ignore_environment_keys",
          "Lists the values that a promotion from left to right would keep in environment_specific, not in configs",
          "true")
          .with_schema(R"({"default": false})"),
      query_param<&CompareRequest::skip_secrets>(
          "skip_secrets", "Compares as if the caller lacked the permission reveal, so that no access is audited",
          "true")
          .with_schema(R"({"default": false})"),
      query_param<&CompareRequest::limit>(
          "limit",
          "Compares only a part, with at most this many configs that differ. A part can "
          "end earlier. Default: all, in one response",
          "100")
          .with_schema(R"({"minimum": 1, "maximum": 1000})"),
      query_param<&CompareRequest::cursor>("cursor", "The value of next in the previous part"));
}

std::string_view to_string(ConfigDiffKind kind) noexcept {
  switch (kind) {
    case ConfigDiffKind::left_only:
      return "left_only";
    case ConfigDiffKind::right_only:
      return "right_only";
    case ConfigDiffKind::keys_changed:
      return "keys";
    case ConfigDiffKind::text_changed:
      return "text";
    case ConfigDiffKind::hidden:
      return "hidden";
    case ConfigDiffKind::other:
      break;
  }
  return "other";
}

const Codec& get_codec(TypeTag<ConfigDiffKind>) {
  return lenient_enum_codec<ConfigDiffKind::hidden, ConfigDiffKind::other>();
}

RecordDescriptor describe(TypeTag<KeyDiff> tag) {
  using T = KeyDiff;
  return make_descriptor(
      tag, {},
      member<&T::key>("key", "List items use their index on the right side; removed items use their index on the left"),
      member<&T::left>("left",
                       "Absent: the key does not exist there. A text that looks like another type is in quotes"),
      member<&T::right>("right"),
      member<&T::item_name>("item", "The id or name of the list item or document around the key").omit_empty(),
      member<&T::moved>("moved", "A list item or document has moved; left and right are its keys").omit_empty());
}

RecordDescriptor describe(TypeTag<ConfigDiff> tag) {
  using T = ConfigDiff;
  return make_descriptor(
      tag, {}, member<&T::name>("name", "The name within both scopes; empty if these are configs"),
      member<&T::kind>(
          "difference",
          "left_only, right_only: the config exists in only one scope. keys: see keys. text: the same keys and values "
          "in a different text. other: contents that are not compared, such as a secret text. hidden: a secret config "
          "that the caller may not see."),
      member<&T::left_release>("left_release").with_schema(kPositiveIntegerSchema),
      member<&T::right_release>("right_release").with_schema(kPositiveIntegerSchema), member<&T::keys>("keys"));
}

RecordDescriptor describe(TypeTag<CompareResponse> tag) {
  return make_descriptor(
      tag, {.name = "Comparison", .example = R"({"equal": 4, "configs": [
                   {"name": "shop/default/application.yaml", "difference": "keys", "left_release": 3,
                    "right_release": 7, "keys": [{"key": "server.port", "left": "8080", "right": "80"}]}]})"},
      member<&CompareResponse::equal_count>("equal", "The number of equal configs"),
      member<&CompareResponse::configs>("configs", "The configs that differ, by name"),
      member<&CompareResponse::environment_specific>("environment_specific",
                                                     "With ignore_environment_keys: the values that differ, but "
                                                     "are not counted as differences. Passwords are masked")
          .omit_empty(),
      member<&CompareResponse::next>("next", "With limit: the cursor for the next part").omit_empty(),
      member<&CompareResponse::remaining>("remaining", "With next: the configs that have not been compared yet")
          .omit_empty());
}

}  // namespace cc::contract
