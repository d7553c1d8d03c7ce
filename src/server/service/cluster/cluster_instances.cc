#include "server/service/cluster/cluster_instances.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "server/service/cluster/instance_wire.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/context.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kRoomForPosition = 4096;  // each answer has the position after which the node has more
constexpr milliseconds kLongestJobSurvey{1000};

// Merges the sorted records of all nodes, a part at a time.
class InstanceSurvey {
 public:
  struct Query {
    std::vector<std::string> starts;  // of the positions; sorted
    std::string after{};
    Scopes scopes{{"", ""}};
    std::size_t wanted = 0;  // records of a node in one round; 0: as many as fit
    bool is_brief = false;   // only contents and states are needed
  };

  InstanceSurvey(Survey& survey, const Clock& clock) : survey_(survey), clock_(clock) {}

  // Calls `take` for each instance, in the order of their positions, until it returns false.
  void run(const Query& query, const std::function<bool(MergedInstance&)>& take) {
    fetch(query, [&](const std::vector<Group>& groups) {
      const std::map<std::string, Group> linked = fetch_linked(groups);
      const MergeScope scope{
          .now = clock_.wall(), .is_incomplete = gaps().may_lack_instances(), .last_start = last_start_};
      for (const Group& group : groups) {
        const auto link = linked.empty() ? linked.end() : linked.find(linked_position(group));
        auto instance =
            merge_records(group, link != linked.end() ? link->second : std::span<const InstanceRecord>(), scope);
        if (!instance) continue;
        std::tie(instance->node, instance->site) = nodes_[instance->source];
        if (!take(*instance)) return false;
      }
      return true;
    });
  }
  InstanceGaps gaps() const { return {.missing_nodes = survey_.missing(), .is_filling = is_filling_}; }
  // Whether a node has sent a part of its records, and not the rest.
  bool is_cut_off() const {
    const std::vector<NodeId> missing = survey_.missing();
    return std::ranges::any_of(nodes_,
                               [&](const auto& each) { return std::ranges::binary_search(missing, each.first); });
  }

 private:
  using Group = std::vector<InstanceRecord>;  // those of one position
  struct Cursor {
    std::string after;
    bool is_done = false;
    std::deque<InstanceRecord> records{};  // received, and not yet in a group
  };
  using Cursors = std::map<NodeId, Cursor>;

  static peer::Question question_of(const Query& query, const std::string& after, std::size_t max_bytes) {
    peer::Question question;
    peer::InstancesQuestion& out = *question.mutable_instances();
    out.set_limit(static_cast<std::uint32_t>(query.wanted));
    out.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
    out.set_after(after);
    out.set_is_brief(query.is_brief);
    for (const std::string& start : query.starts)
      out.add_starts(start);
    for (const auto& [environment, application] : query.scopes) {
      peer::InstancesQuestion::Scope& scope = *out.add_scopes();
      scope.set_environment(environment);
      scope.set_application(application);
    }
    return question;
  }

  std::uint16_t source_of(const Survey::Answer& answer) {
    const auto node = std::pair(answer.node, answer.site);
    const auto number = std::ranges::find(nodes_, node) - nodes_.begin();
    if (std::cmp_equal(number, nodes_.size())) nodes_.push_back(node);
    return static_cast<std::uint16_t>(number);
  }

  // False if the answer is invalid.
  bool receive(const Survey::Answer& answer, Cursor& cursor) {
    const auto in = consensus::parse_as<peer::InstancesAnswer>(answer.bytes);
    if (!in || (!in->more_after().empty() && in->more_after() <= cursor.after)) return false;
    // The answer was made between question and receipt. If its clock agrees, the times of all nodes compare exactly.
    const Wall made =
        std::clamp(Wall(milliseconds(in->now_ms())), std::min(answer.asked, answer.received), answer.received);
    auto records = decode_records(*in, made);
    if (!records) return false;
    const std::uint16_t source = source_of(answer);
    for (InstanceRecord& record : *records) {
      record.source = source;
      cursor.records.push_back(std::move(record));
    }
    cursor.after = in->more_after();
    cursor.is_done = cursor.after.empty();
    is_filling_ = is_filling_ || in->is_filling();
    last_start_ = std::max(last_start_, time_of_age(in->started(), made));
    return true;
  }

