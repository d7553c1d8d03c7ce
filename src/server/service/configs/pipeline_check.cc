#include "server/service/configs/pipeline_check.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/text.h"
#include "model/release_provenance.h"
#include "model/roles.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/interventions.h"
#include "server/service/configs/value_effects.h"
#include "server/service/history/history_source.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxListedConflicts = 100;

// What the command does to a config.
struct PipelineFile {
  ReleasePtr current;  // a tombstone with revision 0 if it has never existed
  bool remove = false;
  ConfigFormat format = ConfigFormat::text;
  std::string_view stored;  // the content in the command, possibly encrypted
  bool from_draft = false;
  bool requires_current_base = false;  // the state rejects the draft if it is based on another release
  ContentWriter writer{};
  bool needs_history = true;
  bool is_undisturbed = false;  // it is a script's, and nobody has recently intervened
};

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
        is_reviewed_(is_reviewed) {}

  // What the file would undo; nullopt: nothing. With `stopped_after`, only later stops count.
  Result<std::optional<Error>> find_conflict(PipelineFile& file, std::optional<Revision> stopped_after) const {
    const Release& current = *file.current;
    std::optional<std::string> content;
    if (!file.remove) {
      TRY(content, load_content(file));
      if (!content) return std::nullopt;
    }
    const bool is_equal = current.deleted ? !content : content == read_content_for_validation(ctx_, current);
    const bool is_script = file.writer.kind == ContentWriter::Kind::script;
    if (is_equal && !is_hidden(current) && !is_script) return std::nullopt;
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): the content is not needed
    Interventions since{.replaced = {}, .has_base = false, .latest = current};
    if (stopped_after) {
      TRY(since.replaced, find_stopped_contents(history_, caller_, current, *stopped_after));
    } else {
      TRY(since, find_interventions(history_, caller_, file.writer, current));
    }
    file.is_undisturbed = is_script && since.replaced.empty();
    if (is_equal && !is_hidden(current)) return std::nullopt;
    // A script's deletion brings back no value, only an earlier deletion.
    if (is_script && !content)
      std::erase_if(since.replaced, [](const ReplacedContent& replaced) { return replaced.content != nullptr; });
    if (since.replaced.empty()) return std::nullopt;
    if (is_script && !content) return std::optional<Error>(since.replaced.front().description);
    // A comparison with a hidden content of others confirms a guess, if the caller can have the guess replaced by it.
    ReleasePtr known = file.current;
    if (is_hidden(current) && !current.deleted) {
      TRY(known, find_own_content(history_, caller_, current.address, since.latest.number));
    }
    const Release& baseline = known ? *known : current;
    // Without `known`, all contents but the hidden one would resemble the old one, which would confirm a guess, too.
    // A value that only resembles an old one is doubtful after a rollback or a stop, and a needless refusal costs a
    // script that cannot force a day.
    const bool is_exact =
        !known ||
        (is_script && (!file.writer.can_force || std::ranges::all_of(since.replaced, &ReplacedContent::is_manual)));
    TRY(const ValueEffects proposed,
        compute_effects(ctx_, baseline, file.format, content, is_exact, history_.deadline()));
    bool keeps_newer = since.has_base && !is_reviewed_ && !is_script;
    for (const ReplacedContent& replaced : since.replaced) {
      const auto& [content_then, description, is_manual, is_stopped, refused_key] = replaced;
      const bool hidden = is_hidden(current) || (content_then && is_hidden(*content_then));
      TRY(const ReleasePtr old, hidden ? find_known_content(current.address, replaced) : content_then);
      if ((content_then && !old) || (old && !known && (!is_manual || since.latest.rolled_back_from)))
        return std::optional<Error>(Error(description).with_advice(errors::PipelineCannotCompare{}));
      keeps_newer = keeps_newer && is_manual && !hidden;
      if ((is_stopped || is_script) && current.deleted && old && content) {
        TRY(const bool repeats, repeats_creation(file.format, *content, *old, replaced));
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
      if (is_manual || is_narrowed || !file.writer.can_force ||
          std::ranges::includes(proposed, reverting, std::less<>()))
        return std::optional<Error>(undone);
      return std::optional<Error>(std::move(undone).with_advice(errors::PipelineHasPartOfChange{}));
    }
    return std::nullopt;
  }

 private:
  bool is_hidden(const Release& release) const { return is_hidden_from_caller(ctx_, release); }

  // Of secret contents, the caller knows only those that it wrote itself. Returns null for any other.
  Result<ReleasePtr> find_known_content(const ConfigAddress& address, const ReplacedContent& replaced) const {
    const ReleasePtr& content = replaced.content;
    if (!content || is_written_by(caller_, *content)) return content;
    if (replaced.is_stopped || !content->rolled_back_from) return ReleasePtr();
    return find_own_content(history_, caller_, address, *content->rolled_back_from);
  }

  // Returns true if `content` creates the config with values of `old`. All values of a stopped creation are new, so
  // unless it is known which was bad, correcting any one of them is enough.
  Result<bool> repeats_creation(ConfigFormat format, std::string_view content, const Release& old,
                                const ReplacedContent& replaced) const {
    Release empty;
    empty.format = format;
    const bool is_exact = !replaced.is_stopped;
    TRY(const ValueEffects proposed, compute_effects(ctx_, empty, format, content, is_exact, history_.deadline()));
    TRY(ValueEffects bad, compute_effects(ctx_, empty, old.format, read_content_for_validation(ctx_, old), is_exact,
                                          history_.deadline()));
    if (!replaced.is_stopped || narrow_to_key(bad, replaced.refused_key))
      return find_undone_key(proposed, bad, false).has_value();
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
    if (file.requires_current_base && draft->base_release != (current.deleted ? 0 : current.number))
      return std::nullopt;
    if (!caller_.matches_actor(draft->author)) {
      if (!is_access_key_actor(draft->author)) return std::nullopt;
      if ((draft->secret || current.is_secret) && !authorize_secret_reveal(ctx_, current.address_text, 0))
        return std::nullopt;
    }
    return open(file.stored);
  }

  const RequestContext& ctx_;
  const identity::Caller& caller_;
  const HistorySource& history_;
  const state::Queries& queries_;
  const encryption::Keyring* keyring_;
  const bool is_reviewed_;
};

