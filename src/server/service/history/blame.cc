#include "server/service/history/blame.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/diff/diff.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/key_matching.h"
#include "documents/keys/verbatim_keys.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

using contract::ChangeAttribution;

ChangeAttribution to_last_change(const ReleaseInfo& release) {
  return {.release_number = release.number,
          .revision = release.revision,
          .time = release.published_at,
          .author = release.author,
          .draft_author = release.draft_author,
          .comment = release.comment,
          .change_number = release.change_number,
          .emergency_reason = release.emergency_reason,
          .rolled_back_from = release.rolled_back_from,
          .source = release.provenance_json};
}

ChangeAttribution make_unknown_change(const ChangeAttribution& oldest, const char* reason) {
  return {.unknown_reason = reason,
          .release_number = oldest.release_number,
          .revision = oldest.revision,
          .time = oldest.time,
          .change_number = oldest.in_progress ? oldest.change_number : 0,
          .in_progress = oldest.in_progress};
}

Result<FlatConfig> flatten_release_verbatim(const RequestContext& ctx, const ReleasePtr& release) {
  TRY(VerbatimFlatConfig keys, flatten_verbatim(release->format, reveal_content(ctx, *release)));
  return FlatConfig{.release = release, .documents = std::move(keys.documents)};
}

// What a walk needs from the I/O thread.
struct WalkOptions {
  bool has_archive = false;
  Revision created = 0;  // see Release::create_revision
};

WalkOptions make_walk_options(const ServiceContext& services, const ConfigAddress& address) {
  const ReleasePtr published = services.view.find(address.to_string());
  return {.has_archive = services.archive != nullptr, .created = published ? published->create_revision : 0};
}

// Goes back through the releases of a config. All walks of one object share a limit of work. Blocks.
class HistoryWalker {
 public:
  // Called with a change and the release that it replaced. If `older` is null, everything that remains is attributed to
  // `change`. Returns whether to continue.
  using Visitor = std::function<bool(const ChangeAttribution& change, const FlatConfig* older)>;

  HistoryWalker(const RequestContext& ctx, const HistorySource& source, WalkOptions options)
      : ctx_(ctx), source_(source), options_(options) {}

  // `change`: the one that made `from`. Unless `visit` ends the walk, its last call has no older release.
  Result<> walk(ReleasePtr from, ChangeAttribution change, const Visitor& visit) {
    const ConfigAddress address = from->address;
    // A candidate has the release number of its base.
    ReleaseNumber expected = change.in_progress ? from->number : from->number - 1;
    const auto finish = [&](const char* unknown) -> Result<> {
      visit(unknown == nullptr ? change : make_unknown_change(change, unknown), nullptr);
      return {};
    };
    PageRequest page{.limit = 200, .cursor = {}};
    for (;;) {
      TRY(auto found, source_.list_releases(address, page));
      for (const ReleaseInfo& info : found.value.items) {
        if (!spend(kEntryCost)) return finish(contract::kUnknownReasonHistoryTooLong);
        // The view has another revision for instances that have left the audience of a change.
        if (!change.in_progress && info.number == change.release_number && !info.deleted) change = to_last_change(info);
        if (info.number > expected || (info.deleted && change.in_progress)) continue;
        if (info.deleted)
          return finish(info.number == expected || is_first(change) ? nullptr : contract::kUnknownReasonHistoryDeleted);
        auto older = source_.load_release(address, info.number);
        if (!older && older.error().code == Code::not_found) return finish(contract::kUnknownReasonHistoryDeleted);
        TRYV(older);
        if (is_hidden_from_caller(ctx_, *older->value)) return finish(contract::kUnknownReasonHistorySecret);
        // A restore skips release numbers. Nodes delete the oldest releases first, so only the archive can have lost
        // some.
        if (info.number != expected && older->source != archive::ResultSource::local_node)
          return finish(contract::kUnknownReasonHistoryDeleted);
        if (!spend(kReleaseCost + older->value->content.size())) return finish(contract::kUnknownReasonHistoryTooLong);
        if (reveal_content(ctx_, *older->value) != reveal_content(ctx_, *from) ||
            older->value->format != from->format) {
          const std::optional<FlatConfig> parsed = parse(older->value);
          if (!parsed) return finish(contract::kUnknownReasonHistoryTooLong);
          if (!visit(change, &*parsed)) return {};
        }
        from = older->value;
        change = to_last_change(info);
        expected = info.number - 1;
      }
      page.cursor = std::move(found.value.next_cursor);
      if (!page.cursor.empty()) continue;
      if (is_first(change)) return finish(nullptr);
      const bool archive_unavailable = options_.has_archive && found.source == archive::ResultSource::local_node;
      return finish(archive_unavailable ? contract::kUnknownReasonHistoryUnavailable
                                        : contract::kUnknownReasonHistoryDeleted);
    }
  }

 private:
  // In bytes that are parsed in the same time. The limit allows about 1,000 small releases, or 8 of 1 MiB.
  static constexpr std::size_t kMaxWork = 20u << 20, kReleaseCost = 16u << 10, kEntryCost = 1u << 10;

