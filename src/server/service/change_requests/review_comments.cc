#include "server/service/change_requests/review_comments.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/keys/same_lines.h"
#include "server/service/change_requests/errors.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/change_requests/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kLongestQuote = 200;  // bytes

// The configs of a change request, by their keys.
std::map<std::string, const ProposedConfig*> proposed_by_key(const ChangeRequest& request) {
  std::map<std::string, const ProposedConfig*> configs;
  for (const ProposedConfig& config : request.configs)
    configs.emplace(config.key.to_string(), &config);
  return configs;
}

// `config`: null if it is not in the change request any more.
bool is_about_secret(const Context& context, const ReviewEvent& event, const ProposedConfig* config) {
  if (event.hidden) return true;
  if (config != nullptr) return is_secret_now(context, *config);
  const auto key = ConfigKey::parse(event.key);
  return key && is_secret(context, *key);
}

// The first comment of the thread that has the comment `id`.
Result<const ReviewEvent*> thread_with(const ChangeRequest& request, std::uint32_t id) {
  const auto found = std::ranges::find(request.events, id, &ReviewEvent::id);
  if (found == request.events.end() || found->what != "comment")
    return fail(errors::CommentNotFound{.number = request.number, .id = id});
  if (found->thread != 0) return thread_with(request, found->thread);
  return &*found;
}

Result<std::string> quote_line(const std::string& key, std::string_view content, std::uint32_t line) {
  const auto lines = static_cast<std::size_t>(std::ranges::count(content, '\n')) + 1;
  if (line > lines) return fail(errors::ReviewLineOutOfRange{.key = key, .line = line, .last = lines});
  for (std::uint32_t i = 1; i < line; ++i)
    content.remove_prefix(content.find('\n') + 1);
  return printable(trim(content.substr(0, content.find('\n'))), kLongestQuote);
}

using CommentsByLine = std::multimap<std::size_t, std::uint32_t>;  // their ids

void follow_lines(const CommentsByLine& comments, const std::vector<std::size_t>& new_lines,
                  log::PutChangeRequest& into) {
  for (const auto& [line, id] : comments) {
    if (line >= new_lines.size() || new_lines[line] == 0) continue;
    auto& moved = *into.add_moved();
    moved.set_id(id);
    moved.set_line(static_cast<std::uint32_t>(new_lines[line]));
  }
}

}  // namespace

bool is_secret_now(const Context& context, const ProposedConfig& config) {
  return config.hidden || config.secret.value_or(false) || is_secret(context, config.key);
}

bool hides(const Context& context, const Call& call, const ProposedConfig& config) {
  return !call.caller->is(config.author) && is_secret_now(context, config) && !may_reveal(*call.caller, config.key);
}

Result<> put_comment(const Context& context, const Call& call, const ChangeRequest& request,
                     const contract::Review& review, std::optional<Revision> seen, log::ReviewChangeRequest& into) {
  const ReviewEvent begun{.user = {}, .what = {}, .text = {}, .key = review.key};
  const ReviewEvent* first = &begun;
  if (review.thread != 0) {
    TRY(first, thread_with(request, review.thread));
    into.set_thread(first->id);
  }
  const std::string& key = first->key;
  const auto found =
      std::ranges::find(request.configs, key, [](const ProposedConfig& each) { return each.key.to_string(); });
  const ProposedConfig* const config = found == request.configs.end() ? nullptr : &*found;
  if (!review.key.empty() && config == nullptr)
    return fail(errors::ReviewConfigNotInRequest{.key = key, .number = request.number});
  const auto sealed = [&](const std::string& text) {
    return context.keyring ? context.keyring->seal(key, text) : text;
  };
  into.set_key(review.key);
  into.set_secret(!key.empty() && is_about_secret(context, *first, config));
  into.set_text(into.secret() && !review.text.empty() ? sealed(review.text) : review.text);
  if (!review.line || config == nullptr) return {};
  into.set_line(*review.line);
  into.set_revision(seen.value_or(request.revision));
  // Hidden content is not checked, because the error would show its length.
  if (request.is_closed() || into.revision() != request.revision || config->remove || hides(context, call, *config))
    return {};
  const auto content = open_text(context.keyring.get(), call,
                                 {.config = key,
                                  .content = config->content,
                                  .is_secret = is_secret_now(context, *config),
                                  .author = config->author});
  if (!content) return {};
  TRY(const std::string quote, quote_line(key, *content, *review.line));
  into.set_quote(sealed(quote));
  return {};
}

Task<Result<>> put_moved_comments(Context& context, const Call& call, const ChangeRequest& request,
                                  log::PutChangeRequest& into) {
  const auto configs = proposed_by_key(request);
  std::map<std::string, CommentsByLine> comments;
  for (const ReviewEvent& event : request.events) {
    const auto config = configs.find(event.key);
    if (event.current_line == 0 || config == configs.end()) continue;
    const ProposedConfig& proposed = *config->second;
    if (call.caller->is(proposed.author) || !is_secret_now(context, proposed) || try_open(call, event.key, 0))
      comments[event.key].emplace(event.current_line, event.id);
  }
  if (comments.empty() || into.items().empty()) co_return Result<>{};
  into.set_moved_from(request.revision);
  co_return co_await query_state(
      context, call, Work::parse, [&, keyring = context.keyring](const state::Queries& queries) -> Result<> {
        TRY(const ChangeRequest stored, queries.change_request(request.number, [&](const ConfigKey& key) {
          return comments.contains(key.to_string());
        }));
        const auto replaced = proposed_by_key(stored);
        for (const log::ChangeItem& item : into.items()) {
          const log::Key& parts = item.key();
          const std::string key =
              fmt::format("{}/{}/{}/{}", parts.environment(), parts.application(), parts.cluster(), parts.name());
          if (item.keep() || item.remove() || !comments.contains(key) || !replaced.contains(key)) continue;
          const auto before = decrypt_unguarded(keyring.get(), key, replaced.at(key)->content),
                     after = decrypt_unguarded(keyring.get(), key, item.content());
          const auto format = parse_format(item.format());
          if (before && after && format)
            follow_lines(comments.at(key), same_lines(replaced.at(key)->format, *before, *format, *after), into);
        }
        return {};
      });
}

void mask_comments(const Context& context, const Call& call, ChangeRequest& request) {
  const auto configs = proposed_by_key(request);
  const identity::Caller& caller = *call.caller;
  for (ReviewEvent& event : request.events) {
    const auto key = ConfigKey::parse(event.key);
    if (!key) continue;
    const auto found = configs.find(event.key);
    const ProposedConfig* const config = found == configs.end() ? nullptr : found->second;
    // Whether a line was kept says something about the new content.
    if (config != nullptr && hides(context, call, *config)) {
      event.current_line = 0;
      event.outdated = false;
    }
    const bool is_own = !request.is_closed() && (caller.is(event.user) || caller.is(event.content_author));
    const bool is_about_one = is_about_secret(context, event, config);
    if (is_about_one) note_private(call);
    event.hidden = is_about_one && !is_own && !try_open(call, event.key, 0);
    if (event.hidden) {
      event.text = kMask;
      event.quote.clear();
    }
  }
}

void open_comments(const sealing::Keyring* keyring, const Call& call, std::vector<ReviewEvent>& events) {
  for (ReviewEvent& event : events) {
    for (std::string* text : {&event.text, &event.quote})  // mask_comments() has checked the permission
      *text = open_text(keyring, call, {.config = event.key, .content = *text, .is_secret = false}).value_or("");
  }
}

}  // namespace cc::service
