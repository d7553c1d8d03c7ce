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

constexpr std::string_view kConfigs = "configs", kFrom = "from";

std::unexpected<Error> invalid_manifest(const ErrorValue& cause) {
  return fail(errors::ExportManifestInvalid{.file = kManifestFile, .cause = cause});
}

std::string json_text(std::string_view text) {
  return json::serialize(json::string(text));
}

std::string string_member(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(name);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

Result<SourceRelease> read_source_release(const json::value& value) {
  const json::object* const object = value.if_object();
  if (object == nullptr || !std::ranges::all_of(*object, [](const auto& each) { return each.value().is_string(); }))
    return fail(errors::ManifestReleaseInvalid{});
  SourceRelease release{.author = string_member(*object, "author"),
                        .comment = string_member(*object, "comment"),
                        .content = string_member(*object, "content"),
                        .encrypted_data_key = string_member(*object, "encrypted_data_key")};
  if (object->contains("time")) {
    TRY(release.time, parse_time(string_member(*object, "time")));
  }
  return release;
}

Result<> read_source_history(const json::object& object, ManifestEntry& into) {
  if (const json::value* const release = object.if_contains("release")) {
    TRY(into.release, read_source_release(*release));
  }
  const json::value* const earlier = object.if_contains("earlier");
  if (earlier == nullptr) return {};
  if (!earlier->is_array()) return fail(errors::ManifestReleaseInvalid{});
  for (const json::value& each : earlier->get_array()) {
    TRY(SourceRelease release, read_source_release(each));
    // Also limits the memory that a short text can take.
    if (!each.get_object().contains("content")) return fail(errors::ManifestReleaseInvalid{});
    into.earlier.push_back(std::move(release));
  }
  return {};
}

json::object source_release_json(const SourceRelease& release) {
  json::object object{{"author", release.author}, {"comment", release.comment}, {"content", release.content}};
  if (release.time != Wall{}) object["time"] = format_time(release.time);
  if (!release.encrypted_data_key.empty()) object["encrypted_data_key"] = release.encrypted_data_key;
  return object;
}

// Members of an object, each after a comma.
std::string write_source_history(const ManifestEntry& config) {
  std::string out;
  if (config.release != SourceRelease{})
    out = R"(, "release": )" + json::serialize(source_release_json(config.release));
  json::array earlier;
  earlier.reserve(config.earlier.size());
  for (const SourceRelease& each : config.earlier)
    earlier.push_back(source_release_json(each));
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
  ManifestEntry listed{.secret = secret != nullptr && secret->get_bool()};
  if (object != nullptr) {
    listed.md5 = string_member(*object, "md5");
    listed.proposed = string_member(*object, "proposed");
    TRYV(read_source_history(*object, listed));
    listed.declared_type = string_member(*object, "declared_type");
    listed.encrypted_data_key = string_member(*object, "encrypted_data_key");
    TRYV(check_declared(listed.declared_type, listed.encrypted_data_key));
  }
  if (const json::value* const removed = member("removed"); removed != nullptr) {
    if (!removed->is_bool()) return fail(errors::ManifestMemberNotBoolean{.member = "removed"});
    listed.removed = removed->get_bool();
  }
  TRY(listed.format, parse_format(format->get_string()));
  if (revision != nullptr) {
    boost::system::error_code error;
    listed.revision = revision->to_number<Revision>(error);
    if (error) return fail(errors::ManifestRevisionNotNumber{});
  }
  return listed;
}

std::string write_listed(const ManifestEntry& config) {
  std::string format = json_text(to_string(config.format));
  if (config == ManifestEntry{.format = config.format}) return format;
  const auto if_set = [](std::string_view name, const std::string& text) {
    return text.empty() ? "" : fmt::format(R"(, "{}": {})", name, json_text(text));
  };
  return fmt::format(R"({{"format": {}{}{}{}{}{}{}{}{}}})", format, config.secret ? R"(, "secret": true)" : "",
                     config.revision != 0 ? fmt::format(R"(, "revision": {})", config.revision) : "",
                     if_set("md5", config.md5), config.removed ? R"(, "removed": true)" : "",
                     if_set("proposed", config.proposed), if_set("declared_type", config.declared_type),
                     if_set("encrypted_data_key", config.encrypted_data_key), write_source_history(config));
}

}  // namespace

