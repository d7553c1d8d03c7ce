#include "operations/deploy/topology/topology_edit.h"

#include <algorithm>

#include <yaml-cpp/yaml.h>

#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

// Replaces the scalar at the node's position, with or without quotes.
bool replace_scalar(std::string& yaml, const YAML::Node& node, std::string_view from, std::string_view to) {
  auto pos = static_cast<std::size_t>(node.Mark().pos);
  if (pos < yaml.size() && (yaml[pos] == '"' || yaml[pos] == '\'')) ++pos;
  if (yaml.compare(pos, from.size(), from) != 0) return false;
  yaml.replace(pos, from.size(), to);
  return true;
}

std::unexpected<Error> not_editable_error(std::string_view list) {
  return fail(errors::TopologyListNotEditable{.list = list});
}

// Finds the list of that name. Throws the exceptions of yaml-cpp.
YAML::Node find_list(const std::string& yaml, std::string_view list) {
  const auto dot = list.find('.');
  return YAML::Load(yaml)["components"][std::string(list.substr(0, dot))][std::string(list.substr(dot + 1))];
}

struct ScalarSpan {
  std::size_t begin, end;  // including quotes
};

ScalarSpan scalar_span(const std::string& yaml, const YAML::Node& node) {
  const auto begin = static_cast<std::size_t>(node.Mark().pos);
  const bool quoted = yaml[begin] == '"' || yaml[begin] == '\'';
  return {begin, begin + node.Scalar().size() + (quoted ? 2 : 0)};
}

std::string append_list_item(std::string yaml, const YAML::Node& list, const std::string& host) {
  if (list.size() == 0) return yaml.insert(static_cast<std::size_t>(list.Mark().pos) + 1, host);  // "[]"
  const ScalarSpan last = scalar_span(yaml, list[list.size() - 1]);
  if (list.Style() == YAML::EmitterStyle::Flow) return yaml.insert(last.end, ", " + host);
  const auto line = yaml.rfind('\n', last.begin) + 1;  // 0 if there is no newline before it
  const auto end = std::min(yaml.find('\n', last.end), yaml.size());
  return yaml.insert(end, "\n" + yaml.substr(line, last.begin - line) + host);
}

std::string erase_list_item(std::string yaml, const YAML::Node& list, std::size_t index) {
  const ScalarSpan member = scalar_span(yaml, list[index]);
  if (list.size() == 1) {
    const auto begin = static_cast<std::size_t>(list.Mark().pos);
    if (list.Style() != YAML::EmitterStyle::Flow) return yaml.replace(begin, member.end - begin, "  []");
    return yaml.replace(begin, yaml.find(']', member.end) - begin, "[");
  }
  if (list.Style() != YAML::EmitterStyle::Flow) {
    const auto line = yaml.rfind('\n', member.begin) + 1;
    return yaml.erase(line, std::min(yaml.find('\n', member.end), yaml.size() - 1) + 1 - line);
  }
  if (index > 0) {
    const ScalarSpan before = scalar_span(yaml, list[index - 1]);
    return yaml.erase(before.end, member.end - before.end);
  }
  return yaml.erase(member.begin, scalar_span(yaml, list[1]).begin - member.begin);
}

}  // namespace

Result<std::string> set_database_primary(std::string_view yaml, const Topology& topology,
                                         const std::string& new_primary) {
  const DatabaseSpec& database = *topology.database;
  if (!is_host_listed(new_primary, database.replicas)) {
    return fail(errors::NotADatabaseReplica{.host = new_primary, .replicas = database.replicas});
  }
  std::string changed(yaml);
  try {
    const YAML::Node node = YAML::Load(changed)["components"]["database"];
    const YAML::Node primary = node["primary"];
    for (const YAML::Node& replica : node["replicas"]) {
      if (replica.Scalar() != new_primary) continue;
      // Replaces the later one first, so that the position of the other stays valid.
      const bool primary_first = primary.Mark().pos < replica.Mark().pos;
      const auto swap = [&](const YAML::Node& scalar) {
        return scalar.Mark().pos == primary.Mark().pos ? replace_scalar(changed, scalar, database.primary, new_primary)
                                                       : replace_scalar(changed, scalar, new_primary, database.primary);
      };
      if (swap(primary_first ? replica : primary) && swap(primary_first ? primary : replica)) return changed;
    }
  } catch (const YAML::Exception& exception) {
    return fail(errors::TopologyUnparsable{.cause = exception.what()});
  }
  return fail(errors::TopologyPrimaryNotEditable{.primary = new_primary, .replica = database.primary});
}

Result<std::string> set_database_hosts(std::string_view yaml, const Topology& topology,
                                       const std::vector<std::string>& hosts) {
  const DatabaseSpec& database = *topology.database;
  auto changed = remove_hosts_from_list(yaml, "database.replicas", database.replicas);
  if (changed) changed = add_hosts_to_list(*changed, "database.replicas", {hosts.begin() + 1, hosts.end()});
  try {
    if (changed && replace_scalar(*changed, YAML::Load(*changed)["components"]["database"]["primary"], database.primary,
                                  hosts.front()))
      return changed;
  } catch (const YAML::Exception& exception) {
    return fail(errors::TopologyUnparsable{.cause = exception.what()});
  }
  return fail(errors::TopologyDatabaseNotEditable{});
}

Result<std::string> add_hosts_to_list(std::string_view yaml, std::string_view list_path,
                                      const std::vector<std::string>& hosts) {
  std::string changed(yaml);
  try {
    for (const std::string& host : hosts) {
      const YAML::Node node = find_list(changed, list_path);
      if (!node.IsSequence()) return not_editable_error(list_path);
      for (const YAML::Node& member : node) {
        if (member.Scalar() == host) return fail(errors::TopologyListHasHost{.list = list_path, .host = host});
      }
      changed = append_list_item(std::move(changed), node, host);
    }
  } catch (const YAML::Exception&) {
    return not_editable_error(list_path);
  }
  return changed;
}

Result<std::string> remove_hosts_from_list(std::string_view yaml, std::string_view list_path,
                                           const std::vector<std::string>& hosts) {
  std::string changed(yaml);
  try {
    for (const std::string& host : hosts) {
      const YAML::Node node = find_list(changed, list_path);
      if (!node.IsSequence()) return not_editable_error(list_path);
      std::size_t index = 0;
      while (index < node.size() && node[index].Scalar() != host)
        ++index;
      if (index == node.size()) return fail(errors::TopologyListMissingHost{.list = list_path, .host = host});
      changed = erase_list_item(std::move(changed), node, index);
    }
  } catch (const YAML::Exception&) {
    return not_editable_error(list_path);
  }
  return changed;
}

}  // namespace cc::deploy
