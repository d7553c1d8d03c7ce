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
#include "documents/diff/key_diff.h"
#include "documents/formats/scalars.h"
#include "model/release_provenance.h"
#include "model/roles.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

// Limits per config. The pipeline's own last release is compared in addition.
constexpr std::size_t kMaxReplacedContents = 20, kMaxReleasesSincePipeline = 200;
constexpr std::size_t kMaxListedConflicts = 100, kMaxQuotedReasonBytes = 80;

// What the command does to a config.
struct PipelineFile {
  ReleasePtr current;  // a tombstone with revision 0 if it has never existed
  bool remove = false;
  ConfigFormat format = ConfigFormat::text;
  std::string_view stored;  // the content in the command, possibly encrypted
  bool from_draft = false;
  std::string_view draft_md5{};  // if the command only names the draft
};

// A content that is no longer served, because people or the leader have intervened.
struct ReplacedContent {
  ReleasePtr content;  // null: the config was deleted then
  Error description;   // who did what
  bool is_manual = false;
  bool is_stopped = false;    // it was never published
  std::string refused_key{};  // the only key of it that is known to be bad, or empty
};

enum class EffectKind : unsigned char { added, replaced, removed };

// One effect of a change on a value. Its path omits item, document and line numbers, which other changes can shift.
struct ValueEffect {
  EffectKind kind;
  std::string path, item;
  std::optional<std::string> value;  // nullopt stands for any value
  std::string key;                   // for messages
  bool operator<(const ValueEffect& other) const {
    return std::tie(kind, path, item, value) < std::tie(other.kind, other.path, other.item, other.value);
  }
};
using ValueEffects = std::set<ValueEffect>;

std::string strip_positions(std::string_view key) {
  if (key.starts_with("line ")) return "";
  std::string path;
  for (const char c : trim(key.substr(0, key.find("(document ")))) {
    if (c < '0' || c > '9' || !path.ends_with('[')) path += c;
  }
  return path;
}

// The words of one number, name or address, without quotes, case and notation. nullopt for a value that can hold
// several settings, such as a command line or an embedded file.
std::optional<std::vector<std::string>> tokenize_simple_value(std::string_view value) {
  constexpr std::size_t kMax = 200;
  value = trim(value);
  if (value.size() > kMax || value.find_first_of(" \t\r\n,;&?|") != std::string_view::npos) return std::nullopt;
  std::string spaced;
  for (const char c : value)
    spaced += std::ispunct(static_cast<unsigned char>(c)) != 0 && !std::string_view(".-_").contains(c)
                  ? ' '
                  : to_ascii_lower(c);
  std::vector<std::string> words;
  for (const std::string_view written : split(spaced, ' ')) {
    if (std::string word = resolve_spring_scalar(written).value; !word.empty()) words.push_back(std::move(word));
  }
  return words;
}

// Returns what another value must not share with this one to count as a correction: all its words together, and each
// word that `before` lacks. In a complex value the faulty part is unknown, so it matches any value.
std::vector<std::optional<std::string>> value_fingerprints(std::string_view value,
                                                           std::optional<std::string_view> before) {
  const auto words = tokenize_simple_value(value);
  if (!words) return {std::nullopt};
  const auto old = before ? tokenize_simple_value(*before) : std::nullopt;
  std::vector<std::optional<std::string>> result;
  std::string combined;
  for (const std::string& word : *words) {
    combined.append(combined.empty() ? "" : " ").append(word);
    if (old && std::ranges::count(*old, word) == 0) result.emplace_back(word);
  }
  result.emplace_back(std::move(combined));
  return result;
}

