// Reads and writes rows of the tables change_request, change_content and change_event.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>

#include "model/change_request.h"
#include "model/gray.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// A change request while a command is applied, without its contents and its stored events.
struct StoredChangeRequest {
  std::uint64_t number = 0;
  std::string environment, status, author;
  std::int64_t created_ms = 0, updated_ms = 0, due_ms = 0;
  Revision revision = 0;  // revision of the commit that set its contents
  log::ChangeRequest body;
  std::string owner{};  // whose quotas it uses

  bool is_closed() const { return status == "published" || status == "withdrawn"; }
  std::string audit_target() const { return environment + "/" + std::to_string(number); }
};

std::optional<StoredChangeRequest> find_change_request_body(Database& database, std::uint64_t number);
// Moves its new events to their table. Deletes the contents if it is closed.
void write_change_request(Database& database, StoredChangeRequest& request);
// Bytes of a proposed content as it is stored; 0 if there is none.
std::uint64_t read_proposed_content_size(Database& database, std::uint64_t number, const std::string& address);

// Stored events, by their ids.
std::map<std::uint32_t, log::ChangeRequest::Event> find_stored_events(Database& database, std::uint64_t number);
std::optional<log::ChangeRequest::Event> find_stored_event(Database& database, std::uint64_t number, std::uint32_t id);
void update_stored_event(Database& database, std::uint64_t number, std::uint32_t id,
                         const log::ChangeRequest::Event& event);

// An event with the actor and the time of the command.
log::ChangeRequest::Event make_event(const ApplyContext& context, const StoredChangeRequest& request,
                                     std::string_view kind, const std::string& text);
// Adds one.
void add_event(const ApplyContext& context, StoredChangeRequest& request, std::string_view kind,
               const std::string& text = {});

// `details` for the audit record of an event, with the applications of the configs. `before`: the request before an
// update, whose applications count, too.
std::string format_event_details(const StoredChangeRequest& request, boost::json::object details,
                                 const StoredChangeRequest* before = nullptr);
// The same for a comment. One on the config details["key"] concerns only the application of that.
std::string format_comment_details(const StoredChangeRequest& request, boost::json::object details);

// Ends the schedule, if there is one, with an event and an audit record. The caller writes the change request.
void cancel_schedule(ApplyContext& context, StoredChangeRequest& request, const std::string& reason);

// Called when a gray release with contents of a change request was promoted: the config then needs no other publish.
// After the last config, the change request is closed.
void record_promotion(ApplyContext& context, const std::vector<GrayRelease>& promoted);
// Replaces the name of a deleted user in drafts, contents, comments, access keys, subscriptions, gray steps and
// scheduled publishes, so that a later user with the same name does not get them. Removes the user's approvals.
void detach_deleted_user(ApplyContext& context, const std::string& user);
// Those that are not closed, by number, without contents.
std::vector<StoredChangeRequest> find_open_requests(Database& database);
// The open change requests whose publish the actor has scheduled, without contents.
std::vector<StoredChangeRequest> find_scheduled_by(Database& database, const std::string& actor);
// `reason`: for their events and audit records.
void cancel_publishes_scheduled_by(ApplyContext& context, const std::string& actor, const std::string& reason);
// The open change requests with an approval of the user, without contents.
std::vector<StoredChangeRequest> find_approved_by(Database& database, const std::string& user);
// A deleted user of single sign-on gets a new user at the next login, and must still not approve their own changes.
// The first function notes the account in the open change requests that the user wrote, before detach_deleted_user().
// The second makes the new user of this account one of their authors.
void record_deleted_sso_author(Database& database, const std::string& user, const std::string& account);
void relink_sso_author(Database& database, const std::string& user, const std::string& account);

// For a restore. `reason`: for the events of the change requests and their audit records.
void cancel_scheduled_publishes(ApplyContext& context, const std::string& reason);

// For a restore, which republishes releases under new numbers. Proposed contents that are based on the latest release
// of their config stay based on it.
using ChangeItemRefs = std::set<std::pair<std::uint64_t, std::string>>;  // change request number and address
ChangeItemRefs find_up_to_date_items(ApplyContext& context);
void rebase_items(ApplyContext& context, const ChangeItemRefs& contents);

#define CC_CHANGE_REQUEST_COLUMNS "number, environment, status, author, created, updated, revision, due, body, owner"
// Reads a change request without contents and events, with all approvals.
log::ChangeRequest read_change_request_body(const RowCursor& rows);
ChangeRequest read_change_request(const RowCursor& rows, const log::ChangeRequest& body);
// Adds the approvals that each config has and needs. Of an open change request, it also divides the approvals into
// valid and invalid ones, removes the reviewers who cannot approve, and adds the gray releases.
void fill_review(Database& database, ChangeRulesCache& rules, const log::ChangeRequest& body, ChangeRequest& out);
void fill_events(Database& database, ChangeRequest& out);
// Adds the sizes of the contents, and the contents that `filter` selects in their stored, encrypted form. An empty
// `filter` selects all.
void fill_contents(Database& database, const std::function<bool(const ConfigAddress&)>& filter, ChangeRequest& out);

}  // namespace cc::state
