#include <algorithm>
#include <map>
#include <vector>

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

namespace cc::cli {
namespace {

struct InstancesOptions {
  std::string where;
  bool behind = false;
};

using ReceivedInstance = client::Received<contract::Instance>;
using ReceivedInstances = client::Received<std::vector<contract::Instance>>;

void append_instance(ReceivedInstances& list, const contract::Instance& instance, boost::json::value json) {
  list.push_back(instance);
  list.json.as_array().push_back(std::move(json));
}

Result<std::vector<ReceivedInstance>> instances_of(Session& session, const std::string& url,
                                                   contract::InstanceFilter filter) {
  std::vector<ReceivedInstance> all;
  filter.page.limit = PageRequest::kMostItems;
  do {
    TRY(const http::ClientResponse answer, session.send_to(url, client::request_of(contract::kListInstances, filter)));
    if (answer.status >= 400) return fail(session.error_of_answer(answer));
    TRY(auto page, client::response_of(contract::kListInstances, answer));
    for (std::size_t i = 0; i < page.items.size(); ++i)
      all.push_back({std::move(page.items[i]), std::move(page.json.at("items").at(i))});
    filter.page.cursor = page.next;
  } while (!filter.page.cursor.empty());
  return all;
}

}  // namespace

Result<contract::InstanceFilter> key_or_prefix(const std::string& where) {
  TRY(const Where parts, parse_where(where));
  if (!parts.name_prefix.empty()) return contract::InstanceFilter{.key = where};
  std::string prefix = where;
  while (prefix.ends_with('/'))
    prefix.pop_back();
  return prefix.empty() ? contract::InstanceFilter() : contract::InstanceFilter{.prefix = prefix + "/"};
}

Result<ReceivedInstances> known_instances(Session& session, const contract::InstanceFilter& where) {
  TRY(const std::vector<std::string> servers, session.servers());
  std::map<std::vector<std::string>, ReceivedInstance> newest;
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
    for (ReceivedInstance& each : *found) {
      ReceivedInstance& known = newest[{each.key, each.address, each.client, each.protocol, each.name}];
      if (known.json.is_null() || known.seen < each.seen) known = std::move(each);
    }
  }
  if (answered == 0) return fail(std::move(last));
  ReceivedInstances out{{}, boost::json::array()};
  for (auto& [who, each] : newest)
    append_instance(out, each, std::move(each.json));
  return out;
}

namespace {

Result<> list_instances(Session& session, const InstancesOptions& options) {
  TRY(const auto where, key_or_prefix(options.where));
  TRY(auto all, known_instances(session, where));
  const std::size_t count = all.size();
  const auto behind = static_cast<std::size_t>(std::ranges::count_if(all, &contract::Instance::behind));
  ReceivedInstances shown{{}, boost::json::array()};
  for (std::size_t i = 0; i < count; ++i)
    if (!options.behind || all[i].behind) append_instance(shown, all[i], std::move(all.json.at(i)));
  if (count != 0) {
    session.notice = translated_plural(count, "{} of {} instance behind", "{} of {} instances behind", behind, count);
  }
  return session.print_list(
      shown, columns({"KEY", "VERSION", "BEHIND", "GRAY RELEASE", "ADDRESS", "INSTANCE", "CLIENT", "PROTOCOL", "SEEN"}),
      [](const contract::Instance& each) {
        return cells(each.key, each.version, each.behind, each.gray, each.address, each.name, each.client,
                     each.protocol, each.seen);
      },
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
