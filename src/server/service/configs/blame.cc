#include "server/service/configs/blame.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/diff/diff.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/pairing.h"
#include "documents/keys/written_keys.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

using contract::LastChange;

LastChange last_change_of(const ReleaseInfo& release) {
  return {.version = release.version,
          .revision = release.revision,
          .time = release.time,
          .author = release.author,
          .draft_author = release.draft_author,
          .comment = release.comment,
          .change_request = release.change_request,
          .emergency = release.emergency,
          .rolled_back_from = release.rolled_back_from,
          .source = release.source};
}

LastChange unchanged_since(const LastChange& oldest, const char* why) {
  return {
      .unknown = why, .version = oldest.version, .revision = oldest.revision, .time = oldest.time, .gray = oldest.gray};
}

Result<FlatConfig> config_as_written(const Call& call, const ReleasePtr& release) {
  TRY(WrittenKeys keys, flatten_as_written(release->format, open_content(call, *release)));
  return FlatConfig{.release = release, .documents = std::move(keys.documents)};
}

// What a walk needs from the I/O thread.
struct WalkRules {
  bool has_archive = false;
  Revision created = 0;  // see Release::created
};

WalkRules walk_rules(const Context& context, const ConfigKey& key) {
  const ReleasePtr published = context.view.find(key.to_string());
  return {.has_archive = context.archive != nullptr, .created = published ? published->created : 0};
}

// Goes back through the releases of a config. All walks of one object share a limit of work. Blocks.
class HistoryWalker {
 public:
  // `change` has replaced `older`. Null: all that is left belongs to `change`. Returns whether to continue.
  using Visit = std::function<bool(const LastChange& change, const FlatConfig* older)>;

  HistoryWalker(const Call& call, const HistorySource& source, WalkRules rules)
      : call_(call), source_(source), rules_(rules) {}

  // `change`: the one that made `from`. Unless `visit` ends the walk, its last call has no older release.
  Result<> walk(ReleasePtr from, LastChange change, const Visit& visit) {
    const ConfigKey key = from->key;
    // A gray release has the version of its base.
    Version expected = change.gray.empty() ? from->version - 1 : from->version;
    const auto end = [&](const char* unknown) -> Result<> {
      visit(unknown == nullptr ? change : unchanged_since(change, unknown), nullptr);
      return {};
    };
    PageRequest page{.limit = 200, .cursor = {}};
    for (;;) {
      TRY(auto found, source_.history(key, page));
      for (const ReleaseInfo& info : found.value.items) {
        if (!spend(kCostOfEntry)) return end(contract::kHistoryTooLong);
        // The view has another revision for instances that have left a gray release.
        if (change.gray.empty() && info.version == change.version && !info.deleted) change = last_change_of(info);
        if (info.version > expected || (info.deleted && !change.gray.empty())) continue;
        if (info.deleted)
          return end(info.version == expected || is_first(change) ? nullptr : contract::kHistoryDeleted);
        auto older = source_.release(key, info.version);
        if (!older && older.error().code == Code::not_found) return end(contract::kHistoryDeleted);
        TRYV(older);
        if (hides(call_, *older->value)) return end(contract::kHistorySecret);
        // A restore skips versions. Nodes delete the oldest releases first, so only the archive can have lost some.
        if (info.version != expected && older->source != archive::Source::node) return end(contract::kHistoryDeleted);
        if (!spend(kCostOfRelease + older->value->content.size())) return end(contract::kHistoryTooLong);
        if (open_content(call_, *older->value) != open_content(call_, *from) || older->value->format != from->format) {
          const std::optional<FlatConfig> parsed = parse(older->value);
          if (!parsed) return end(contract::kHistoryTooLong);
          if (!visit(change, &*parsed)) return {};
        }
        from = older->value;
        change = last_change_of(info);
        expected = info.version - 1;
      }
      page.cursor = std::move(found.value.next);
      if (!page.cursor.empty()) continue;
      if (is_first(change)) return end(nullptr);
      const bool lacks_archive = rules_.has_archive && found.source == archive::Source::node;
      return end(lacks_archive ? contract::kHistoryUnavailable : contract::kHistoryDeleted);
    }
  }

 private:
  // In bytes that are parsed in the same time. The limit allows about 1,000 small releases, or 8 of 1 MiB.
  static constexpr std::size_t kMaxWork = 20u << 20, kCostOfRelease = 16u << 10, kCostOfEntry = 1u << 10;

  bool is_first(const LastChange& change) const {
    return change.gray.empty() && (change.version == 1 || change.revision == rules_.created);
  }

  bool spend(std::size_t work) {
    work_ += work;
    return work_ <= kMaxWork;
  }

