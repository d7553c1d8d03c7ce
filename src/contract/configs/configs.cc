#include "contract/configs/configs.h"

#include <algorithm>
#include <set>

#include "contract/configs/errors.h"
#include "contract/configs/optional_format.h"

namespace cc::contract {
namespace {

Result<> validate_content_source(const PublishConfigRequest& config) {
  if (config.content_source && *config.content_source != kContentSourceDraft) return fail(errors::FromIsNotDraft{});
  if (!config.content_source && config.draft_revision) return fail(errors::DraftRevisionWithoutFrom{});
  return {};
}

const RecordDescriptor& config_write_descriptor() {
  using T = ConfigWrite;
  static const RecordDescriptor kDescriptor = make_descriptor(
      TypeTag<T>(), {}, member<&T::address>("address", "environment/application/cluster/name"),
      member<&T::content>("content", "The content to publish"),
      member<&T::draft_revision>("draft_revision", "Publish the draft instead, if it still has this revision")
          .with_schema(kPositiveIntegerSchema),
      member<&T::format>("format").with_codec(optional_format_codec()),
      member<&T::remove>("delete", "Delete the config instead").omit_empty(),
      member<&T::if_match>("if_match", "The expected revision of the config; 0: it must not exist"),
      member<&T::allow_empty>("empty", "Blank content can replace other content"),
      member<&T::base_release>("base_release", kBaseReleaseDescription));
  return kDescriptor;
}

json::object encode_config_write(const ConfigWrite& write) {
  return std::move(encode_record(config_write_descriptor(), &write).get_object());
}

// Two errors have their own messages: the general ones would suggest that the body itself has such members.
Result<ConfigWrite> decode_config_write(const json::object& input) {
  const std::vector<FieldDescriptor>& fields = config_write_descriptor().fields;
  for (const auto& entry : input) {
    const std::string_view name = entry.key();
    if (std::ranges::find(fields, name, &FieldDescriptor::name) == fields.end())
      return fail(errors::WriteMemberUnknown{.name = name});
    if (name == "if_match" && !from_json<Revision>(entry.value(), DecodeMode::strict))
      return fail(errors::WriteIfMatchInvalid{});
  }
  ConfigWrite write;
  TRYV(decode_members(config_write_descriptor(), input, &write, DecodeMode::strict));
  if (int{write.remove} + int{write.content.has_value()} + int{write.draft_revision.has_value()} != 1)
    return fail(errors::WriteOfNoSingleKind{});
  if (write.draft_revision && (write.format || write.allow_empty.has_value() || write.base_release))
    return fail(errors::WriteOfDraftWithFormat{});
  return write;
}

Result<> validate_writes(const WriteConfigsRequest& writes) {
  if (writes.configs.empty()) return fail(errors::TransactionEmpty{});
  if (writes.configs.size() > WriteConfigsRequest::kMaxWrites)
    return fail(errors::TransactionTooLong{.max = WriteConfigsRequest::kMaxWrites});
  std::set<std::string> addresses;
  for (const ConfigWrite& write : writes.configs) {
    const std::string address = write.address.to_string();
    if (!addresses.insert(address).second)
      return fail(errors::TransactionRepeatsConfig{.index = addresses.size(), .key = address});
  }
  return {};
}

}  // namespace

RecordDescriptor describe(TypeTag<AddressFilter> tag) {
  using T = AddressFilter;
  return make_descriptor(tag, {}, environment_filter_param<&T::environment>(),
                         application_filter_param<&T::application>(),
                         query_param<&T::cluster>("cluster", "Only this cluster", R"("default")"),
                         query_param<&T::name_prefix>("prefix", "Only names that begin with this", R"("application")"));
}

RecordDescriptor describe(TypeTag<Page<ConfigInfo>> tag) {
  using T = Page<ConfigInfo>;
  return make_descriptor(
      tag, make_page_metadata(get_descriptor<ConfigInfo>()), member<&T::items>("items"),
      member<&T::next_cursor>("next", "The cursor for the next page").omit_empty(),
      member<&T::unscanned_count>(
          "remaining",
          "A content search can end a page early, even with no items. This is the number of configs left to search")
          .omit_empty(),
      member<&T::secrets_skipped>("skips_secrets",
                                  "On the last page: the contents of secret configs were not searched, because "
                                  "there are more than 100. To search them, name an application")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ListConfigsRequest> tag) {
  using T = ListConfigsRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::filter>(),
      query_param<&T::search_text>("q", "Only configs that contain this text; the parameter in selects where",
                                   R"("pool")"),
      query_param<&T::search_in>(
          "in",
          "Where to search for q. Default: in the addresses of configs. content: in the content. keys: in the keys of "
          "the document, "
          "nested ones with their full name (server.port). all: in all of these, and server.port=80 also as a key with "
          "its value. keys and all ignore case. passwords: ignores q, and finds passwords in clear text, without their "
          "values. If you may see more than 100 secret configs, their contents are only searched with application.",
          R"("content")")
          .with_schema(R"({"enum": ["content", "keys", "all", "passwords"]})"),
      flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<TextMatch> tag) {
  using T = TextMatch;
  return make_descriptor(
      tag, {.name = "Match"}, member<&T::line>("line").with_schema(kPositiveIntegerSchema),
      member<&T::text>("text", "The line, at most 200 characters of it; absent for secret configs and passwords")
          .omit_empty(),
      member<&T::key>("key", "The key in the document, if the line has only one").omit_empty(),
      member<&T::value>(
          "value", "At most 200 characters of its value; absent if that is empty or a collection, and without text")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ConfigInfo> tag) {
  using T = ConfigInfo;
  return make_descriptor(
      tag,
      {.name = "Config",
       .description = "A published config, without its content",
       .example = R"({"address": "prod/order-service/default/application.yaml", "environment": "prod",
                   "application": "order-service", "cluster": "default", "name": "application.yaml", "format": "yaml",
                   "secret": false, "release": 3, "revision": 42, "size": 20, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                   "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "author": "zhang",
                   "comment": "raise pool size", "time": "2026-01-02T03:04:05.678Z",
                   "matches": [{"line": 2, "text": "  pool: 20", "key": "db.pool"}]})"},
      member<&T::address>("address"), member<&T::environment>("environment"), member<&T::application>("application"),
      member<&T::cluster>("cluster"), member<&T::name>("name"), member<&T::format>("format"),
      member<&T::secret>("secret"), member<&T::release_number>("release"), member<&T::revision>("revision"),
      member<&T::size>("size"), md5_field<&T::md5>(), sha256_field<&T::sha256>(), member<&T::author>("author"),
      member<&T::comment>("comment"), member<&T::time>("time"),
      member<&T::matches>("matches", "With in: the first lines that contain the text")
          .omit_empty()
          .with_schema(R"({"maxItems": 3})"));
}

RecordDescriptor describe(TypeTag<ReadConfigRequest> tag) {
  using T = ReadConfigRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::address>(address_path_descriptor()),
      query_param<&T::release_number>("release", "This release instead of the latest", "3")
          .with_schema(kPositiveIntegerSchema),
      query_param<&T::change_number>("change",
                                     "The content in this change, even if it has ended, which requires permission to "
                                     "read drafts; 0: the published content, whichever changes the caller gets",
                                     "12"),
      query_param<&T::after_revision>("after", "Respond when there is a newer revision than this", "42"),
      query_param<&T::wait_timeout>(
          "wait", "How long to wait for a newer revision: 30s, at most 5m. Default: do not wait", R"("30s")"),
      if_none_match_header<&T::if_none_match>(), last_event_id_header<&T::last_event_id>(),
      header_param<&T::value_mode>(
          "X-Config-Values",
          "encrypted: return encrypted values as ciphertext, even to readers with permission "
          "to see them. Use this to change a config and publish it again. decrypted: return "
          "plain text or an error, never ciphertext or a mask. This is the default, except for "
          "a user who names no instance.",
          R"("encrypted")")
          .with_schema(R"({"enum": ["encrypted", "decrypted"]})"),
      header_param<&T::compression_dictionary_hash>(
          "Available-Dictionary",
          "The SHA-256 of a content of this config that the client has, in Base64 between colons. With "
          "Accept-Encoding: dcz, the response can be the difference from it (RFC 9842).",
          R"(":pZGm1Av0IEBKARczz7exkNYsZb8LzaMrV7J32a2fFG4=:")"),
      header_param<&T::compression_dictionary_id>(
          "Dictionary-ID", "The release of that content, in quotation marks. Default: the previous release",
          R"("\"3\"")"));
}

RecordDescriptor describe(TypeTag<PublishConfigRequest> tag) {
  using T = PublishConfigRequest;
  return with_validator<T, validate_content_source>(make_descriptor(
      tag, {}, flattened_member<&T::address>(address_path_descriptor()), raw_body_field<&T::content>(),
      comment_query_param<&T::comment>(), format_query_param<&T::format>(),
      query_param<&T::secret>(
          "secret",
          "true: the config is secret. Its content is encrypted in storage, masked for users without "
          "permission to see it, and not copied to Redis. Default: the current setting of the config",
          "true"),
      query_param<&T::content_source>("from", "draft: publish the draft, with an empty body", R"("draft")")
          .with_schema(R"({"enum": ["draft"]})"),
      query_param<&T::draft_revision>(
          "draft_revision", "With from=draft: the revision of the reviewed draft; 412 if it has been saved again since",
          "44")
          .with_schema(kPositiveIntegerSchema),
      query_param<&T::base_release>("base_release", kBaseReleaseDescription, "3"),
      allow_empty_query_param<&T::allow_empty>(), force_query_param<&T::force>(),
      flattened_member<&T::precondition>()));
}

RecordDescriptor describe(TypeTag<DeleteConfigRequest> tag) {
  using T = DeleteConfigRequest;
  return make_descriptor(tag, {}, flattened_member<&T::address>(address_path_descriptor()),
                         comment_query_param<&T::comment>(), if_match_header<&T::if_match>());
}

const Codec& get_codec(TypeTag<ConfigWrite>) {
  return converting_codec<ConfigWrite, json::object, encode_config_write, decode_config_write>(
      [](json::object& named_schemas) { return make_record_schema(config_write_descriptor(), named_schemas); });
}

RecordDescriptor describe(TypeTag<WriteConfigsRequest> tag) {
  using T = WriteConfigsRequest;
  return with_validator<T, validate_writes>(make_descriptor(
      tag,
      {.name = "WriteRequest", .description = "At most 1,000 configs, with no duplicates", .example = R"({"configs": [
                {"address": "prod/order-service/default/application.yaml", "content": "pool: 20\n", "if_match": 42},
                {"address": "prod/order-service/default/old.yaml", "delete": true},
                {"address": "prod/order-service/default/logback.xml", "draft_revision": 44, "if_match": 41}]})"},
      member<&T::configs>("configs").with_schema(R"({"minItems": 1, "maxItems": 1000})"),
      comment_query_param<&T::comment>()));
}