// Any two changes of the order resemble each other: which of two items has moved is a matter of view.
void add_fingerprint_effects(const std::vector<ChangedKey>& rows, ValueEffects& effects) {
  std::set<std::string_view> removed;  // a line that has moved is a removed and a new one
  for (const ChangedKey& row : rows) {
    if (row.before && !row.after && row.line != 0 && !trim(*row.before).empty()) removed.insert(*row.before);
  }
  for (const ChangedKey& row : rows) {
    if (!row.after) continue;
    const auto add = [&](const std::string& key, std::string_view value) {
      for (std::optional<std::string>& fingerprint : value_fingerprints(value, row.before))
        effects.insert({EffectKind::added, strip_positions(key), row.item_name, std::move(fingerprint), key});
    };
    if (row.kind == ChangedKey::Kind::value_changed) add(row.key, *row.after);
    for (const FlatKeyValue& part : row.item_values) {
      if (!trim(part.value).empty()) add(part.key, part.value);
    }
    if (row.kind == ChangedKey::Kind::moved ||
        (row.kind == ChangedKey::Kind::item_added_or_removed && removed.contains(*row.after)))
      effects.insert({EffectKind::added, "(order)", "", std::nullopt, row.key});
  }
}

// `content`: nullopt for a deletion. `is_exact`: values that only resemble each other have different effects.
Result<ValueEffects> compute_effects(const RequestContext& ctx, const Release& current, ConfigFormat format,
                                     std::optional<std::string_view> content, bool is_exact, const Deadline& deadline) {
  ValueEffects effects;
  if (current.deleted == content.has_value())
    effects.insert({content ? EffectKind::added : EffectKind::removed, "/", "", "", ""});
  if (current.deleted) return effects;
  const auto rows = diff_keys(current.format, read_content_for_validation(ctx, current),
                              content ? format : current.format, content.value_or(""), deadline);
  if (!rows) return fail(errors::PipelineCheckTimeout{});
  const bool has_notations = format == ConfigFormat::yaml || format == ConfigFormat::json;
  for (const ChangedKey& row : *rows) {
    const auto add = [&](EffectKind kind, std::string_view key, std::string_view value) {
      if (key.starts_with("line ") && trim(value).empty()) return;
      // A formatter that writes true for yes has not corrected the value.
      const std::string text = has_notations ? resolve_spring_scalar(trim(value)).value : std::string(trim(value));
      effects.insert({kind, strip_positions(key), row.item_name, text, std::string(key)});
    };
    const EffectKind old_value_effect = row.after ? EffectKind::replaced : EffectKind::removed;
    for (const FlatKeyValue& part : row.item_values)
      add(row.after ? EffectKind::added : old_value_effect, part.key, part.value);
    if (row.before) add(old_value_effect, row.key, *row.before);
    if (row.after) add(EffectKind::added, row.key, *row.after);
  }
  if (!is_exact) add_fingerprint_effects(*rows, effects);
  return effects;
}

bool has_effect(const ValueEffects& effects, const ValueEffect& effect) {
  const auto first = effects.lower_bound({effect.kind, effect.path, effect.item, std::nullopt, ""});
  if (first == effects.end() || first->kind != effect.kind || first->path != effect.path || first->item != effect.item)
    return false;
  return !effect.value || !first->value || effects.contains(effect);
}

bool is_access_key(std::string_view author) {
  return author.starts_with("key:");
}

// `reverting`: the effects of going back to a replaced content. `keeps_newer`: a value that has replaced it must stay,
// too.
std::optional<std::string> find_undone_key(const ValueEffects& proposed, const ValueEffects& reverting,
                                           bool keeps_newer) {
  for (ValueEffect effect : proposed) {
    if ((keeps_newer || effect.kind != EffectKind::replaced) && has_effect(reverting, effect)) return effect.key;
    if (!keeps_newer || effect.kind == EffectKind::added) continue;
    effect.kind = effect.kind == EffectKind::removed ? EffectKind::replaced : EffectKind::removed;
    if (reverting.contains(effect)) return effect.key;
  }
  return std::nullopt;
}

// Leaves only the effects on the key and on what is below it. Returns false, and changes nothing, if there are none.
bool narrow_to_key(ValueEffects& effects, const std::string& key) {
  const auto is_other = [&](const ValueEffect& effect) {
    return effect.key != key && !effect.key.starts_with(key + ".") && !effect.key.starts_with(key + "[");
  };
  if (key.empty() || std::ranges::all_of(effects, is_other)) return false;
  std::erase_if(effects, is_other);
  return true;
}

