#include "contract/configs/configs.h"

#include <algorithm>
#include <set>

#include "contract/configs/errors.h"
#include "contract/configs/wanted_format.h"

namespace cc::contract {
namespace {

Result<> check_source_of_content(const ConfigToPublish& config) {
  if (config.from && *config.from != kFromDraft) return fail(errors::FromIsNotDraft{});
  if (!config.from && config.draft_revision) return fail(errors::DraftRevisionWithoutFrom{});
  return {};
}

const Record& table_of_write() {
  using T = ConfigWrite;
  static const Record kTable =
      record(Of<T>(), {}, member<&T::key>("key", "environment/application/cluster/name"),
             member<&T::content>("content", "The content to publish"),
             member<&T::draft_revision>("draft_revision", "Publish the draft instead, if it still has this revision")
                 .schema(kFromOne),
             member<&T::format>("format").as(wanted_format_type()),
             member<&T::remove>("delete", "Delete the config instead").if_set(),
             member<&T::if_match>("if_match", "The expected revision of the config; 0: it must not exist"),
             member<&T::may_be_empty>("empty", "Blank content can replace other content"));
  return kTable;
}

json::object members_of_write(const ConfigWrite& write) {
  return std::move(write_record(table_of_write(), &write).get_object());
}

// Two errors have their own words: the general ones would suggest that the body itself has such members.
Result<ConfigWrite> write_of_members(const json::object& given) {
  const std::vector<Field>& fields = table_of_write().fields;
  for (const auto& each : given) {
    const std::string_view name = each.key();
    if (std::ranges::find(fields, name, &Field::name) == fields.end())
      return fail(errors::WriteMemberUnknown{.name = name});
    if (name == "if_match" && !from_json<Revision>(each.value(), Reading::strict))
      return fail(errors::WriteIfMatchInvalid{});
  }
  ConfigWrite write;
  TRYV(read_members(table_of_write(), given, &write, Reading::strict));
  if (int{write.remove} + int{write.content.has_value()} + int{write.draft_revision.has_value()} != 1)
    return fail(errors::WriteOfNoSingleKind{});
  if (write.draft_revision && (write.format || write.may_be_empty.has_value()))
    return fail(errors::WriteOfDraftWithFormat{});
  return write;
}

Result<> check_writes(const ConfigWrites& writes) {
  if (writes.configs.empty()) return fail(errors::TransactionEmpty{});
  if (writes.configs.size() > ConfigWrites::kMax) return fail(errors::TransactionTooLong{.max = ConfigWrites::kMax});
  std::set<std::string> keys;
  for (const ConfigWrite& write : writes.configs) {
    const std::string key = write.key.to_string();
    if (!keys.insert(key).second) return fail(errors::TransactionRepeatsConfig{.index = keys.size(), .key = key});
  }
  return {};
}

}  // namespace

Record describe(Of<KeyFilter> of) {
  using T = KeyFilter;
  return record(of, {}, environment_filter<&T::environment>(), application_filter<&T::application>(),
                in_query<&T::cluster>("cluster", "Only this cluster", R"("default")"),
                in_query<&T::name_prefix>("prefix", "Only names that begin with this", R"("application")"));
}

Record describe(Of<Page<Config>> of) {
  using T = Page<Config>;
  return record(
      of, about_page(record_of<Config>()), member<&T::items>("items"),
      member<&T::next>("next", "The cursor for the next page").if_set(),
      member<&T::remaining>(
          "remaining",
          "A content search can end a page early, even with no items. This is the number of configs left to search")
          .if_set(),
      member<&T::skips_secrets>("skips_secrets",
                                "On the last page: the contents of secret configs were not searched, because "
                                "there are more than 100. To search them, name an application")
          .if_set());
}

Record describe(Of<ConfigSearch> of) {
  using T = ConfigSearch;
  return record(
      of, {}, flat<&T::where>(),
      in_query<&T::text>("q", "Only configs that contain this text; the parameter in selects where", R"("pool")"),
      in_query<&T::in>(
          "in",
          "Where to search for q. Default: in the addresses of configs. content: in the content. keys: in the keys of "
          "the document, "
          "nested ones with their full name (server.port). all: in all of these, and server.port=80 also as a key with "
          "its value. keys and all ignore case. passwords: ignores q, and finds passwords in clear text, without their "
          "values. If you may see more than 100 secret configs, their contents are only searched with application.",
          R"("content")")
          .schema(R"({"enum": ["content", "keys", "all", "passwords"]})"),
      flat<&T::page>());
}

Record describe(Of<TextMatch> of) {
  using T = TextMatch;
  return record(
      of, {.name = "Match"}, member<&T::line>("line").schema(kFromOne),
      member<&T::text>("text", "The line, at most 200 characters of it; absent for secret configs and passwords")
          .if_set(),
      member<&T::key>("key", "The key in the document, if the line has only one").if_set());
}

Record describe(Of<Config> of) {
  using T = Config;
  return record(of,
                {.name = "Config",
                 .description = "A published config, without its content",
                 .example = R"({"key": "prod/order-service/default/application.yaml", "environment": "prod",
                   "application": "order-service", "cluster": "default", "name": "application.yaml", "format": "yaml",
                   "secret": false, "version": 3, "revision": 42, "size": 20, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                   "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "author": "zhang",
                   "comment": "raise pool size", "time": "2026-01-02T03:04:05.678Z",
                   "matches": [{"line": 2, "text": "  pool: 20", "key": "db.pool"}]})"},
                member<&T::key>("key"), member<&T::environment>("environment"), member<&T::application>("application"),
                member<&T::cluster>("cluster"), member<&T::name>("name"), member<&T::format>("format"),
                member<&T::secret>("secret"), member<&T::version>("version"), member<&T::revision>("revision"),
                member<&T::size>("size"), md5_member<&T::md5>(), sha256_member<&T::sha256>(),
                member<&T::author>("author"), member<&T::comment>("comment"), member<&T::time>("time"),
                member<&T::matches>("matches", "With in: the first lines that contain the text")
                    .if_set()
                    .schema(R"({"maxItems": 3})"));
}

