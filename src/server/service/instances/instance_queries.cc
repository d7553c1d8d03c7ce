#include "server/service/instances/instance_queries.h"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "model/changes/overlay.h"
#include "server/service/context.h"
#include "server/service/instances/instance_codec.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kReserveBytes = 24u << 10;  // in each response, for the cursor and for the record that ends it
constexpr milliseconds kJobFanOutTimeout{1000};

// Merges the sorted records of all nodes, a part at a time.
class InstanceScanner {
 public:
  struct Query {
    std::set<std::string> prefixes{};  // of record keys
    std::string after{};
    ScopeSet scopes{{"", ""}};
    std::size_t batch_size = 0;  // records of a node in one round; 0: as many as fit
    bool is_brief = false;       // only contents and states are needed
    bool with_unused_keys = false;
    std::map<std::string, CreatedConfig, std::less<>> created{};  // among the addresses in `prefixes`
    std::set<std::string> with_bulk_readers{};  // addresses for which bulk records count as instances too
    bool keeps_prefix_records = false;
  };

  InstanceScanner(FanOut& fan_out, const Clock& clock) : fan_out_(fan_out), clock_(clock) {}

  // Calls `visitor` for each instance until it returns false. They are in record key order, except that those of
  // Query::created can be the last.
  void run(const Query& query, const std::function<bool(MergedInstance&)>& visitor) {
    std::map<std::string, Group> future = fetch_future_readers(query);
    bool wants_more = true;
    const auto visit = [&](std::vector<Group>& groups) {
      std::erase_if(groups, [&](const Group& group) {
        return !query.keeps_prefix_records && parse_prefix_record_address(group.front().config_address()).has_value();
      });
      for (Group& group : groups) {
        if (auto same = future.extract(group.front().record_key))
          std::ranges::move(same.mapped(), std::back_inserter(group));
      }
      const std::map<std::string, Group> linked = fetch_linked(groups);
      const InstanceMergeContext scope{.now = clock_.wall_time(),
                                       .is_coverage_incomplete = !has_heard_from_all(),
                                       .last_node_started_at = last_start_};
      for (const Group& group : groups) {
        const auto link = linked.empty() ? linked.end() : linked.find(linked_record_key(group));
        auto instance = merge_instance_records(
            group, link != linked.end() ? link->second : std::span<const InstanceRecord>(), scope);
        if (!instance) continue;
        std::tie(instance->node, instance->site) = nodes_[instance->node_index];
        if (!visitor(*instance)) return wants_more = false;
      }
      return true;
    };
    fetch(query, visit);
    std::vector<Group> rest;
    for (auto& [key, group] : std::exchange(future, {}))
      rest.push_back(std::move(group));
    if (wants_more) visit(rest);
  }
  InstanceQueryCoverage coverage() const {
    return {.missing_nodes = fan_out_.missing_nodes(),
            .is_warming_up = is_warming_up_,
            .has_forgotten = !forgotten_scopes_.empty()};
  }
  // Whether all nodes have responded, and none has just started.
  bool has_heard_from_all() const { return !is_warming_up_ && fan_out_.missing_nodes().empty(); }
  // Whether a node lacked the room for instances whose addresses start with `prefix`, which was part of a query.
  bool has_forgotten(std::string_view prefix) const {
    return std::ranges::any_of(forgotten_scopes_, [&](const std::string& scope) {
      return prefix.starts_with(scope) || scope.starts_with(prefix);
    });
  }
  // Whether a node has sent a part of its records, and not the rest.
  bool is_truncated() const {
    const std::vector<NodeId> missing = fan_out_.missing_nodes();
    return std::ranges::any_of(nodes_,
                               [&](const auto& entry) { return std::ranges::binary_search(missing, entry.first); });
  }

 private:
  using Group = std::vector<InstanceRecord>;  // records with the same key
  struct Cursor {
    std::string after;
    bool is_done = false;
    std::deque<InstanceRecord> records{};  // received, and not yet in a group
  };
  using Cursors = std::map<NodeId, Cursor>;

  static peer::Query make_request(const Query& query, const std::string& after, std::size_t max_bytes) {
    peer::Query request;
    peer::InstancesQuery& out = *request.mutable_instances();
    out.set_limit(static_cast<std::uint32_t>(query.batch_size));
    out.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
    out.set_after(after);
    out.set_is_brief(query.is_brief);
    out.set_with_unused_keys(query.with_unused_keys);
    for (const std::string& start : query.prefixes)
      out.add_prefixes(start);
    for (const auto& [environment, application] : query.scopes) {
      peer::InstancesQuery::Scope& scope = *out.add_scopes();
      scope.set_environment(environment);
      scope.set_application(application);
    }
    return request;
  }

  std::uint16_t node_index(const FanOut::Response& response) {
    const auto node = std::pair(response.node, response.site);
    const auto number = std::ranges::find(nodes_, node) - nodes_.begin();
    if (std::cmp_equal(number, nodes_.size())) nodes_.push_back(node);
    return static_cast<std::uint16_t>(number);
  }