Error intervention_error(const ReleaseInfo& release) {
  const std::string time = format_timestamp(release.published_at);
  Error description = errors::PipelineChangedByHand{.author = release.author, .time = time, .version = release.number};
  if (release.deleted) description = errors::ImportConfigDeleted{.author = release.author, .time = time};
  if (release.rolled_back_from) description = errors::PipelineRolledBack{.author = release.author, .time = time};
  if (release.rolled_back_from && release.author == "system")
    description = errors::PipelineRolledBackAutomatically{.time = time};
  const std::string& reason = release.emergency_reason.empty() ? release.comment : release.emergency_reason;
  if (reason.empty()) return description;
  return std::move(description)
      .with_advice(errors::ImportReleaseComment{.comment = escape_unprintable(reason, kMaxQuotedReasonBytes)});
}

// requires: change.stop
Error stop_error(const Change& change) {
  const std::string time = format_timestamp(change.stop->time);
  if (change.stop->actor == "system")
    return errors::PipelineChangeStoppedAutomatically{.number = change.number, .time = time};
  return errors::PipelineChangeStopped{.number = change.number, .author = change.stop->actor, .time = time};
}

class PipelineCheck {
 public:
  // `is_reviewed`: people will see the differences before they are published.
  PipelineCheck(const RequestContext& ctx, const HistorySource& history, const encryption::Keyring* keyring,
                bool is_reviewed)
      : ctx_(ctx),
        caller_(*ctx.caller),
        history_(history),
        queries_(history.local_queries()),
        keyring_(keyring),
        is_pipeline_(ctx.ci_pipeline_run && !release_source_json(ctx).empty()),
        is_reviewed_(is_reviewed) {}

