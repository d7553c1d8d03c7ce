// A change: edits to the configs of one application in one environment, which are reviewed, rolled out, stopped and
// undone as a whole. See docs/decisions/0093-one-change.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/audience.h"
#include "model/changes/evidence.h"
#include "model/changes/steps.h"
#include "model/types.h"

namespace cc {

enum class ChangeState : unsigned char { open, rolling_out, paused, published, stopped, rolled_back, closed };
enum class ChangeKind : unsigned char { publish, import, rollback, restore };

// The names are those of the enumerators. They are stored, and part of the API.
std::string_view to_string(ChangeState state);
std::string_view to_string(ChangeKind kind);
std::optional<ChangeState> parse_change_state(std::string_view name);
std::optional<ChangeKind> parse_change_kind(std::string_view name);

// Returns true if some instances may read edits of the change that are not published.
constexpr bool is_in_progress(ChangeState state) {
  return state == ChangeState::rolling_out || state == ChangeState::paused;
}
constexpr bool has_ended(ChangeState state) {
  return state != ChangeState::open && !is_in_progress(state);
}
// The state machine. Every write of a change checks it.
bool can_transition(ChangeState from, ChangeState to);

// Creates, updates or deletes one config.
struct Edit {
  ConfigAddress address;
  bool remove = false;
  ConfigFormat format = ConfigFormat::text;
  // Absent keeps the config's flag. Always present once instances can read the edit.
  std::optional<bool> secret{};
  bool masked = false;  // Seeing the content requires Permission::reveal.
  // As stored, so possibly encrypted (model/encrypted_content.h). Empty unless a query asks for it, and once the change
  // is published or its contents are purged.
  std::string content{};
  std::uint64_t size_bytes = 0;  // Of the stored content. 0 for a deletion.
  std::string md5{}, sha256{};   // Of the stored content.
  std::string author{};          // Who wrote the content.
  std::string source{};          // As ReleaseInfo::provenance_json.
  // The published release that the edit is based on. Both are 0 if the config did not exist.
  ReleaseNumber base_release = 0;
  Revision base_revision = 0;
  bool overwrites = false;             // It was sent without a precondition, so it replaces any newer release too.
  ReleaseNumber release_number = 0;    // The release or tombstone that it became, or 0.
  Revision content_id = 0;             // See OverlayHistory. 0 until instances can read the edit.
  Revision draft_revision = 0;         // The draft with this content, which publishing deletes, or 0.
  ReleaseNumber rolled_back_from = 0;  // The release that had this content, or that a deletion undoes, or 0.
  // These go into the release. See Release.
  std::string warnings_json{}, declared_type{}, encrypted_data_key{};
  std::optional<std::uint64_t> consul_flags{};
  std::vector<std::string> approvals{};  // The users who approved this edit.

  // Set by queries, and not stored.
  std::uint32_t approvals_needed = 0;
};

// Encodes why a change cannot go on, so that each reader can have it in their language. Drops the error's details.
std::string encode_problem(const Error& error);
// Inverts encode_problem(). Any other text, such as one from 1.x, becomes the message of an error without a reason.
Error decode_problem(std::string_view stored);

// Why a change was stopped or paused, or why a published one has failed. Clients word it in the reader's language.
struct Stop {
  enum class Kind : unsigned char {
    refused,     // `instances` reported that they refuse it.
    restarting,  // `instances` keep exiting with it.
    lost,        // `instances` were lost after they got it.
    failing,     // More requests of `instances` fail with it.
    slow,        // More requests of `instances` are slow with it.
    unhealthy,   // `instances` report that they are unhealthy with it.
    idle,        // `instances` get almost no requests with it.
    guard,       // A guard reported the problem in `text`.
    blocked,     // The next step cannot be taken, for the reason in `text`.
    manual,      // `actor` did it, with the comment in `text`.
    superseded,  // The change `superseded_by` took its place.
    restore,     // The state was restored from a backup.
    declining,   // `instances` reject or redirect more requests with it.
    logging,     // `instances` log more errors with it.
  };
  // Why a published change that has failed was not rolled back, or why one in progress was paused and not stopped.
  enum class Withheld : unsigned char {
    policy,        // Its steps say so.
    later_change,  // Another change has edited the same keys since.
    secret,        // The rollback could bring back a password that no longer works.
    credential,    // The evidence does not come from the application's own access key.
    ambiguous,     // The instances or their traffic have gone, which a network or an operator can cause too.
    refused,       // The rollback is not valid, for example under the current schemas.
    address,       // Work has gone to a new address, and would go to the old one again.
    person,        // It is an emergency or a rollback, or its author chose to publish it at once.
    not_cause,     // An experiment has shown that the trouble goes on without it.
    unproven,      // No experiment was possible, or it has shown too little.
  };
  static constexpr std::size_t kMaxListedInstances = 10;