const ManifestEntry* ExportManifest::find(std::string_view name) const {
  const auto found = configs.find(name);
  return found == configs.end() ? nullptr : &found->second;
}

bool is_hidden(std::string_view name) {
  return name.starts_with('.') || name.find("/.") != std::string_view::npos;
}

bool is_system_file(std::string_view name) {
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
           std::ranges::any_of(kNames, [&](std::string_view known) { return equal_ignoring_case(segment, known); });
  });
}

std::vector<std::string> remove_system_files(std::vector<ZipEntry>& tree, const ExportManifest& listing) {
  std::vector<std::string> taken;
  std::erase_if(tree, [&](ZipEntry& each) {
    if (!is_system_file(each.name) || listing.find(each.name) != nullptr) return false;
    taken.push_back(std::move(each.name));
    return true;
  });
  return taken;
}

ExportManifest prefix_manifest(std::string_view folder, ExportManifest listing) {
  ExportManifest out;
  const std::string end = fmt::format("/{}", folder);
  if (listing.origin.place.ends_with(end)) {
    out.origin = std::move(listing.origin);
    out.origin.place.resize(out.origin.place.size() - end.size());
  }
  for (auto& [name, config] : listing.configs)
    out.configs.emplace(fmt::format("{}/{}", folder, name), config);
  return out;
}

ExportManifest manifest_of_folder(std::string_view folder, const ExportManifest& listing) {
  ExportManifest out;
  if (!listing.origin.cluster_id.empty()) {
    out.origin = {.cluster_id = listing.origin.cluster_id, .place = fmt::format("{}/{}", listing.origin.place, folder)};
  }
  const std::string start = fmt::format("{}/", folder);
  for (auto at = listing.configs.lower_bound(start); at != listing.configs.end() && at->first.starts_with(start); ++at)
    out.configs.emplace(at->first.substr(start.size()), at->second);
  return out;
}

std::string write_manifest(const ExportManifest& listing) {
  std::string out = "{\n";
  if (!listing.origin.cluster_id.empty()) {
    out += fmt::format("  \"{}\": {{\"cluster_id\": {}, \"place\": {}}},\n", kFrom,
                       json_text(listing.origin.cluster_id), json_text(listing.origin.place));
  }
  out += fmt::format("  \"{}\": {{", kConfigs);
  std::string_view between = "\n";
  for (const auto& [name, config] : listing.configs) {
    out += fmt::format("{}    {}: {}", between, json_text(name), write_listed(config));
    between = ",\n";
  }
  return out + "\n  }\n}\n";
}

Result<ExportManifest> read_manifest(std::string_view text) {
  boost::system::error_code error;
  const json::value root = json::parse(text, error);
  if (error) return invalid_manifest(error.message());
  const json::object* const object = root.if_object();
  const json::value* const member = object != nullptr ? object->if_contains(kConfigs) : nullptr;
  const json::object* const configs = member != nullptr ? member->if_object() : nullptr;
  if (configs == nullptr) return invalid_manifest(errors::ManifestMemberMissing{.member = kConfigs});
  ExportManifest listing;
  if (const json::value* const from = object->if_contains(kFrom); from != nullptr && from->is_object()) {
    listing.origin = {.cluster_id = string_member(from->get_object(), "cluster_id"),
                      .place = string_member(from->get_object(), "place")};
  }
  for (const auto& [name, value] : *configs) {
    auto listed = read_manifest_entry(value);
    if (!listed) return invalid_manifest(listed.error());
    listing.configs.emplace(to_nfc(name), *std::move(listed));
  }
  return listing;
}

Result<ExportManifest> extract_manifest(std::vector<ZipEntry>& tree) {
  const auto at = std::ranges::find(tree, kManifestFile, &ZipEntry::name);
  if (at == tree.end()) return ExportManifest{};
  const std::string text = std::move(at->content);
  tree.erase(at);
  return read_manifest(text);
}

}  // namespace cc