  // What the file would undo; nullopt: nothing. With `stopped_after`, only later stops count.
  Result<std::optional<Error>> find_conflict(const PipelineFile& file, std::optional<Revision> stopped_after) const {
    const Release& current = *file.current;
    std::optional<std::string> content;
    if (!file.remove) {
      TRY(content, load_content(file));
      if (!content) return std::nullopt;
    }
    const bool is_equal = current.deleted ? !content : content == read_content_for_validation(ctx_, current);
    if (is_equal && !is_hidden(current)) return std::nullopt;
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): the content is not needed
    Interventions since{.replaced = {}, .has_base = false, .latest = current};
    if (stopped_after) {
      TRYV(add_stopped(current, *stopped_after, since.replaced));
    } else {
      TRY(since, find_interventions(current));
    }
    if (since.replaced.empty()) return std::nullopt;
    // A comparison with a hidden content of others confirms a guess, if the caller can have the guess replaced by it.
    ReleasePtr known = file.current;
    if (is_hidden(current) && !current.deleted) {
      TRY(known, find_own_content(current.address, since.latest));
    }
    const Release& baseline = known ? *known : current;
    // Without `known`, all contents but the hidden one would resemble the old one, which would confirm a guess, too.
    const bool is_exact = !known;
    TRY(const ValueEffects proposed,
        compute_effects(ctx_, baseline, file.format, content, is_exact, history_.deadline()));
    bool keeps_newer = since.has_base && !is_reviewed_;
    for (const ReplacedContent& replaced : since.replaced) {
      const auto& [old, description, is_manual, is_stopped, refused_key] = replaced;
      const bool hidden = is_hidden(current) || (old && is_hidden(*old));
      const bool is_unknown = hidden && old && !is_own(*old);
      if (is_unknown && (old->provenance_json.empty() || old->rolled_back_from)) continue;
      if (is_unknown || (old && !known && (!is_manual || since.latest.rolled_back_from)))
        return std::optional<Error>(Error(description).with_advice(errors::PipelineCannotCompare{}));
      keeps_newer = keeps_newer && is_manual && !hidden;
      if (is_stopped && current.deleted && old && content) {
        TRY(const bool repeats, repeats_creation(file.format, *content, replaced));
        if (repeats) return std::optional<Error>(description);
        continue;
      }
      TRY(ValueEffects reverting,
          compute_effects(ctx_, baseline, old ? old->format : baseline.format,
                          old ? std::optional<std::string_view>(read_content_for_validation(ctx_, *old)) : std::nullopt,
                          is_exact, history_.deadline()));
      const bool is_narrowed = narrow_to_key(reverting, refused_key);
      const auto key = find_undone_key(proposed, reverting, keeps_newer);
      if (!key) continue;
      if (hidden || key->empty()) return std::optional<Error>(description);
      Error undone = is_stopped ? Error(description).with_advice(errors::PipelineRepeatsKey{.key = *key})
                                : Error(description).with_advice(errors::PipelineUndoesKey{.key = *key});
      if (is_manual || is_narrowed || std::ranges::includes(proposed, reverting, std::less<>()))
        return std::optional<Error>(undone);
      return std::optional<Error>(std::move(undone).with_advice(errors::PipelineHasPartOfChange{}));
    }
    return std::nullopt;
  }

 private:
  struct Interventions {
    std::vector<ReplacedContent> replaced;  // releases from the latest to the oldest, then stopped edits
    bool has_base = false;                  // it is known when the pipeline last had the config
    ReleaseInfo latest{};                   // the latest release that is not the copy of a restore
  };

  bool is_hidden(const Release& release) const { return is_hidden_from_caller(ctx_, release); }

  // All values of a new config are new. So unless it is known which was bad, correcting any one of them is enough.
  Result<bool> repeats_creation(ConfigFormat format, std::string_view content, const ReplacedContent& stopped) const {
    Release empty;
    empty.format = format;
    TRY(const ValueEffects proposed, compute_effects(ctx_, empty, format, content, false, history_.deadline()));
    TRY(ValueEffects bad,
        compute_effects(ctx_, empty, stopped.content->format, read_content_for_validation(ctx_, *stopped.content),
                        false, history_.deadline()));
    if (narrow_to_key(bad, stopped.refused_key)) return find_undone_key(proposed, bad, false).has_value();
    return std::ranges::includes(proposed, bad, std::less<>());
  }

  // Returns nullopt for a draft that is not checked: a person's, a hidden one, or one that the state will reject.
  Result<std::optional<std::string>> load_content(const PipelineFile& file) const {
    const Release& current = *file.current;
    const auto open = [&](std::string_view stored) {
      return std::optional(
          reveal_text(keyring_, ctx_, {.address = current.address_text, .content = stored, .is_secret = false})
              .value_or(""));
    };
    if (!file.from_draft) return open(file.stored);
    const auto draft = queries_.get_draft(current.address);
    if (!draft && draft.error().code == Code::not_found) return std::nullopt;
    if (!draft) return fail(draft.error());
    if (!caller_.matches_actor(draft->author)) {
      if (!is_access_key(draft->author)) return std::nullopt;
      if ((draft->secret || current.is_secret) && !authorize_secret_reveal(ctx_, current.address_text, 0))
        return std::nullopt;
    }
    if (file.draft_md5.empty()) return open(file.stored);
    return draft->md5 == file.draft_md5 ? open(draft->content) : std::nullopt;
  }

  // The caller knows only the secret contents that it wrote itself. The author of a rollback has written nothing.
  bool is_own(const ReleaseInfo& release) const {
    return !release.rolled_back_from &&
           caller_.matches_actor(release.draft_author.empty() ? release.author : release.draft_author);
  }

  // The release itself, or the one that it has rolled back to; null unless the caller wrote that.
  Result<ReleasePtr> find_own_content(const ConfigAddress& address, const ReleaseInfo& release) const {
    ReleaseNumber release_number = release.number;
    for (std::size_t i = 0; i < kMaxReplacedContents; ++i) {
      const auto found = history_.load_release(address, release_number);
      if (!found && found.error().code == Code::not_found) break;
      if (!found) return fail(found.error());
      if (!found->value->rolled_back_from) return is_own(*found->value) ? found->value : ReleasePtr();
      release_number = *found->value->rolled_back_from;
    }
    return ReleasePtr();
  }

  Result<Interventions> find_interventions(const Release& current) const {
    TRY(const Revision mark, queries_.get_last_ci_sync_revision(current.address_text));
    // A user who applies files without Git cannot tell own changes from those of others. Only rollbacks count then.
    const auto is_base = [&](const ReleaseInfo& release) {
      const bool is_user_draft =
          is_access_key(release.author) && !release.draft_author.empty() && !is_access_key(release.draft_author);
      const bool is_from_files = !release.provenance_json.empty() && !is_user_draft;
      return release.revision <= mark || (!release.rolled_back_from && (!is_pipeline_ || is_from_files));
    };
    // A restore publishes each config again, which is neither a run of the pipeline nor a change by hand.
    const auto is_copy = [&](const ReleaseInfo& release) {
      return release.author == "restore" && release.revision > mark;
    };
    std::vector<ReleaseInfo> releases;
    if (!is_copy(current)) releases.push_back(current);
    if (releases.empty() || !is_base(current)) {
      TRY(const auto page, history_.list_releases(current.address, {.limit = kMaxReleasesSincePipeline, .cursor = {}}));
      for (const ReleaseInfo& info : page.value.items) {
        if (info.revision < current.revision && !is_copy(info) && (releases.empty() || !is_base(releases.back())))
          releases.push_back(info);
      }
    }
    if (releases.empty()) releases.push_back(current);
    Interventions found{.replaced = {}, .has_base = is_base(releases.back()), .latest = releases.front()};
    for (std::size_t i = 1; i < releases.size(); ++i) {
      if (i > kMaxReplacedContents && !(found.has_base && i + 1 == releases.size())) continue;
      ReleasePtr old;
      if (!releases[i].deleted) {
        TRY(const auto release, history_.load_release(current.address, releases[i].number));
        old = release.value;
      }
      found.replaced.push_back({old, intervention_error(releases[i - 1]), !releases[i - 1].rolled_back_from});
    }
    TRYV(add_stopped(current, std::max(mark, found.has_base ? releases.back().revision : 0), found.replaced));
    return found;
  }

  // Returns true if the stop says that something is wrong with the change. It does not if a newer version took its
  // place, or if a gray release has merely ended: that of a person, or the caller's own.
  Result<bool> is_verdict(const Change& change) const {
    const Stop& stop = *change.stop;
    if (stop.kind == Stop::Kind::manual && !change.is_rollout())
      return !caller_.matches_actor(stop.actor) && !change.edits.front().source.empty();
    if (stop.kind != Stop::Kind::superseded) return true;
    if (!change.is_rollout() && change.edits.front().source.empty()) return false;
    const auto successor = queries_.get_change(stop.superseded_by, stop.time);
    if (!successor) return successor.error().code == Code::not_found ? Result<bool>(false) : fail(successor.error());
    if (successor->kind == ChangeKind::rollback) return true;
    return !successor->emergency_reason.empty() && (change.pipeline.empty() || successor->pipeline != change.pipeline);
  }

  // Adds the edits of the config that were stopped after a revision, unless the stop blames another edit.
  Result<> add_stopped(const Release& current, Revision after, std::vector<ReplacedContent>& replaced) const {
    TRY(const std::vector<Change> changes, queries_.list_started_changes(current.address_text));
    std::size_t count = 0;
    for (const Change& change : changes) {
      if (change.state_revision <= after || count == kMaxReplacedContents) break;
      if (!has_ended(change.state) || change.first_release_id != 0 || !change.stop) continue;
      const Stop& stop = *change.stop;
      TRY(const bool counts, is_verdict(change));
      if (!counts) continue;
      const bool is_blamed = stop.config == current.address_text;
      if (const auto other = ConfigAddress::parse(stop.config); other && !is_blamed) {
        TRY(const ReleasePtr blamed, queries_.get_edit_content(*other, change.number));
        if (blamed) continue;
      }
      auto content = history_.load_edit_content(current.address, change.number);
      if (!content && content.error().code != Code::not_found) return fail(content.error());
      if (!content || !*content) continue;  // purged
      ++count;
      replaced.push_back({.content = (*content)->deleted ? nullptr : *std::move(content),
                          .description = stop_error(change),
                          .is_stopped = true,
                          .refused_key = is_blamed ? stop.key : ""});
    }
    return {};
  }

  const RequestContext& ctx_;
  const identity::Caller& caller_;
  const HistorySource& history_;
  const state::Queries& queries_;
  const encryption::Keyring* keyring_;
  const bool is_pipeline_, is_reviewed_;
};