  // Returns false if the response is invalid.
  bool receive(const FanOut::Response& response, Cursor& cursor) {
    const auto parsed = consensus::parse_proto<peer::InstancesResponse>(response.payload);
    if (!parsed || (!parsed->next_cursor().empty() && parsed->next_cursor() <= cursor.after)) return false;
    // The response was created between sending and receiving. If the peer's clock agrees, the times of all nodes
    // compare exactly.
    const Timestamp created_at = std::clamp(Timestamp(milliseconds(parsed->now_ms())),
                                            std::min(response.sent_at, response.received_at), response.received_at);
    auto records = decode_instance_records(*parsed, created_at);
    if (!records) return false;
    const std::uint16_t source = node_index(response);
    for (InstanceRecord& record : *records) {
      record.node_index = source;
      cursor.records.push_back(std::move(record));
    }
    cursor.after = parsed->next_cursor();
    cursor.is_done = cursor.after.empty();
    is_warming_up_ = is_warming_up_ || parsed->is_warming_up();
    forgotten_scopes_.insert(parsed->forgotten_scopes().begin(), parsed->forgotten_scopes().end());
    last_start_ = std::max(last_start_, decode_relative_timestamp(parsed->started_at(), created_at));
    return true;
  }

  // Takes the records up to the key that all nodes have reached, so that no group is missing a later arrival.
  static std::vector<Group> take_complete_groups(Cursors& cursors) {
    std::vector<Group> groups;
    for (;;) {
      const std::string* first = nullptr;
      for (const auto& [node, cursor] : cursors) {
        if (cursor.records.empty() && !cursor.is_done) return groups;
        if (!cursor.records.empty() && (first == nullptr || cursor.records.front().record_key < *first))
          first = &cursor.records.front().record_key;
      }
      if (first == nullptr) return groups;
      const std::string position = *first;
      Group& group = groups.emplace_back();
      for (auto& [node, cursor] : cursors) {
        if (cursor.records.empty() || cursor.records.front().record_key != position) continue;
        group.push_back(std::move(cursor.records.front()));
        cursor.records.pop_front();
      }
    }
  }

  // Splits the prefixes into requests that are small enough.
  void fetch(const Query& query, const std::function<bool(std::vector<Group>&)>& visitor) {
    constexpr std::size_t kMaxRequestBytes = consensus::PeerQuery::kMaxBytes / 4;
    Query part{.prefixes = {},
               .after = query.after,
               .scopes = query.scopes,
               .batch_size = query.batch_size,
               .is_brief = query.is_brief,
               .with_unused_keys = query.with_unused_keys};
    for (auto next = query.prefixes.begin(); next != query.prefixes.end(); part.prefixes.clear()) {
      for (std::size_t bytes = 0; next != query.prefixes.end() && bytes < kMaxRequestBytes; ++next)
        bytes += part.prefixes.emplace(*next).first->size();
      if (!fetch_part(part, visitor)) return;
    }
  }

  bool fetch_part(const Query& query, const std::function<bool(std::vector<Group>&)>& visitor) {
    constexpr std::size_t kMaxBufferedRecords = 5000;  // of one node: limits the memory while others catch up
    Cursors cursors;
    do {
      const auto responses =
          fan_out_.query([&](const NodeId& node,
                             std::size_t max_bytes) { return make_request(query, cursors.at(node).after, max_bytes); },
                         [&](const NodeId& node) {
                           const Cursor& cursor = cursors.try_emplace(node, query.after).first->second;
                           return !cursor.is_done && cursor.records.size() < kMaxBufferedRecords;
                         });
      for (const FanOut::Response& response : responses) {
        if (!receive(response, cursors.at(response.node))) fan_out_.mark_node_missing(response.node);
      }
      for (const NodeId& node : fan_out_.missing_nodes()) {
        if (const auto it = cursors.find(node); it != cursors.end()) it->second.is_done = true;
      }
      if (std::vector<Group> groups = take_complete_groups(cursors); !visitor(groups)) return false;
    } while (std::ranges::any_of(cursors, [](const auto& entry) { return !entry.second.is_done; }));
    return true;
  }

  // Returns the created configs that a prefix record's instance would read.
  static std::vector<std::string_view> select_created(const Query& query, const std::string& prefix,
                                                      const MergeSelectionPtr& selection) {
    const std::string range = prefix_record_range(prefix);
    const std::string_view application = std::string_view(range).substr(0, range.size() - 1);
    std::vector<std::string_view> selected;
    std::map<ChangeNumber, std::vector<std::string_view>> by_change;
    const auto select = [&](std::span<const std::string_view> addresses) {
      std::ranges::copy(selection->select(addresses), std::back_inserter(selected));
    };
    for (auto next = query.created.lower_bound(application);
         next != query.created.end() && next->first.starts_with(application); ++next) {
      const auto& [address, config] = *next;
      if (!selection) {
        selected.push_back(address);
      } else if (config.format && !can_flatten(*config.format)) {
        continue;
      } else if (config.change == 0) {
        select(std::array<std::string_view, 1>{address});
      } else {
        by_change[config.change].push_back(address);
      }
    }
    std::ranges::for_each(by_change | std::views::values, select);
    std::erase_if(selected, [&](std::string_view address) { return !matches_record_prefix(prefix, address); });
    return selected;
  }