  Kind kind = Kind::manual;
  std::vector<std::string> instances{};  // The first kMaxListedInstances.
  std::uint64_t instance_count = 0;      // How many there were in all.
  std::uint64_t spared_count = 0;        // How many instances never got the change.
  std::string config{};                  // The address of the config that the evidence is about, or empty.
  std::string key{};                     // The changed key that was refused, if known. Empty for a secret config.
  // For `failing`, `slow` and `declining`: the share of such requests, from 0 to 1, and what it would be without the
  // change.
  double observed_share = 0, expected_share = 0;
  // For `refused`, services fill this in from Change::encrypted_report, or else set `text_hidden`.
  std::string text{};
  bool text_hidden = false;
  boost::json::object cause{};  // For `guard` and `blocked`: `text` as an error, for translation. May be empty.
  // The evidence comes from callers who can only pause a change. See node::CanaryFailure.
  bool inconclusive = false;
  std::optional<Withheld> rollback_withheld{};
  bool persists = false;  // The instances did not recover after the automatic rollback. Only 2.0.0 has recorded this.
  ChangeNumber superseded_by = 0;
  std::string actor{};  // A user, an access key, or "system" for the leader.
  Timestamp time{};
  bool operator==(const Stop&) const = default;

  // Sets `text` and `cause`.
  void set_cause(const Error& error);
  // Returns true if better evidence may still roll the change back.
  bool is_provisional() const {
    using enum Withheld;
    return inconclusive || rollback_withheld == credential || rollback_withheld == ambiguous ||
           rollback_withheld == not_cause || rollback_withheld == unproven;
  }
};
std::string_view to_string(Stop::Kind kind);
std::string_view to_string(Stop::Withheld reason);
std::optional<Stop::Kind> parse_stop_kind(std::string_view name);
// The stored form, in JSON, which audit records have too. Parsing fails with corrupt data.
std::string serialize(const Stop& stop);
Result<Stop> parse_stop(std::string_view text);
// Returns one sentence for the stop, such as "cart-1 refused pool.size", without the text that a program reported.
LocalizedMessage describe_stop(const Stop& stop);
// For a change that has failed and was not stopped, says whether it was rolled back, and what a person can do.
LocalizedMessage describe_remedy(const Stop& stop, ChangeNumber number, ChangeState state);

// An entry in the timeline of a change.
struct ChangeEvent {
  std::uint32_t id = 0;  // Counts from 1 in each change.
  Timestamp time{};
  std::string user{};
  // The verb of its AuditAction, such as "approve" or "step", or "reviewers". The `text` of "start" and "step" is the
  // percentage, which is "0" if only members get the change. That of "pause" and "stop" is a serialized Stop.
  std::string action{};
  std::string text{};
  Revision revision = 0;  // Change::revision at that time.

  // The other members describe comments.
  std::string address{};           // The config that it is about, or empty for the whole change.
  std::uint32_t line = 0;          // Counts from 1. 0 means the whole content.
  std::uint32_t current_line = 0;  // Where `line` is in the current content, or 0 if it was changed or removed.
  std::uint32_t thread = 0;        // For a reply, the ID of the first comment.
  std::string quote{};             // The text of `line`. It and `text` may be encrypted until a service decrypts them.
  std::string resolved_by{};
  // Its texts require Permission::reveal, except for `user` and `content_author`. Services clear this if they do not
  // remove the texts.
  bool masked = false;
  std::string content_author{};  // Who had written the content when the thread began.

