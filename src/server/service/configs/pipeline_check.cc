#include "server/service/configs/pipeline_check.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/text.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/written_keys.h"
#include "model/audit_action.h"
#include "model/release_source.h"
#include "model/rollout.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"
#include "store/state/gray/gray_periods.h"

namespace cc::service {
namespace {

// Of each config. The pipeline's own last release is compared in addition.
constexpr std::size_t kMaxReplacedContents = 20, kMaxReleasesSincePipeline = 200;
constexpr std::size_t kMaxListedStops = 100, kQuotedOfReason = 80;

// What the command does to an existing or deleted config.
struct PipelineFile {
  ReleasePtr current;
  bool remove = false;
  Format format = Format::text;
  std::string_view stored;  // the content in the command, possibly encrypted
  bool from_draft = false;
  std::string_view draft_md5{};  // if the command only names the draft
};

// A content that is no longer served, because people or the leader have intervened.
struct ReplacedContent {
  ReleasePtr content;  // null: the config was deleted then
  Error what;          // who did what
  bool by_hand = false;
};

enum class EffectKind : unsigned char { comes, is_replaced, is_removed };

// One effect of a change on a value. Its place has no numbers of items, documents and lines, which other changes move.
struct ValueEffect {
  EffectKind kind;
  std::string place, item;
  std::optional<std::string> value;  // nullopt stands for any value
  std::string key;                   // for messages
  bool operator<(const ValueEffect& other) const {
    return std::tie(kind, place, item, value) < std::tie(other.kind, other.place, other.item, other.value);
  }
};
using ValueEffects = std::set<ValueEffect>;

std::string without_positions(std::string_view key) {
  if (key.starts_with("line ")) return "";
  std::string place;
  for (const char c : trim(key.substr(0, key.find("(document ")))) {
    if (c < '0' || c > '9' || !place.ends_with('[')) place += c;
  }
  return place;
}

// The words of one number, name or address, without quotes, case and notation. nullopt for a value that can hold
// several settings, such as a command line or an embedded file.
std::optional<std::vector<std::string>> words_of_simple_value(std::string_view value) {
  constexpr std::size_t kLongest = 200;
  value = trim(value);
  if (value.size() > kLongest || value.find_first_of(" \t\r\n,;&?|") != std::string_view::npos) return std::nullopt;
  std::string spaced;
  for (const char c : value)
    spaced += std::ispunct(static_cast<unsigned char>(c)) != 0 && !std::string_view(".-_").contains(c) ? ' ' : lower(c);
  std::vector<std::string> words;
  for (const std::string_view written : split(spaced, ' ')) {
    if (std::string word = value_of_notation(written); !word.empty()) words.push_back(std::move(word));
  }
  return words;
}

// What another value must not have in common with this one, to be a correction of it. That is its words as a whole, and
// each that `before` lacks. Of a value that is not simple, nobody knows the wrong part: it resembles any other.
std::vector<std::optional<std::string>> likenesses_of(std::string_view value, std::optional<std::string_view> before) {
  const auto words = words_of_simple_value(value);
  if (!words) return {std::nullopt};
  const auto old = before ? words_of_simple_value(*before) : std::nullopt;
  std::vector<std::optional<std::string>> all;
  std::string whole;
  for (const std::string& word : *words) {
    whole.append(whole.empty() ? "" : " ").append(word);
    if (old && std::ranges::count(*old, word) == 0) all.emplace_back(word);
  }
  all.emplace_back(std::move(whole));
  return all;
}

// Any two changes of the order resemble each other: which of two items has moved is a matter of view.
void add_likenesses(const std::vector<ChangedKey>& rows, ValueEffects& effects) {
  std::set<std::string_view> removed;  // a line that has moved is a removed and a new one
  for (const ChangedKey& row : rows) {
    if (row.before && !row.after && row.line != 0 && !trim(*row.before).empty()) removed.insert(*row.before);
  }
  for (const ChangedKey& row : rows) {
    if (!row.after) continue;
    const auto add = [&](const std::string& key, std::string_view value) {
      for (std::optional<std::string>& each : likenesses_of(value, row.before))
        effects.insert({EffectKind::comes, without_positions(key), row.item_name, std::move(each), key});
    };
    if (row.kind == ChangedKey::Kind::value) add(row.key, *row.after);
    for (const FlatKey& part : row.parts) {
      if (!trim(part.value).empty()) add(part.key, part.value);
    }
    if (row.kind == ChangedKey::Kind::moved || (row.kind == ChangedKey::Kind::item && removed.contains(*row.after)))
      effects.insert({EffectKind::comes, "(order)", "", std::nullopt, row.key});
  }
}

// `content`: nullopt for a deletion. `is_exact`: values that only resemble each other have different effects.
Result<ValueEffects> effects_on(const Call& call, const Release& current, Format format,
                                std::optional<std::string_view> content, bool is_exact, const Deadline& until) {
  ValueEffects effects;
  if (current.deleted == content.has_value())
    effects.insert({content ? EffectKind::comes : EffectKind::is_removed, "/", "", "", ""});
  if (current.deleted) return effects;
  const auto rows = changed_keys(current.format, open_for_check(call, current), content ? format : current.format,
                                 content.value_or(""), until);
  if (!rows) return fail(errors::PipelineCheckTimeout{});
  const bool has_notations = format == Format::yaml || format == Format::json;
  for (const ChangedKey& row : *rows) {
    const auto add = [&](EffectKind kind, std::string_view key, std::string_view value) {
      if (key.starts_with("line ") && trim(value).empty()) return;
      // A formatter that writes true for yes has not corrected the value.
      const std::string text = has_notations ? value_of_notation(trim(value)) : std::string(trim(value));
      effects.insert({kind, without_positions(key), row.item_name, text, std::string(key)});
    };
    const EffectKind goes = row.after ? EffectKind::is_replaced : EffectKind::is_removed;
    for (const FlatKey& part : row.parts)
      add(row.after ? EffectKind::comes : goes, part.key, part.value);
    if (row.before) add(goes, row.key, *row.before);
    if (row.after) add(EffectKind::comes, row.key, *row.after);
  }
  if (!is_exact) add_likenesses(*rows, effects);
  return effects;
}

bool has_effect(const ValueEffects& effects, const ValueEffect& one) {
  const auto first = effects.lower_bound({one.kind, one.place, one.item, std::nullopt, ""});
  if (first == effects.end() || first->kind != one.kind || first->place != one.place || first->item != one.item)
    return false;
  return !one.value || !first->value || effects.contains(one);
}

bool is_access_key(std::string_view author) {
  return author.starts_with("key:");
}

// `back`: the effects of going back to a replaced content. `keeps_newer`: a value that has replaced it must stay, too.
std::optional<std::string> undone_key(const ValueEffects& wanted, const ValueEffects& back, bool keeps_newer) {
  for (ValueEffect effect : wanted) {
    if ((keeps_newer || effect.kind != EffectKind::is_replaced) && has_effect(back, effect)) return effect.key;
    if (!keeps_newer || effect.kind == EffectKind::comes) continue;
    effect.kind = effect.kind == EffectKind::is_removed ? EffectKind::is_replaced : EffectKind::is_removed;
    if (back.contains(effect)) return effect.key;
  }
  return std::nullopt;
}

Error intervention_of(const ReleaseInfo& release) {
  const std::string time = format_time(release.time);
  Error what = errors::PipelineChangedByHand{.author = release.author, .time = time, .version = release.version};
  if (release.deleted) what = errors::ImportConfigDeleted{.author = release.author, .time = time};
  if (release.rolled_back_from) what = errors::PipelineRolledBack{.author = release.author, .time = time};
  const std::string& why = release.emergency.empty() ? release.comment : release.emergency;
  if (why.empty()) return what;
  return std::move(what).with_advice(errors::ImportReleaseComment{.comment = printable(why, kQuotedOfReason)});
}

class PipelineCheck {
 public:
  // `is_reviewed`: people will see the differences before they are published.
  PipelineCheck(const Call& call, const HistorySource& history, const state::Queries& here,
                const sealing::Keyring* keyring, bool is_reviewed)
      : call_(call),
        caller_(*call.caller),
        history_(history),
        here_(here),
        keyring_(keyring),
        is_pipeline_(call.pipeline && !source_of(call).empty()),
        is_reviewed_(is_reviewed) {}

