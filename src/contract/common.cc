#include "contract/common.h"

#include <forward_list>

#include <fmt/format.h>

#include "base/mutex.h"
#include "contract/errors.h"

namespace cc::contract {
namespace {

Result<> validate_page(const PageRequest& page) {
  if (page.limit >= 1 && page.limit <= PageRequest::kMaxLimit) return {};
  return fail(errors::LimitParameterOutOfRange{.limit = page.limit, .max = PageRequest::kMaxLimit});
}

}  // namespace

const Codec& get_codec(TypeTag<ConfigAddress>) {
  return converting_codec<ConfigAddress, std::string, [](const ConfigAddress& address) { return address.to_string(); },
                          ConfigAddress::parse>();
}

const Codec& get_codec(TypeTag<ConfigFormat>) {
  return enum_codec_with_fallback<parse_format, ConfigFormat::text>([](json::object& named_schemas) {
    return make_enum_schema(named_schemas, "Format",
                            "The format of the content. All formats except text are validated before publishing.",
                            enum_names(ConfigFormat::env));
  });
}

const Codec& get_codec(TypeTag<std::chrono::milliseconds>) {
  using std::chrono::milliseconds;
  return converting_codec<milliseconds, std::int64_t, [](milliseconds duration) { return duration.count(); },
                          [](std::int64_t count) { return milliseconds(count); }>();
}

const RecordDescriptor& address_path_descriptor() {
  static const RecordDescriptor kDescriptor = with_validator<ConfigAddress, validate>(make_descriptor(
      TypeTag<ConfigAddress>(), {}, environment_path_param<&ConfigAddress::environment>(),
      application_path_param<&ConfigAddress::application>(), cluster_path_param<&ConfigAddress::cluster>(),
      path_param<&ConfigAddress::name>(
          "name", "The name of the config. It can contain '/' without encoding: the rest of the path is the name",
          R"("application.yaml")")
          .with_schema(R"({"minLength": 1, "maxLength": 512})")));
  return kDescriptor;
}

RecordDescriptor describe(TypeTag<ConfigAddressRequest> tag) {
  return make_descriptor(tag, {}, flattened_member<&ConfigAddressRequest::address>(address_path_descriptor()));
}

RecordDescriptor describe(TypeTag<Precondition> tag) {
  return make_descriptor(tag, {}, if_match_header<&Precondition::if_match>(),
                         header_param<&Precondition::if_none_match>(
                             "If-None-Match", "*: only if it does not exist, otherwise 412", R"("*")")
                             .with_schema(R"({"enum": ["*"]})"));
}

Precondition make_precondition(std::optional<Revision> expected_revision) {
  if (!expected_revision) return {};
  if (*expected_revision == 0) return {.if_none_match = "*"};
  return {.if_match = fmt::format("\"{}\"", *expected_revision)};
}

RecordDescriptor describe(TypeTag<ReadConsistency> tag) {
  return make_descriptor(tag, {}, query_param<&ReadConsistency::consistency>("consistency", {}),
                         query_param<&ReadConsistency::min_revision>("min_revision", {}));
}

RecordDescriptor describe(TypeTag<PageRequest> tag) {
  return with_validator<PageRequest, validate_page>(
      make_descriptor(tag, {},
                      query_param<&PageRequest::limit>("limit", "Maximum number of items on a page", "100")
                          .with_schema(R"({"minimum": 1, "maximum": 1000, "default": 100})"),
                      query_param<&PageRequest::cursor>("cursor", "The value of next on the previous page")));
}

RecordDescriptor::Metadata make_page_metadata(const RecordDescriptor& item) {
  static Mutex mutex;
  static std::forward_list<std::string> texts GUARDED_BY(mutex);
  const MutexLock lock(mutex);
  return {.name = texts.emplace_front(fmt::format("{}Page", item.metadata.name)),
          .description = "One page. To get the next one, use cursor={next}; the last page has no next.",
          .example = texts.emplace_front(fmt::format(R"({{"items": [{}]}})", item.metadata.example))};
}

RecordDescriptor describe(TypeTag<DeleteResponse> tag) {
  return make_descriptor(tag, {.name = "RemoveResult", .example = R"({"name": "staging", "revision": 50})"},
                         member<&DeleteResponse::name>("name"), member<&DeleteResponse::revision>("revision"));
}

}  // namespace cc::contract
