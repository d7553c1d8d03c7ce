#include "server/service/transfer/import_run.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "model/changes/errors.h"
#include "model/changes/gray_release.h"
#include "server/service/changes/changes.h"
#include "server/service/checks/errors.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/part_key.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/transfer/import_batches.h"
#include "server/service/transfer/import_preview.h"
#include "store/state/apply/errors.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

class ImportDestination final : public Destination {
 public:
  // The arguments must outlive it. It gets the edits of `files`.
  ImportDestination(const ImportPlan& plan, const ImportParams& params, const ImportFiles& files)
      : Destination(plan.options), plan_(plan), params_(params), files_(files) {}

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    log::Command command;
    log::PublishConfigs& publishing = *command.mutable_publish_configs();
    publishing.set_comment(params_.comment);
    publishing.set_action(std::string(to_string(AuditAction::config_import)));
    publishing.set_migration(params_.source);
    for (auto edit = edits.begin(); const ImportFile* const file : files_) {
      log::PublishConfigs::Item& item = *publishing.add_configs() = file->history;
      to_proto(services, std::move(*edit++), item);
      if (const auto commits = plan_.commits.find(file->edit.address.application); commits != plan_.commits.end())
        item.set_comment(commits->second.title);
    }
    enable_skip_unchanged(services, ctx, publishing);
    co_return command;
  }

 private:
  const ImportPlan& plan_;
  const ImportParams& params_;
  const ImportFiles& files_;
};

// `is_published`: whether it gets its release at once.
PublishedConfig preview_file(const ServiceContext& services, const identity::Caller& caller, const ImportFile& file,
                             bool is_published) {
  const bool unchanged = leaves_unchanged(caller, file);
  const ReleaseNumber latest = file.published ? file.published->number : 0;
  return {.address = file.edit.address.to_string(),
          .release_number = unchanged      ? latest
                            : is_published ? latest + 1
                                           : 0,
          .revision = unchanged ? file.published->revision : 0,
          .md5 = file.prepared.check_result.md5,
          .sha256 = file.prepared.check_result.sha256,
          .unchanged = unchanged,
          .format = std::string(to_string(file.format())),
          .warnings = file.prepared.check_result.warnings,
          .overlays = find_overlays(services, log::Outcome(), file.edit.address.to_string())};
}

// Whether an error concerns the state or the rules of one application, and not the input or the cluster.
bool is_application_refusal(const Error& error) {
  return (error.code == Code::conflict || error.code == Code::permission_denied) && !error.is<errors::Outdated>() &&
         !error.is<errors::PipelineCommitIsOlder>();
}

class ImportRun {
 public:
  // All arguments must outlive it.
  ImportRun(ServiceContext& services, const RequestContext& ctx, const ImportParams& params, const ImportPlan& plan,
            ImportResult& result)
      : services_(services),
        ctx_(ctx),
        params_(params),
        plan_(plan),
        options_(plan.options),
        active_(plan.active),
        result_(result),
        pipeline_(pipeline_name(ctx)) {
    for (const ImportFile& file : plan.files) {
      files_.push_back(&file);
      applications_[file.edit.address.application].push_back(&file);
    }
  }

  // A retry may have made the conflicting changes itself.
  Task<Result<>> replay(Error conflict) {
    if (!params_.title.empty()) co_return fail(std::move(conflict));
    CO_TRY(log::Outcome outcome, co_await replay_or_fail(services_, ctx_, options_, std::move(conflict)));
    report_commit(files_, {.outcome = std::move(outcome)});
    co_return Result<>{};
  }

