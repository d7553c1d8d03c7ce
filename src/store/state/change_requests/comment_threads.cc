#include "store/state/change_requests/comment_threads.h"

#include <cstdint>
#include <map>
#include <utility>

#include "store/state/change_requests/errors.h"

namespace cc::state {
namespace {

Result<log::ChangeRequest::Event> get_thread_root(Database& database, std::uint64_t number, std::uint32_t thread) {
  auto event = find_stored_event(database, number, thread);
  if (event && event->kind() == "comment" && event->thread() == 0) return *std::move(event);
  return fail(errors::CommentNotFound{.number = number, .id = thread});
}

}  // namespace

Result<log::ChangeRequest::Event> plan_review_event(ApplyContext& context, const StoredChangeRequest& request,
                                                    const log::ReviewChangeRequest& op) {
  log::ChangeRequest::Event event = make_event(context, request, op.verdict(), op.text());
  if (op.revision() != 0) event.set_revision(op.revision());
  event.set_address(op.address());
  event.set_line(op.line());
  if (event.revision() == request.revision) event.set_current_line(op.line());
  event.set_quote(op.quote());
  event.set_secret(op.secret());
  if (op.thread() != 0) {
    TRY(const auto first, get_thread_root(context.db, request.number, op.thread()));
    event.set_thread(op.thread());
    event.set_address(first.address());
    event.set_content_author(first.content_author());
    if (first.secret()) event.set_secret(true);
  }
  for (const log::ChangeItem& item : request.body.items()) {
    if (to_config_address(item.address()).to_string() != event.address()) continue;
    if (item.hidden()) event.set_secret(true);
    // The author of a newer content may not have been able to see the one that the comment is about.
    if (event.thread() == 0 && event.revision() == request.revision) event.set_content_author(item.author());
  }
  return event;
}

Result<> resolve_thread(ApplyContext& context, StoredChangeRequest& request, const log::ReviewChangeRequest& op) {
  TRY(auto first, get_thread_root(context.db, request.number, op.thread()));
  context.outcome.set_id(std::to_string(request.number));
  const bool resolves = op.verdict() == "resolve";
  if (resolves != first.resolved_by().empty()) {
    context.audit_no_op();
    return {};
  }
  first.set_resolved_by(resolves ? context.command.actor() : std::string());
  update_stored_event(context.db, request.number, op.thread(), first);
  boost::json::object details{{"title", request.body.title()}, {"thread", op.thread()}};
  if (!first.address().empty()) details["key"] = first.address();
  context.audit_change("", format_comment_details(request, std::move(details)));
  request.updated_ms = context.command.time_ms();
  write_change_request(context.db, request);
  return {};
}

void move_comments(Database& database, const StoredChangeRequest& request, const std::set<std::string>& replaced,
                   const log::PutChangeRequest& op) {
  std::map<std::uint32_t, std::uint32_t> lines;
  if (op.moved_from_revision() == request.revision) {
    for (const auto& moved : op.moved_comments())
      lines.emplace(moved.id(), moved.line());
  }
  for (auto& [id, event] : find_stored_events(database, request.number)) {
    if (event.current_line() == 0 || !replaced.contains(event.address())) continue;
    const auto line = lines.find(id);
    event.set_current_line(line == lines.end() ? 0 : line->second);
    update_stored_event(database, request.number, id, event);
  }
}

}  // namespace cc::state
