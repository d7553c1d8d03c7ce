#include "model/changes/change.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "model/changes/errors.h"

namespace cc {
namespace {

constexpr auto kChangeStateNames =
    std::to_array<std::string_view>({"open", "rolling_out", "paused", "published", "stopped", "rolled_back", "closed"});
constexpr auto kChangeKindNames = std::to_array<std::string_view>({"publish", "import", "rollback", "restore"});
constexpr auto kStopKindNames =
    std::to_array<std::string_view>({"refused", "restarting", "lost", "failing", "slow", "unhealthy", "idle", "guard",
                                     "blocked", "manual", "superseded", "restore", "declining", "logging"});
constexpr auto kWithheldNames =
    std::to_array<std::string_view>({"policy", "later_change", "secret", "credential", "ambiguous", "refused",
                                     "address", "person", "not_cause", "unproven"});

template <class Enum>
std::optional<Enum> find_enumerator(const auto& names, std::string_view name) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? std::nullopt : std::optional(static_cast<Enum>(found - names.begin()));
}

LocalizedMessage describe_withheld(Stop::Withheld reason) {
  switch (reason) {
    case Stop::Withheld::policy:
      return errors::WithheldByPolicy{};
    case Stop::Withheld::later_change:
      return errors::WithheldByLaterChange{};
    case Stop::Withheld::secret:
      return errors::WithheldBySecret{};
    case Stop::Withheld::credential:
      return errors::WithheldByCredential{};
    case Stop::Withheld::ambiguous:
      return errors::WithheldByAmbiguity{};
    case Stop::Withheld::refused:
      return errors::WithheldByRefusal{};
    case Stop::Withheld::address:
      return errors::WithheldByAddress{};
    case Stop::Withheld::person:
      return errors::WithheldByPerson{};
    case Stop::Withheld::not_cause:
    case Stop::Withheld::unproven:
      return errors::WithheldByLackOfProof{};
  }
  std::unreachable();
}

}  // namespace

std::string_view to_string(ChangeState state) {
  return kChangeStateNames.at(std::to_underlying(state));
}
std::string_view to_string(ChangeKind kind) {
  return kChangeKindNames.at(std::to_underlying(kind));
}
std::string_view to_string(Stop::Kind kind) {
  return kStopKindNames.at(std::to_underlying(kind));
}
std::string_view to_string(Stop::Withheld reason) {
  return kWithheldNames.at(std::to_underlying(reason));
}
std::optional<ChangeState> parse_change_state(std::string_view name) {
  return find_enumerator<ChangeState>(kChangeStateNames, name);
}
std::optional<ChangeKind> parse_change_kind(std::string_view name) {
  return find_enumerator<ChangeKind>(kChangeKindNames, name);
}
std::optional<Stop::Kind> parse_stop_kind(std::string_view name) {
  return find_enumerator<Stop::Kind>(kStopKindNames, name);
}

bool can_transition(ChangeState from, ChangeState to) {
  using enum ChangeState;
  switch (to) {
    case open:
    case closed:
      return from == open;
    case rolling_out:
    case published:
      return !has_ended(from);
    case paused:
    case stopped:
      return is_in_progress(from);
    case rolled_back:
      return from == published;
  }
  std::unreachable();
}

std::string encode_problem(const Error& error) {
  boost::json::object encoded = error_to_json(error);
  encoded.erase("details");
  return boost::json::serialize(encoded);
}

Error decode_problem(std::string_view stored) {
  return error_from_json(parse_json_object_or_empty(stored)).value_or(Error(Code::conflict, std::string(stored)));
}

void Stop::set_cause(const Error& error) {
  text = error.message;
  cause = parse_json_object_or_empty(encode_problem(error));
}

std::string serialize(const Stop& stop) {
  boost::json::object stored{{"kind", to_string(stop.kind)},
                             {"instances", boost::json::value_from(stop.instances)},
                             {"instance_count", stop.instance_count},
                             {"spared_count", stop.spared_count},
                             {"config", stop.config},
                             {"key", stop.key},
                             {"observed_share", stop.observed_share},
                             {"expected_share", stop.expected_share},
                             {"text", stop.text},
                             {"inconclusive", stop.inconclusive},
                             {"rollback_withheld", stop.rollback_withheld ? to_string(*stop.rollback_withheld) : ""},
                             {"persists", stop.persists},
                             {"superseded_by", stop.superseded_by},
                             {"actor", stop.actor},
                             {"time_ms", stop.time.time_since_epoch().count()}};
  if (!stop.cause.empty()) stored["cause"] = stop.cause;
  return boost::json::serialize(stored);
}