  Task<Result<>> run() {
    refused_ = plan_.invalid_applications;
    for (const auto& invalid : plan_.invalid_applications)
      left_out_.insert(invalid.first);
    for (const auto& [application, cause] : plan_.outdated_applications)
      leave_to_newer_commit(application, cause);
    if (Result<> done = co_await submit_all(); !done) {
      if (!done.error().is<errors::PipelineCommitIsOlder>()) co_return fail(add_progress(std::move(done).error()));
      // The run of a newer commit has begun meanwhile.
      for (const auto& [application, files] : applications_) {
        if (!is_submitted(application)) leave_to_newer_commit(application, done.error());
      }
    }
    std::ranges::move(std::exchange(joined_, {}), std::back_inserter(result_.changes));
    const bool has_effect = !result_.changes.empty() || !result_.superseded.empty() ||
                            std::ranges::any_of(committed_, [&](const ImportFile* file) { return differs(*file); });
    if (has_effect || refused_.empty() || params_.keep_going) co_return Result<>{};
    Error first = refused_.begin()->second;
    ImportErrors all;
    for (const auto& [application, error] : refused_)
      all.add(scope_of(application), error);
    if (refused_.size() > 1) first.details_json = all.to_details();
    co_return fail(std::move(first));
  }

  // Adds what no command has reported. A dry run also shows what the refused applications would get.
  void complete_result(bool has_failed) {
    const std::set<const ImportFile*> committed(committed_.begin(), committed_.end());
    std::map<std::string_view, ChangeNumber> change_by_application;
    for (const contract::ChangeStatus& change : result_.changes)
      change_by_application.emplace(change.application, change.number);
    std::multimap<std::string_view, const Change*> active_by_application;
    for (const Change& change : active_)
      active_by_application.emplace(change.application, &change);
    std::set<std::string> not_deleted;
    for (const ImportFile* const file : files_) {
      const std::string& application = file->edit.address.application;
      if (!ctx_.dry_run && refused_.contains(application) && !committed.contains(file)) {
        if (file->is_removal()) not_deleted.insert(file->edit.address.to_string());
      } else if (!file->is_removal() && (ctx_.dry_run || !committed.contains(file))) {
        const auto change = change_by_application.find(application);
        const bool is_later = change != change_by_application.end();
        result_.published.push_back(preview_file(services_, *ctx_.caller, *file, !is_later));
        if (is_later && differs(*file)) result_.published.back().change = change->second;
        for (auto [entry, end] = active_by_application.equal_range(application); entry != end; ++entry) {
          const Change& other = *entry->second;
          const Edit* const edit = other.find_edit(file->edit.address);
          if (edit != nullptr && !keeps_own_content(other, *edit))
            std::erase(result_.published.back().overlays, other.number);
        }
      }
    }
    if (!ctx_.dry_run && !committed_.empty()) {
      result_.omitted_history_count +=
          result_.imported_history_count - std::min(result_.imported_history_count, imported_release_count_);
      result_.imported_history_count = imported_release_count_;
    }
    std::erase_if(result_.deleted_addresses, [&](const std::string& address) { return not_deleted.contains(address); });
    if (result_.revision == 0) result_.revision = services_.view.revision();
    if (has_failed) return;
    for (const auto& [application, error] : refused_)
      result_.refused_applications.push_back({.address = scope_of(application), .error = error});
  }

 private:
  enum class Decision : unsigned char { publish, review, join };

  bool differs(const ImportFile& file) const { return !leaves_unchanged(*ctx_.caller, file); }
  std::string scope_of(const std::string& application) const { return params_.environment + "/" + application; }
  bool may_publish(const ImportFile& file) const {
    return ctx_.caller->has_permission(file.permission(), file.edit.address);
  }

