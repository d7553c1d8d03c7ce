#include "server/api/native/configs/freeze_json.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/native/json_members.h"

namespace cc::api::native {
namespace {

Result<Freeze> freeze_of(const json::object& object) {
  for (const auto& member : object) {
    const std::string_view name = member.key();
    if (name != "from" && name != "until" && name != "weekly" && name != "zone" && name != "reason")
      return fail(Code::invalid_argument, fmt::format("\"{}\" is not known", name));
  }
  Freeze freeze;
  TRY(freeze.reason, string_in(object, "reason"));
  TRY(const auto weekly, optional_string(object, "weekly"));
  if (weekly) {
    if (object.contains("from") || object.contains("until"))
      return fail(Code::invalid_argument, R"(give "from" and "until", or "weekly" and "zone")");
    TRY(freeze.weekly, parse_weekly(*weekly));
    TRY(freeze.weekly->zone, required_string(object, "zone"));
    return freeze;
  }
  if (object.contains("zone"))
    return fail(Code::invalid_argument, R"("zone" is only for "weekly": give "from" and "until" in UTC)");
  TRY(const std::string from, required_string(object, "from"));
  TRY(const std::string until, required_string(object, "until"));
  TRY(freeze.from, parse_time(from));
  TRY(freeze.until, parse_time(until));
  return freeze;
}

}  // namespace

json::array freezes_json(const std::vector<Freeze>& freezes) {
  json::array all;
  for (const Freeze& freeze : freezes) {
    json::object one;
    if (freeze.weekly) {
      one["weekly"] = to_string(*freeze.weekly);
      one["zone"] = freeze.weekly->zone;
    } else {
      one["from"] = format_time(freeze.from);
      one["until"] = format_time(freeze.until);
    }
    one["reason"] = freeze.reason;
    all.push_back(std::move(one));
  }
  return all;
}

Result<std::vector<Freeze>> freezes_in(const json::object& object, std::string_view member) {
  std::vector<Freeze> freezes;
  const json::value* const value = object.if_contains(member);
  if (value == nullptr) return freezes;
  if (!value->is_array()) return fail(Code::invalid_argument, fmt::format("\"{}\" must be an array", member));
  for (const json::value& each : value->get_array()) {
    const std::string which = fmt::format("{}[{}]", member, freezes.size());
    if (!each.is_object()) return fail(Code::invalid_argument, which + " must be an object");
    auto freeze = freeze_of(each.get_object());
    if (!freeze) return fail(std::move(freeze).error().with_context(which));
    freezes.push_back(*std::move(freeze));
  }
  return freezes;
}

}  // namespace cc::api::native
