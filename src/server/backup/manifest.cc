#include "server/backup/manifest.h"

#include <exception>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "store/state/sqlite/schema_version.h"

namespace cc::backup {
namespace {

namespace json = boost::json;

constexpr std::string_view kChecksumField = ",\"manifest_sha256\":\"";

json::object to_manifest_json(const ArchiveSummary& history) {
  json::object out{{"hosts", history.hosts}, {"port", history.port}, {"database", history.database}};
  if (!history.position_read_error.empty()) {
    out["trouble"] = history.position_read_error;
    return out;
  }
  out["revision"] = history.revision;
  out["last_release"] = history.last_release_id;
  out["last_audit"] = history.last_audit_id;
  if (!history.has_dump()) return out;
  out["dump_bytes"] = history.dump_bytes;
  out["dump_sha256"] = history.dump_sha256;
  return out;
}

json::array to_manifest_json(const std::vector<state::Timeline::Ancestor>& timelines) {
  json::array out;
  for (const auto& entry : timelines)
    out.push_back(json::object{{"timeline", entry.id}, {"ended", format_timestamp(entry.ended_at)}});
  return out;
}

std::uint64_t get_uint(const json::object& object, std::string_view name) {
  return object.at(name).to_number<std::uint64_t>();
}
std::string get_string(const json::object& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}

ArchiveSummary parse_archive_summary(const json::object& object) {
  ArchiveSummary out{.hosts = get_string(object, "hosts"),
                     .database = get_string(object, "database"),
                     .port = object.at("port").to_number<std::uint16_t>()};
  if (object.contains("trouble")) {
    out.position_read_error = get_string(object, "trouble");
    return out;
  }
  out.revision = get_uint(object, "revision");
  out.last_release_id = get_uint(object, "last_release");
  out.last_audit_id = get_uint(object, "last_audit");
  if (!object.contains("dump_sha256")) return out;
  out.dump_bytes = get_uint(object, "dump_bytes");
  out.dump_sha256 = get_string(object, "dump_sha256");
  return out;
}

Result<Manifest> parse_manifest(const json::object& object) {
  Manifest manifest{.format_version = object.at("format").to_number<std::int64_t>(),
                    .product_version = get_string(object, "product"),
                    .state_bytes = get_uint(object, "state_bytes"),
                    .state_sha256 = get_string(object, "state_sha256")};
  if (const json::value& node = object.at("node_id"); node != to_json(NodeId())) {
    TRY(manifest.node_id,
        NodeId::parse(node.is_string() ? std::string(node.as_string()) : json::serialize(node), "node_id"));
  }
  TRY(manifest.created_at, parse_timestamp(get_string(object, "time")));
  state::StateSummary& summary = manifest.state_summary;
  summary.schema_version = object.at("schema").to_number<std::int64_t>();
  summary.position.cluster_id = get_string(object, "cluster_id");
  summary.position.revision = get_uint(object, "revision");
  summary.timeline.id = get_string(object, "timeline");
  for (const json::value& entry : object.at("earlier_timelines").as_array()) {
    TRY(const Timestamp ended, parse_timestamp(get_string(entry.as_object(), "ended")));
    summary.timeline.ancestors.push_back({.id = get_string(entry.as_object(), "timeline"), .ended_at = ended});
  }
  summary.config_count = get_uint(object, "configs");
  summary.release_count = get_uint(object, "releases");
  summary.environment_count = get_uint(object, "environments");
  summary.application_count = get_uint(object, "applications");
  summary.draft_count = get_uint(object, "drafts");
  summary.user_count = get_uint(object, "users");
  summary.audit_record_count = get_uint(object, "audit_records");
  if (const json::value* archive = object.if_contains("archive"))
    manifest.archive = parse_archive_summary(archive->as_object());
  return manifest;
}

// Checks the format before anything else: a newer manifest may have members that this version does not know.
Result<> check_format_supported(const json::object& object) {
  const auto format = object.at("format").to_number<std::int64_t>();
  const auto schema = object.at("schema").to_number<std::int64_t>();
  if (format <= kFormatVersion && schema <= state::latest_schema_version()) return {};
  return fail(errors::BackupTooNew{.version = std::string(object.at("product").as_string()),
                                   .format = format,
                                   .schema = schema,
                                   .newest_format = kFormatVersion,
                                   .newest_schema = state::latest_schema_version()});
}

}  // namespace

std::string Manifest::encode() const {
  json::object object{{"format", format_version},
                      {"product", product_version},
                      {"time", format_timestamp(created_at)},
                      {"node_id", to_json(node_id)},
                      {"cluster_id", state_summary.position.cluster_id},
                      {"timeline", state_summary.timeline.id},
                      {"earlier_timelines", to_manifest_json(state_summary.timeline.ancestors)},
                      {"revision", state_summary.position.revision},
                      {"schema", state_summary.schema_version},
                      {"configs", state_summary.config_count},
                      {"releases", state_summary.release_count},
                      {"environments", state_summary.environment_count},
                      {"applications", state_summary.application_count},
                      {"drafts", state_summary.draft_count},
                      {"users", state_summary.user_count},
                      {"audit_records", state_summary.audit_record_count},
                      {"state_bytes", state_bytes},
                      {"state_sha256", state_sha256}};
  if (archive) object["archive"] = to_manifest_json(*archive);
  std::string text = json::serialize(object);
  text.pop_back();
  const std::string checksum = sha256_hex(text);
  return fmt::format("{}{}{}\"}}\n", text, kChecksumField, checksum);
}

Result<Manifest> Manifest::decode(std::string_view text) {
  const auto corrupt = [](const LocalizedMessage& detail) {
    return fail(errors::BackupManifestCorrupt{.how = detail});
  };
  const auto at = text.rfind(kChecksumField);
  if (at == std::string_view::npos) return corrupt(errors::CorruptionNoChecksum{});
  if (text.substr(at + kChecksumField.size()) != sha256_hex(text.substr(0, at)) + "\"}\n")
    return corrupt(errors::CorruptionChecksum{});
  boost::system::error_code error;
  const json::value value = json::parse(text, error);
  if (error || !value.is_object()) return corrupt(errors::CorruptionNotJson{});
  try {
    TRYV(check_format_supported(value.get_object()));
    return parse_manifest(value.get_object());
  } catch (const std::exception&) {
    return corrupt(errors::CorruptionMember{});
  }
}

std::string Manifest::backup_name() const {
  std::string out;
  for (const char c : format_timestamp(created_at))
    if (c != '-' && c != ':') out += c;
  if (const auto dot = out.find('.'); dot != std::string::npos) out = out.substr(0, dot) + "Z";
  return fmt::format("{}-r{}", out, state_summary.position.revision);
}

}  // namespace cc::backup