  std::optional<FlatConfig> parse(const ReleasePtr& release) {
    auto config = config_as_written(call_, release);
    if (!config) return std::nullopt;
    for (const FlatDocument& document : config->documents) {
      for (const FlatKey& one : document.keys)
        work_ += one.key.size() + one.value.size();
    }
    return *std::move(config);
  }

  const Call& call_;
  const HistorySource& source_;
  const WalkRules rules_;
  std::size_t work_ = 0;
};

// Follows values back through the releases, also if their list items or documents move.
class ValueTracker {
 public:
  struct Value {
    std::size_t document = 0;
    FlatKey flat;
    std::size_t line = 0;  // in the newest release, from 0
  };

  ValueTracker(FlatConfig newest, std::vector<Value> values) : config_(std::move(newest)), values_(std::move(values)) {}

  // Calls `changed` for each value that `older` lacks or has in another form, and follows only the others. If none is
  // left, it stays at the newer release.
  void go_back(const FlatConfig& older, const std::function<void(const Value&, const FlatKey* before)>& changed) {
    const Pairing pairing(older.documents, config_.documents);
    std::vector<Value> unchanged;
    for (const Value& value : values_) {
      // A value that is a list item gets its meaning from its place, as the branches of a flag's rule do.
      const Pairing::Item& item = *pairing.items_around(Pairing::after, value.document, value.flat.key).back();
      const bool has_moved = item.moved && item.key == value.flat.key;
      const FlatKey* const before =
          has_moved ? nullptr : pairing.other_value(Pairing::after, value.document, value.flat.key);
      if (before != nullptr && is_same_value(older.release->format, *before, config_.release->format, value.flat)) {
        unchanged.push_back({*pairing.other_document(Pairing::after, value.document), *before, value.line});
      } else {
        changed(value, before);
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
Result<KeyHistory> history_of_value(HistoryWalker& walker, ReleasePtr from, LastChange change, ValueTracker& value) {
  KeyHistory found;
  TRYV(walker.walk(std::move(from), std::move(change), [&](const LastChange& made, const FlatConfig* older) {
    found.changed = made;
    if (older == nullptr) return false;
    bool is_unchanged = true;
    value.go_back(*older, [&](const ValueTracker::Value&, const FlatKey* before) {
      is_unchanged = false;
      if (before != nullptr && !older->release->secret) found.previous = before->value;
    });
    return is_unchanged;
  }));
  return found;
}

// Follows rollbacks to the change that they have restored.
Result<LastChange> origin_of_value(HistoryWalker& walker, const HistorySource& source, const ConfigKey& key,
                                   LastChange change, ValueTracker& value) {
  while (change.rolled_back_from) {
    const auto restored = source.release(key, *change.rolled_back_from);
    if (!restored && restored.error().code == Code::not_found)
      return LastChange{.unknown = contract::kHistoryDeleted, .version = *change.rolled_back_from};
    TRYV(restored);
    TRY(KeyHistory found, history_of_value(walker, restored->value, last_change_of(*restored->value), value));
    change = std::move(found.changed);
  }
  return change;
}

Result<LastChange> last_change_of_gray(const state::Queries& queries, const Release& release) {
  LastChange change = last_change_of(release);
  change.gray = release.gray_name;
  TRY(const auto running, queries.gray_releases(release.key_text, false, {}));
  if (const auto gray = std::ranges::find(running, release.gray_name, &GrayRelease::name); gray != running.end()) {
    change.revision = gray->content_revision;
    change.change_request = gray->change_request;
  }
  return change;
}

// --- all lines ---

// Assigns each line of a release to a change, while a HistoryWalker goes back.
class LineBlamer {
 public:
  // `config` must have lines.
  LineBlamer(const Call& call, const FlatConfig& config) : call_(call), newer_(config.release), by_value_({}, {}) {
    const std::string& content = open_content(call, *newer_);
    const auto ends = static_cast<std::size_t>(std::ranges::count(content, '\n'));
    open_ = ends + (content.empty() || content.ends_with('\n') ? 0 : 1);
    change_of_line_.assign(open_, kNone);
    std::vector<std::size_t> values_in_line(open_);
    std::vector<ValueTracker::Value> values;
    for (std::size_t number = 0; const FlatDocument& document : config.documents) {
      for (std::size_t i = 0; i < document.keys.size(); ++i) {
        values.push_back({number, document.keys[i], std::min(document.lines[i], open_) - 1});
        ++values_in_line[values.back().line];
      }
      ++number;
    }
    std::erase_if(values, [&](const auto& each) { return values_in_line[each.line] != 1; });
    by_value_ = ValueTracker(config, std::move(values));
    for (std::size_t line = 0; line < open_; ++line)
      by_text_.push_back(values_in_line[line] == 1 ? kNone : line);
  }

  // A HistoryWalker::Visit.
  bool visit(const LastChange& change, const FlatConfig* older) {
    const std::size_t open_before = open_;
    if (older != nullptr) {
      by_value_.go_back(*older, [&](const ValueTracker::Value& value, const FlatKey*) {
        if (change_of_line_[value.line] == kNone) assign(value.line);
      });
      compare_text(*older->release);
      newer_ = older->release;
    } else {
      std::ranges::replace(change_of_line_, kNone, changes_.size());
      open_ = 0;
    }
    if (open_ != open_before) changes_.push_back(change);
    return open_ != 0;
  }

  contract::Blame result(Version version) && {
    contract::Blame blame{.version = version, .changes = std::move(changes_)};
    for (std::size_t line = 0; line < change_of_line_.size(); ++line) {
      if (blame.lines.empty() || blame.lines.back().change != change_of_line_[line])
        blame.lines.push_back({.line = line + 1, .change = change_of_line_[line]});
      ++blame.lines.back().count;
    }
    return blame;
  }

 private:
  static constexpr std::size_t kNone = SIZE_MAX;

  void assign(std::size_t line) {
    change_of_line_[line] = changes_.size();
    --open_;
  }

  void compare_text(const Release& older) {
    std::vector<std::size_t> in_older;
    diff_lines(open_content(call_, older), open_content(call_, *newer_), [&](const DiffLine& each) {
      const std::size_t line = each.kind == DiffLine::Kind::removed ? kNone : by_text_.at(each.new_line - 1);
      if (each.kind != DiffLine::Kind::added) {
        in_older.push_back(line);
      } else if (line != kNone) {
        assign(line);
      }
    });
    by_text_ = std::move(in_older);
  }

  const Call& call_;
  // Lines are those of the blamed release, from 0.
  ReleasePtr newer_;                         // the oldest content so far
  std::vector<std::size_t> by_text_;         // for each of its lines: the line, or kNone
  ValueTracker by_value_;                    // the lines with exactly one value
  std::vector<std::size_t> change_of_line_;  // index in changes_, or kNone
  std::size_t open_ = 0;                     // number of lines without a change
  std::vector<LastChange> changes_;
};

}  // namespace

Task<Result<contract::Blame>> blame_config(Context& context, const Call& call, contract::ConfigToBlame wanted) {
  const ConfigKey& key = wanted.key;
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_history, key));
  if (is_secret(context, key)) CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::config_history, key));
  ReleasePtr release = context.view.find(key.to_string());
  if (wanted.version) {
    CO_TRY(auto found, co_await query_history(context, call, Work::query, [&](const HistorySource& source) {
             return source.release(key, *wanted.version);
           }));
    release = std::move(found.value);
  }
  if (!release || release->deleted) co_return fail(errors::BlamedConfigNotPublished{.key = key.to_string()});
  if (release->secret) CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::config_history, key));
  const WalkRules rules = walk_rules(context, key);
  co_return co_await query_history(
      context, call, Work::parse, [&](const HistorySource& source) -> Result<contract::Blame> {
        TRY(const FlatConfig config, config_as_written(call, release));
        LineBlamer blamer(call, config);
        TRYV(HistoryWalker(call, source, rules)
                 .walk(release, last_change_of(*release), std::bind_front(&LineBlamer::visit, &blamer)));
        return std::move(blamer).result(release->version);
      });
}

Task<Result<KeyHistory>> blame_key(Context& context, const Call& call, const FlatConfig& config, std::size_t document,
                                   const std::string& key) {
  const Release& release = *config.release;
  const WalkRules rules = walk_rules(context, release.key);
  co_return co_await query_history(context, call, Work::parse, [&](const HistorySource& source) -> Result<KeyHistory> {
    TRY(const FlatConfig written, config_as_written(call, config.release));
    const FlatKeys& keys = written.documents[document].keys;
    ValueTracker value(written, {{document, *std::ranges::find(keys, key, &FlatKey::key)}});
    LastChange change = last_change_of(release);
    if (!release.gray_name.empty()) {
      TRY(change, last_change_of_gray(context.queries.until(source.until()), release));
    }
    HistoryWalker walker(call, source, rules);
    TRY(KeyHistory found, history_of_value(walker, config.release, std::move(change), value));
    if (found.changed.rolled_back_from) {
      TRY(found.origin, origin_of_value(walker, source, release.key, found.changed, value));
    }
    return found;
  });
}

}  // namespace cc::service