  // What the file would undo; nullopt: nothing.
  Result<std::optional<Error>> undone_by(const PipelineFile& file) const {
    const Release& current = *file.current;
    std::optional<std::string> content;
    if (!file.remove) {
      TRY(content, content_of(file));
      if (!content) return std::nullopt;
    }
    const bool is_equal = current.deleted ? !content : content == open_for_check(call_, current);
    if (is_equal && !is_hidden(current)) return std::nullopt;
    TRY(const Interventions since, interventions(current));
    if (since.replaced.empty()) return std::nullopt;
    // A comparison with a hidden content of others confirms a guess, if the caller can have the guess replaced by it.
    ReleasePtr known = file.current;
    if (is_hidden(current) && !current.deleted) {
      TRY(known, own_content_of(current.key, since.latest));
    }
    const Release& now = known ? *known : current;
    // Without `known`, all contents but the hidden one would resemble the old one, which would confirm a guess, too.
    const bool is_exact = !known;
    TRY(const ValueEffects wanted, effects_on(call_, now, file.format, content, is_exact, history_.until()));
    bool keeps_newer = since.has_base && !is_reviewed_;
    for (const auto& [old, what, by_hand] : since.replaced) {
      const bool hidden = is_hidden(current) || (old && is_hidden(*old));
      const bool is_unknown = hidden && old && !is_own(*old);
      if (is_unknown && (old->source.empty() || old->rolled_back_from)) continue;
      if (is_unknown || (old && !known && (!by_hand || since.latest.rolled_back_from)))
        return std::optional<Error>(Error(what).with_advice(errors::PipelineCannotCompare{}));
      keeps_newer = keeps_newer && by_hand && !hidden;
      TRY(const ValueEffects back,
          effects_on(call_, now, old ? old->format : now.format,
                     old ? std::optional<std::string_view>(open_for_check(call_, *old)) : std::nullopt, is_exact,
                     history_.until()));
      const auto key = undone_key(wanted, back, keeps_newer);
      if (!key) continue;
      if (hidden || key->empty()) return std::optional<Error>(what);
      Error undone = Error(what).with_advice(errors::PipelineUndoesKey{.key = *key});
      if (by_hand || std::ranges::includes(wanted, back, std::less<>())) return std::optional<Error>(undone);
      return std::optional<Error>(std::move(undone).with_advice(errors::PipelineHasPartOfChange{}));
    }
    return std::nullopt;
  }