  bool may_publish_all(const ImportFiles& files) const {
    return std::ranges::all_of(files, [&](const ImportFile* file) { return may_publish(*file); });
  }
  bool any_differs(const ImportFiles& files) const {
    return std::ranges::any_of(files, [&](const ImportFile* file) { return differs(*file); });
  }
  // Whether a dry run fails only because the state does not yet know what access files declare.
  bool awaits_declaration(const std::string& application, const Error& error) const {
    return plan_.planned_applications.contains(application) &&
           (error.is<errors::ApplicationNotDeclared>() || error.is<errors::ApplicationOnlyNamed>());
  }
  bool is_joined(const std::string& application) const {
    return std::ranges::count(joined_, application, &contract::ChangeStatus::application) != 0;
  }
  bool is_submitted(const std::string& application) const {
    return is_joined(application) ||
           std::ranges::count(result_.changes, application, &contract::ChangeStatus::application) != 0 ||
           std::ranges::any_of(committed_, [&](const ImportFile* file) {
             return file->edit.address.application == application && differs(*file);
           });
  }

  // An error by itself reads as if nothing had been published.
  Error add_progress(Error cause) const {
    const auto is_change = [&](const ImportFile* file) { return differs(*file); };
    const auto done = std::ranges::count_if(committed_, is_change), total = std::ranges::count_if(files_, is_change);
    if (ctx_.dry_run || done == 0 || std::cmp_less_equal(total, kMaxChangesOfUndividedImport)) return cause;
    return errors::ImportInterrupted{
        .count = static_cast<std::uint64_t>(done), .total = static_cast<std::uint64_t>(total), .cause = cause};
  }

  Task<Result<>> submit_all() {
    ImportFiles current = files_;
    std::erase_if(current, [&](const ImportFile* file) { return left_out_.contains(file->edit.address.application); });
    bool is_done = false;
    if (params_.title.empty() && may_publish_all(current)) {
      const Result<> published = co_await publish(ctx_, current);
      if (!published && (params_.migration || !is_application_refusal(published.error()))) co_return published;
      is_done = published.has_value();
    }
    if (!is_done) CO_TRYV(co_await run_by_application());
    for (const Change& change : active_)
      CO_TRYV(refuse_if_failed(change.application, co_await drop_outdated_edits(change)));
    co_return Result<>{};
  }

  // Whether the change has the file. It is false for a secret, because the answer would confirm a guess.
  bool has_file(const Change& change, const ImportFile& file) const {
    const Edit* const edit = change.find_edit(file.edit.address);
    if (edit == nullptr || edit->remove != file.is_removal()) return false;
    if (edit->remove) return true;
    if (edit->masked || file.is_secret() || edit->format != file.format()) return false;
    if (edit->sha256 == file.prepared.check_result.sha256) return true;
    log::PutChange::Edit stored;  // An edit under review has only the checksum of its encrypted content.
    to_proto(services_, file.prepared, stored);
    return edit->md5 == stored.md5();
  }

  // Keeps all commands from the application. That is no refusal if its files are published, or on their way.
  void leave_to_newer_commit(const std::string& application, const Error& cause) {
    const ImportFiles& files = applications_.at(application);
    if (!left_out_.insert(application).second || !any_differs(files)) return;
    const auto carrier = std::ranges::find_if(active_, [&](const Change& change) {
      return change.application == application && change.pipeline == pipeline_ &&
             std::ranges::all_of(files,
                                 [&](const ImportFile* file) { return !differs(*file) || has_file(change, *file); });
    });
    if (carrier == active_.end()) {
      refused_.emplace(application, cause);
    } else {
      joined_.push_back({.number = carrier->number,
                         .environment = carrier->environment,
                         .application = application,
                         .state = carrier->state});
    }
  }

  // The context for a further command of this request.
  RequestContext context_for(const std::string& part, bool dry_run = false) const {
    RequestContext ctx = ctx_;
    ctx.dry_run = ctx.dry_run || dry_run;
    ctx.idempotency_key = ctx.dry_run ? "" : make_part_key(services_, ctx.idempotency_key, part);
    return ctx;
  }

  Result<> refuse_if_failed(const std::string& application, Result<> result) {
    if (result || !is_application_refusal(result.error())) return result;
    refused_.emplace(application, std::move(result).error());
    return {};
  }