  bool is_first(const ChangeAttribution& change) const {
    return change.in_progress ? change.release_number == 0
                              : change.release_number == 1 || change.revision == options_.created;
  }

  bool spend(std::size_t work) {
    work_ += work;
    return work_ <= kMaxWork;
  }

  std::optional<FlatConfig> parse(const ReleasePtr& release) {
    auto config = flatten_release_verbatim(ctx_, release);
    if (!config) return std::nullopt;
    for (const FlatDocument& document : config->documents) {
      for (const FlatKeyValue& entry : document.keys)
        work_ += entry.key.size() + entry.value.size();
    }
    return *std::move(config);
  }

  const RequestContext& ctx_;
  const HistorySource& source_;
  const WalkOptions options_;
  std::size_t work_ = 0;
};

// Follows values back through the releases, also if their list items or documents move.
class ValueTracker {
 public:
  struct Value {
    std::size_t document = 0;
    FlatKeyValue flat;
    std::size_t line = 0;  // in the latest release, from 0
  };

  ValueTracker(FlatConfig latest, std::vector<Value> values) : config_(std::move(latest)), values_(std::move(values)) {}

  // Calls `on_changed` for each value that `older` lacks or has in another form, and follows only the others. If none
  // is left, it stays at the newer release.
  void step_back(const FlatConfig& older,
                 const std::function<void(const Value&, const FlatKeyValue* before)>& on_changed) {
    const KeyMatching pairing(older.documents, config_.documents);
    std::vector<Value> unchanged;
    for (const Value& value : values_) {
      // A list item gets its meaning from its position, as the branches of a flag's rule do.
      const KeyMatching::ListItem& item =
          *pairing.enclosing_items(KeyMatching::after, value.document, value.flat.key).back();
      const bool has_moved = item.moved && item.key == value.flat.key;
      const FlatKeyValue* const before =
          has_moved ? nullptr : pairing.counterpart_value(KeyMatching::after, value.document, item, value.flat.key);
      if (before != nullptr && is_same_value(older.release->format, *before, config_.release->format, value.flat)) {
        unchanged.push_back({*pairing.counterpart_document(KeyMatching::after, value.document), *before, value.line});
      } else {
        on_changed(value, before);
      }
    }
    if (unchanged.empty()) return;
    values_ = std::move(unchanged);
    config_ = older;
  }

 private:
  FlatConfig config_;
  std::vector<Value> values_;
};

// --- one key ---

// `value` must be at a release with the content of `from`. It ends at the release that has changed it.
Result<KeyBlame> trace_value(HistoryWalker& walker, ReleasePtr from, ChangeAttribution change, ValueTracker& value) {
  KeyBlame found;
  TRYV(
      walker.walk(std::move(from), std::move(change), [&](const ChangeAttribution& candidate, const FlatConfig* older) {
        found.last_change = candidate;
        if (older == nullptr) return false;
        bool is_unchanged = true;
        value.step_back(*older, [&](const ValueTracker::Value&, const FlatKeyValue* before) {
          is_unchanged = false;
          if (before != nullptr && !older->release->is_secret) found.previous_value = before->value;
        });
        return is_unchanged;
      }));
  return found;
}

// Follows rollbacks to the change that they have restored.
Result<ChangeAttribution> trace_origin(HistoryWalker& walker, const HistorySource& source, const ConfigAddress& address,
                                       ChangeAttribution change, ValueTracker& value) {
  while (change.rolled_back_from) {
    const auto restored = source.load_release(address, *change.rolled_back_from);
    if (!restored && restored.error().code == Code::not_found)
      return ChangeAttribution{.unknown_reason = contract::kUnknownReasonHistoryDeleted,
                               .release_number = *change.rolled_back_from};
    TRYV(restored);
    TRY(KeyBlame found, trace_value(walker, restored->value, to_last_change(*restored->value), value));
    change = std::move(found.last_change);
  }
  return change;
}

// --- all lines ---

// Assigns each line of a release to a change, while a HistoryWalker goes back.
class LineBlamer {
 public:
  // `config` must have lines.
  LineBlamer(const RequestContext& ctx, const FlatConfig& config)
      : ctx_(ctx), newer_(config.release), by_value_({}, {}) {
    const std::string& content = reveal_content(ctx, *newer_);
    const auto ends = static_cast<std::size_t>(std::ranges::count(content, '\n'));
    unassigned_ = ends + (content.empty() || content.ends_with('\n') ? 0 : 1);
    line_changes_.assign(unassigned_, kNone);
    std::vector<std::size_t> values_in_line(unassigned_);
    std::vector<ValueTracker::Value> values;
    for (std::size_t number = 0; const FlatDocument& document : config.documents) {
      for (std::size_t i = 0; i < document.keys.size(); ++i) {
        values.push_back({number, document.keys[i], std::min(document.line_numbers[i], unassigned_) - 1});
        ++values_in_line[values.back().line];
      }
      ++number;
    }
    std::erase_if(values, [&](const auto& entry) { return values_in_line[entry.line] != 1; });
    by_value_ = ValueTracker(config, std::move(values));
    for (std::size_t line = 0; line < unassigned_; ++line)
      by_text_.push_back(values_in_line[line] == 1 ? kNone : line);
  }

