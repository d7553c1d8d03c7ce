// Reads configs of Nacos 1 to 3: an export, or a namespace of a running server.
#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "documents/formats/format.h"
#include "documents/import/nacos_placement.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr std::string_view kNacosContext = "/nacos";
constexpr auto kNacosLogin = errors::NacosLoginAdvice{};
constexpr std::size_t kNacosPage = 200;
constexpr std::uint64_t kLargestExport = 4ull << 30;  // after decompression

struct Entry {
  std::string group, name, content;
  Format format = Format::text;
  std::optional<Beta> beta = {};
};

std::string names_text(const std::set<std::string>& names) {
  return printable(fmt::format("{}", fmt::join(names, ", ")), 200);
}

// For a target that is an application: keeps the groups whose clients read it. Without one, there must be only one
// group.
Result<> keep_groups_of(const std::string& application, const NameMappings& mappings, std::vector<Entry>& entries,
                        std::vector<ErrorValue>& notes) {
  std::set<std::string> own, others;
  for (const Entry& each : entries)
    (mappings.target_of(MappingKind::nacos_group, each.group) == application ? own : others).insert(each.group);
  if (own.empty() && others.size() > 1) {
    return fail(errors::NacosGroupAmbiguous{.groups = names_text(others), .application = application});
  }
  if (own.empty() || others.empty()) return {};
  std::erase_if(entries, [&](const Entry& each) { return others.contains(each.group); });
  notes.emplace_back(errors::ImportNoteOtherGroups{.groups = names_text(others)});
  return {};
}

// Nacos does not validate content, and its clients get it all the same.
bool is_valid_in_format(const Entry& entry) {
  return check_format(entry.format, entry.content) && (!entry.beta || check_format(entry.format, entry.beta->content));
}

void place_entries(std::vector<Entry> entries, const NameMappings& mappings, const ImportTarget& target,
                   ImportedConfigs& found) {
  std::map<std::string, Error> problems;  // by their message
  for (Entry& each : entries) {
    auto [key, problem] = place_nacos_config(mappings, target, each.group, each.name);
    if (problem) problems.emplace(problem->message, *problem);
    std::string source = fmt::format("{}/{}", each.group, each.name);
    if (!is_valid_in_format(each)) {
      found.notes.emplace_back(
          errors::ImportNoteInvalidFormat{.source = printable(source), .format = to_string(each.format)});
      each.format = Format::text;
    }
    found.configs.push_back({.source = std::move(source),
                             .application = std::move(key.application),
                             .cluster = std::move(key.cluster),
                             .name = std::move(key.name),
                             .content = std::move(each.content),
                             .format = each.format,
                             .secret = is_encrypted_in_nacos(each.name),
                             .beta = std::move(each.beta)});
  }
  for (const auto& [message, problem] : problems)
    found.notes.emplace_back(problem);
}

// A note unless clients with this namespace read the environment. `id` is empty for an export, which does not name it.
std::optional<ErrorValue> note_on_namespace(const NameMappings& mappings, const std::string& id,
                                            const std::string& environment) {
  if (mappings.target_of(MappingKind::nacos_namespace, id.empty() ? environment : id) != environment) {
    return errors::ImportNoteNamespaceNotMapped{.id = printable(id.empty() ? environment : id),
                                                .environment = environment};
  }
  if (!id.empty()) return std::nullopt;
  return errors::ImportNoteExportWithoutNamespace{.environment = environment};
}

Result<std::vector<Entry>> entries_of_export(std::vector<ZipEntry> files) {
  ExportManifest listing;
  const bool has_metadata = extract_nacos_metadata(files, listing);
  // The older export format describes its configs only if one of them has an application name.
  const bool are_configs_alone =
      std::ranges::all_of(files, [](const ZipEntry& each) { return std::ranges::count(each.name, '/') == 1; });
  if (!has_metadata && !are_configs_alone) {
    return fail(errors::NotNacosExport{});
  }
  std::vector<Entry> out;
  for (ZipEntry& file : files) {
    const std::size_t slash = file.name.find('/');
    if (slash == std::string::npos) continue;
    const ManifestEntry* const listed = listing.find(file.name);
    const std::string name = file.name.substr(slash + 1);
    const Format format = listed != nullptr ? listed->format : format_of_name(name);
    out.push_back(
        {.group = file.name.substr(0, slash), .name = name, .content = std::move(file.content), .format = format});
  }
  return out;
}

// --- a running server ---

class NacosReader {
 public:
  NacosReader(Server server, const Options& options, const NameMappings& mappings)
      : server_(std::move(server)), options_(options), mappings_(mappings) {}