  Task<Result<Submission>> submit_files(const RequestContext& ctx, const ImportFiles& files) const {
    std::vector<PreparedEdit> edits;
    edits.reserve(files.size());
    for (const ImportFile* const file : files)
      edits.push_back(file->prepared);
    ImportDestination destination(plan_, params_, files);
    co_return co_await submit(services_, ctx, std::move(edits), destination);
  }

  Task<Result<>> publish(RequestContext ctx, const ImportFiles& files) {
    if (files.empty()) co_return Result<>{};
    const std::vector<ImportFiles> batches =
        ctx.dry_run || params_.migration ? std::vector<ImportFiles>{files} : divide_import(*ctx.caller, files);
    const std::string key = ctx.idempotency_key;
    for (const ImportFiles& batch : batches) {
      // The last one has the key itself, so that a retry is answered from the log only if nothing is left to do.
      const std::string& application = batch.front()->edit.address.application;
      ctx.idempotency_key = &batch == &batches.back() ? key : make_part_key(services_, key, "from/" + application);
      CO_TRY(Submission done, co_await submit_files(ctx, batch));
      report_commit(batch, std::move(done));
    }
    co_return Result<>{};
  }

  void report_commit(const ImportFiles& files, Submission done) {
    const log::Outcome& outcome = done.outcome;
    // The retry of a divided import is answered with the outcome of its last batch, and finds the others unchanged.
    std::set<std::string_view> replayed;
    if (outcome.is_duplicate()) {
      for (const log::PublishResult& item : outcome.published())
        replayed.insert(item.address());
    }
    std::ranges::copy_if(files, std::back_inserter(committed_), [&](const ImportFile* file) {
      return !outcome.is_duplicate() || differs(*file) || replayed.contains(file->edit.address.to_string());
    });
    if (ctx_.dry_run) {
      result_.changes = to_change_statuses(outcome);
      result_.superseded.assign(outcome.superseded().begin(), outcome.superseded().end());
      return;
    }
    std::set<std::string> removed;
    for (const ImportFile* const file : files) {
      if (file->is_removal()) removed.insert(file->edit.address.to_string());
    }
    imported_release_count_ += outcome.imported_releases();
    PublishResult commit = to_publish_result(services_, ctx_, std::move(done.outcome), std::move(done.warnings));
    std::erase_if(commit.published, [&](const PublishedConfig& item) { return removed.contains(item.address); });
    std::ranges::move(commit.published, std::back_inserter(result_.published));
    std::ranges::move(commit.changes, std::back_inserter(result_.changes));
    std::ranges::move(commit.superseded, std::back_inserter(result_.superseded));
    result_.revision = std::max(result_.revision, commit.revision);
    result_.created = result_.created || commit.created;
    result_.replayed = commit.replayed;
    result_.is_emergency = commit.is_emergency;
  }

  Task<Result<Decision>> decide(const std::string& application, const ImportFiles& files) {
    // A pipeline that runs again must not ask for a second review of the change that it is rolling out.
    const auto is_own = [&](const Change& change) {
      return change.application == application && change.pipeline == pipeline_ && is_in_progress(change.state);
    };
    if (!params_.title.empty() && (pipeline_.empty() || std::ranges::none_of(active_, is_own)))
      co_return Decision::review;
    RequestContext dry = context_for("", true);
    const auto forbidden = std::ranges::find_if(files, [&](const ImportFile* file) { return !may_publish(*file); });
    if (forbidden != files.end()) dry.caller = assume_publisher_role(*dry.caller, Permission::edit_draft);
    const auto checked = co_await submit_files(dry, files);
    if (checked && checked->outcome.changes_size() == 1 && checked->outcome.changes(0).number() != 0) {
      if (forbidden == files.end()) co_return Decision::publish;
      std::ranges::move(to_change_statuses(checked->outcome), std::back_inserter(joined_));
      co_return Decision::join;
    }
    if (!params_.title.empty()) co_return Decision::review;
    if (checked && forbidden != files.end()) CO_TRYV(authorize_edit(services_, ctx_, (*forbidden)->edit, options_));
    if (checked) co_return Decision::publish;
    if (pipeline_.empty() || params_.part) co_return fail(checked.error());
    Error cause = checked.error();
    if (cause.is<errors::PipelineUndoesChanges>()) {
      // That check comes before the policy, and is less strict for a change that people review.
      dry.ci_pipeline_run->force = true;
      if (auto forced = co_await submit_files(dry, files); !forced) cause = forced.error();
    }
    if (cause.is<errors::ReviewRequired>()) co_return Decision::review;
    co_return fail(checked.error());
  }