  // Returns records without contents for the programs that would read Query::created, and for those of
  // Query::with_bulk_readers, by the keys that they would have.
  std::map<std::string, Group> fetch_future_readers(const Query& query) {
    Query sources{.scopes = query.scopes, .is_brief = query.is_brief};
    std::map<std::string, std::vector<std::string_view>, std::less<>> overrides;  // by the address in `default`
    for (const std::string& address : query.created | std::views::keys) {
      sources.prefixes.insert(prefix_record_range(address));
      ConfigAddress hidden = ConfigAddress::from_parts(split_config_address(address));
      if (std::exchange(hidden.cluster, "default") == "default") continue;
      sources.prefixes.insert(hidden.to_string() + '\n');
      overrides[hidden.to_string()].push_back(address);
    }
    for (const std::string& address : query.with_bulk_readers) {
      for (std::string& range : bulk_record_ranges(address))
        sources.prefixes.insert(std::move(range));
    }
    std::map<std::pair<std::string, MergeSelectionPtr>, std::vector<std::string_view>> selected;  // by prefix
    std::vector<std::string_view> in_bulk;
    const auto find_targets = [&](const Group& group) -> std::span<const std::string_view> {
      if (const auto prefix = parse_bulk_record_address(group.front().config_address())) {
        in_bulk.clear();
        for (auto next = query.with_bulk_readers.lower_bound(*prefix);
             next != query.with_bulk_readers.end() && next->starts_with(*prefix); ++next)
          in_bulk.emplace_back(*next);
        return in_bulk;
      }
      if (auto prefix = parse_prefix_record_address(group.front().config_address())) {
        // The other nodes may remember an earlier selection.
        const MergeSelectionPtr& latest = std::ranges::max_element(group, {}, &InstanceRecord::last_seen_at)->selection;
        const auto [entry, is_new] = selected.try_emplace({*prefix, latest});
        if (is_new) entry->second = select_created(query, *prefix, latest);
        return entry->second;
      }
      // A watcher says which clusters it reads. Any other reader of `default` may have asked for another one.
      const auto is_watcher = [](const InstanceRecord& record) {
        return record.watching_since != Timestamp{} || !record.traits->poll_ip.empty();
      };
      const auto found = overrides.find(group.front().config_address());
      if (found == overrides.end() || std::ranges::any_of(group, is_watcher)) return {};
      return found->second;
    };
    std::map<std::string, Group> readers;
    fetch(sources, [&](const std::vector<Group>& groups) {
      for (const Group& group : groups) {
        for (const std::string_view address : find_targets(group)) {
          for (InstanceRecord record : group) {
            record.record_key.replace(0, record.config_address().size(), address);
            record.current_content = record.previous_content = record.notified_content = nullptr;
            record.reports = nullptr;
            readers[record.record_key].push_back(std::move(record));
          }
        }
      }
      return true;
    });
    return readers;
  }

  // Returns the linked records by their key.
  std::map<std::string, Group> fetch_linked(const std::vector<Group>& groups) {
    std::map<std::string, std::size_t> positions;  // with the number of instances that name it
    for (const Group& group : groups)
      ++positions[linked_record_key(group)];
    // The waits from the address of a proxy with several instances behind it can be those of any of them.
    std::erase_if(positions, [](const auto& entry) {
      return entry.first.empty() || (entry.second > 1 && !entry.first.starts_with(kConsulDirectoryWildcard));
    });
    std::map<std::string, Group> linked;
    Query query;
    for (const std::string& position : positions | std::views::keys)
      query.prefixes.insert(position);
    fetch(query, [&](const std::vector<Group>& found) {
      for (const Group& group : found)
        linked[group.front().record_key] = group;
      return true;
    });
    return linked;
  }

  FanOut& fan_out_;
  const Clock& clock_;
  std::vector<std::pair<NodeId, std::string>> nodes_;  // with their sites, by InstanceRecord::node_index
  bool is_warming_up_ = false;
  std::set<std::string> forgotten_scopes_;
  Timestamp last_start_{};
};

// --- what only the view knows ---

// `held` is anything with a release_number and a change.
template <class Held>
void follow_publish(const ServiceContext& services, const std::string& address, Revision content, Held& held) {
  if (held.change == 0) return;
  const view::PackedRelease* const published = services.view.find_packed(address);
  if (published == nullptr || published->overlay() == nullptr) return;
  if (published->overlay()->published_content_id() == content) {
    held.release_number = published->number();
    held.change = 0;
  } else if (const ReleasePtr gray = published->overlay()->find(held.change); gray && content_id(*gray) == content) {
    // A gray release that follows a publish is not sent again if its content stays the same.
    held.release_number = gray->number;
  }
}

void follow_publishes(const ServiceContext& services, MergedInstance& instance) {
  follow_publish(services, instance.config_address, instance.content_id, instance);
  follow_publish(services, instance.config_address, instance.running_content.content_id, instance.running_content);
  if (instance.refusal)
    follow_publish(services, instance.config_address, instance.refusal->content.content_id, instance.refusal->content);
}

// Returns true if the config is published, or a change in progress creates it.
bool exists_for_anyone(const ServiceContext& services, const std::string& address) {
  const view::PackedRelease* const published = services.view.find_packed(address);
  return published != nullptr &&
         (!published->is_deleted() || (published->overlay() != nullptr && !published->overlay()->changes().empty()));
}

// Programs stop watching a config that is gone, which does not make them lost. Only a refusal is still of interest.
bool is_listed(const ServiceContext& services, const identity::Caller& caller, const MergedInstance& instance) {
  return !is_unlisted(services, caller, instance.config_address) &&
         (instance.state == InstanceState::refused || exists_for_anyone(services, instance.config_address));
}

