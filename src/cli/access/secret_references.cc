#include "cli/access/secret_references.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/decode_text.h"
#include "base/text/text.h"
#include "cli/access/errors.h"
#include "cli/access/yaml_output.h"
#include "documents/settings/errors.h"
#include "model/types.h"
#include "server/notifications/outbound_client.h"

namespace cc::access_files {
namespace {

// Returns SALES_EU for sales-eu. Any other name is written in hexadecimal after an underscore. So different names have
// different results, and none has two underscores in a row or one at its end.
std::string to_variable_part(std::string_view name) {
  const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos &&
                        !name.starts_with('-') && !name.ends_with('-') && !name.contains("--");
  std::string part = is_plain ? "" : "_";
  for (const char c : name) {
    if (!is_plain) {
      part += fmt::format("{:02X}", static_cast<unsigned char>(c));
    } else if (c == '-') {
      part += '_';
    } else {
      part += c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
  }
  return part;
}

bool can_be_text(const Record& record, const SecretMember& member) {
  if (member.name == "token" || member.name == "secret") return false;
  const std::string address(member.value->as_string());
  if (record.text("form") == "email") return !address.contains("://");
  const std::string origin = notifications::url_origin(address);
  return !origin.empty() && (address == origin || address == origin + "/");
}

}  // namespace

std::string variable_prefix(const FileName& file) {
  if (file.type == FileType::global) return "ACCESS_GLOBAL__";
  return fmt::format("ACCESS_{}_{}__", file.type == FileType::team ? "TEAM" : "ENV", to_variable_part(file.owner));
}

std::vector<SecretMember> find_secret_members(Kind kind, json::object& members) {
  json::object* const owner = kind == Kind::subscription ? &members : find_guard(members);
  std::vector<SecretMember> found;
  if (owner == nullptr) return found;
  for (const std::string_view name : {"address", "prometheus_url", "webhook_url", "secret", "token"}) {
    if (json::value* const value = owner->if_contains(name)) found.push_back({name, value});
  }
  return found;
}

json::object make_secret_reference(const Record& record, std::string_view member) {
  std::string name = variable_prefix(record.file);
  if (record.kind == Kind::subscription) {
    name += to_variable_part(record.text("name")) + (member == "secret" ? "__SECRET" : "__ADDRESS");
  } else {
    if (record.kind == Kind::rules) name += to_variable_part(record.text("environment")) + "__";
    name += member == "token" ? "GUARD_TOKEN" : "GUARD_URL";
  }
  json::object reference;
  reference["env"] = name;
  return reference;
}

std::string secret_name(const json::value& reference) {
  if (!reference.is_object()) return {};
  return get_text(reference.get_object(), "env") + get_text(reference.get_object(), "file");
}

void check_secret_references(Record record, Problems& problems) {
  for (const SecretMember& member : find_secret_members(record.kind, record.members)) {
    const auto report = [&](const MessageArg& problem) {
      problems.add(record, errors::FieldLocation{.location = member.name, .problem = problem},
                   record.kind == Kind::subscription ? member.name : std::string_view("steps"));
    };
    const std::string name = secret_name(*member.value), prefix = variable_prefix(record.file);
    if (member.value->is_string()) {
      if (can_be_text(record, member)) continue;
      report(errors::AccessSecretInFile{.example = format_flow_yaml(make_secret_reference(record, member.name))});
    } else if (member.value->as_object().size() != 1) {
      report(errors::AccessSecretEnvOrFile{});
    } else if (member.value->as_object().contains("env")) {
      if (!name.starts_with(prefix)) report(errors::AccessVariableOfOthers{.prefix = prefix});
    } else if (!validate_name(name, "file")) {
      report(errors::AccessSecretFileWithPath{.directory = record.file.stem()});
    }
  }
}

Result<std::string> read_secret(const Record& record, const SecretMember& member, const Path& secrets_directory) {
  if (member.value->is_string()) return std::string(member.value->get_string());
  const std::string name = secret_name(*member.value);
  const bool is_variable = member.value->as_object().contains("env");
  const Path file = Path(record.file.stem()) / name;
  std::optional<std::string> content;
  if (is_variable) {
    if (const char* const value = std::getenv(name.c_str())) content = value;
  } else if (!secrets_directory.empty()) {
    auto bytes = read_file(secrets_directory / file);
    if (!bytes && bytes.error().code != Code::not_found) return bytes;
    if (bytes) {
      TRY(content, decode_text(*std::move(bytes)));
      if (content->starts_with(kByteOrderMark)) content->erase(0, kByteOrderMark.size());
    }
  }
  const bool can_be_empty = member.name == "token" || (member.name == "secret" && record.text("form").empty());
  if (content && (can_be_empty || !trim(*content).empty())) return std::string(trim(*content));
  if (is_variable) return fail(errors::AccessVariableMissing{.name = name});
  return fail(errors::AccessSecretFileMissing{.name = file.string()});
}

}  // namespace cc::access_files