  // Takes the records up to the position to which all nodes have sent theirs.
  static std::vector<Group> complete_groups(Cursors& cursors) {
    std::vector<Group> groups;
    for (;;) {
      const std::string* first = nullptr;
      for (const auto& [node, cursor] : cursors) {
        if (cursor.records.empty() && !cursor.is_done) return groups;
        if (!cursor.records.empty() && (first == nullptr || cursor.records.front().position < *first))
          first = &cursor.records.front().position;
      }
      if (first == nullptr) return groups;
      const std::string position = *first;
      Group& group = groups.emplace_back();
      for (auto& [node, cursor] : cursors) {
        if (cursor.records.empty() || cursor.records.front().position != position) continue;
        group.push_back(std::move(cursor.records.front()));
        cursor.records.pop_front();
      }
    }
  }

  void fetch(const Query& query, const std::function<bool(const std::vector<Group>&)>& take) {
    constexpr std::size_t kRecordsAhead = 5000;  // of one node: limits the memory while others catch up
    Cursors cursors;
    do {
      const auto answers = survey_.ask(
          [&](const NodeId& node, std::size_t max) { return question_of(query, cursors.at(node).after, max); },
          [&](const NodeId& node) {
            const Cursor& cursor = cursors.try_emplace(node, query.after).first->second;
            return !cursor.is_done && cursor.records.size() < kRecordsAhead;
          });
      for (const Survey::Answer& answer : answers) {
        if (!receive(answer, cursors.at(answer.node))) survey_.give_up(answer.node);
      }
      for (const NodeId& node : survey_.missing()) {
        if (const auto at = cursors.find(node); at != cursors.end()) at->second.is_done = true;
      }
      if (!take(complete_groups(cursors))) return;
    } while (std::ranges::any_of(cursors, [](const auto& each) { return !each.second.is_done; }));
  }

  // By position.
  std::map<std::string, Group> fetch_linked(const std::vector<Group>& groups) {
    constexpr std::size_t kBytesOfQuestion = consensus::PeerQuestion::kMaxBytes / 4;
    std::map<std::string, std::size_t> positions;  // with the number of instances that name it
    for (const Group& group : groups)
      ++positions[linked_position(group)];
    // The waits from the address of a proxy with several instances behind it can be those of any of them.
    std::erase_if(positions, [](const auto& each) {
      return each.first.empty() || (each.second > 1 && !each.first.starts_with(kAnyFolder));
    });
    std::map<std::string, Group> linked;
    for (auto next = positions.begin(); next != positions.end();) {
      Query query;
      for (std::size_t bytes = 0; next != positions.end() && bytes < kBytesOfQuestion; ++next)
        bytes += query.starts.emplace_back(next->first).size();
      fetch(query, [&](const std::vector<Group>& found) {
        for (const Group& group : found)
          linked[group.front().position] = group;
        return true;
      });
    }
    return linked;
  }

  Survey& survey_;
  const Clock& clock_;
  std::vector<std::pair<NodeId, std::string>> nodes_;  // with their sites, by InstanceRecord::source
  bool is_filling_ = false;
  Wall last_start_{};
};

// --- what only the view knows ---

// `held`: anything with a version and the name of a gray release.
template <class Held>
void follow_promotion(const Context& context, const std::string& key, Revision content, Held& held) {
  if (held.gray.empty()) return;
  const view::PackedRelease* const published = context.view.look_up(key);
  if (published == nullptr || published->gray() == nullptr || !published->gray()->is_published_now(held.gray, content))
    return;
  held.version = published->version();
  held.gray.clear();
}

// A reason can quote the content. If that is not known, it may be any.
bool may_see_reason(const Context& context, const Call& call, const std::string& key, const HeldContent& refused) {
  const identity::Caller& caller = *call.caller;
  if (caller.kind == identity::Caller::Kind::anonymous && (refused.id == 0 || refused.is_secret)) return false;
  const ConfigKey config = ConfigKey::of(parts_of(key));
  if ((refused.id == 0 || !refused.gray.empty()) && !caller.may(Permission::read_draft, config)) return false;
  if (refused.is_secret || is_secret(context, config)) return try_open(call, key, refused.version);
  return refused.id != 0 || may_reveal(caller, config);
}

void prepare_for_caller(const Context& context, const Call& call, MergedInstance& instance) {
  follow_promotion(context, instance.key, instance.content, instance);
  follow_promotion(context, instance.key, instance.runs.id, instance.runs);
  if (!instance.refusal) return;
  follow_promotion(context, instance.key, instance.refusal->content.id, instance.refusal->content);
  if (!instance.refusal->reason.empty() && !may_see_reason(context, call, instance.key, instance.refusal->content))
    instance.refusal->reason.clear();
}

