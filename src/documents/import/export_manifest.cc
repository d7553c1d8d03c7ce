#include "documents/import/export_manifest.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "base/text/unicode.h"
#include "documents/import/errors.h"

namespace cc {
namespace {

namespace json = boost::json;

constexpr std::string_view kConfigsMember = "configs", kFromMember = "from";

std::unexpected<Error> invalid_manifest_error(const MessageArg& cause) {
  return fail(errors::ExportManifestInvalid{.file = kExportManifestFileName, .cause = cause});
}

std::string quote_json_string(std::string_view text) {
  return json::serialize(json::string(text));
}

std::string string_member(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(name);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

Result<ThirdPartyRelease> read_source_release(const json::value& value) {
  const json::object* const object = value.if_object();
  if (object == nullptr || !std::ranges::all_of(*object, [](const auto& member) { return member.value().is_string(); }))
    return fail(errors::ManifestReleaseInvalid{});
  ThirdPartyRelease release{.author = string_member(*object, "author"),
                            .comment = string_member(*object, "comment"),
                            .content = string_member(*object, "content"),
                            .encrypted_data_key = string_member(*object, "encrypted_data_key"),
                            .is_rollback = string_member(*object, "kind") == "rollback",
                            .is_deletion = string_member(*object, "kind") == "deletion"};
  if (object->contains("time")) {
    TRY(release.time, parse_timestamp(string_member(*object, "time")));
  }
  return release;
}

Result<> read_source_history(const json::object& object, ManifestEntry& entry) {
  if (const json::value* const release = object.if_contains("release")) {
    TRY(entry.release, read_source_release(*release));
  }
  const json::value* const earlier = object.if_contains("earlier");
  if (earlier == nullptr) return {};
  if (!earlier->is_array()) return fail(errors::ManifestReleaseInvalid{});
  for (const json::value& element : earlier->get_array()) {
    TRY(ThirdPartyRelease release, read_source_release(element));
    // Also limits the memory that a short text can take.
    if (!element.get_object().contains("content")) return fail(errors::ManifestReleaseInvalid{});
    entry.earlier_releases.push_back(std::move(release));
  }
  return {};
}

json::object source_release_json(const ThirdPartyRelease& release) {
  json::object object{{"author", release.author}, {"comment", release.comment}, {"content", release.content}};
  if (release.time != Timestamp{}) object["time"] = format_timestamp(release.time);
  if (!release.encrypted_data_key.empty()) object["encrypted_data_key"] = release.encrypted_data_key;
  if (release.is_rollback || release.is_deletion) object["kind"] = release.is_deletion ? "deletion" : "rollback";
  return object;
}

// Members of an object, each after a comma.
std::string write_source_history(const ManifestEntry& config) {
  std::string out;
  if (config.release != ThirdPartyRelease{})
    out = R"(, "release": )" + json::serialize(source_release_json(config.release));
  json::array earlier;
  earlier.reserve(config.earlier_releases.size());
  for (const ThirdPartyRelease& release : config.earlier_releases)
    earlier.push_back(source_release_json(release));
  return earlier.empty() ? out : out + R"(, "earlier": )" + json::serialize(earlier);
}

// "json", or {"format": "json", "secret": true, "revision": 7, "md5": "…"}
Result<ManifestEntry> read_manifest_entry(const json::value& value) {
  const json::object* const object = value.if_object();
  const auto member = [&](std::string_view name) { return object != nullptr ? object->if_contains(name) : nullptr; };
  const json::value* const format = object != nullptr ? member("format") : &value;
  const json::value* const secret = member("secret");
  const json::value* const revision = member("revision");
  if (format == nullptr || !format->is_string()) return fail(errors::ManifestFormatNotText{});
  if (secret != nullptr && !secret->is_bool()) return fail(errors::ManifestMemberNotBoolean{.member = "secret"});
  ManifestEntry entry{.secret = secret != nullptr && secret->get_bool()};
  if (object != nullptr) {
    entry.md5 = string_member(*object, "md5");
    entry.proposed_md5 = string_member(*object, "proposed");
    TRYV(read_source_history(*object, entry));
    entry.declared_type = string_member(*object, "declared_type");
    entry.encrypted_data_key = string_member(*object, "encrypted_data_key");
    TRYV(validate_nacos_metadata(entry.declared_type, entry.encrypted_data_key));
  }
  if (const json::value* const removed = member("removed"); removed != nullptr) {
    if (!removed->is_bool()) return fail(errors::ManifestMemberNotBoolean{.member = "removed"});
    entry.removed = removed->get_bool();
  }
  TRY(entry.format, parse_format(format->get_string()));
  if (revision != nullptr) {
    boost::system::error_code error;
    entry.revision = revision->to_number<Revision>(error);
    if (error) return fail(errors::ManifestRevisionNotNumber{});
  }
  return entry;
}

std::string serialize_manifest_entry(const ManifestEntry& config) {
  std::string format = quote_json_string(to_string(config.format));
  if (config == ManifestEntry{.format = config.format}) return format;
  const auto if_set = [](std::string_view name, const std::string& text) {
    return text.empty() ? "" : fmt::format(R"(, "{}": {})", name, quote_json_string(text));
  };
  return fmt::format(R"({{"format": {}{}{}{}{}{}{}{}{}}})", format, config.secret ? R"(, "secret": true)" : "",
                     config.revision != 0 ? fmt::format(R"(, "revision": {})", config.revision) : "",
                     if_set("md5", config.md5), config.removed ? R"(, "removed": true)" : "",
                     if_set("proposed", config.proposed_md5), if_set("declared_type", config.declared_type),
                     if_set("encrypted_data_key", config.encrypted_data_key), write_source_history(config));
}

}  // namespace

const ManifestEntry* ExportManifest::find(std::string_view name) const {
  const auto found = configs.find(name);
  return found == configs.end() ? nullptr : &found->second;
}

bool is_hidden_path(std::string_view path) {
  return path.starts_with('.') || path.find("/.") != std::string_view::npos;
}

bool is_os_metadata_file(std::string_view name) {
  constexpr std::array<std::string_view, 13> kNames = {"__MACOSX",
                                                       ".DS_Store",
                                                       ".AppleDouble",
                                                       ".Spotlight-V100",
                                                       ".Trashes",
                                                       ".fseventsd",
                                                       ".TemporaryItems",
                                                       "Icon\r",
                                                       "desktop.ini",
                                                       "$RECYCLE.BIN",
                                                       "Thumbs.db",
                                                       "ehthumbs.db",
                                                       "System Volume Information"};
  return std::ranges::any_of(split(name, '/'), [&](std::string_view segment) {
    return segment.starts_with("._") ||
           std::ranges::any_of(kNames, [&](std::string_view known) { return equals_ignore_case(segment, known); });
  });
}

std::vector<std::string> remove_os_metadata_files(std::vector<ZipEntry>& files, const ExportManifest& manifest) {
  std::vector<std::string> removed;
  std::erase_if(files, [&](ZipEntry& file) {
    if (!is_os_metadata_file(file.name) || manifest.find(file.name) != nullptr) return false;
    removed.push_back(std::move(file.name));
    return true;
  });
  return removed;
}

ExportManifest prefix_manifest_paths(std::string_view directory, ExportManifest manifest) {
  ExportManifest out;
  const std::string end = fmt::format("/{}", directory);
  if (manifest.origin.scope.ends_with(end)) {
    out.origin = std::move(manifest.origin);
    out.origin.scope.resize(out.origin.scope.size() - end.size());
  }
  for (auto& [name, config] : manifest.configs)
    out.configs.emplace(fmt::format("{}/{}", directory, name), config);
  return out;
}

ExportManifest make_subdirectory_manifest(std::string_view directory, const ExportManifest& manifest) {
  ExportManifest out;
  if (!manifest.origin.cluster_id.empty()) {
    out.origin = {.cluster_id = manifest.origin.cluster_id,
                  .scope = fmt::format("{}/{}", manifest.origin.scope, directory)};
  }
  const std::string start = fmt::format("{}/", directory);
  for (auto it = manifest.configs.lower_bound(start); it != manifest.configs.end() && it->first.starts_with(start);
       ++it)
    out.configs.emplace(it->first.substr(start.size()), it->second);
  return out;
}

std::string serialize_manifest(const ExportManifest& manifest) {
  std::string out = "{\n";
  if (!manifest.origin.cluster_id.empty()) {
    out += fmt::format("  \"{}\": {{\"cluster_id\": {}, \"place\": {}}},\n", kFromMember,
                       quote_json_string(manifest.origin.cluster_id), quote_json_string(manifest.origin.scope));
  }
  out += fmt::format("  \"{}\": {{", kConfigsMember);
  std::string_view separator = "\n";
  for (const auto& [name, config] : manifest.configs) {
    out += fmt::format("{}    {}: {}", separator, quote_json_string(name), serialize_manifest_entry(config));
    separator = ",\n";
  }
  return out + "\n  }\n}\n";
}

Result<ExportManifest> parse_manifest(std::string_view text) {
  boost::system::error_code error;
  const json::value root = json::parse(text, error);
  if (error) return invalid_manifest_error(error.message());
  const json::object* const object = root.if_object();
  const json::value* const member = object != nullptr ? object->if_contains(kConfigsMember) : nullptr;
  const json::object* const configs = member != nullptr ? member->if_object() : nullptr;
  if (configs == nullptr) return invalid_manifest_error(errors::ManifestMemberMissing{.member = kConfigsMember});
  ExportManifest manifest;
  if (const json::value* const from = object->if_contains(kFromMember); from != nullptr && from->is_object()) {
    manifest.origin = {.cluster_id = string_member(from->get_object(), "cluster_id"),
                       .scope = string_member(from->get_object(), "place")};
  }
  for (const auto& [name, value] : *configs) {
    auto entry = read_manifest_entry(value);
    if (!entry) return invalid_manifest_error(entry.error());
    manifest.configs.emplace(to_nfc(name), *std::move(entry));
  }
  return manifest;
}

Result<ExportManifest> extract_manifest(std::vector<ZipEntry>& files) {
  const auto it = std::ranges::find(files, kExportManifestFileName, &ZipEntry::name);
  if (it == files.end()) return ExportManifest{};
  const std::string text = std::move(it->content);
  files.erase(it);
  return parse_manifest(text);
}

}  // namespace cc
