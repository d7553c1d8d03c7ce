#include "server/service/change_requests/review_comments.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/line_mapping.h"
#include "server/service/change_requests/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/change_requests/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxQuote = 200;  // bytes

// The configs of a change request, by their keys.
std::map<std::string, const ProposedConfig*> index_by_address(const ChangeRequest& request) {
  std::map<std::string, const ProposedConfig*> configs;
  for (const ProposedConfig& config : request.configs)
    configs.emplace(config.address.to_string(), &config);
  return configs;
}

// `config`: null if it is not in the change request any more.
bool is_about_secret(const ServiceContext& services, const ReviewEvent& event, const ProposedConfig* config) {
  if (event.masked) return true;
  if (config != nullptr) return is_secret_proposal(services, *config);
  const auto address = ConfigAddress::parse(event.address);
  return address && is_secret(services, *address);
}

// The first comment of the thread that has the comment `id`.
Result<const ReviewEvent*> find_thread_root(const ChangeRequest& request, std::uint32_t id) {
  const auto found = std::ranges::find(request.events, id, &ReviewEvent::id);
  if (found == request.events.end() || found->action != "comment")
    return fail(errors::CommentNotFound{.number = request.number, .id = id});
  if (found->thread != 0) return find_thread_root(request, found->thread);
  return &*found;
}

Result<std::string> quote_line(const std::string& key, std::string_view content, std::uint32_t line) {
  const auto lines = static_cast<std::size_t>(std::ranges::count(content, '\n')) + 1;
  if (line > lines) return fail(errors::ReviewLineOutOfRange{.key = key, .line = line, .last = lines});
  for (std::uint32_t i = 1; i < line; ++i)
    content.remove_prefix(content.find('\n') + 1);
  return escape_unprintable(trim(content.substr(0, content.find('\n'))), kMaxQuote);
}

using CommentsByLine = std::multimap<std::size_t, std::uint32_t>;  // their ids

void follow_lines(const CommentsByLine& comments, const std::vector<std::size_t>& new_lines,
                  log::PutChangeRequest& out) {
  for (const auto& [line, id] : comments) {
    if (line >= new_lines.size() || new_lines[line] == 0) continue;
    auto& moved = *out.add_moved_comments();
    moved.set_id(id);
    moved.set_line(static_cast<std::uint32_t>(new_lines[line]));
  }
}

}  // namespace

bool is_secret_proposal(const ServiceContext& services, const ProposedConfig& config) {
  return config.masked || config.secret.value_or(false) || is_secret(services, config.address);
}

bool is_hidden_from_caller(const ServiceContext& services, const RequestContext& ctx, const ProposedConfig& config) {
  return !ctx.caller->matches_actor(config.author) && is_secret_proposal(services, config) &&
         !can_reveal_secret(*ctx.caller, config.address);
}

Result<> add_review_comment(const ServiceContext& services, const RequestContext& ctx, const ChangeRequest& request,
                            const contract::ReviewRequest& review, std::optional<Revision> seen_revision,
                            log::ReviewChangeRequest& out) {
  const ReviewEvent new_thread{.user = {}, .action = {}, .text = {}, .address = review.address};
  const ReviewEvent* first = &new_thread;
  if (review.thread != 0) {
    TRY(first, find_thread_root(request, review.thread));
    out.set_thread(first->id);
  }
  const std::string& key = first->address;
  const auto found = std::ranges::find(request.configs, key,
                                       [](const ProposedConfig& candidate) { return candidate.address.to_string(); });
  const ProposedConfig* const config = found == request.configs.end() ? nullptr : &*found;
  if (!review.address.empty() && config == nullptr)
    return fail(errors::ReviewConfigNotInRequest{.key = key, .number = request.number});
  const auto encrypt = [&](const std::string& text) {
    return services.keyring ? services.keyring->encrypt(key, text) : text;
  };
  out.set_address(review.address);
  out.set_secret(!key.empty() && is_about_secret(services, *first, config));
  out.set_text(out.secret() && !review.text.empty() ? encrypt(review.text) : review.text);
  if (!review.line || config == nullptr) return {};
  out.set_line(*review.line);
  out.set_revision(seen_revision.value_or(request.revision));
  // Hidden content is not checked, because the error would show its length.
  if (request.is_closed() || out.revision() != request.revision || config->remove ||
      is_hidden_from_caller(services, ctx, *config))
    return {};
  const auto content = reveal_text(services.keyring.get(), ctx,
                                   {.address = key,
                                    .content = config->content,
                                    .is_secret = is_secret_proposal(services, *config),
                                    .author = config->author});
  if (!content) return {};
  TRY(const std::string quote, quote_line(key, *content, *review.line));
  out.set_quote(encrypt(quote));
  return {};
}

