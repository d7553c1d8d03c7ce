// The keys and values come from Consul's own list. Only their new names come from the import.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {
namespace {

namespace json = boost::json;
using importers::array_of;
using importers::text_of;

// Ends the source of a config that joins the keys of a folder as properties.
constexpr std::string_view kJoinedKeys = "…";

class ConsulPlanner {
 public:
  explicit ConsulPlanner(const Scope& scope) : scope_(scope) {}

  Result<> read_keys() {
    if (scope_.options.url.empty()) {
      for (const ZipEntry& file : scope_.export_files)
        note_entries(json_in(file.content), "key", "value", "flags");
      survey_.limits.try_emplace(Limit::export_only);
      return {};
    }
    TRY(Server server, Server::make(scope_.options.url, scope_.options.ca_file));
    if (!scope_.options.token.empty()) survey_.old_login = {{"X-Consul-Token", scope_.options.token}};
    const std::string path = fmt::format("/v1/kv/{}?recurse&consistent", percent_encode(scope_.options.strip, true));
    TRY(const http::ClientResponse all, server.send("GET", path, {}, survey_.old_login));
    if (all.status != 200 && all.status != 404) return fail(server.refused(path, all, errors::ConsulAccessAdvice{}));
    note_entries(json_in(all.body), "Key", "Value", "Flags");
    if (all.header("X-Consul-Results-Filtered-By-ACLs") == "true")
      survey_.findings.push_back({.request = scope_.options.strip + "*", .kind = Finding::Kind::incomplete_list});
    TRY(const http::ClientResponse without_token, server.send("GET", path));
    const json::value readable = json_in(without_token.body);
    for (const json::value& each : array_of(readable))
      open_.insert(text_of(each, "Key"));
    survey_.old_server = std::move(server);
    return {};
  }

  Survey plan(const importers::ImportedConfigs& source, bool has_exclusions) && {
    std::set<ConfigKey> listed;
    for (const importers::Config& config : source.configs) {
      const ConfigKey key{.environment = scope_.options.target.environment,
                          .application = config.application,
                          .cluster = config.cluster,
                          .name = config.name};
      if (add(config.source, key)) listed.insert(key);
      report_gray_releases(scope_, key, survey_);
    }
    const bool is_selection =
        has_exclusions || !scope_.options.applications.empty() || !scope_.options.target.application.empty();
    for (const auto& each : values_) {
      if (asked_.contains(each.first)) continue;
      if (is_selection) {
        survey_.limits[Limit::excluded].insert(each.first);
      } else {
        survey_.findings.push_back({.request = each.first, .kind = Finding::Kind::missing});
      }
    }
    if (survey_.old_server)
      add_anonymous_probes(scope_, survey_, [](const Question& each) { return !each.credential; });
    report_extra_configs(scope_, listed, survey_);
    survey_.limits.try_emplace(Limit::consul_names);
    return std::move(survey_);
  }

 private:
  void note_entries(const json::value& entries, std::string_view key, std::string_view value, std::string_view flags) {
    for (const json::value& each : array_of(entries)) {
      const std::string name = text_of(each, key), number = text_of(each, flags);
      if (name.ends_with('/') || !name.starts_with(scope_.options.strip)) continue;
      values_[name] = {.exists = true,
                       .keys = {{"Flags", json::value(number.empty() ? "0" : number)}},
                       .text = from_base64(text_of(each, value)).value_or("")};
    }
  }

  // The keys from which the import says that it has made a config.
  std::vector<std::string> keys_of(const std::string& source) const {
    // A file of Spring is named without its folder.
    for (const std::string& key : {source, scope_.options.strip + source, "config/" + source}) {
      if (values_.contains(key)) return {key};
    }
    std::vector<std::string> all;
    if (!source.ends_with(kJoinedKeys)) return all;
    const std::string folder = source.substr(0, source.size() - kJoinedKeys.size());
    for (auto each = values_.lower_bound(folder); each != values_.end() && each->first.starts_with(folder); ++each) {
      if (each->first != folder + "data") all.push_back(each->first);
    }
    return all;
  }

  // Returns whether Consul has the source.
  bool add(const std::string& source, const ConfigKey& key) {
    const std::vector<std::string> keys = keys_of(source);
    if (keys.empty()) return false;
    asked_.insert(keys.begin(), keys.end());
    const auto closed = std::ranges::find_if(keys, [&](const std::string& each) { return !open_.contains(each); });
    Question question{.name = source,
                      .application = key.application,
                      .form = Form::consul_entry,
                      .old_target = "/v1/kv/" + percent_encode(closed == keys.end() ? keys.front() : *closed, true),
                      .new_target = "/v1/kv/" + percent_encode(key.to_string(), true),
                      .credential = closed == keys.end() ? no_credential() : nullptr,
                      .known = [content = values_.at(keys.front())] { return content; },
                      .secret_here = scope_.config_here(key).secret};
    if (!keys.front().ends_with(source)) {
      json::object properties;
      for (const std::string& each : keys) {
        std::string name = each.substr(source.size() - kJoinedKeys.size());
        std::ranges::replace(name, '/', '.');
        properties[name] = values_.at(each).text;
      }
      question.form = Form::properties;
      question.new_target += "?raw";
      question.known = [properties = std::move(properties)] { return content_of_properties(properties); };
    }
    survey_.questions.push_back(std::move(question));
    return true;
  }

  const Scope& scope_;
  std::map<std::string, Content> values_;  // by key
  Strings open_;                           // the keys that need no token
  Strings asked_;
  Survey survey_;
};

}  // namespace

Result<Survey> consul_questions(const Scope& scope, const importers::ImportedConfigs& source, bool has_exclusions) {
  ConsulPlanner planner(scope);
  TRYV(planner.read_keys());
  return std::move(planner).plan(source, has_exclusions);
}

}  // namespace cc::verification