// --- programs ---

int state_severity(InstanceState state) {
  using enum InstanceState;
  constexpr std::array kOrder{unknown, applied, delivered, running, lost, refused};
  return static_cast<int>(std::ranges::find(kOrder, state) - kOrder.begin());
}

// A program that is alive has not been lost by the configs that it no longer reads, such as one that is now hidden.
void drop_former_configs(Program& program) {
  Timestamp alive{};
  for (const MergedInstance& config : program.configs)
    alive = std::max(alive, config.is_waiting ? Timestamp::max() : config.last_alive_at);
  std::erase_if(program.configs, [&](const MergedInstance& config) {
    return config.state == InstanceState::lost && !config.is_waiting &&
           config.last_seen_at + config.max_poll_gap < alive;
  });
}

struct ProgramScan {
  std::map<std::string, Program> programs{};  // by ClientInstance::program_key()
  bool has_more = false;
  InstanceQueryCoverage coverage{};
};

// Collects the first `limit` programs whose keys follow `after`. Blocks.
ProgramScan scan_programs(FanOut fan_out, const Clock& clock, const InstanceScanner::Query& query,
                          const std::string& after = {}, std::size_t limit = SIZE_MAX) {
  ProgramScan scan;
  InstanceScanner instances(fan_out, clock);
  instances.run(query, [&](MergedInstance& instance) {
    std::string key = instance.program_key();
    if (instance.was_replaced || key <= after) return true;
    scan.programs[std::move(key)].configs.push_back(std::move(instance));
    if (scan.programs.size() > limit) {
      scan.programs.erase(std::prev(scan.programs.end()));
      scan.has_more = true;
    }
    return true;
  });
  for (Program& program : scan.programs | std::views::values) {
    drop_former_configs(program);
    std::ranges::sort(program.configs, {}, &MergedInstance::config_address);
  }
  scan.coverage = instances.coverage();
  return scan;
}

// Whether an edit can give keys to a published config that has none, so that programs begin to merge it.
bool can_gain_keys(const ServiceContext& services, const std::string& address, ConfigFormat new_format) {
  const view::PackedRelease* const published = services.view.find_packed(address);
  return published != nullptr && !can_flatten(published->format()) && can_flatten(new_format);
}

void add_edits(const ServiceContext& services, const Change& change, InstanceScanner::Query& query) {
  for (const Edit& edit : change.edits) {
    const std::string address = edit.address.to_string();
    query.prefixes.insert(address + '\n');
    if (has_ended(change.state) || edit.remove) continue;
    if (edit.base_release != 0 && !can_gain_keys(services, address, edit.format)) continue;
    // A change that is not stored yet has only addresses. Its default format would exclude readers of merged configs.
    query.created.emplace(address, change.number != 0 ? CreatedConfig{edit.format, change.number} : CreatedConfig{});
  }
}

// Asks for everyone who would read something else if the config got new content in this format, or was deleted.
void add_readers(const ServiceContext& services, const std::string& address, std::optional<ConfigFormat> format,
                 InstanceScanner::Query& query) {
  query.prefixes.insert(address + '\n');
  query.with_bulk_readers.insert(address);
  const view::PackedRelease* const published = services.view.find_packed(address);
  if (published == nullptr || published->is_deleted() || (format && can_gain_keys(services, address, *format)))
    query.created.emplace(address, CreatedConfig{});
}

// Call follow_publishes() first.
bool has_edit(const MergedInstance& instance, const Change& change, const Edit& edit) {
  if (edit.content_id != 0 && instance.content_id == edit.content_id) return true;
  // An instance of a gray release has the number of the release that its content was merged with.
  return change.state == ChangeState::published && edit.release_number != 0 &&
         instance.release_number >= edit.release_number;
}

// Keyed by address, release number, change and ClientInstance::content_id.
using CountsByContent = std::map<std::tuple<std::string, ReleaseNumber, ChangeNumber, Revision>, InstanceStateCounts>;

std::vector<ReleaseInstanceCounts> aggregate_counts(const ServiceContext& services, const CountsByContent& by_content) {
  std::map<std::tuple<std::string, ReleaseNumber, ChangeNumber>, ReleaseInstanceCounts> totals;
  for (const auto& [held, states] : by_content) {
    const auto& [address, version, change, content] = held;
    ReleaseInstanceCounts count{.address = address, .release_number = version, .change = change};
    follow_publish(services, address, content, count);
    totals.try_emplace({address, count.release_number, count.change}, count).first->second.state_counts += states;
  }
  const auto sums = totals | std::views::values;
  return {sums.begin(), sums.end()};
}

// `scope` is as from leading_scope().
bool overlaps_readable(std::string_view scope, const ScopeSet& readable) {
  const std::vector<std::string_view> parts = split(scope, '/');  // the last one is empty
  return std::ranges::any_of(readable, [&](const auto& entry) {
    return (parts.size() < 2 || entry.first.empty() || entry.first == parts[0]) &&
           (parts.size() < 3 || entry.second.empty() || entry.second == parts[1]);
  });
}