RecordDescriptor describe(TypeTag<ReadMergedConfigRequest> tag) {
  using T = ReadMergedConfigRequest;
  return make_descriptor(
      tag, {}, environment_path_param<&T::environment>(), application_path_param<&T::application>(),
      cluster_path_param<&T::cluster>(),
      query_param<&T::profiles>("profiles", "Separated by commas; the last one has priority. Default: default",
                                R"("dev")"),
      query_param<&T::configs>(
          "configs",
          "Names of configs, separated by commas: either all full names, or all without profile and extension. The "
          "last one has priority. Default: the configs that a library gets",
          R"("application")"),
      query_param<&T::resolve_placeholders>(
          "resolve", "Replaces placeholders such as ${server.port:8080}; placeholders with an unknown key are kept",
          "true")
          .with_schema(R"({"default": false})"),
      query_param<&T::output_format>(
          "as", "Also returns the merged configs as one document in this format, with the types of their values",
          R"("json")")
          .with_schema(R"({"enum": ["json", "yaml"]})"));
}

RecordDescriptor describe(TypeTag<ReadMergedConfigResponse> tag) {
  using T = ReadMergedConfigResponse;
  return make_descriptor(
      tag, {.name = "MergedConfig", .example = R"({"revision": 42, "secret": false, "sources": [
                   "dev/shop/default/application-dev.yml", "dev/shop/default/application.yml",
                   "dev/application/default/application.yml"], "keys": {"server.port": "8080", "hosts[0]": "a"}})"},
      member<&T::revision>("revision", "The latest revision among the sources; 0 if there are none"),
      member<&T::secret>("secret", "Whether a source is a secret config"),
      member<&T::sources>(
          "sources",
          "The configs and their documents, in order of priority: the first one with a key provides its value"),
      member<&T::keys>("keys"), member<&T::document>("document", "Only with the parameter as"),
      member<&T::masked_configs>("masked",
                                 "The secret configs among the sources that this user may not see. Their keys are "
                                 "missing, and can override others. Encrypted values are then SEALED(…)")
          .omit_empty(),
      member<&T::omitted_configs>(
          "skipped",
          "Without the parameter configs: the overlays for other profiles, the samples, and the files stored as "
          "text that are not merged; at most 100")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<EncryptValueRequest> tag) {
  using T = EncryptValueRequest;
  return make_descriptor(tag, {}, environment_path_param<&T::environment>(), application_path_param<&T::application>(),
                         raw_body_field<&T::value>());
}

RecordDescriptor describe(TypeTag<EncryptValueResponse> tag) {
  return make_descriptor(tag, {.example = R"json({"encrypted": "SEALED(AQAAAGm0…)"})json"},
                         member<&EncryptValueResponse::ciphertext>("encrypted", "SEALED(…); different each time"));
}

RecordDescriptor describe(TypeTag<DecryptValueRequest> tag) {
  using T = DecryptValueRequest;
  return make_descriptor(tag, {.example = R"json({"encrypted": "SEALED(AQAAAGm0…)"})json"},
                         environment_path_param<&T::environment>(), application_path_param<&T::application>(),
                         member<&T::ciphertext>("encrypted", "The complete text SEALED(…)"));
}

RecordDescriptor describe(TypeTag<DecryptValueResponse> tag) {
  return make_descriptor(tag, {.example = R"({"value": "correct horse"})"},
                         member<&DecryptValueResponse::value>("value"));
}

}  // namespace cc::contract