  // A HistoryWalker::Visitor.
  bool visit(const ChangeAttribution& change, const FlatConfig* older) {
    const std::size_t unassigned_before = unassigned_;
    if (older != nullptr) {
      by_value_.step_back(*older, [&](const ValueTracker::Value& value, const FlatKeyValue*) {
        if (line_changes_[value.line] == kNone) assign(value.line);
      });
      compare_text(*older->release);
      newer_ = older->release;
    } else {
      std::ranges::replace(line_changes_, kNone, changes_.size());
      unassigned_ = 0;
    }
    if (unassigned_ != unassigned_before) changes_.push_back(change);
    return unassigned_ != 0;
  }

  contract::BlameResponse result(ReleaseNumber release_number) && {
    contract::BlameResponse blame{.release_number = release_number, .changes = std::move(changes_)};
    for (std::size_t line = 0; line < line_changes_.size(); ++line) {
      if (blame.hunks.empty() || blame.hunks.back().change_index != line_changes_[line])
        blame.hunks.push_back({.first_line = line + 1, .change_index = line_changes_[line]});
      ++blame.hunks.back().line_count;
    }
    return blame;
  }

 private:
  static constexpr std::size_t kNone = SIZE_MAX;

  void assign(std::size_t line) {
    line_changes_[line] = changes_.size();
    --unassigned_;
  }

  void compare_text(const Release& older) {
    std::vector<std::size_t> in_older;
    for_each_diff_line(reveal_content(ctx_, older), reveal_content(ctx_, *newer_), [&](const DiffLine& entry) {
      const std::size_t line = entry.kind == DiffLine::Kind::removed ? kNone : by_text_.at(entry.new_line - 1);
      if (entry.kind != DiffLine::Kind::added) {
        in_older.push_back(line);
      } else if (line != kNone) {
        assign(line);
      }
    });
    by_text_ = std::move(in_older);
  }

  const RequestContext& ctx_;
  // Lines are those of the blamed release, from 0.
  ReleasePtr newer_;                       // the oldest content so far
  std::vector<std::size_t> by_text_;       // for each of its lines: the line, or kNone
  ValueTracker by_value_;                  // the lines with exactly one value
  std::vector<std::size_t> line_changes_;  // index in changes_, or kNone
  std::size_t unassigned_ = 0;             // number of lines without a change
  std::vector<ChangeAttribution> changes_;
};

}  // namespace

Task<Result<contract::BlameResponse>> blame_config(ServiceContext& services, const RequestContext& ctx,
                                                   contract::BlameRequest request) {
  const ConfigAddress& address = request.address;
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_history, address));
  if (is_secret(services, address))
    CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_history, address));
  ReleasePtr release = services.view.find(address.to_string());
  if (request.release_number) {
    CO_TRY(auto found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
             return source.load_release(address, *request.release_number);
           }));
    release = std::move(found.value);
  }
  if (!release || release->deleted) co_return fail(errors::BlamedConfigNotPublished{.key = address.to_string()});
  if (release->is_secret) CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_history, address));
  const WalkOptions options = make_walk_options(services, address);
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&](const HistorySource& source) -> Result<contract::BlameResponse> {
        TRY(const FlatConfig config, flatten_release_verbatim(ctx, release));
        LineBlamer blamer(ctx, config);
        TRYV(HistoryWalker(ctx, source, options)
                 .walk(release, to_last_change(*release), std::bind_front(&LineBlamer::visit, &blamer)));
        return std::move(blamer).result(release->number);
      });
}

Task<Result<KeyBlame>> blame_key(ServiceContext& services, const RequestContext& ctx, const FlatConfig& config,
                                 std::size_t document_index, const std::string& key) {
  const Release& release = *config.release;
  const WalkOptions options = make_walk_options(services, release.address);
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&](const HistorySource& source) -> Result<KeyBlame> {
        TRY(const FlatConfig written, flatten_release_verbatim(ctx, config.release));
        const FlatKeyValues& keys = written.documents[document_index].keys;
        ValueTracker value(written, {{document_index, *std::ranges::find(keys, key, &FlatKeyValue::key)}});
        ChangeAttribution change = to_last_change(release);
        change.in_progress = release.is_candidate;
        if (release.is_candidate) change.revision = content_id(release);
        HistoryWalker walker(ctx, source, options);
        TRY(KeyBlame found, trace_value(walker, config.release, std::move(change), value));
        if (found.last_change.rolled_back_from) {
          TRY(found.restored_change, trace_origin(walker, source, release.address, found.last_change, value));
        }
        return found;
      });
}

}  // namespace cc::service