 private:
  struct Interventions {
    std::vector<ReplacedContent> replaced;  // releases from the newest to the oldest, then rollouts
    bool has_base = false;                  // it is known when the pipeline last had the config
    ReleaseInfo latest{};                   // the newest release that is not the copy of a restore
  };

  bool is_hidden(const Release& release) const { return hides(call_, release); }

  // nullopt for a draft that is not to be checked: that of a person, a hidden one, or one that the state will refuse.
  Result<std::optional<std::string>> content_of(const PipelineFile& file) const {
    const Release& current = *file.current;
    const auto open = [&](std::string_view stored) {
      return std::optional(
          open_text(keyring_, call_, {.config = current.key_text, .content = stored, .is_secret = false}).value_or(""));
    };
    if (!file.from_draft) return open(file.stored);
    const auto draft = here_.draft(current.key);
    if (!draft && draft.error().code == Code::not_found) return std::nullopt;
    if (!draft) return fail(draft.error());
    if (!caller_.is(draft->author)) {
      if (!is_access_key(draft->author)) return std::nullopt;
      if ((draft->secret || current.secret) && !try_open(call_, current.key_text, 0)) return std::nullopt;
    }
    if (file.draft_md5.empty()) return open(file.stored);
    return draft->md5 == file.draft_md5 ? open(draft->content) : std::nullopt;
  }