Record describe(Of<ConfigToRead> of) {
  using T = ConfigToRead;
  return record(
      of, {}, flat<&T::key>(key_in_path()),
      in_query<&T::version>("version", "This release instead of the latest", "3").schema(kFromOne),
      in_query<&T::gray>(
          "gray",
          "The content of this gray release, which requires permission to read drafts; main: the content published for "
          "all instances; @42: the content that a gray release got in this revision, even if it has ended",
          R"("main")"),
      in_query<&T::after>("after", "Respond when there is a newer revision than this", "42"),
      in_query<&T::wait>("wait", "How long to wait for a newer revision: 30s, at most 5m. Default: do not wait",
                         R"("30s")"),
      known_etag_header<&T::if_none_match>(), last_event_header<&T::last_event>(),
      in_header<&T::values>("X-Config-Values",
                            "sealed: return encrypted values in their encrypted form, even to readers with permission "
                            "to see them. Use this to change a config and publish it again.",
                            R"("sealed")")
          .schema(R"({"enum": ["sealed"]})"),
      in_header<&T::dictionary>(
          "Available-Dictionary",
          "The SHA-256 of a content of this config that the client has, in Base64 between colons. With "
          "Accept-Encoding: dcz, the response can be the difference from it (RFC 9842).",
          R"(":pZGm1Av0IEBKARczz7exkNYsZb8LzaMrV7J32a2fFG4=:")"),
      in_header<&T::dictionary_id>("Dictionary-ID",
                                   "The release of that content, in quotation marks. Default: the previous release",
                                   R"("\"3\"")"));
}

Record describe(Of<ConfigToPublish> of) {
  using T = ConfigToPublish;
  return checked_by<T, check_source_of_content>(record(
      of, {}, flat<&T::key>(key_in_path()), content<&T::content>(), comment_in_query<&T::comment>(),
      format_in_query<&T::format>(),
      in_query<&T::secret>("secret",
                           "true: the config is secret. Its content is encrypted in storage, masked for users without "
                           "permission to see it, and not copied to Redis. Default: the current setting of the config",
                           "true"),
      in_query<&T::from>("from", "draft: publish the draft, with an empty body", R"("draft")")
          .schema(R"({"enum": ["draft"]})"),
      in_query<&T::draft_revision>(
          "draft_revision", "With from=draft: the revision of the reviewed draft; 412 if it has been saved again since",
          "44")
          .schema(kFromOne),
      empty_in_query<&T::may_be_empty>(), force_in_query<&T::force>(), flat<&T::precondition>()));
}

Record describe(Of<ConfigToDelete> of) {
  using T = ConfigToDelete;
  return record(of, {}, flat<&T::key>(key_in_path()), comment_in_query<&T::comment>(), if_match_header<&T::if_match>());
}

const Type& type_of(Of<ConfigWrite>) {
  return converted<ConfigWrite, json::object, members_of_write, write_of_members>(
      [](json::object& named) { return record_schema(table_of_write(), named); });
}

Record describe(Of<ConfigWrites> of) {
  using T = ConfigWrites;
  return checked_by<T, check_writes>(record(
      of, {.name = "Writes", .description = "At most 1,000 configs, with no duplicates", .example = R"({"configs": [
                {"key": "prod/order-service/default/application.yaml", "content": "pool: 20\n", "if_match": 42},
                {"key": "prod/order-service/default/old.yaml", "delete": true},
                {"key": "prod/order-service/default/logback.xml", "draft_revision": 44, "if_match": 41}]})"},
      member<&T::configs>("configs").schema(R"({"minItems": 1, "maxItems": 1000})"), comment_in_query<&T::comment>()));
}