std::vector<PipelineFile> pipeline_files(const ServiceContext& services, const log::Command& command) {
  std::vector<PipelineFile> files;
  const auto add = [&](const auto& item, bool from_draft, std::string_view draft_md5) {
    ReleasePtr current = find_release_or_tombstone(services, from_proto(item.address()));
    if (current->load_error || item.rolled_back_from() != 0) return;
    files.push_back({std::move(current), item.remove(), parse_format(item.format()).value_or(ConfigFormat::text),
                     item.content(), from_draft, draft_md5});
  };
  for (const log::PublishConfigs::Item& item : command.publish_configs().configs())
    add(item, item.from_draft(), item.from_draft() ? std::string_view(item.md5()) : "");
  for (const log::PutChange::Edit& edit : command.put_change().edits()) {
    if (!edit.keep()) add(edit, edit.draft_revision() != 0, "");
  }
  return files;
}

// In a request's context, the pipeline's directory follows the stated repository after this character, which
// sanitize_provenance() never leaves in a repository.
constexpr char kPipelineDirectorySeparator = '\n';

}  // namespace

void set_pipeline_directory(RequestContext& ctx, const std::string& directory) {
  constexpr std::size_t kMaxDirectoryBytes = 1000;
  if (!ctx.ci_pipeline_run || directory.empty()) return;
  ctx.ci_pipeline_run->provenance.repository +=
      kPipelineDirectorySeparator + escape_unprintable(directory, kMaxDirectoryBytes);
}

