#include "contract/common.h"

#include <forward_list>
#include <mutex>

#include <fmt/format.h>

#include "contract/errors.h"

namespace cc::contract {
namespace {

Result<> check_page(const PageRequest& page) {
  if (page.limit >= 1 && page.limit <= PageRequest::kMaxItems) return {};
  return fail(errors::LimitParameterOutOfRange{.limit = page.limit, .max = PageRequest::kMaxItems});
}

}  // namespace

const Type& type_of(Of<ConfigKey>) {
  return converted<ConfigKey, std::string, [](const ConfigKey& key) { return key.to_string(); }, ConfigKey::parse>();
}

const Type& type_of(Of<Format>) {
  return extensible_word<parse_format, Format::text>([](json::object& named) {
    return words_schema(named, "Format",
                        "The format of the content. All formats except text are validated before publishing.",
                        words_until(Format::env));
  });
}

const Type& type_of(Of<std::chrono::milliseconds>) {
  using std::chrono::milliseconds;
  return converted<milliseconds, std::int64_t, [](milliseconds duration) { return duration.count(); },
                   [](std::int64_t count) { return Result<milliseconds>(count); }>();
}

const Record& key_in_path() {
  static const Record kTable = checked_by<ConfigKey, check>(record(
      Of<ConfigKey>(), {}, environment_in_path<&ConfigKey::environment>(),
      application_in_path<&ConfigKey::application>(), cluster_in_path<&ConfigKey::cluster>(),
      in_path<&ConfigKey::name>(
          "name", "The name of the config. It can contain '/' without encoding: the rest of the path is the name",
          R"("application.yaml")")
          .schema(R"({"minLength": 1, "maxLength": 512})")));
  return kTable;
}

Record describe(Of<OfConfig> of) {
  return record(of, {}, flat<&OfConfig::key>(key_in_path()));
}

Record describe(Of<Precondition> of) {
  return record(
      of, {}, if_match_header<&Precondition::if_match>(),
      in_header<&Precondition::if_none_match>("If-None-Match", "*: only if it does not exist, otherwise 412", R"("*")")
          .schema(R"({"enum": ["*"]})"));
}

Precondition expecting(std::optional<Revision> revision) {
  if (!revision) return {};
  if (*revision == 0) return {.if_none_match = "*"};
  return {.if_match = fmt::format("\"{}\"", *revision)};
}

Record describe(Of<ReadConsistency> of) {
  return record(of, {}, in_query<&ReadConsistency::consistency>("consistency", {}),
                in_query<&ReadConsistency::min_revision>("min_revision", {}));
}

Record describe(Of<PageRequest> of) {
  return checked_by<PageRequest, check_page>(
      record(of, {},
             in_query<&PageRequest::limit>("limit", "Maximum number of items on a page", "100")
                 .schema(R"({"minimum": 1, "maximum": 1000, "default": 100})"),
             in_query<&PageRequest::cursor>("cursor", "The value of next on the previous page")));
}

Record::About about_page(const Record& item) {
  static std::mutex mutex;
  static std::forward_list<std::string> texts;
  const std::lock_guard lock(mutex);
  return {.name = texts.emplace_front(fmt::format("{}Page", item.about.name)),
          .description = "One page. To get the next one, use cursor={next}; the last page has no next.",
          .example = texts.emplace_front(fmt::format(R"({{"items": [{}]}})", item.about.example))};
}

Record describe(Of<Removed> of) {
  return record(of, {.name = "Removed", .example = R"({"name": "staging", "revision": 50})"},
                member<&Removed::name>("name"), member<&Removed::revision>("revision"));
}

}  // namespace cc::contract
