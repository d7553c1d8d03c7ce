#include "store/state/change_requests/comment_threads.h"

#include <cstdint>
#include <map>
#include <utility>

#include "store/state/change_requests/errors.h"

namespace cc::state {
namespace {

Result<log::ChangeRequest::Event> first_comment_of(Database& database, std::uint64_t number, std::uint32_t thread) {
  auto event = find_stored_event(database, number, thread);
  if (event && event->what() == "comment" && event->thread() == 0) return *std::move(event);
  return fail(errors::CommentNotFound{.number = number, .id = thread});
}

}  // namespace

Result<log::ChangeRequest::Event> plan_review_event(ApplyContext& context, const StoredChangeRequest& request,
                                                    const log::ReviewChangeRequest& what) {
  log::ChangeRequest::Event event = new_event(context, request, what.verdict(), what.text());
  if (what.revision() != 0) event.set_revision(what.revision());
  event.set_key(what.key());
  event.set_line(what.line());
  if (event.revision() == request.revision) event.set_current_line(what.line());
  event.set_quote(what.quote());
  event.set_secret(what.secret());
  if (what.thread() != 0) {
    TRY(const auto first, first_comment_of(context.db, request.number, what.thread()));
    event.set_thread(what.thread());
    event.set_key(first.key());
    event.set_content_author(first.content_author());
    if (first.secret()) event.set_secret(true);
  }
  for (const log::ChangeItem& item : request.body.items()) {
    if (key_of(item.key()).to_string() != event.key()) continue;
    if (item.hidden()) event.set_secret(true);
    // The author of a newer content may not have been able to see the one that the comment is about.
    if (event.thread() == 0 && event.revision() == request.revision) event.set_content_author(item.author());
  }
  return event;
}

Result<> resolve_thread(ApplyContext& context, StoredChangeRequest& request, const log::ReviewChangeRequest& what) {
  TRY(auto first, first_comment_of(context.db, request.number, what.thread()));
  context.outcome.set_id(std::to_string(request.number));
  const bool resolves = what.verdict() == "resolve";
  if (resolves != first.resolved_by().empty()) {
    context.audit_unchanged();
    return {};
  }
  first.set_resolved_by(resolves ? context.command.actor() : std::string());
  update_stored_event(context.db, request.number, what.thread(), first);
  boost::json::object details{{"title", request.body.title()}, {"thread", what.thread()}};
  if (!first.key().empty()) details["key"] = first.key();
  context.audit_change("", comment_details(request, std::move(details)));
  request.updated = context.command.time_ms();
  write_change_request(context.db, request);
  return {};
}

void move_comments(Database& database, const StoredChangeRequest& request, const std::set<std::string>& replaced,
                   const log::PutChangeRequest& what) {
  std::map<std::uint32_t, std::uint32_t> lines;
  if (what.moved_from() == request.revision) {
    for (const auto& moved : what.moved())
      lines.emplace(moved.id(), moved.line());
  }
  for (auto& [id, event] : find_stored_events(database, request.number)) {
    if (event.current_line() == 0 || !replaced.contains(event.key())) continue;
    const auto line = lines.find(id);
    event.set_current_line(line == lines.end() ? 0 : line->second);
    update_stored_event(database, request.number, id, event);
  }
}

}  // namespace cc::state