  // Set by queries if its line has changed, or its config is no longer in the change.
  bool outdated = false;
};

struct Change {
  ChangeNumber number = 0;
  std::string environment{}, application{};
  ChangeState state = ChangeState::open;
  ChangeKind kind = ChangeKind::publish;
  std::string title{}, description{};  // The title becomes the comment of its releases.
  std::string author{};                // The user or access key that made it.
  std::string owner{};                 // Whose quotas it uses: server/identity/quota_owner.h.
  std::string pipeline{};              // log::Command::pipeline of its latest edits.
  std::string migration{};             // As in log::PublishConfigs.
  std::string emergency_reason{};
  Timestamp created_at{};
  Revision revision = 0;  // The commit that set its edits. Reviews refer to this.
  // The commit that last changed its edits, state or audience, which orders all lists. A published change keeps the
  // revision of its releases, even if it fails or is rolled back.
  Revision state_revision = 0;
  Timestamp updated_at{};  // The time of `state_revision`.

  // The review.
  // These cannot approve: who opened it, wrote an edit, or created an access key that did.
  std::vector<std::string> authors{};
  std::vector<std::string> deleted_sso_authors{};  // The accounts of authors who were deleted and may log in again.
  std::vector<std::string> reviewers{};            // Who was asked for a review.
  bool sent_back = false;                          // It waits for its authors.
  bool publish_when_approved = false;              // The last approval publishes it.

  // Whose permissions the leader uses for it. An open change that has a publisher is *pending*: the leader publishes
  // it at `publish_at` or, if that is absent, as soon as the policy allows.
  std::string publisher{};
  std::optional<Timestamp> publish_at{};
  std::vector<std::string> supersedes{};  // For a rollback, the numbers of the gray releases that it also stops.

  // The rollout.
  Revision start_revision = 0;  // The commit from which instances could read it, or 0 if it was published at once.
  std::string name{};           // Identifies a gray release across its contents, such as "beta". May be empty.
  Audience audience{};
  // The audience that it had as a gray release, before it took the required steps. These instances keep the change.
  std::optional<Audience> pinned_audience{};
  Revision precedence = 0;  // `start_revision` of the first change with this name.
  std::optional<Steps> steps{};
  std::vector<std::string> tried_members{};  // The members from which the leader has taken the change back.
  Timestamp step_due_at{};                   // When the current step or baking ends, or zero.
  std::string problem{};  // Why the leader cannot publish it or take the next step: encode_problem().

  // The outcome.
  std::optional<Evidence> evidence{};  // Absent until the leader has watched its instances.
  std::optional<Stop> stop{};
  std::string encrypted_report{};   // What an instance said, for `stop`: server/service/changes/stop_report.h.
  ChangeNumber rolled_back_by = 0;  // The rollback that undid its releases, or 0.
  // Its releases have consecutive IDs from here. 0 if it has none.
  std::uint64_t first_release_id = 0;
  std::uint64_t edit_count = 0;

  // Sorted by address. These are not columns, and a query may omit some.
  std::vector<Edit> edits{};
  std::vector<ChangeEvent> events{};  // Oldest first.

  // Returns true if steps will widen or publish it, or will once it is resumed.
  bool has_steps_ahead() const { return steps && (steps->publish || steps->next_share(audience.share()) != 0); }
  // Returns true if its steps lead to all instances, as required ones do. Other changes in progress are gray releases.
  bool is_rollout() const { return steps && steps->publish && !audience.has_selector(); }
  // Returns true if it is published, and the leader still watches its instances in order to roll it back.
  bool is_baking() const { return state == ChangeState::published && step_due_at != Timestamp{}; }
  // Returns the experiment that withholds a change now, or null.
  const Experiment* find_running_experiment() const;
  bool is_pending() const { return state == ChangeState::open && !publisher.empty(); }
  const Edit* find_edit(const ConfigAddress& address) const;
  bool overlaps(const Change& other) const;
  std::string scope() const { return environment + "/" + application; }
  // Returns "prod/shop/#12", which filters by environment and application treat like a config address.
  std::string audit_target() const { return scope() + "/#" + std::to_string(number); }
};

// Fails with invalid_argument unless the name has 1 to 64 characters of [A-Za-z0-9._-].
Result<> validate_change_name(std::string_view name);

}  // namespace cc