// Returns the bytes that it has added to `out`.
std::size_t add_forgotten_scopes(const InstanceRegistry& registry, const peer::InstancesQuery& request,
                                 const ScopeSet& readable, Timestamp now, peer::InstancesResponse& out) {
  constexpr std::size_t kMaxScopes = 20;
  const std::size_t limit = readable.contains({"", ""}) ? kMaxScopes + 1 : SIZE_MAX;
  std::set<std::string> scopes;
  for (const std::string& prefix : request.prefixes()) {
    for (std::string& scope : registry.forgotten_scopes(prefix, limit, now)) {
      if (overlaps_readable(scope, readable)) scopes.insert(std::move(scope));
    }
  }
  if (scopes.size() > kMaxScopes) scopes = {""};
  const std::size_t bytes_before = out.ByteSizeLong();
  out.mutable_forgotten_scopes()->Add(scopes.begin(), scopes.end());
  return out.ByteSizeLong() - bytes_before;
}

FanOut make_job_fan_out(const FanOutDependencies& dependencies) {
  FanOut fan_out(dependencies, Deadline(dependencies.clock, dependencies.clock.now() + kJobFanOutTimeout));
  fan_out.skip_unreachable_nodes();
  return fan_out;
}

}  // namespace

Task<Result<InstancePage>> list_instances(ServiceContext& services, const RequestContext& ctx, InstanceQueryRange range,
                                          std::size_t limit) {
  constexpr std::size_t kMinBatchSize = 100;  // some records are not listed
  const auto query_nodes = [&](const Deadline& deadline) -> Result<InstancePage> {
    InstancePage found;
    if (range.address.starts_with(kConsulDirectoryWildcard) || range.address.contains('\n')) return found;
    FanOut fan_out(services, deadline);
    InstanceScanner instances(fan_out, services.clock);
    instances.run({.prefixes = {range.is_prefix ? range.address : range.address + '\n'},
                   .after = range.cursor,
                   .scopes = readable_scopes(*ctx.caller),
                   .batch_size = std::max(limit + 1, kMinBatchSize)},
                  [&](MergedInstance& instance) {
                    if (instance.was_replaced) return true;
                    if (found.items.size() == limit) {
                      found.next_cursor = found.items.back().record_key;
                      return false;
                    }
                    found.items.push_back(std::move(instance));
                    return true;
                  });
    static_cast<InstanceQueryCoverage&>(found) = instances.coverage();
    return found;
  };
  const auto is_left_out = [&](const MergedInstance& instance) { return !is_listed(services, *ctx.caller, instance); };
  InstancePage listing;
  // A cursor contains an address, so a page must not end at a config that is left out.
  do {
    CO_TRY(listing, co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes));
    if (listing.items.empty()) break;
    range.cursor = listing.items.back().config_address + "\n\xff";  // after all records of that config
    std::erase_if(listing.items, is_left_out);
  } while (listing.items.empty() && !listing.next_cursor.empty());
  if (!listing.next_cursor.empty()) listing.next_cursor = listing.items.back().record_key;
  std::vector<MergedInstance*> instances;
  for (MergedInstance& instance : listing.items) {
    instances.push_back(&instance);
    follow_publishes(services, instance);
    if (instance.refusal && !range.with_refusal_reasons) instance.refusal->reason = nullptr;
  }
  co_await reveal_refusal_reasons(services, ctx, instances);
  co_return listing;
}

const MergedInstance& Program::worst() const {
  return *std::ranges::max_element(configs, {}, [](const MergedInstance& config) {
    return std::pair(state_severity(config.state), config.refusal.has_value());
  });
}

Task<Result<ProgramPage>> list_programs(ServiceContext& services, const RequestContext& ctx, InstanceQueryRange range,
                                        const Change* change, std::size_t limit) {
  InstanceScanner::Query query{.scopes = readable_scopes(*ctx.caller)};
  if (change != nullptr) {
    add_edits(services, *change, query);
  } else if (!range.address.starts_with(kConsulDirectoryWildcard) && !range.address.contains('\n')) {
    query.prefixes.insert(range.is_prefix ? range.address : range.address + '\n');
  }
  const auto query_nodes = [&](const Deadline& deadline) -> Result<ProgramScan> {
    return scan_programs(FanOut(services, deadline), services.clock, query, range.cursor, limit);
  };
  // The adoption of a change includes the configs that it has deleted or would create.
  const auto is_left_out = [&](const MergedInstance& instance) {
    return change != nullptr
               ? is_unlisted(services, *ctx.caller, instance.config_address) ||
                     (change->state == ChangeState::published && !is_listed(services, *ctx.caller, instance))
               : !is_listed(services, *ctx.caller, instance);
  };
  ProgramPage page;
  // A cursor names a program, so a page must not end at one that is left out.
  for (bool has_more = true; has_more && page.items.empty();) {
    CO_TRY(ProgramScan scan, co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes));
    has_more = scan.has_more;
    static_cast<InstanceQueryCoverage&>(page) = std::move(scan.coverage);
    for (auto& [key, program] : scan.programs) {
      range.cursor = key;
      std::erase_if(program.configs, is_left_out);
      if (program.configs.empty()) continue;
      if (has_more) page.next_cursor = key;
      page.items.push_back(std::move(program));
    }
  }
  std::vector<MergedInstance*> instances;
  for (Program& program : page.items) {
    for (MergedInstance& instance : program.configs) {
      follow_publishes(services, instance);
      if (instance.refusal && (!range.with_refusal_reasons || &instance != &program.worst()))
        instance.refusal->reason = nullptr;
      instances.push_back(&instance);
      if (change == nullptr) continue;
      const Edit* const edit =
          change->find_edit(ConfigAddress::from_parts(split_config_address(instance.config_address)));
      program.has_change = program.has_change || (edit != nullptr && has_edit(instance, *change, *edit));
    }
  }
  co_await reveal_refusal_reasons(services, ctx, instances);
  co_return page;
}