ContentWriter::Kind classify_writer(const RequestContext& ctx) {
  if (!ctx.ci_pipeline_run && ctx.caller->kind == identity::Caller::Kind::access_key)
    return ContentWriter::Kind::script;
  return release_source_json(ctx).empty() ? ContentWriter::Kind::person : ContentWriter::Kind::pipeline;
}

// Other products' protocols have no force, and neither has a single deletion. A beta comes from a client of Nacos.
bool can_script_force(const log::Command& command) {
  const log::PublishConfigs& publishing = command.publish_configs();
  return !command.has_delete_config() && !publishing.from_compat_protocol() && publishing.targeting().name() != "beta";
}

// What counts as an intervention depends on who writes.
std::string make_undisturbed_key(const identity::Caller& caller, const PipelineFile& file) {
  return caller.name + '\n' + file.current->address_text;
}

// Most writes of a script undo nothing, which the current release or its earlier write shows. In the second case, the
// state must check what has happened since then, so this lowers `checked_revision`.
void skip_needless_history(const ServiceContext& services, const identity::Caller& caller, PipelineFile& file,
                           Revision& checked_revision) {
  const Release& current = *file.current;
  const ConfigAddress& address = current.address;
  if (file.writer.can_force &&
      services.user_directory->requires_steps(address.environment, address.application, address.name))
    return;  // A stop leaves no release.
  const bool is_own = !file.writer.is_partial && is_written_by(caller, current);
  const bool is_settled = !file.writer.is_recent(current.published_at) && (!file.writer.can_force || is_own);
  if (current.revision != 0 && (current.number != 1 || current.deleted) && !is_settled) {
    const auto known = services.undisturbed_revisions.find(make_undisturbed_key(caller, file));
    if (!is_own || known == services.undisturbed_revisions.end()) return;
    checked_revision = std::min(checked_revision, known->second);
  }
  file.needs_history = false;
  file.is_undisturbed = current.revision != 0;
}