  // The caller knows only the secret contents that it wrote itself. The author of a rollback has written nothing.
  bool is_own(const ReleaseInfo& release) const {
    return !release.rolled_back_from &&
           caller_.is(release.draft_author.empty() ? release.author : release.draft_author);
  }

  // The release itself, or the one that it has rolled back to; null unless the caller wrote that.
  Result<ReleasePtr> own_content_of(const ConfigKey& key, const ReleaseInfo& release) const {
    Version version = release.version;
    for (std::size_t i = 0; i < kMaxReplacedContents; ++i) {
      const auto found = history_.release(key, version);
      if (!found && found.error().code == Code::not_found) break;
      if (!found) return fail(found.error());
      if (!found->value->rolled_back_from) return is_own(*found->value) ? found->value : ReleasePtr();
      version = *found->value->rolled_back_from;
    }
    return ReleasePtr();
  }

  Result<Interventions> interventions(const Release& current) const {
    TRY(const Revision mark, here_.pipeline_mark(current.key_text));
    // A user who applies files without Git cannot tell own changes from those of others. Only rollbacks count then.
    const auto is_base = [&](const ReleaseInfo& release) {
      const bool is_draft_of_person = is_access_key(release.author) && release.change_request == 0 &&
                                      !release.draft_author.empty() && !is_access_key(release.draft_author);
      const bool is_from_files = !release.source.empty() && !is_draft_of_person;
      return release.revision <= mark || (!release.rolled_back_from && (!is_pipeline_ || is_from_files));
    };
    // A restore publishes each config again, which is neither a run of the pipeline nor a change by hand.
    const auto is_copy = [&](const ReleaseInfo& release) {
      return release.author == "restore" && release.revision > mark;
    };
    std::vector<ReleaseInfo> releases;
    if (!is_copy(current)) releases.push_back(current);
    if (releases.empty() || !is_base(current)) {
      TRY(const auto page, history_.history(current.key, {.limit = kMaxReleasesSincePipeline, .cursor = {}}));
      for (const ReleaseInfo& each : page.value.items) {
        if (each.revision < current.revision && !is_copy(each) && (releases.empty() || !is_base(releases.back())))
          releases.push_back(each);
      }
    }
    if (releases.empty()) releases.push_back(current);
    Interventions found{.replaced = {}, .has_base = is_base(releases.back()), .latest = releases.front()};
    for (std::size_t i = 1; i < releases.size(); ++i) {
      if (i > kMaxReplacedContents && !(found.has_base && i + 1 == releases.size())) continue;
      ReleasePtr old;
      if (!releases[i].deleted) {
        TRY(const auto release, history_.release(current.key, releases[i].version));
        old = release.value;
      }
      found.replaced.push_back({old, intervention_of(releases[i - 1]), !releases[i - 1].rolled_back_from});
    }
    TRYV(add_stopped(current, std::max(mark, found.has_base ? releases.back().revision : 0), found.replaced));
    return found;
  }

  // The contents of gray releases that were abandoned after a revision: of rollouts, of those that the leader stopped,
  // and of a pipeline's that another user stopped.
  Result<> add_stopped(const Release& current, Revision after, std::vector<ReplacedContent>& replaced) const {
    TRY(const auto periods, here_.gray_periods(current.key_text));
    std::size_t count = 0;
    for (auto each = periods.rbegin(); each != periods.rend() && count < kMaxReplacedContents; ++each) {
      if (each->ended <= after || each->ended_how != AuditAction::gray_abandon) continue;
      const bool is_by_hand = !start_of_rollout(each->name) && each->ended_by != "system";
      if (is_by_hand && caller_.is(each->ended_by)) continue;
      ++count;
      TRY(ReleasePtr content, history_.gray_content(current.key, each->content));
      if (is_by_hand && content->source.empty()) continue;
      if (content->change_request != 0 && caller_.is(each->ended_by)) continue;  // it has updated its own request
      replaced.push_back({std::move(content),
                          errors::PipelineRolloutStopped{
                              .name = each->name, .author = each->ended_by, .time = format_time(each->ended_time)}});
    }
    return {};
  }