Task<Result<>> relocate_comments(ServiceContext& services, const RequestContext& ctx, const ChangeRequest& request,
                                 log::PutChangeRequest& out) {
  const auto configs = index_by_address(request);
  std::map<std::string, CommentsByLine> comments;
  for (const ReviewEvent& event : request.events) {
    const auto config = configs.find(event.address);
    if (event.current_line == 0 || config == configs.end()) continue;
    const ProposedConfig& proposed = *config->second;
    if (ctx.caller->matches_actor(proposed.author) || !is_secret_proposal(services, proposed) ||
        authorize_secret_reveal(ctx, event.address, 0))
      comments[event.address].emplace(event.current_line, event.id);
  }
  if (comments.empty() || out.items().empty()) co_return Result<>{};
  out.set_moved_from_revision(request.revision);
  co_return co_await query_state(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const state::Queries& queries) -> Result<> {
        TRY(const ChangeRequest stored, queries.get_change_request(request.number, [&](const ConfigAddress& address) {
          return comments.contains(address.to_string());
        }));
        const auto replaced = index_by_address(stored);
        for (const log::ChangeItem& item : out.items()) {
          const log::ConfigAddress& parts = item.address();
          const std::string key =
              fmt::format("{}/{}/{}/{}", parts.environment(), parts.application(), parts.cluster(), parts.name());
          if (item.keep() || item.remove() || !comments.contains(key) || !replaced.contains(key)) continue;
          const auto before = decrypt_without_access_check(keyring.get(), key, replaced.at(key)->content),
                     after = decrypt_without_access_check(keyring.get(), key, item.content());
          const auto format = parse_format(item.format());
          if (before && after && format)
            follow_lines(comments.at(key), map_unchanged_lines(replaced.at(key)->format, *before, *format, *after),
                         out);
        }
        return {};
      });
}

void mask_comments(const ServiceContext& services, const RequestContext& ctx, ChangeRequest& request) {
  const auto configs = index_by_address(request);
  const identity::Caller& caller = *ctx.caller;
  for (ReviewEvent& event : request.events) {
    const auto address = ConfigAddress::parse(event.address);
    if (!address) continue;
    const auto found = configs.find(event.address);
    const ProposedConfig* const config = found == configs.end() ? nullptr : found->second;
    // Whether a line was kept says something about the new content.
    if (config != nullptr && is_hidden_from_caller(services, ctx, *config)) {
      event.current_line = 0;
      event.outdated = false;
    }
    const bool is_own =
        !request.is_closed() && (caller.matches_actor(event.user) || caller.matches_actor(event.content_author));
    const bool concerns_secret = is_about_secret(services, event, config);
    if (concerns_secret) mark_response_private(ctx);
    event.masked = concerns_secret && !is_own && !authorize_secret_reveal(ctx, event.address, 0);
    if (event.masked) {
      event.text = kSecretMask;
      event.quote.clear();
    }
  }
}

void decrypt_comments(const encryption::Keyring* keyring, const RequestContext& ctx, std::vector<ReviewEvent>& events) {
  for (ReviewEvent& event : events) {
    for (std::string* text : {&event.text, &event.quote})  // mask_comments() has checked the permission
      *text = reveal_text(keyring, ctx, {.address = event.address, .content = *text, .is_secret = false}).value_or("");
  }
}

}  // namespace cc::service