  Task<Result<>> run_by_application() {
    ImportFiles direct;
    std::vector<std::string> reviewed, reverted;
    const std::set<const ImportFile*> committed(committed_.begin(), committed_.end());
    for (const auto& [application, files] : applications_) {
      if (left_out_.contains(application) || committed.contains(files.front())) continue;
      Result<Decision> decision =
          params_.title.empty() && may_publish_all(files) ? Decision::publish : Decision::review;
      if (!any_differs(files)) {
        if (!may_publish_all(files)) reverted.push_back(application);
      } else {
        decision = co_await decide(application, files);
        if (decision == Decision::review) {
          const auto checked = co_await put_change(services_, context_for("", true), make_update(application));
          // That checks the contents again, by the stored schemas.
          if (checked || (plan_.has_planned_policies && checked.error().is<errors::ContentRefused>())) {
            reviewed.push_back(application);
          } else {
            decision = fail(checked.error());
          }
        }
      }
      if (!decision && awaits_declaration(application, decision.error())) {
        const auto rules = std::ranges::find(result_.rules, application, &contract::ImportRules::application);
        if (!params_.title.empty() || (rules != result_.rules.end() && rules->approvals != 0))
          reviewed.push_back(application);
        continue;
      }
      if (!decision) {
        CO_TRYV(refuse_if_failed(application, fail(decision.error())));
        continue;
      }
      // Unchanged files tell the state that the pipeline has them, which ends its rollout of something else. If there
      // is a review, that ends it instead, so that the values which both have do not count as stopped.
      const auto superseded =
          *decision == Decision::review ? find_superseded(application) : std::vector<const Change*>();
      for (const ImportFile* const file : files) {
        if (std::ranges::any_of(superseded,
                                [&](const Change* change) { return change->find_edit(file->edit.address) != nullptr; }))
          continue;
        if (*decision == Decision::publish || (!pipeline_.empty() && !differs(*file) && may_publish(*file) &&
                                               !(file->published && file->published->load_error)))
          direct.push_back(file);
      }
    }
    CO_TRYV(co_await publish(context_for("publish"), direct));
    for (const std::string& application : reviewed)
      CO_TRYV(refuse_if_failed(application, co_await open_for_review(application)));
    for (const std::string& application : reverted)
      CO_TRYV(refuse_if_failed(application, co_await stop_superseded(application)));
    co_return Result<>{};
  }

  // A pipeline that may not publish can still take back its own rollout, as it does by asking for another review.
  Task<Result<>> stop_superseded(const std::string& application) {
    for (const Change* const change : find_superseded(application)) {
      RequestContext ctx = context_for("stop/" + std::to_string(change->number));
      ctx.caller = assume_publisher_role(*ctx.caller, Permission::edit_draft);
      contract::StopChangeRequest stop{.number = change->number, .comment = params_.comment};
      if (!ctx.dry_run) CO_TRYV(co_await stop_change(services_, ctx, std::move(stop)));
      result_.superseded.push_back(change->number);
    }
    co_return Result<>{};
  }

  // --- open changes ---

