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

constexpr std::string_view kOwnSum = ",\"manifest_sha256\":\"";

json::object json_of(const History& history) {
  json::object out{{"hosts", history.hosts}, {"port", history.port}, {"database", history.database}};
  if (!history.error.empty()) {
    out["trouble"] = history.error;
    return out;
  }
  out["revision"] = history.revision;
  out["last_release"] = history.last_release;
  out["last_audit"] = history.last_audit;
  if (!history.included()) return out;
  out["dump_bytes"] = history.dump_bytes;
  out["dump_sha256"] = history.dump_sha256;
  return out;
}

json::array json_of(const std::vector<state::Timeline::Earlier>& timelines) {
  json::array out;
  for (const auto& each : timelines)
    out.push_back(json::object{{"timeline", each.id}, {"ended", format_time(each.ended)}});
  return out;
}

std::uint64_t number_in(const json::object& object, std::string_view name) {
  return object.at(name).to_number<std::uint64_t>();
}
std::string text_in(const json::object& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}

History history_of(const json::object& object) {
  History out{.hosts = text_in(object, "hosts"),
              .database = text_in(object, "database"),
              .port = object.at("port").to_number<std::uint16_t>()};
  if (object.contains("trouble")) {
    out.error = text_in(object, "trouble");
    return out;
  }
  out.revision = number_in(object, "revision");
  out.last_release = number_in(object, "last_release");
  out.last_audit = number_in(object, "last_audit");
  if (!object.contains("dump_sha256")) return out;
  out.dump_bytes = number_in(object, "dump_bytes");
  out.dump_sha256 = text_in(object, "dump_sha256");
  return out;
}

Result<Manifest> read(const json::object& object) {
  Manifest manifest{.format = object.at("format").to_number<std::int64_t>(),
                    .product = text_in(object, "product"),
                    .state_bytes = number_in(object, "state_bytes"),
                    .state_sha256 = text_in(object, "state_sha256")};
  if (const json::value& node = object.at("node_id"); node != to_json(NodeId())) {
    TRY(manifest.node_id,
        NodeId::parse(node.is_string() ? std::string(node.as_string()) : json::serialize(node), "node_id"));
  }
  TRY(manifest.time, parse_time(text_in(object, "time")));
  state::StateSummary& contents = manifest.contents;
  contents.schema = object.at("schema").to_number<std::int64_t>();
  contents.position.cluster_id = text_in(object, "cluster_id");
  contents.position.revision = number_in(object, "revision");
  contents.timeline.id = text_in(object, "timeline");
  for (const json::value& each : object.at("earlier_timelines").as_array()) {
    TRY(const Wall ended, parse_time(text_in(each.as_object(), "ended")));
    contents.timeline.earlier.push_back({.id = text_in(each.as_object(), "timeline"), .ended = ended});
  }
  contents.configs = number_in(object, "configs");
  contents.releases = number_in(object, "releases");
  contents.environments = number_in(object, "environments");
  contents.applications = number_in(object, "applications");
  contents.drafts = number_in(object, "drafts");
  contents.users = number_in(object, "users");
  contents.audit_records = number_in(object, "audit_records");
  if (const json::value* archive = object.if_contains("archive")) manifest.history = history_of(archive->as_object());
  return manifest;
}

// Checks the format before anything else: a newer manifest may have members that this version does not know.
Result<> must_be_known(const json::object& object) {
  const auto format = object.at("format").to_number<std::int64_t>();
  const auto schema = object.at("schema").to_number<std::int64_t>();
  if (format <= kFormat && schema <= state::newest_schema_version()) return {};
  return fail(errors::BackupTooNew{.version = std::string(object.at("product").as_string()),
                                   .format = format,
                                   .schema = schema,
                                   .newest_format = kFormat,
                                   .newest_schema = state::newest_schema_version()});
}

}  // namespace

std::string Manifest::encode() const {
  json::object object{{"format", format},
                      {"product", product},
                      {"time", format_time(time)},
                      {"node_id", to_json(node_id)},
                      {"cluster_id", contents.position.cluster_id},
                      {"timeline", contents.timeline.id},
                      {"earlier_timelines", json_of(contents.timeline.earlier)},
                      {"revision", contents.position.revision},
                      {"schema", contents.schema},
                      {"configs", contents.configs},
                      {"releases", contents.releases},
                      {"environments", contents.environments},
                      {"applications", contents.applications},
                      {"drafts", contents.drafts},
                      {"users", contents.users},
                      {"audit_records", contents.audit_records},
                      {"state_bytes", state_bytes},
                      {"state_sha256", state_sha256}};
  if (history) object["archive"] = json_of(*history);
  std::string text = json::serialize(object);
  text.pop_back();
  const std::string sum = sha256_hex(text);
  return fmt::format("{}{}{}\"}}\n", text, kOwnSum, sum);
}

Result<Manifest> Manifest::decode(std::string_view text) {
  const auto damaged = [](const Phrase& how) { return fail(errors::BackupManifestDamaged{.how = how}); };
  const auto at = text.rfind(kOwnSum);
  if (at == std::string_view::npos) return damaged(errors::DamageNoChecksum{});
  if (text.substr(at + kOwnSum.size()) != sha256_hex(text.substr(0, at)) + "\"}\n")
    return damaged(errors::DamageChecksum{});
  boost::system::error_code error;
  const json::value value = json::parse(text, error);
  if (error || !value.is_object()) return damaged(errors::DamageNotJson{});
  try {
    TRYV(must_be_known(value.get_object()));
    return read(value.get_object());
  } catch (const std::exception&) {
    return damaged(errors::DamageMember{});
  }
}

std::string Manifest::name() const {
  std::string out;
  for (const char c : format_time(time))
    if (c != '-' && c != ':') out += c;
  if (const auto dot = out.find('.'); dot != std::string::npos) out = out.substr(0, dot) + "Z";
  return fmt::format("{}-r{}", out, contents.position.revision);
}

}  // namespace cc::backup
