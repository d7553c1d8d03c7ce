#include "net/monitor/yaml_reader.h"

#include <algorithm>

#include "base/errors.h"
#include "base/text/text.h"
#include "net/monitor/errors.h"

namespace cc::monitor {

std::unexpected<Error> error_at(const YAML::Node& at, Error error) {
  return fail(std::move(error).with_context(errors::MonitoringLine{.line = at.Mark().line + 1}));
}

Result<> check_keys(const YAML::Node& map, const std::vector<std::string_view>& known) {
  if (!map.IsMap()) return error_at(map, errors::MonitoringNotAMapping{});
  for (const auto& each : map) {
    const auto key = each.first.as<std::string>("");
    if (std::ranges::find(known, key) != known.end()) continue;
    const std::string_view near = closest_match(key, known);
    return error_at(
        each.first,
        errors::MonitoringKeyUnknown{
            .key = key, .suggestion = near.empty() ? ErrorValue("") : ErrorValue(errors::DidYouMean{.name = near})});
  }
  return {};
}

Result<> read(const YAML::Node& map, const char* key, std::string& into) {
  const YAML::Node value = map[key];
  if (!value) return {};
  if (!value.IsScalar() || value.Scalar().empty()) return error_at(value, errors::MonitoringKeyNotText{.key = key});
  into = value.Scalar();
  return {};
}

Result<> read_needed(const YAML::Node& map, const char* key, std::string& into) {
  if (!map[key]) return error_at(map, errors::MonitoringKeyMissing{.key = key});
  return read(map, key, into);
}

Result<> read(const YAML::Node& map, const char* key, std::optional<double>& into) {
  const YAML::Node value = map[key];
  double number = 0;
  if (!value) return {};
  if (!YAML::convert<double>::decode(value, number)) return error_at(value, errors::MonitoringKeyNotNumber{.key = key});
  into = number;
  return {};
}

Result<> read(const YAML::Node& map, const char* key, std::chrono::milliseconds& into) {
  std::string text;
  TRYV(read(map, key, text));
  if (text.empty()) return {};
  auto duration = parse_duration(text);
  if (!duration) return error_at(map[key], std::move(duration).error().with_context(key));
  into = *duration;
  return {};
}

Result<> read(const YAML::Node& map, const char* key, std::map<std::string, std::string>& into) {
  const YAML::Node value = map[key];
  if (!value) return {};
  if (!value.IsMap()) return error_at(value, errors::MonitoringKeyNotMapping{.key = key});
  for (const auto& each : value) {
    if (!each.second.IsScalar()) return error_at(each.second, errors::MonitoringValueNotText{});
    into[each.first.as<std::string>()] = each.second.Scalar();
  }
  return {};
}

}  // namespace cc::monitor