  Result<> log_in() {
    if (options_.user.empty()) return {};
    const std::string form =
        fmt::format("username={}&password={}", percent_encode(options_.user), percent_encode(options_.password));
    for (const char* const path : {"/v3/auth/user/login", "/v1/auth/users/login", "/v1/auth/login"}) {
      TRY(const http::ClientResponse answer,
          server_.send("POST", path, form, {{"Content-Type", "application/x-www-form-urlencoded"}}));
      if (answer.status == 404 || answer.status == 405 || answer.status == 501) continue;
      boost::system::error_code broken;
      const json::value body = json::parse(answer.body, broken);
      const std::string token = broken ? "" : text_of(body, "accessToken");
      if (answer.status != 200 || token.empty()) {
        Error refused = server_.refused(path, answer, errors::NacosAccessAdvice{});
        if (answer.status == 500) refused = std::move(refused).with_advice(errors::NacosWrongPasswordAdvice{});
        return fail(std::move(refused));
      }
      server_.add_header("Authorization", "Bearer " + token);
      server_.add_header("accessToken", token);
      return {};
    }
    return {};  // the server has no authentication
  }

  Result<std::vector<Entry>> read() {
    TRY(const std::optional<json::value> newer, server_.find_json("/v3/admin/core/namespace/list", kNacosLogin));
    if (newer) {
      is_nacos_3_ = true;
      TRY(const std::string chosen, choose(array_of(*newer, "data")));
      return exported(chosen);
    }
    TRY(const std::optional<json::value> older, server_.find_json("/v1/console/namespaces", kNacosLogin));
    if (!older) {
      return fail(errors::NotNacosServer{});
    }
    TRY(const std::string chosen, choose(array_of(*older, "data")));
    return paged(chosen);
  }

  // Nacos has no list of beta releases, so this sends a request for each config.
  Result<> add_betas(std::vector<Entry>& entries) {
    for (Entry& each : entries) {
      TRY(each.beta, beta_of(each));
    }
    return {};
  }

  // Of the namespace that read() has selected. The ID is never empty.
  const std::string& name() const { return name_; }
  std::string id() const { return id_or_public(id_); }
  const std::string& tenant() const { return id_; }  // as this server names it

  Server take_server() && { return std::move(server_); }

 private:
  static std::string id_or_public(const std::string& id) {
    return id.empty() ? std::string(kNacosPublicNamespace) : id;
  }

  Result<std::optional<Beta>> beta_of(const Entry& entry) {
    const std::string name = percent_encode(entry.name), group = percent_encode(entry.group), id = percent_encode(id_);
    const std::string path =
        is_nacos_3_ ? fmt::format("/v3/admin/cs/config/beta?dataId={}&groupName={}&namespaceId={}", name, group, id)
                    : fmt::format("/v1/cs/configs?beta=true&dataId={}&group={}&tenant={}", name, group, id);
    TRY(const std::optional<json::value> answer, server_.find_json(path, kNacosLogin));
    if (!answer) return std::nullopt;
    // Nacos 1 and 2 report their errors with the status 200.
    if (const std::string code = text_of(*answer, "code"); code != "0" && code != "200")
      return fail(Code::unavailable, printable(text_of(*answer, "message")));
    const json::value* const data = answer->as_object().if_contains("data");
    if (data == nullptr || !data->is_object()) return std::nullopt;
    boost::system::error_code broken;
    const std::string addresses =
        is_nacos_3_ ? text_of(json::parse(text_of(*data, "grayRule"), broken), "expr") : text_of(*data, "betaIps");
    Beta beta{.content = text_of(*data, "content"), .addresses = {}};
    for (const std::string_view each : split(addresses, ',')) {
      if (!trim(each).empty()) beta.addresses.emplace_back(trim(each));
    }
    // It reaches no client there. Here a rule without addresses would select all.
    if (beta.addresses.empty()) return std::nullopt;
    return beta;
  }

  // The selected namespace, by ID or name; otherwise the only one with configs that is mapped to the target, or the
  // only one with configs.
  Result<std::string> choose(const json::array& namespaces) {
    const std::string& wanted = options_.environment.empty() ? options_.target.environment : options_.environment;
    std::vector<std::string> names;
    std::vector<std::pair<std::string, std::string>> filled, mapped;  // ID and name
    for (const json::value& each : namespaces) {
      const std::string id = text_of(each, "namespace"), shown = text_of(each, "namespaceShowName");
      if (equal_ignoring_case(id, wanted) || equal_ignoring_case(shown, wanted)) return take(id, shown);
      names.push_back(shown);
      if (text_of(each, "configCount") == "0") continue;
      filled.emplace_back(id, shown);
      if (mappings_.target_of(MappingKind::nacos_namespace, id_or_public(id)) == wanted) mapped.emplace_back(id, shown);
    }
    const auto& candidates = mapped.empty() ? filled : mapped;
    if (options_.environment.empty() && candidates.size() == 1)
      return take(candidates.front().first, candidates.front().second);
    return fail(errors::NacosSourceNamespaceNotFound{.names = printable(fmt::format("{}", fmt::join(names, ", ")), 300),
                                                     .name = printable(wanted)});
  }
  std::string take(const std::string& id, const std::string& shown) {
    id_ = id;
    name_ = shown;
    return id;
  }