struct SurveyedCounts {
  // By key, version, gray release and Instance::content.
  std::map<std::tuple<std::string, Version, std::string, Revision>, StateCounts, std::less<>> by_content{};
  std::map<std::string, StateCounts> by_application{};
  InstanceGaps gaps{};
};

InstanceCounts counts_after_promotions(const Context& context, SurveyedCounts surveyed) {
  std::map<std::tuple<std::string, Version, std::string>, InstanceCount> sums;
  for (const auto& [held, states] : surveyed.by_content) {
    const auto& [key, version, gray, content] = held;
    InstanceCount count{.key = key, .version = version, .gray = gray};
    follow_promotion(context, key, content, count);
    sums.try_emplace({key, count.version, count.gray}, count).first->second.states += states;
  }
  InstanceCounts out{std::move(surveyed.gaps)};
  out.by_application = std::move(surveyed.by_application);
  for (auto& [held, sum] : sums)
    out.items.push_back(std::move(sum));
  return out;
}

Survey survey_of_job(const SurveySources& sources) {
  Survey survey(sources, Deadline(sources.clock, sources.clock.now() + kLongestJobSurvey));
  survey.give_up_unreachable();
  return survey;
}

}  // namespace

Task<Result<InstanceListing>> list_instances(Context& context, const Call& call, InstanceRange range,
                                             std::size_t limit) {
  constexpr std::size_t kLeastOfRound = 100;  // some records are not listed
  const auto ask_nodes = [&](const Deadline& until) -> Result<InstanceListing> {
    InstanceListing found;
    if (range.key.starts_with(kAnyFolder) || range.key.contains('\n')) return found;
    Survey survey(context, until);
    InstanceSurvey instances(survey, context.clock);
    instances.run({.starts = {range.is_prefix ? range.key : range.key + '\n'},
                   .after = range.after,
                   .scopes = readable_scopes(*call.caller),
                   .wanted = std::max(limit + 1, kLeastOfRound)},
                  [&](MergedInstance& each) {
                    if (each.was_replaced) return true;
                    if (found.items.size() == limit) {
                      found.next = found.items.back().position;
                      return false;
                    }
                    found.items.push_back(std::move(each));
                    return true;
                  });
    static_cast<InstanceGaps&>(found) = instances.gaps();
    return found;
  };
  CO_TRY(InstanceListing listing, co_await on_worker(context, call, Work::survey, ask_nodes));
  for (MergedInstance& each : listing.items)
    prepare_for_caller(context, call, each);
  co_return listing;
}

Task<Result<InstanceCounts>> count_instances(Context& context, const Call& call, std::vector<std::string> keys) {
  std::set<std::string> starts;
  for (const std::string& key : keys) {
    const KeyParts parts = parts_of(key);
    if (!key.starts_with(kAnyFolder) && !key.contains('\n') &&
        call.caller->may(Permission::read, parts.environment, parts.application))
      starts.insert(key + '\n');
  }
  if (starts.empty()) co_return InstanceCounts{};
  const auto ask_nodes = [&](const Deadline& until) -> Result<SurveyedCounts> {
    SurveyedCounts counts;
    Survey survey(context, until);
    InstanceSurvey instances(survey, context.clock);
    instances.run({.starts = std::vector(starts.begin(), starts.end()), .is_brief = true}, [&](MergedInstance& each) {
      if (each.was_replaced) return true;
      counts.by_content[{std::move(each.key), each.version, std::move(each.gray), each.content}].add(each.state);
      counts.by_application[each.who.application].add(each.state);
      return true;
    });
    counts.gaps = instances.gaps();
    return counts;
  };
  CO_TRY(SurveyedCounts surveyed, co_await on_worker(context, call, Work::survey, ask_nodes));
  co_return counts_after_promotions(context, std::move(surveyed));
}

Task<std::set<std::string>> configs_without_instances(Context& context, const Call& call,
                                                      std::vector<std::string> keys) {
  constexpr std::size_t kKeysInQuestion = 200;
  using Keys = std::set<std::string>;
  Keys found;
  while (!keys.empty()) {
    Keys part, starts;
    for (; !keys.empty() && part.size() < kKeysInQuestion; keys.pop_back())
      starts.insert(*part.insert(keys.back()).first + '\n');
    const auto ask_nodes = [&](const Deadline& until) -> Result<bool> {
      Survey survey(context, until);
      InstanceSurvey instances(survey, context.clock);
      instances.run({.starts = std::vector(starts.begin(), starts.end()), .is_brief = true}, [&](MergedInstance& each) {
        part.erase(each.key);
        return !part.empty();
      });
      return !instances.gaps().may_lack_instances();
    };
    const Call brief = with_short_deadline(context, call);
    const Result<bool> is_whole = co_await on_worker(context, brief, Work::survey, ask_nodes);
    if (!is_whole.value_or(false)) break;
    found.merge(part);
  }
  co_return found;
}