Task<Result<std::map<ChangeNumber, contract::ChangeAdoption>>> count_adoption(ServiceContext& services,
                                                                              const RequestContext& ctx,
                                                                              std::span<const Change* const> changes) {
  InstanceScanner::Query query{.scopes = readable_scopes(*ctx.caller), .is_brief = true};
  std::multimap<std::string, std::pair<const Change*, const Edit*>> edits;
  for (const Change* const change : changes) {
    add_edits(services, *change, query);
    for (const Edit& edit : change->edits) {
      std::string address = edit.address.to_string();
      // Programs stop watching a config once its deletion is published.
      if (!is_unlisted(services, *ctx.caller, address) && !(edit.remove && has_ended(change->state)))
        edits.emplace(std::move(address), std::pair(change, &edit));
    }
  }
  std::map<ChangeNumber, contract::ChangeAdoption> adoption;
  if (changes.empty()) co_return adoption;
  const auto query_nodes = [&](const Deadline& deadline) -> Result<ProgramScan> {
    return scan_programs(FanOut(services, deadline), services.clock, query);
  };
  CO_TRY(ProgramScan scan, co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes));
  for (const Change* const change : changes)
    adoption[change->number].incomplete = scan.coverage.is_incomplete();
  for (Program& program : scan.programs | std::views::values) {
    std::map<ChangeNumber, std::optional<InstanceState>> states;  // nullopt if it has not received the change
    for (MergedInstance& instance : program.configs) {
      follow_publishes(services, instance);
      for (auto [entry, end] = edits.equal_range(instance.config_address); entry != end; ++entry) {
        const auto [change, edit] = entry->second;
        std::optional<InstanceState>& state = states[change->number];
        if (instance.is_watcher) adoption[change->number].watched = true;
        if (instance.reported_state == ReportedApplyState::applying) continue;  // It still uses the earlier content.
        if (has_edit(instance, *change, *edit) && (!state || state_severity(instance.state) > state_severity(*state)))
          state = instance.state;
      }
    }
    for (const auto& [number, state] : states) {
      contract::ChangeAdoption& counts = adoption[number];
      ++counts.total;
      if (state) counts.states.add(*state);
      if (state && *state != InstanceState::refused) ++counts.updated_instances;
    }
  }
  co_return adoption;
}

Task<Result<CountInstancesResult>> count_instances(ServiceContext& services, const RequestContext& ctx,
                                                   std::vector<std::string> addresses) {
  std::set<std::string> prefixes;
  for (const std::string& address : addresses) {
    const ConfigAddressParts parts = split_config_address(address);
    if (!address.starts_with(kConsulDirectoryWildcard) && !address.contains('\n') &&
        ctx.caller->has_permission(Permission::read, parts.environment, parts.application) &&
        !is_unlisted(services, *ctx.caller, address) && exists_for_anyone(services, address))
      prefixes.insert(address + '\n');
  }
  if (prefixes.empty()) co_return CountInstancesResult{};
  CountsByContent by_content;
  const auto query_nodes = [&](const Deadline& deadline) -> Result<CountInstancesResult> {
    CountInstancesResult counts;
    FanOut fan_out(services, deadline);
    InstanceScanner instances(fan_out, services.clock);
    instances.run({.prefixes = prefixes, .is_brief = true}, [&](MergedInstance& instance) {
      if (instance.was_replaced) return true;
      by_content[{std::move(instance.config_address), instance.release_number, instance.change, instance.content_id}]
          .add(instance.state);
      counts.by_application[instance.identity.application].add(instance.state);
      return true;
    });
    static_cast<InstanceQueryCoverage&>(counts) = instances.coverage();
    return counts;
  };
  CO_TRY(CountInstancesResult result, co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes));
  result.items = aggregate_counts(services, by_content);
  co_return result;
}

Task<Result<UnusedKeyReports>> collect_unused_key_reports(ServiceContext& services, const RequestContext& ctx,
                                                          std::string prefix) {
  const auto query_nodes = [&](const Deadline& deadline) -> Result<UnusedKeyReports> {
    UnusedKeyReports reports;
    if (prefix.starts_with(kConsulDirectoryWildcard) || prefix.contains('\n')) return reports;
    FanOut fan_out(services, deadline);
    InstanceScanner instances(fan_out, services.clock);
    instances.run(
        {.prefixes = {prefix}, .scopes = readable_scopes(*ctx.caller), .is_brief = true, .with_unused_keys = true},
        [&](MergedInstance& instance) {
          if (!instance.was_replaced && instance.state != InstanceState::lost)
            ++reports.by_address[instance.config_address][std::move(instance.keys.unused)];
          return true;
        });
    static_cast<InstanceQueryCoverage&>(reports) = instances.coverage();
    return reports;
  };
  CO_TRY(UnusedKeyReports reports, co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes));
  std::erase_if(reports.by_address, [&](const auto& entry) { return is_unlisted(services, *ctx.caller, entry.first); });
  co_return reports;
}