// Returns the contents of the command that are checked.
std::vector<PipelineFile> pipeline_files(const ServiceContext& services, const RequestContext& ctx,
                                         const log::Command& command, Revision& checked_revision) {
  const log::PublishConfigs& publishing = command.publish_configs();
  const ContentWriter::Kind kind = classify_writer(ctx);
  const bool is_script = kind == ContentWriter::Kind::script, can_force = !is_script || can_script_force(command);
  const Timestamp now = services.clock.wall_time();
  std::vector<PipelineFile> files;
  const auto add = [&](const auto& item, PipelineFile file) {
    const bool has_base = item.has_expected() && !item.expected().must_exist() && !file.from_draft;
    // The state applies a compare-and-set only to the release that its author has seen.
    if (has_base && !can_force) return;
    file.current = find_release_or_tombstone(services, from_proto(item.address()));
    file.writer = {.kind = kind,
                   .can_force = can_force,
                   .is_partial = has_base || file.from_draft || !publishing.read_conditions().empty(),
                   .now = now};
    if (file.current->load_error) return;
    if (is_script && !publishing.has_targeting()) skip_needless_history(services, *ctx.caller, file, checked_revision);
    files.push_back(std::move(file));
  };
  const auto make_file = [](const auto& item, bool from_draft) {
    return PipelineFile{nullptr, item.remove(), parse_format(item.format()).value_or(ConfigFormat::text),
                        item.content(), from_draft};
  };
  for (const log::PublishConfigs::Item& item : publishing.configs()) {
    // A gray release never skips a content, so it has `force_release` only if it is forced.
    if (item.rolled_back_from() != 0 || (publishing.has_targeting() && item.force_release())) continue;
    PipelineFile file = make_file(item, item.from_draft());
    file.requires_current_base = item.require_current_base() && !item.has_expected() && !item.has_merged_revision();
    add(item, std::move(file));
  }
  for (const log::PutChange::Edit& edit : command.put_change().edits()) {
    if (!edit.keep() && edit.rolled_back_from() == 0) add(edit, make_file(edit, edit.draft_revision() != 0));
  }
  if (command.has_delete_config()) add(command.delete_config(), {.current = nullptr, .remove = true, .stored = {}});
  return files;
}

// Collects what the files would undo.
class PipelineConflicts {
 public:
  void add(const PipelineFile& file, const Error& undone) {
    if (++count_ > kMaxListedConflicts) return;
    const std::string& address = file.current->address_text;
    if (count_ == 1) {
      first_ = Error(undone).with_context(address);
      first_release_ = file.current;
      can_force_ = file.writer.can_force;
    }
    boost::json::object conflict = error_to_problem_json(undone);
    conflict["name"] = address;
    listed_.push_back(std::move(conflict));
  }

  Result<> to_result() const {
    if (count_ == 0) return {};
    std::string details = boost::json::serialize(boost::json::object{{"count", count_}, {"errors", listed_}});
    if (can_force_) return fail(errors::PipelineUndoesChanges{.count = count_, .first = first_}, std::move(details));
    const std::string& address = first_release_->address_text;
    if (first_release_->deleted)
      return fail(errors::AccessKeyUndoesDeletion{.first = first_, .key = address}, std::move(details));
    return fail(errors::AccessKeyUndoesChange{.first = first_, .key = address}, std::move(details));
  }

 private:
  std::size_t count_ = 0;
  Error first_;
  ReleasePtr first_release_;
  bool can_force_ = true;
  boost::json::array listed_;
};