  // Whether earlier runs have opened the change, and the commands of this one have not dealt with it.
  bool is_own_open_change(const Change& change) const {
    if (change.state != ChangeState::open || std::ranges::count(result_.superseded, change.number) != 0 ||
        std::ranges::count(result_.changes, change.number, &contract::ChangeStatus::number) != 0)
      return false;
    if (!pipeline_.empty()) return !params_.part && change.pipeline == pipeline_;
    return !params_.title.empty() && change.title == params_.title && ctx_.caller->matches_actor(change.author);
  }

  // Returns the edits in clusters for which this run has no files: they come from another directory.
  std::vector<ProposedEdit> keep_other_edits(const Change& change) const {
    std::set<std::string> clusters;
    if (const auto files = applications_.find(change.application); files != applications_.end()) {
      for (const ImportFile* const file : files->second)
        clusters.insert(file->edit.address.cluster);
    }
    std::vector<ProposedEdit> kept;
    for (const Edit& edit : change.edits) {
      if (!clusters.contains(edit.address.cluster)) kept.push_back({.address = edit.address, .source = KeptEdit{}});
    }
    return kept;
  }

  bool is_own_rollout(const Change& change) const {
    return !pipeline_.empty() && change.pipeline == pipeline_ && is_in_progress(change.state) && change.is_rollout();
  }

  // Returns the rollouts of earlier runs that a review of the application's files ends at once. A stop needs no
  // approval.
  std::vector<const Change*> find_superseded(const std::string& application) const {
    const ImportFiles& files = applications_.at(application);
    const identity::Caller& caller = *ctx_.caller;
    std::vector<const Change*> found;
    for (const Change& change : active_) {
      if (change.application != application || !is_own_rollout(change)) continue;
      bool overlaps = false, is_same = true, may_stop = caller.matches_actor(change.author);
      for (const ImportFile* const file : files) {
        const Edit* const edit = change.find_edit(file->edit.address);
        if (edit == nullptr) {
          is_same = is_same && !differs(*file);
          continue;
        }
        overlaps = true;
        may_stop = may_stop || caller.has_permission(Permission::publish, file->edit.address);
        // Comparing with another author's secret would confirm a guess.
        is_same = is_same && edit->remove == file->is_removal() &&
                  (file->is_removal() ||
                   (edit->sha256 == file->prepared.check_result.sha256 && edit->format == file->format() &&
                    (!edit->masked || caller.matches_actor(edit->author))));
      }
      if (overlaps && !is_same && may_stop) found.push_back(&change);
    }
    return found;
  }

  ChangeUpdate make_update(const std::string& application) const {
    ChangeUpdate update;
    std::vector<std::string> reviewers;
    std::string comment = params_.comment;
    bool renames = false;
    for (const Change& change : active_) {
      if (change.application != application || !is_own_open_change(change)) continue;
      update = {.number = change.number, .edits = keep_other_edits(change)};
      reviewers = change.reviewers;
      renames = !params_.title.empty() && params_.title != change.title;
    }
    update.skip_unchanged = !pipeline_.empty() && !renames && services_.command_version >= state::kCommandVersion21;
    if (const auto commits = plan_.commits.find(application); commits != plan_.commits.end()) {
      if (!commits->second.title.empty()) comment = commits->second.title;
      update.commit_authors.assign(commits->second.authors.begin(), commits->second.authors.end());
    }
    for (const Change* const change : find_superseded(application))
      update.supersedes.push_back(change->number);
    const std::string_view subject = trim(std::string_view(comment).substr(0, comment.find('\n')));
    update.title = !params_.title.empty() ? params_.title
                   : subject.empty()      ? "Update " + application
                                          : escape_unprintable(subject, kMaxDerivedTitleBytes);
    if (!comment.empty()) update.description = update.title == comment ? "" : comment;
    if (!params_.reviewers.empty()) {
      for (const std::string_view name : split(params_.reviewers, ',')) {
        if (std::ranges::count(reviewers, name) == 0) reviewers.emplace_back(name);
      }
      update.reviewers = std::move(reviewers);
    }
    for (const ImportFile* const file : applications_.at(application)) {
      if (!differs(*file)) continue;
      ProposedEdit& edit = update.edits.emplace_back(file->edit);
      if (!file->exported_revision) edit.expected_revision.reset();
    }
    std::ranges::sort(update.edits, {}, &ProposedEdit::address);
    return update;
  }