Task<std::set<std::string>> find_configs_without_instances(ServiceContext& services, const RequestContext& ctx,
                                                           EditedConfigs configs) {
  constexpr std::size_t kAddressesPerRequest = 200;
  using Addresses = std::set<std::string>;
  Addresses found;
  for (auto next = configs.begin(); next != configs.end();) {
    Addresses part;
    InstanceScanner::Query query{.is_brief = true};
    for (; next != configs.end() && part.size() < kAddressesPerRequest; ++next) {
      const auto& [address, format] = *next;
      part.insert(address);
      add_readers(services, address, format, query);
    }
    const auto query_nodes = [&](const Deadline& deadline) -> Result<bool> {
      FanOut fan_out(services, deadline);
      InstanceScanner instances(fan_out, services.clock);
      instances.run(query, [&](MergedInstance& instance) {
        part.erase(instance.config_address);
        return !part.empty();
      });
      std::erase_if(part, [&](const std::string& address) { return instances.has_forgotten(address); });
      return instances.has_heard_from_all();
    };
    const RequestContext short_ctx = with_short_fan_out_deadline(services, ctx);
    const Result<bool> is_complete = co_await run_on_worker(services, short_ctx, WorkKind::fan_out, query_nodes);
    if (!is_complete.value_or(false)) break;
    found.merge(part);
  }
  co_return found;
}

Task<Result<ConfigReaders>> find_config_readers(ServiceContext& services, const RequestContext& ctx,
                                                std::string address) {
  InstanceScanner::Query query;
  // The format is not known yet, and may have keys.
  add_readers(services, address, ConfigFormat::yaml, query);
  const auto query_nodes = [&](const Deadline& deadline) -> Result<ConfigReaders> {
    ConfigReaders readers;
    FanOut fan_out(services, deadline);
    InstanceScanner instances(fan_out, services.clock);
    std::set<std::string> programs;
    instances.run(query, [&](MergedInstance& instance) {
      if (!instance.was_replaced && instance.state != InstanceState::lost &&
          programs.insert(instance.program_key()).second)
        readers.instances.push_back(std::move(instance.identity));
      return true;
    });
    readers.has_forgotten = instances.has_forgotten(address) || instances.is_truncated();
    return readers;
  };
  co_return co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes);
}

Task<bool> visit_all_readers(ServiceContext& services, const RequestContext& ctx, std::string prefix,
                             std::function<void(MergedInstance&)> visitor) {
  const auto query_nodes = [&](const Deadline& deadline) -> Result<bool> {
    FanOut fan_out(services, deadline);
    InstanceScanner instances(fan_out, services.clock);
    instances.run({.prefixes = {prefix}, .keeps_prefix_records = true}, [&](MergedInstance& instance) {
      if (!instance.was_replaced) visitor(instance);
      return true;
    });
    return instances.has_heard_from_all() && !instances.has_forgotten(prefix);
  };
  const Result<bool> is_complete = co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes);
  co_return is_complete.value_or(false);
}

RequestContext with_short_fan_out_deadline(const ServiceContext& services, RequestContext ctx) {
  if (!services.raft_cluster->is_single_node())
    ctx.deadline = std::min(ctx.deadline, services.clock.now() + milliseconds(500));
  return ctx;
}

InstancesByConfig query_config_instances(const FanOutDependencies& dependencies, const ConfigsToQuery& configs) {
  InstancesByConfig fleets;
  InstanceScanner::Query query;
  for (const auto& [address, created] : configs) {
    fleets[address];
    query.prefixes.insert(address + '\n');
    if (created) query.created.emplace(address, *created);
  }
  FanOut fan_out = make_job_fan_out(dependencies);
  InstanceScanner instances(fan_out, dependencies.clock);
  instances.run(query, [&](MergedInstance& instance) {
    ConfigInstancesSnapshot& fleet = fleets[instance.config_address];
    if (instance.reported_state == ReportedApplyState::refused && instance.refusal->reason)
      fleet.refusal_reasons.emplace(instance.program_key(), instance.refusal->reason);
    fleet.instances.push_back(std::move(static_cast<ClientInstance&>(instance)));
    return true;
  });
  if (instances.is_truncated() && configs.size() > 1) {
    const auto middle = std::next(configs.begin(), std::ssize(configs) / 2);
    fleets = query_config_instances(dependencies, {configs.begin(), middle});
    fleets.merge(query_config_instances(dependencies, {middle, configs.end()}));
    return fleets;
  }
  InstanceScanner::Query without_instances{.is_brief = true};
  for (auto& [address, fleet] : fleets) {
    fleet.has_forgotten = instances.has_forgotten(address);
    if (fleet.instances.empty()) without_instances.with_bulk_readers.insert(address);
  }
  const bool is_truncated = instances.is_truncated();
  instances.run(without_instances, [&](const MergedInstance& instance) {
    fleets[instance.config_address].has_unlisted_readers = true;
    return true;
  });
  for (ConfigInstancesSnapshot& fleet : fleets | std::views::values) {
    fleet.has_missing_nodes = !fan_out.missing_nodes().empty();
    fleet.missing_sites = fan_out.missing_sites();
    fleet.is_warming_up = instances.coverage().is_warming_up;
    fleet.is_truncated = is_truncated;
  }
  return fleets;
}