  const Call& call_;
  const identity::Caller& caller_;
  const HistorySource& history_;
  const state::Queries& here_;
  const sealing::Keyring* keyring_;
  const bool is_pipeline_, is_reviewed_;
};

std::string address_of(const log::Key& key) {
  return ConfigKey{key.environment(), key.application(), key.cluster(), key.name()}.to_string();
}

std::vector<PipelineFile> pipeline_files(const Context& context, const log::Command& command) {
  std::vector<PipelineFile> files;
  const auto add = [&](const log::Key& key, const auto& one, bool from_draft, std::string_view draft_md5) {
    ReleasePtr current = context.view.find(address_of(key));
    if (!current || one.rolled_back_from() != 0) return;
    files.push_back({std::move(current), one.remove(), parse_format(one.format()).value_or(Format::text), one.content(),
                     from_draft, draft_md5});
  };
  for (const log::PublishConfigs::One& one : command.publish_configs().configs())
    add(one.key(), one, one.from_draft(), one.from_draft() ? std::string_view(one.md5()) : "");
  for (const log::ChangeItem& item : command.put_change_request().items()) {
    if (!item.keep()) add(item.key(), item, item.draft() != 0, "");
  }
  if (const log::PutGrayRelease& gray = command.put_gray_release(); gray.has_content())
    add(gray.key(), gray.content(), false, "");
  return files;
}

}  // namespace

std::string source_of(const Call& call) {
  if (!call.caller->source.empty() || !call.pipeline) return call.caller->source;
  const ReleaseSource& stated = call.pipeline->source;
  const bool is_by_hand = stated.commit.empty() && call.caller->kind != identity::Caller::Kind::access_key;
  return is_by_hand ? "" : source_as_text(stated);
}

bool needs_pipeline_check(const Context& context, const Call& call, const log::Command& command) {
  if (call.pipeline) {
    return !call.pipeline->force && (command.has_publish_configs() || command.has_put_change_request() ||
                                     command.put_gray_release().has_content());
  }
  // force=true does not skip unchanged contents. Rollbacks and imports have an action.
  const log::PublishConfigs& publishing = command.publish_configs();
  if (call.caller->kind != identity::Caller::Kind::access_key || !publishing.skip_unchanged() ||
      publishing.by_other_protocol() || !publishing.action().empty())
    return false;
  // Most publishes need no look at the history.
  return std::ranges::any_of(publishing.configs(), [&](const log::PublishConfigs::One& one) {
    if (context.directory->needs_steps(one.key().environment(), one.key().application(), one.key().name())) return true;
    const ReleasePtr current = context.view.find(address_of(one.key()));
    return current && current->rolled_back_from;
  });
}

Task<Result<>> check_pipeline(Context& context, const Call& call, log::Command& command) {
  // Publishes without a source look like changes by hand, so the state would refuse concurrent ones.
  if (call.pipeline) command.set_pipeline_checked(context.view.revision());
  const std::vector<PipelineFile> files = pipeline_files(context, command);
  if (files.empty()) co_return Result<>{};
  co_return co_await query_history(
      context, call, Work::parse, [&, keyring = context.keyring](const HistorySource& history) -> Result<> {
        const state::Queries here = context.queries.until(history.until());
        const PipelineCheck check(call, history, here, keyring.get(), command.has_put_change_request());
        std::size_t count = 0;
        Error first;
        boost::json::array listed;
        for (const PipelineFile& file : files) {
          TRY(const std::optional<Error> undone, check.undone_by(file));
          if (!undone || ++count > kMaxListedStops) continue;
          if (count == 1) first = Error(*undone).with_context(file.current->key_text);
          boost::json::object stop = problem_json(*undone);
          stop["name"] = file.current->key_text;
          listed.push_back(std::move(stop));
        }
        end_check(call);  // undone_by() names no key of a hidden content
        if (count == 0) return {};
        return fail(errors::PipelineUndoesChanges{.count = count, .first = first},
                    boost::json::serialize(boost::json::object{{"count", count}, {"errors", listed}}));
      });
}

}  // namespace cc::service