  // Nacos 3 exports all configs in one response.
  Result<std::vector<Entry>> exported(const std::string& id) {
    const std::string path =
        fmt::format("/v3/admin/cs/config/export?namespaceId={}&dataId=&groupName=&ids=", percent_encode(id));
    TRY(const std::optional<std::string> zip, server_.find(path, kNacosLogin));
    if (!zip) return fail(errors::NacosExportUnsupported{});
    TRY(std::vector<ZipEntry> files, read_zip(*zip, kLargestExport));
    return entries_of_export(std::move(files));
  }

  Result<std::vector<Entry>> paged(const std::string& id) {
    std::vector<Entry> out;
    for (std::size_t page = 1;; ++page) {
      const std::string path =
          fmt::format("/v1/cs/configs?search=accurate&dataId=&group=&tenant={}&pageNo={}&pageSize={}",
                      percent_encode(id), page, kNacosPage);
      TRY(const json::value answer, server_.get_json(path, kNacosLogin));
      const json::array& items = array_of(answer, "pageItems");
      for (const json::value& each : items) {
        Entry entry{
            .group = text_of(each, "group"), .name = text_of(each, "dataId"), .content = text_of(each, "content")};
        if (is_encrypted_in_nacos(entry.name)) {
          TRY(entry.content, decrypted(id, entry));
        }
        entry.format = format_of_nacos(text_of(each, "type"), entry.name, entry.content);
        out.push_back(std::move(entry));
      }
      const std::uint64_t total = parse_uint(text_of(answer, "totalCount"), "totalCount").value_or(0);
      if (out.size() == total) return out;
      if (items.size() < kNacosPage) {
        return fail(errors::NacosChangedDuringImport{});
      }
    }
  }

  // Lists contain encrypted contents. A request for one config returns it decrypted.
  Result<std::string> decrypted(const std::string& id, const Entry& entry) {
    TRY(const json::value detail,
        server_.get_json(fmt::format("/v1/cs/configs?show=all&dataId={}&group={}&tenant={}", percent_encode(entry.name),
                                     percent_encode(entry.group), percent_encode(id)),
                         kNacosLogin));
    return text_of(detail, "content");
  }

  Server server_;
  const Options& options_;
  const NameMappings& mappings_;
  std::string id_, name_;
  bool is_nacos_3_ = false;
};

}  // namespace

Result<ImportedConfigs> read_nacos(const Options& options, std::vector<ZipEntry> files) {
  const ImportTarget& target = options.target;
  TRY(const NameMappings mappings, target.mappings());
  std::optional<NacosReader> reader;
  if (!options.url.empty()) {
    const std::size_t host = options.url.find("://") + 3, slash = options.url.find('/', host);
    const bool has_path = slash != std::string::npos && slash + 1 < options.url.size();
    TRY(Server server, Server::make(has_path ? options.url : options.url.substr(0, slash) + std::string(kNacosContext),
                                    options.ca_file));
    reader.emplace(std::move(server), options, mappings);
    TRYV(reader->log_in());
  }
  TRY(std::vector<Entry> entries, reader ? reader->read() : entries_of_export(std::move(files)));
  if (!options.applications.empty()) {
    std::erase_if(entries, [&](const Entry& each) {
      return std::ranges::find(options.applications, each.group) == options.applications.end();
    });
  }
  ImportedConfigs found;
  if (!target.application.empty()) TRYV(keep_groups_of(target.application, mappings, entries, found.notes));
  if (reader) {
    found.notes.emplace_back(errors::ImportNoteNamespace{.name = printable(reader->name())});
    const Result<> asked = reader->add_betas(entries);
    found.has_all_betas = asked.has_value();
    if (!asked) found.notes.emplace_back(errors::ImportNoteNoBetas{.cause = asked.error()});
  }
  place_entries(std::move(entries), mappings, target, found);
  if (auto note = note_on_namespace(mappings, reader ? reader->id() : options.environment, target.environment))
    found.notes.push_back(*std::move(note));
  found.nacos_namespace = options.environment.empty() ? target.environment : options.environment;
  if (reader) {
    found.nacos_namespace = reader->tenant();
    found.server = std::make_shared<Server>(std::move(*reader).take_server());
  }
  return found;
}

}  // namespace cc::importers