Record describe(Of<ConfigsToMerge> of) {
  using T = ConfigsToMerge;
  return record(
      of, {}, environment_in_path<&T::environment>(), application_in_path<&T::application>(),
      cluster_in_path<&T::cluster>(),
      in_query<&T::profiles>("profiles", "Separated by commas; the last one has priority. Default: default",
                             R"("dev")"),
      in_query<&T::configs>(
          "configs",
          "Names of configs, separated by commas: either all full names, or all without profile and extension. The "
          "last one has priority. Default: application; without such a config, all configs with keys",
          R"("application")"),
      in_query<&T::resolve>(
          "resolve", "Replaces placeholders such as ${server.port:8080}; placeholders with an unknown key are kept",
          "true")
          .schema(R"({"default": false})"),
      in_query<&T::as>("as",
                       "Also returns the merged configs as one document in this format, with the types of their values",
                       R"("json")")
          .schema(R"({"enum": ["json", "yaml"]})"));
}

Record describe(Of<Merged> of) {
  using T = Merged;
  return record(
      of, {.name = "Merged", .example = R"({"revision": 42, "secret": false, "sources": [
                   "dev/shop/default/application-dev.yml", "dev/shop/default/application.yml",
                   "dev/application/default/application.yml"], "keys": {"server.port": "8080", "hosts[0]": "a"}})"},
      member<&T::revision>("revision", "The latest revision among the sources; 0 if there are none"),
      member<&T::secret>("secret", "Whether a source is a secret config"),
      member<&T::sources>(
          "sources",
          "The configs and their documents, in order of priority: the first one with a key provides its value"),
      member<&T::keys>("keys"), member<&T::document>("document", "Only with the parameter as"),
      member<&T::left_out>(
          "left_out", "Without the parameter configs: the names of the other configs of the application; at most 100")
          .if_set());
}

Record describe(Of<ValueToSeal> of) {
  using T = ValueToSeal;
  return record(of, {}, environment_in_path<&T::environment>(), application_in_path<&T::application>(),
                content<&T::value>());
}

Record describe(Of<SealedValue> of) {
  return record(of, {.example = R"json({"sealed": "SEALED(AQAAAGm0…)"})json"},
                member<&SealedValue::sealed>("sealed", "SEALED(…); different each time"));
}

Record describe(Of<ValueToUnseal> of) {
  using T = ValueToUnseal;
  return record(of, {.example = R"json({"sealed": "SEALED(AQAAAGm0…)"})json"}, environment_in_path<&T::environment>(),
                application_in_path<&T::application>(), member<&T::sealed>("sealed", "The complete text SEALED(…)"));
}

Record describe(Of<UnsealedValue> of) {
  return record(of, {.example = R"({"value": "correct horse"})"}, member<&UnsealedValue::value>("value"));
}

}  // namespace cc::contract