std::string release_source_json(const RequestContext& ctx) {
  if (!ctx.caller->workload_source.empty() || !ctx.ci_pipeline_run) return ctx.caller->workload_source;
  ReleaseProvenance stated = ctx.ci_pipeline_run->provenance;
  stated.repository = stated.repository.substr(0, stated.repository.find(kPipelineDirectorySeparator));
  const bool is_manual = stated.commit.empty() && ctx.caller->kind != identity::Caller::Kind::access_key;
  return is_manual ? "" : serialize_provenance(stated);
}

std::string pipeline_name(const RequestContext& ctx) {
  if (!ctx.ci_pipeline_run) return "";
  const ReleaseProvenance source = parse_provenance(release_source_json(ctx));
  if (ctx.caller->kind != identity::Caller::Kind::access_key && source.run_url.empty()) return "";
  const std::string& stated = ctx.ci_pipeline_run->provenance.repository;
  const std::size_t separator = stated.find(kPipelineDirectorySeparator);
  const std::string directory = separator == std::string::npos ? "" : "//" + stated.substr(separator + 1);
  if (std::string name = source.repository; !name.empty()) {
    // One repository has several addresses, such as https://host/a/b and host:a/b.
    if (const std::size_t scheme = name.find("://"); scheme != std::string::npos) name.erase(0, scheme + 3);
    std::ranges::replace(name, ':', '/');
    return name + directory;
  }
  const std::string_view key_name = parse_access_key_actor(ctx.caller->name).name;
  return (key_name.empty() ? ctx.caller->name : "key:" + std::string(key_name)) + directory;
}