  Task<Result<>> open_for_review(const std::string& application) {
    ChangeUpdate update = make_update(application);
    ChangeNumber number = update.number;
    const auto superseded = update.supersedes;
    if (!ctx_.dry_run) {
      CO_TRY(const ChangeResult opened,
             co_await put_change(services_, context_for("open/" + application), std::move(update)));
      number = opened.number;
    }
    result_.superseded.insert(result_.superseded.end(), superseded.begin(), superseded.end());
    result_.changes.push_back({.number = number, .environment = params_.environment, .application = application});
    co_return Result<>{};
  }

  // An open change must not publish what the files no longer have.
  Task<Result<>> drop_outdated_edits(const Change& change) {
    if (!is_own_open_change(change) || refused_.contains(change.application) ||
        left_out_.contains(change.application) || is_joined(change.application))
      co_return Result<>{};
    ChangeUpdate update{.number = change.number, .edits = keep_other_edits(change)};
    if (update.edits.size() == change.edits.size()) co_return Result<>{};
    const RequestContext ctx = context_for("close/" + std::to_string(change.number));
    if (!update.edits.empty()) {
      CO_TRYV(co_await put_change(services_, ctx, std::move(update)));
      result_.changes.push_back(
          {.number = change.number, .environment = change.environment, .application = change.application});
      co_return Result<>{};
    }
    contract::ReviewChangeRequest close{
        .change = {.number = change.number}, .verdict = "close", .text = "nothing is left to change"};
    if (!ctx.dry_run) CO_TRYV(co_await review_change(services_, ctx, std::move(close), change.revision));
    result_.superseded.push_back(change.number);
    co_return Result<>{};
  }

  ServiceContext& services_;
  const RequestContext& ctx_;
  const ImportParams& params_;
  const ImportPlan& plan_;
  const Destination::Options& options_;
  const std::vector<Change>& active_;
  ImportResult& result_;
  const std::string pipeline_;
  ImportFiles files_, committed_;
  std::uint64_t imported_release_count_ = 0;
  std::map<std::string, ImportFiles> applications_;
  std::map<std::string, Error> refused_;        // by application
  std::set<std::string> left_out_;              // the applications that get no command
  std::vector<contract::ChangeStatus> joined_;  // the changes that have the files already, and get no command
};

// A dry run is allowed with fewer permissions than the import, so it reports those that are missing.
Result<> check_may_publish(const identity::Caller& caller, const std::vector<ImportFile>& files) {
  for (const ImportFile& file : files) {
    if (!caller.has_permission(file.permission(), file.edit.address))
      return caller.require_permission(file.permission(), file.edit.address.environment, file.edit.address.application);
  }
  return {};
}

}  // namespace

Task<Result<>> run_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                          const ImportPlan& plan, ImportResult& result) {
  ImportRun run(services, ctx, params, plan, result);
  if (plan.export_conflict) co_return co_await run.replay(*plan.export_conflict);
  Result<> done;
  if (plan.migration_conflict) {
    done = fail(*plan.migration_conflict);
  } else if (ctx.dry_run && params.title.empty() && pipeline_name(ctx).empty()) {
    done = check_may_publish(*ctx.caller, plan.files);
  }
  if (done) done = co_await run.run();
  if (!done && (!ctx.dry_run || !plan.invalid_applications.empty())) co_return done;
  run.complete_result(!done);
  if (!done) result.dry_run_rejection = std::move(done).error();
  co_return Result<>{};
}

}  // namespace cc::service