Task<Result<>> compare_with_history(ServiceContext& services, const RequestContext& ctx,
                                    std::vector<PipelineFile>& files, bool is_reviewed) {
  // A program that writes must not wait for the archive, and the node itself has the latest releases.
  archive::Archive* const archive = ctx.ci_pipeline_run ? services.archive : nullptr;
  const auto compare = [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
    const state::Queries queries = services.queries.with_deadline(deadline);
    const HistorySource history(*ctx.caller, queries, archive, keyring.get(), deadline);
    const PipelineCheck check(ctx, history, keyring.get(), is_reviewed);
    PipelineConflicts conflicts;
    for (PipelineFile& file : files) {
      if (!file.needs_history) continue;
      TRY(const std::optional<Error> undone, check.find_conflict(file, std::nullopt));
      if (undone) conflicts.add(file, *undone);
    }
    end_secret_validation(ctx);  // find_conflict() names no key of a hidden content
    return conflicts.to_result();
  };
  co_return co_await run_on_worker(services, ctx, archive != nullptr ? WorkKind::archive_query : WorkKind::parse,
                                   compare);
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

bool needs_ci_pipeline_check(const ServiceContext& /*services*/, const RequestContext& ctx,
                             const log::Command& command) {
  if (ctx.ci_pipeline_run) {
    return !ctx.ci_pipeline_run->force &&
           (command.has_publish_configs() || command.has_put_change() || command.has_delete_config());
  }
  if (ctx.caller->kind != identity::Caller::Kind::access_key) return false;
  // force=true does not skip unchanged contents. Rollbacks and imports have an action.
  const log::PublishConfigs& publishing = command.publish_configs();
  return command.has_delete_config() ||
         ((publishing.skip_unchanged() || publishing.has_targeting()) && publishing.action().empty());
}

Task<Result<std::vector<std::string>>> check_ci_pipeline_conflicts(ServiceContext& services, const RequestContext& ctx,
                                                                   log::Command& command) {
  Revision checked_revision = services.view.revision();
  std::vector<PipelineFile> files = pipeline_files(services, ctx, command, checked_revision);
  // Older nodes ignore the revision of a deletion, and take a script's own releases for changes by hand.
  const bool is_guarded = services.command_version >= state::kCommandVersion21;
  if (is_guarded || (ctx.ci_pipeline_run && !command.has_delete_config()))
    command.set_pipeline_checked_revision(checked_revision);
  if (std::ranges::any_of(files, &PipelineFile::needs_history))
    CO_TRYV(co_await compare_with_history(services, ctx, files, command.has_put_change()));
  std::vector<std::string> undisturbed;
  for (const PipelineFile& file : files) {
    if (file.is_undisturbed && is_guarded) undisturbed.push_back(make_undisturbed_key(*ctx.caller, file));
  }
  co_return undisturbed;
}

void record_undisturbed_configs(ServiceContext& services, std::vector<std::string> keys,
                                std::optional<Revision> revision) {
  constexpr std::size_t kMaxConfigs = 50'000;
  if (services.undisturbed_revisions.size() >= kMaxConfigs) services.undisturbed_revisions.clear();
  for (std::string& key : keys) {
    if (revision) {
      services.undisturbed_revisions.insert_or_assign(std::move(key), *revision);
    } else {
      services.undisturbed_revisions.erase(key);
    }
  }
}

Task<Result<>> check_no_stopped_values(ServiceContext& services, const RequestContext& ctx, const Change& change) {
  std::vector<ReleasePtr> published;
  published.reserve(change.edits.size());
  for (const Edit& edit : change.edits)
    published.push_back(find_release_or_tombstone(services, edit.address));
  const Timestamp now = services.clock.wall_time();
  co_return co_await query_history(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const HistorySource& history) -> Result<> {
        const PipelineCheck check(ctx, history, keyring.get(), true);
        std::optional<Error> carried;
        PipelineConflicts conflicts;
        for (std::size_t i = 0; i < change.edits.size() && !carried; ++i) {
          const Edit& edit = change.edits[i];
          TRY(const std::vector<Change> started,
              history.local_queries().list_started_changes(published[i]->address_text));
          const bool has_later_stop = !started.empty() && started.front().state_revision > change.revision;
          // A pipeline's change was checked when it was opened, and a pending one when it became so.
          const bool is_unchecked = ctx.caller->kind == identity::Caller::Kind::access_key &&
                                    is_access_key_actor(edit.author) && edit.approvals.empty() &&
                                    change.pipeline.empty() && !change.is_pending();
          // A comparison would tell the caller something about a secret that it may not see.
          const bool is_hidden = (edit.masked || published[i]->is_secret) && !ctx.caller->matches_actor(edit.author) &&
                                 !can_reveal_secret(*ctx.caller, edit.address);
          if (!(has_later_stop || is_unchecked) || is_hidden || published[i]->load_error || edit.rolled_back_from != 0)
            continue;
          TRY(const ReleasePtr edited, history.load_edit_content(edit.address, change.number));
          const std::string content(read_content_for_validation(ctx, *edited));
          PipelineFile file{published[i], edit.remove, edit.format, content};
          if (has_later_stop) {
            file.writer.kind = ContentWriter::Kind::person;
            TRY(carried, check.find_conflict(file, change.revision));
            if (carried) carried = std::move(*carried).with_context(published[i]->address_text);
          }
          if (!is_unchecked) continue;
          file.writer = {.kind = ContentWriter::Kind::script, .now = now};
          TRY(const std::optional<Error> undone, check.find_conflict(file, std::nullopt));
          if (undone) conflicts.add(file, *undone);
        }
        end_secret_validation(ctx);
        if (!carried) return conflicts.to_result();
        return fail(errors::ChangeHasStoppedValue{.number = change.number, .cause = *carried});
      });
}

}  // namespace cc::service