bool needs_ci_pipeline_check(const ServiceContext& services, const RequestContext& ctx, const log::Command& command) {
  if (ctx.ci_pipeline_run)
    return !ctx.ci_pipeline_run->force && (command.has_publish_configs() || command.has_put_change());
  // force=true does not skip unchanged contents. Rollbacks and imports have an action.
  const log::PublishConfigs& publishing = command.publish_configs();
  if (ctx.caller->kind != identity::Caller::Kind::access_key || !publishing.skip_unchanged() ||
      publishing.from_compat_protocol() || !publishing.action().empty())
    return false;
  // Most publishes need no look at the history.
  return std::ranges::any_of(publishing.configs(), [&](const log::PublishConfigs::Item& item) {
    if (services.user_directory->requires_steps(item.address().environment(), item.address().application(),
                                                item.address().name()))
      return true;
    const ReleasePtr current = services.view.find(from_proto(item.address()).to_string());
    return current && current->rolled_back_from;
  });
}

Task<Result<>> check_ci_pipeline_conflicts(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  // Publishes without a source look like manual changes, so the state would reject concurrent ones.
  if (ctx.ci_pipeline_run) command.set_pipeline_checked_revision(services.view.revision());
  const std::vector<PipelineFile> files = pipeline_files(services, command);
  if (files.empty()) co_return Result<>{};
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const HistorySource& history) -> Result<> {
        const PipelineCheck check(ctx, history, keyring.get(), command.has_put_change());
        std::size_t count = 0;
        Error first;
        boost::json::array listed;
        for (const PipelineFile& file : files) {
          TRY(const std::optional<Error> undone, check.find_conflict(file, std::nullopt));
          if (!undone || ++count > kMaxListedConflicts) continue;
          if (count == 1) first = Error(*undone).with_context(file.current->address_text);
          boost::json::object conflict = error_to_problem_json(*undone);
          conflict["name"] = file.current->address_text;
          listed.push_back(std::move(conflict));
        }
        end_secret_validation(ctx);  // find_conflict() names no key of a hidden content
        if (count == 0) return {};
        return fail(errors::PipelineUndoesChanges{.count = count, .first = first},
                    boost::json::serialize(boost::json::object{{"count", count}, {"errors", listed}}));
      });
}

Task<Result<>> check_no_stopped_values(ServiceContext& services, const RequestContext& ctx, const Change& change) {
  std::vector<ReleasePtr> published;
  published.reserve(change.edits.size());
  for (const Edit& edit : change.edits)
    published.push_back(find_release_or_tombstone(services, edit.address));
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const HistorySource& history) -> Result<> {
        const PipelineCheck check(ctx, history, keyring.get(), true);
        std::optional<Error> carried;
        for (std::size_t i = 0; i < change.edits.size() && !carried; ++i) {
          const Edit& edit = change.edits[i];
          TRY(const std::vector<Change> started,
              history.local_queries().list_started_changes(published[i]->address_text));
          if (started.empty() || started.front().state_revision <= change.revision) continue;
          // A comparison would tell the caller something about a secret that it may not see.
          const bool is_hidden = (edit.masked || published[i]->is_secret) && !ctx.caller->matches_actor(edit.author) &&
                                 !can_reveal_secret(*ctx.caller, edit.address);
          if (is_hidden || published[i]->load_error || edit.rolled_back_from != 0) continue;
          TRY(const ReleasePtr edited, history.load_edit_content(edit.address, change.number));
          const std::string content(read_content_for_validation(ctx, *edited));
          const PipelineFile file{published[i], edit.remove, edit.format, content};
          TRY(carried, check.find_conflict(file, change.revision));
          if (carried) carried = std::move(*carried).with_context(published[i]->address_text);
        }
        end_secret_validation(ctx);
        if (!carried) return {};
        return fail(errors::ChangeHasStoppedValue{.number = change.number, .cause = *carried});
      });
}

}  // namespace cc::service
