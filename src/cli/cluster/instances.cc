#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/known_instances.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct InstancesOptions {
  std::string where;
  bool behind = false;
};

Result<boost::json::array> instances_of(Session& session, const std::string& url, const Query& where) {
  boost::json::array all;
  std::string cursor;
  do {
    Query query = where;
    query.emplace_back("limit", "1000");
    query.emplace_back("cursor", cursor);
    TRY(const http::ClientResponse answer, session.send_to(url, {.target = with_query("/v1/instances", query)}));
    if (answer.status >= 400) return fail(session.error_of_answer(answer));
    TRY(boost::json::value page, session.json_of(answer));
    for (boost::json::value& each : page.at("items").as_array())
      all.push_back(std::move(each));
    cursor = member_text(page, "next");
  } while (!cursor.empty());
  return all;
}

}  // namespace

Result<Query> key_or_prefix(const std::string& where) {
  TRY(const Where parts, parse_where(where));
  if (!parts.name_prefix.empty()) return Query{{"key", where}};
  std::string prefix = where;
  while (prefix.ends_with('/'))
    prefix.pop_back();
  return Query{{"prefix", prefix.empty() ? "" : prefix + "/"}};
}

Result<boost::json::array> known_instances(Session& session, const Query& where) {
  TRY(const std::vector<std::string> servers, session.servers());
  std::map<std::vector<std::string>, boost::json::value> newest;
  std::size_t answered = 0;
  Error last;
  for (const std::string& url : servers) {
    auto found = instances_of(session, url, where);
    if (!found) {
      last = std::move(found).error();
      if (servers.size() > 1) fmt::print(stderr, "{}: {}\n", url, translated_error(last));
      continue;
    }
    ++answered;
    for (boost::json::value& each : *found) {
      boost::json::value& known =
          newest[{member_text(each, "key"), member_text(each, "address"), member_text(each, "client"),
                  member_text(each, "protocol"), member_text(each, "instance")}];
      if (known.is_null() || member_text(known, "seen") < member_text(each, "seen")) known = std::move(each);
    }
  }
  if (answered == 0) return fail(std::move(last));
  boost::json::array out;
  for (auto& [who, each] : newest)
    out.push_back(std::move(each));
  return out;
}

namespace {

Result<> list_instances(Session& session, const InstancesOptions& options) {
  TRY(const Query where, key_or_prefix(options.where));
  TRY(boost::json::array all, known_instances(session, where));
  const std::size_t count = all.size();
  const auto is_behind = [](const boost::json::value& each) { return member_text(each, "behind") == "true"; };
  const auto behind = static_cast<std::size_t>(std::ranges::count_if(all, is_behind));
  boost::json::array shown;
  for (boost::json::value& each : all) {
    if (!options.behind || is_behind(each)) shown.push_back(std::move(each));
  }
  if (count != 0) {
    session.notice = translated_plural(count, "{} of {} instance behind", "{} of {} instances behind", behind, count);
  }
  return session.print_list(shown,
                            {{"KEY", "key"},
                             {"VERSION", "version"},
                             {"BEHIND", "behind"},
                             {"GRAY RELEASE", "gray"},
                             {"ADDRESS", "address"},
                             {"INSTANCE", "instance"},
                             {"CLIENT", "client"},
                             {"PROTOCOL", "protocol"},
                             {"SEEN", "seen"}},
                            count == 0 ? translated("no client has requested it in the last 15 minutes")
                                       : translated("all have the latest version"));
}

}  // namespace

void add_instances(CLI::App& root, Session& session) {
  auto options = std::make_shared<InstancesOptions>();
  CLI::App* command = add_command(root, "instances", "Show the clients that read a config, and their versions");
  command->add_option("where", options->where, "Config, or environment[/application[/cluster]]")->type_name("WHERE");
  command->add_flag("--behind", options->behind, "Only clients with an outdated version");
  command->footer(examples({
      "config-center instances prod/shop/default/application.yaml",
      "config-center instances prod/shop --behind",
      "config-center --server http://a:8848,http://b:8848 instances prod   each node lists its own clients",
  }));
  on_run(*command, session, [&session, options] { return list_instances(session, *options); });
}

}  // namespace cc::cli
