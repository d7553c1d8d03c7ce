#include "operations/deploy/topology/topology_edit.h"

#include <algorithm>

#include <fmt/format.h>

#include "documents/edit/set_value.h"
#include "documents/formats/document.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

const DocumentNode& find_component_key(const Document& topology, std::string_view path) {
  const auto dot = path.find('.');
  return topology.root()["components"][path.substr(0, dot)][path.substr(dot + 1)];
}

// Returns the size of the list if the host is not in it.
std::size_t find_host(const DocumentNode& list, std::string_view host) {
  const auto item = std::ranges::find(list.children, host, [](const ChildNode& child) { return child.value->text; });
  return static_cast<std::size_t>(item - list.children.begin());
}

bool is_editable_list(const DocumentNode& node) {
  return node.kind == NodeKind::list && node.alias_target == nullptr;
}

Result<std::string> set_database_key(std::string_view yaml, std::string_view key, const std::string& host) {
  return edit_key(ConfigFormat::yaml, yaml, {.key = fmt::format("components.database.{}", key), .value = host});
}

// Unlike edit_key(), this keeps a list that becomes empty.
std::string erase_list_item(std::string yaml, const DocumentNode& list, std::size_t index) {
  const auto item = [&](std::size_t i) { return list.children[i].value->range; };
  if (list.children.size() == 1)
    return yaml.replace(list.range.begin, list.range.size(), list.style == NodeStyle::flow ? "[]" : "  []");
  if (list.style != NodeStyle::flow) {
    const auto line = yaml.rfind('\n', item(index).begin) + 1;
    return yaml.erase(line, std::min(yaml.find('\n', item(index).end), yaml.size() - 1) + 1 - line);
  }
  if (index > 0) return yaml.erase(item(index - 1).end, item(index).end - item(index - 1).end);
  return yaml.erase(item(0).begin, item(1).begin - item(0).begin);
}

}  // namespace

Result<std::string> set_database_primary(std::string_view yaml, const Topology& topology,
                                         const std::string& new_primary) {
  const DatabaseSpec& database = *topology.database;
  const auto replica = std::ranges::find(database.replicas, new_primary);
  if (replica == database.replicas.end())
    return fail(errors::NotADatabaseReplica{.host = new_primary, .replicas = database.replicas});
  auto changed =
      set_database_key(yaml, fmt::format("replicas[{}]", replica - database.replicas.begin()), database.primary);
  if (changed) changed = set_database_key(*changed, "primary", new_primary);
  if (!changed) return fail(errors::TopologyPrimaryNotEditable{.primary = new_primary, .replica = database.primary});
  return changed;
}

Result<std::string> set_database_hosts(std::string_view yaml, const Topology& topology,
                                       const std::vector<std::string>& hosts) {
  auto changed = remove_hosts_from_list(yaml, "database.replicas", topology.database->replicas);
  if (changed) changed = add_hosts_to_list(*changed, "database.replicas", {hosts.begin() + 1, hosts.end()});
  if (changed) changed = set_database_key(*changed, "primary", hosts.front());
  if (!changed) return fail(errors::TopologyDatabaseNotEditable{});
  return changed;
}

Result<std::string> add_hosts_to_list(std::string_view yaml, std::string_view list_path,
                                      const std::vector<std::string>& hosts) {
  std::string changed(yaml);
  for (const std::string& host : hosts) {
    TRY(const Document topology, parse_document(ConfigFormat::yaml, changed));
    const DocumentNode& list = find_component_key(topology, list_path);
    if (!is_editable_list(list)) return fail(errors::TopologyListNotEditable{.list = list_path});
    if (find_host(list, host) != list.children.size())
      return fail(errors::TopologyListHasHost{.list = list_path, .host = host});
    const std::string key = fmt::format("components.{}[{}]", list_path, list.children.size());
    TRY(changed, edit_key(ConfigFormat::yaml, changed, {.key = key, .value = host, .add_if_missing = true}));
  }
  return changed;
}

Result<std::string> remove_hosts_from_list(std::string_view yaml, std::string_view list_path,
                                           const std::vector<std::string>& hosts) {
  std::string changed(yaml);
  for (const std::string& host : hosts) {
    TRY(const Document topology, parse_document(ConfigFormat::yaml, changed));
    const DocumentNode& list = find_component_key(topology, list_path);
    if (!is_editable_list(list)) return fail(errors::TopologyListNotEditable{.list = list_path});
    const std::size_t index = find_host(list, host);
    if (index == list.children.size()) return fail(errors::TopologyListMissingHost{.list = list_path, .host = host});
    changed = erase_list_item(changed, list, index);
  }
  return changed;
}

}  // namespace cc::deploy