Call with_short_deadline(const Context& context, Call call) {
  if (!context.group->alone()) call.deadline = std::min(call.deadline, context.clock.now() + milliseconds(500));
  return call;
}

Fleet survey_fleet(const SurveySources& sources, const std::string& key) {
  Fleet fleet;
  Survey survey = survey_of_job(sources);
  InstanceSurvey instances(survey, sources.clock);
  instances.run({.starts = {key + '\n'}}, [&](MergedInstance& each) {
    fleet.instances.push_back(std::move(static_cast<Instance&>(each)));
    return true;
  });
  fleet.has_missing_nodes = !survey.missing().empty();
  fleet.is_filling = instances.gaps().is_filling;
  fleet.is_cut_off = instances.is_cut_off();
  return fleet;
}

std::vector<std::string> survey_changed_configs(const SurveySources& sources) {
  peer::Question question;
  std::set<std::string> keys;
  Survey survey = survey_of_job(sources);
  for (const Survey::Answer& answer : survey.ask([&](const NodeId&, std::size_t max) {
         question.mutable_changed_configs()->set_max_bytes(static_cast<std::uint32_t>(max));
         return question;
       })) {
    if (const auto in = consensus::parse_as<peer::ChangedConfigsAnswer>(answer.bytes))
      keys.insert(in->keys().begin(), in->keys().end());
  }
  return {keys.begin(), keys.end()};
}

std::string answer_about_instances(const SurveySources& sources, const peer::InstancesQuestion& question,
                                   const std::vector<std::string>& served) {
  if (sources.instances == nullptr) return {};
  const std::size_t max = std::min<std::size_t>(question.max_bytes(), consensus::PeerQuestion::kMaxBytes);
  Scopes scopes;
  for (const peer::InstancesQuestion::Scope& scope : question.scopes())
    scopes.emplace(scope.environment(), scope.application());

  const Wall now = sources.clock.wall();
  peer::InstancesAnswer out;
  out.set_now_ms(now.time_since_epoch().count());
  out.set_started(age_of_time(sources.instances->started(), now));
  out.set_is_filling(sources.instances->is_filling(now));
  RecordEncoder encoder(out, now, question.is_brief());
  // The node that asks checks may_see_reason() for its caller, but an observer is not trusted with that.
  const auto withholds_reason = [&](const InstanceRecord& each) {
    if (!each.reports || each.reports->reason.empty()) return false;
    const HeldContentPtr& refused = each.reports->refused;
    if (refused && refused->id != 0 && !refused->is_secret) return false;
    return std::ranges::none_of(served, [&](std::string_view environment) {
      return environment == sealing::kAllEnvironments || environment == parts_of(each.key()).environment;
    });
  };
  const auto add = [&](const InstanceRecord& each) {
    encoder.add(each);
    if (withholds_reason(each)) out.mutable_records(out.records_size() - 1)->mutable_reports()->clear_reason();
    return std::cmp_not_equal(out.records_size(), question.limit()) &&
           encoder.bytes() + 2 * kRoomForPosition < max;  // also room for a further record
  };
  for (const std::string& start : question.starts()) {
    out.set_more_after(sources.instances->visit(start, question.after(), scopes, now, add));
    if (!out.more_after().empty()) break;
  }
  return out.SerializeAsString();
}

std::string answer_about_changed_configs(const SurveySources& sources, const peer::ChangedConfigsQuestion& question) {
  constexpr std::size_t kBytesOfFieldHead = 4;  // the tag and the length of a field, at most
  if (sources.instances == nullptr) return {};
  peer::ChangedConfigsAnswer out;
  std::size_t bytes = 0;
  for (std::string& key : sources.instances->changed_configs(sources.clock.wall())) {
    bytes += kBytesOfFieldHead + key.size();
    if (bytes > question.max_bytes()) break;
    out.add_keys(std::move(key));
  }
  return out.SerializeAsString();
}

}  // namespace cc::service