std::vector<MergedInstance> query_instances_at(const FanOutDependencies& dependencies, const std::string& prefix,
                                               const std::set<std::string>& ips) {
  std::vector<MergedInstance> found;
  FanOut fan_out = make_job_fan_out(dependencies);
  InstanceScanner(fan_out, dependencies.clock).run({.prefixes = {prefix}}, [&](MergedInstance& instance) {
    if (ips.contains(instance.ip)) found.push_back(std::move(instance));
    return true;
  });
  return found;
}

std::optional<InstanceStateCounts> query_program_states(const FanOutDependencies& dependencies) {
  constexpr std::chrono::seconds kTimeout{3};
  FanOut fan_out(dependencies, Deadline(dependencies.clock, dependencies.clock.now() + kTimeout));
  fan_out.skip_unreachable_nodes();
  // This covers all records of the cluster, so it keeps only a summary of each program. It follows the same rule as
  // drop_former_configs().
  struct Summary {
    InstanceState state = InstanceState::unknown;  // the worst but `lost`
    Timestamp alive{}, lost{};
  };
  std::map<std::string, Summary> programs;
  InstanceScanner instances(fan_out, dependencies.clock);
  instances.run({.prefixes = {""}, .is_brief = true}, [&](const MergedInstance& instance) {
    if (instance.was_replaced || instance.content_id == 0) return true;
    Summary& program = programs[instance.program_key()];
    program.alive = std::max(program.alive, instance.is_waiting ? Timestamp::max() : instance.last_alive_at);
    if (instance.state == InstanceState::lost) {
      program.lost = std::max(program.lost,
                              instance.is_waiting ? Timestamp::max() : instance.last_seen_at + instance.max_poll_gap);
    } else if (state_severity(instance.state) > state_severity(program.state)) {
      program.state = instance.state;
    }
    return true;
  });
  if (instances.is_truncated()) return std::nullopt;
  InstanceStateCounts counts;
  for (const Summary& program : programs | std::views::values) {
    const bool is_lost = program.lost != Timestamp{} && program.lost >= program.alive;
    counts.add(is_lost && program.state != InstanceState::refused ? InstanceState::lost : program.state);
  }
  return counts;
}

std::vector<std::string> query_recently_changed_configs(const FanOutDependencies& dependencies) {
  peer::Query request;
  std::set<std::string> addresses;
  FanOut fan_out = make_job_fan_out(dependencies);
  for (const FanOut::Response& response : fan_out.query([&](const NodeId&, std::size_t max_bytes) {
         request.mutable_changed_configs()->set_max_bytes(static_cast<std::uint32_t>(max_bytes));
         return request;
       })) {
    if (const auto parsed = consensus::parse_proto<peer::ChangedConfigsResponse>(response.payload))
      addresses.insert(parsed->addresses().begin(), parsed->addresses().end());
  }
  return {addresses.begin(), addresses.end()};
}

std::string handle_instances_request(const FanOutDependencies& dependencies, const peer::InstancesQuery& request,
                                     const std::vector<std::string>& peer_environments) {
  if (dependencies.instances == nullptr) return {};
  const std::size_t max_bytes = std::min<std::size_t>(request.max_bytes(), consensus::PeerQuery::kMaxBytes);
  ScopeSet scopes;
  for (const peer::InstancesQuery::Scope& scope : request.scopes())
    scopes.emplace(scope.environment(), scope.application());

  const Timestamp now = dependencies.clock.wall_time();
  peer::InstancesResponse out;
  out.set_now_ms(now.time_since_epoch().count());
  out.set_started_at(encode_relative_timestamp(dependencies.instances->started_at(), now));
  out.set_is_warming_up(dependencies.instances->is_warming_up(now));
  const std::size_t reserved_bytes =
      kReserveBytes + add_forgotten_scopes(*dependencies.instances, request, scopes, now, out);
  InstanceRecordEncoder encoder(out, now, request.is_brief(), request.with_unused_keys());
  const auto add = [&](const InstanceRecord& record) {
    encoder.add(record);
    // The querying node decides what its caller sees, but an observer is not trusted with that.
    if (record.reports && record.reports->refusal_reason &&
        !can_send_to_peer(*record.reports->refusal_reason, peer_environments))
      out.mutable_records(out.records_size() - 1)->mutable_reports()->clear_reason();
    return std::cmp_not_equal(out.records_size(), request.limit()) &&
           encoder.encoded_bytes() + reserved_bytes < max_bytes;
  };
  for (const std::string& start : request.prefixes()) {
    out.set_next_cursor(dependencies.instances->visit_records(start, request.after(), scopes, now, add));
    if (!out.next_cursor().empty()) break;
  }
  return out.SerializeAsString();
}

std::string handle_changed_configs_request(const FanOutDependencies& dependencies,
                                           const peer::ChangedConfigsQuery& request) {
  constexpr std::size_t kFieldHeaderBytes = 4;  // the tag and the length of a field, at most
  if (dependencies.instances == nullptr) return {};
  peer::ChangedConfigsResponse out;
  std::size_t bytes = 0;
  for (std::string& address : dependencies.instances->recently_changed_configs(dependencies.clock.wall_time())) {
    bytes += kFieldHeaderBytes + address.size();
    if (bytes > request.max_bytes()) break;
    out.add_addresses(std::move(address));
  }
  return out.SerializeAsString();
}

}  // namespace cc::service