Result<Stop> parse_stop(std::string_view text) {
  try {
    const boost::json::value stored = boost::json::parse(text);
    const auto get = [&](const char* member) { return boost::json::value_to<std::string>(stored.at(member)); };
    const boost::json::value* const cause = stored.as_object().if_contains("cause");
    return Stop{.kind = parse_stop_kind(get("kind")).value(),
                .instances = boost::json::value_to<std::vector<std::string>>(stored.at("instances")),
                .instance_count = stored.at("instance_count").to_number<std::uint64_t>(),
                .spared_count = stored.at("spared_count").to_number<std::uint64_t>(),
                .config = get("config"),
                .key = get("key"),
                .observed_share = stored.at("observed_share").to_number<double>(),
                .expected_share = stored.at("expected_share").to_number<double>(),
                .text = get("text"),
                .cause = cause != nullptr ? cause->as_object() : boost::json::object(),
                .inconclusive = stored.at("inconclusive").as_bool(),
                .rollback_withheld = find_enumerator<Stop::Withheld>(kWithheldNames, get("rollback_withheld")),
                .persists = stored.at("persists").as_bool(),
                .superseded_by = stored.at("superseded_by").to_number<ChangeNumber>(),
                .actor = get("actor"),
                .time = Timestamp(std::chrono::milliseconds(stored.at("time_ms").to_number<std::int64_t>()))};
  } catch (const std::exception&) {
    return fail(errors::StoredChangeCorrupt{});
  }
}

LocalizedMessage describe_stop(const Stop& stop) {
  const auto percent = [](double share) { return fmt::format("{:.{}f}", 100 * share, share < 0.1 ? 1 : 0); };
  const MessageArg instances = describe_instances(stop.instances, stop.instance_count);
  const std::string observed = percent(stop.observed_share), expected = percent(stop.expected_share);
  const MessageArg cause = error_from_json(stop.cause).value_or(Error(Code::conflict, stop.text));
  switch (stop.kind) {
    case Stop::Kind::refused:
      if (stop.key.empty()) return errors::StopRefused{.instances = instances};
      return errors::StopRefusedKey{.instances = instances, .key = stop.key};
    case Stop::Kind::restarting:
      return errors::StopRestarting{.instances = instances};
    case Stop::Kind::lost:
      return errors::StopLost{.instances = instances, .count = stop.instance_count};
    case Stop::Kind::failing:
      if (stop.rollback_withheld)
        return errors::StopFailingSince{.observed = observed, .instances = instances, .expected = expected};
      return errors::StopFailing{.observed = observed, .instances = instances, .expected = expected};
    case Stop::Kind::slow:
      if (stop.rollback_withheld)
        return errors::StopSlowSince{.observed = observed, .instances = instances, .expected = expected};
      return errors::StopSlow{.observed = observed, .instances = instances, .expected = expected};
    case Stop::Kind::declining:
      return errors::StopDeclining{.instances = instances, .observed = observed, .expected = expected};
    case Stop::Kind::logging:
      return errors::StopLogging{.instances = instances};
    case Stop::Kind::unhealthy:
      return errors::StopUnhealthy{.instances = instances};
    case Stop::Kind::idle:
      return errors::StopIdle{.instances = instances};
    case Stop::Kind::guard:
      return errors::StopGuard{.text = cause};
    case Stop::Kind::blocked:
      return errors::StopBlocked{.text = cause};
    case Stop::Kind::manual:
      if (stop.text.empty()) return errors::StopManual{.actor = stop.actor};
      return errors::StopManualWithComment{.actor = stop.actor, .text = escape_unprintable(stop.text)};
    case Stop::Kind::superseded:
      return errors::StopSuperseded{.number = stop.superseded_by};
    case Stop::Kind::restore:
      return errors::StopRestore{};
  }
  std::unreachable();
}

LocalizedMessage describe_remedy(const Stop& stop, ChangeNumber number, ChangeState state) {
  if (stop.persists) return errors::RemedyDidNotHelp{.number = number};
  if (state == ChangeState::rolled_back) return errors::RemedyRolledBack{.number = number};
  if (!stop.rollback_withheld) return errors::RemedyRollBack{.number = number};
  if (stop.rollback_withheld == Stop::Withheld::not_cause) return errors::RemedyNotCause{.number = number};
  if (state == ChangeState::paused)
    return errors::RemedyPaused{.reason = describe_withheld(*stop.rollback_withheld), .number = number};
  return errors::RemedyWithheld{.reason = describe_withheld(*stop.rollback_withheld), .number = number};
}

const Experiment* Change::find_running_experiment() const {
  const bool is_watched = step_due_at != Timestamp{} && state != ChangeState::paused;
  if (!is_watched || !evidence || !evidence->experiment) return nullptr;
  return evidence->experiment->result == Experiment::Result::running ? &*evidence->experiment : nullptr;
}

const Edit* Change::find_edit(const ConfigAddress& address) const {
  const auto found = std::ranges::lower_bound(edits, address, {}, &Edit::address);
  return found != edits.end() && found->address == address ? &*found : nullptr;
}

bool Change::overlaps(const Change& other) const {
  return std::ranges::any_of(edits, [&](const Edit& edit) { return other.find_edit(edit.address) != nullptr; });
}

Result<> validate_change_name(std::string_view name) {
  constexpr std::size_t kMaxLength = 64;
  const bool is_plain = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  });
  if (!name.empty() && name.size() <= kMaxLength && is_plain) return {};
  return fail(errors::InvalidChangeName{.name = name, .limit = kMaxLength});
}

}  // namespace cc
