#include "contract/configs/compare.h"

#include <algorithm>

#include "base/text/text.h"
#include "contract/configs/published.h"

namespace cc::contract {
namespace {

std::string text_of_moment(const Moment& moment) {
  if (const auto* const revision = std::get_if<Revision>(&moment)) return std::to_string(*revision);
  if (const auto* const time = std::get_if<Wall>(&moment)) return format_time(*time);
  return {};
}

}  // namespace

Result<Moment> parse_moment(std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; })) {
    TRY(const Revision revision, parse_uint(text, "revision"));
    return revision;
  }
  TRY(const Wall time, parse_time(text));
  return text.contains('.') ? time : time + std::chrono::milliseconds(999);
}

const Type& type_of(Of<Moment>) {
  return converted<Moment, std::string, text_of_moment, parse_moment>();
}

Record describe(Of<ComparedPlaces> of) {
  using T = ComparedPlace;
  static const Record kLeft = record(
      Of<T>(), {}, in_query<&T::place>("left", "environment[/application[/cluster[/name]]]", R"("dev")").required(),
      in_query<&T::at>("left_at", "Read the left side as of this revision or time", R"("1")"));
  static const Record kRight = record(
      Of<T>(), {}, in_query<&T::place>("right", "The right side, of the same kind as the left", R"("dev")").required(),
      in_query<&T::at>("right_at", "Read the right side as of this revision or time", R"("2026-12-24T08:00:00Z")"));
  return record(
      of, {}, flat<&ComparedPlaces::left>(kLeft), flat<&ComparedPlaces::right>(kRight),
      in_query<&ComparedPlaces::ignore_environment_keys>(
          "ignore_environment_keys",
          "Lists the values that a promotion from left to right would keep in environment_specific, not in configs",
          "true")
          .schema(R"({"default": false})"),
      in_query<&ComparedPlaces::skip_secrets>(
          "skip_secrets", "Compares as if the caller lacked the permission reveal, so that no access is audited",
          "true")
          .schema(R"({"default": false})"),
      in_query<&ComparedPlaces::limit>("limit",
                                       "Compares only a part, with at most this many configs that differ. A part can "
                                       "end earlier. Default: all, in one response",
                                       "100")
          .schema(R"({"minimum": 1, "maximum": 1000})"),
      in_query<&ComparedPlaces::cursor>("cursor", "The value of next in the previous part"));
}

std::string_view to_string(Difference difference) noexcept {
  switch (difference) {
    case Difference::left_only:
      return "left_only";
    case Difference::right_only:
      return "right_only";
    case Difference::keys:
      return "keys";
    case Difference::text:
      return "text";
    case Difference::hidden:
      return "hidden";
    case Difference::other:
      break;
  }
  return "other";
}

const Type& type_of(Of<Difference>) {
  return response_word<Difference::hidden, Difference::other>();
}

Record describe(Of<ComparedKey> of) {
  using T = ComparedKey;
  return record(
      of, {},
      member<&T::key>("key", "List items use their index on the right side; removed items use their index on the left"),
      member<&T::left>("left",
                       "Absent: the key does not exist there. A text that looks like another type is in quotes"),
      member<&T::right>("right"),
      member<&T::item>("item", "The id or name of the list item or document around the key").if_set(),
      member<&T::moved>("moved", "A list item or document has moved; left and right are its keys").if_set());
}

Record describe(Of<ComparedConfig> of) {
  using T = ComparedConfig;
  return record(
      of, {}, member<&T::name>("name", "The name within both places; empty if these are configs"),
      member<&T::difference>(
          "difference",
          "left_only, right_only: the config exists in only one place. keys: see keys. text: the same keys and values "
          "in a different text. other: contents that are not compared, such as a secret text. hidden: a secret config "
          "that the caller may not see."),
      member<&T::left>("left_version").schema(kFromOne), member<&T::right>("right_version").schema(kFromOne),
      member<&T::keys>("keys"));
}

Record describe(Of<Comparison> of) {
  return record(
      of, {.name = "Comparison", .example = R"({"equal": 4, "configs": [
                   {"name": "shop/default/application.yaml", "difference": "keys", "left_version": 3,
                    "right_version": 7, "keys": [{"key": "server.port", "left": "8080", "right": "80"}]}]})"},
      member<&Comparison::equal>("equal", "The number of equal configs"),
      member<&Comparison::configs>("configs", "The configs that differ, by name"),
      member<&Comparison::environment_specific>("environment_specific",
                                                "With ignore_environment_keys: the values that differ, but "
                                                "are not counted as differences. Passwords are masked")
          .if_set(),
      member<&Comparison::next>("next", "With limit: the cursor for the next part").if_set(),
      member<&Comparison::remaining>("remaining", "With next: the configs that have not been compared yet").if_set());
}

}  // namespace cc::contract
