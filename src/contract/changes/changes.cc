#include "contract/changes/changes.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "contract/changes/errors.h"
#include "contract/configs/configs.h"
#include "contract/configs/optional_format.h"
#include "contract/configs/release_source.h"

namespace cc::contract {

// The wire form of Stop. Clients ignore the description when they decode it, since they can derive it.
struct WireStop {
  Stop stop;
  std::optional<Error> description{};
};

struct WireExperiment {
  Experiment experiment;
  std::optional<Error> description{};
};

const Codec& get_codec(TypeTag<Symptom>) {
  return lenient_enum_codec<Symptom::crashing, Symptom::failing>();
}

const Codec& get_codec(TypeTag<Experiment::Result>) {
  return lenient_enum_codec<Experiment::Result::inconclusive, Experiment::Result::inconclusive>();
}

RecordDescriptor describe(TypeTag<WireExperiment> tag) {
  using T = Experiment;
  static const RecordDescriptor kExperiment = make_descriptor(
      TypeTag<T>(), {}, member<&T::suspect>("suspect", "The change that is withheld: this one, or a later one"),
      member<&T::symptom>("symptom"), member<&T::withheld>("withheld", "The instances that go without it"),
      member<&T::kept>("kept", "Instances with the same trouble that keep it").omit_empty(),
      member<&T::started_at>("started_at"), member<&T::ended_at>("ended_at").omit_empty(),
      member<&T::start_revision>("start_revision").omit_empty(),
      member<&T::troubled_share>("troubled_share", "The share of the work that showed the symptom").omit_empty(),
      member<&T::usual_share>("usual_share", "What that share is without the trouble").omit_empty(),
      member<&T::result>("result", "recovered: the trouble has ended, which is proof only the second time"),
      member<&T::recovery_count>("recovery_count", "How often that has happened").omit_empty(),
      member<&T::count>("count", "How many experiments the change has had"));
  return make_descriptor(
      tag, {.name = "Experiment", .description = "Withholds a change from some instances, to see whether they recover"},
      flattened_member<&WireExperiment::experiment>(kExperiment),
      member<&WireExperiment::description>("description", "One sentence, encoded like an error"));
}

const Codec& get_codec(TypeTag<Stop::Kind>) {
  return lenient_enum_codec<Stop::Kind::logging, Stop::Kind::blocked>();
}

const Codec& get_codec(TypeTag<Stop::Withheld>) {
  return lenient_enum_codec<Stop::Withheld::unproven, Stop::Withheld::refused>();
}

RecordDescriptor describe(TypeTag<WireStop> tag) {
  using T = Stop;
  static const RecordDescriptor kStop = make_descriptor(
      TypeTag<T>(), {}, member<&T::kind>("kind"),
      member<&T::instances>("instances", "The first 10. Their names are untrusted text").omit_empty(),
      member<&T::instance_count>("instance_count", "How many there were in all").omit_empty(),
      member<&T::spared_count>("spared_count", "How many instances never got the change").omit_empty(),
      member<&T::observed_share>("observed_share",
                                 "For `failing`, `slow` and `declining`: the share of such requests, from 0 to 1")
          .omit_empty(),
      member<&T::expected_share>("expected_share", "What that share would be without the change").omit_empty(),
      member<&T::config>("config", "The config that the evidence is about").omit_empty(),
      member<&T::key>("key", "The changed key that was refused, if known").omit_empty(),
      member<&T::text>("text", "What the instance or the guard reported, or the comment of the user").omit_empty(),
      member<&T::text_hidden>("text_hidden", "The text can quote a secret, which the caller may not see").omit_empty(),
      member<&T::cause>("cause", "For `guard` and `blocked`: `text`, encoded like an error").omit_empty(),
      member<&T::inconclusive>("inconclusive", "The evidence comes from callers who can only pause a change")
          .omit_empty(),
      member<&T::rollback_withheld>("rollback_withheld",
                                    "Why a change that has failed was not rolled back, or only paused"),
      member<&T::persists>("persists", "The instances did not recover after an automatic rollback of 2.0.0")
          .omit_empty(),
      member<&T::superseded_by>("superseded_by", "The change that took its place").omit_empty(),
      member<&T::actor>("actor", "A user, an access key, or system"), member<&T::time>("time"));
  return make_descriptor(
      tag, {.name = "Stop", .description = "Why a change was stopped or paused, or why a published one has failed"},
      flattened_member<&WireStop::stop>(kStop),
      member<&WireStop::description>("description", "One sentence without `text`, encoded like an error"));
}

namespace {

constexpr std::string_view kTitleLimits = R"({"maxLength": 200})", kEditLimits = R"({"maxItems": 1000})",
                           kReviewerLimits = R"({"maxItems": 20})";

Error encode_sentence(const LocalizedMessage& message) {
  return error_from_fields(Code::conflict, message.reason, message.values,
                           format_message(message, MessageLanguage::english));
}

WireStop stop_to_wire(const Stop& stop) {
  return {stop, encode_sentence(describe_stop(stop))};
}

WireExperiment experiment_to_wire(const Experiment& experiment) {
  return {experiment, encode_sentence(describe_experiment(experiment))};
}

template <auto pointer>
auto change_path_param() {
  return path_param<pointer>("number", "The number of the change", "12").with_schema(kPositiveIntegerSchema);
}

Result<> validate_edit(const EditRequest& edit) {
  const std::array provided{edit.remove, edit.keep, edit.content.has_value(), edit.draft_revision.has_value()};
  if (std::ranges::count(provided, true) != 1) return fail(errors::EditAmbiguous{});
  if (edit.base_release && (edit.keep || edit.draft_revision)) return fail(errors::EditHasItsOwnBase{});
  return {};
}

Result<> validate_open_change(const OpenChangeRequest& request) {
  if (request.edits.empty() && request.from == 0) return fail(errors::EditsEmpty{});
  if (!request.edits.empty() && request.from != 0) return fail(errors::EditsWithFrom{});
  if (request.targeting &&
      (!request.gray_release.empty() || !request.description.empty() || !request.reviewers.empty()))
    return fail(errors::GrayReleaseWithReview{});
  return {};
}

Result<> validate_update_change(const UpdateChangeRequest& request) {
  if (request.edits && request.edits->empty()) return fail(errors::EditsEmpty{});
  return {};
}

Result<> validate_review(const ReviewChangeRequest& review) {
  constexpr std::uint32_t kMaxLine = 10'000'000;
  if (review.line && (review.address.empty() || *review.line > kMaxLine)) return fail(errors::ReviewLineWithoutKey{});
  const bool resolves = review.verdict == "resolve" || review.verdict == "unresolve";
  if (resolves && (review.thread == 0 || !review.text.empty())) return fail(errors::ResolveRequiresThread{});
  if (review.thread != 0 && (!review.address.empty() || (!resolves && review.verdict != "comment")))
    return fail(errors::ReviewThreadMisplaced{});
  return {};
}

Result<> validate_publish_change(const PublishChangeRequest& request) {
  if (request.publish_at && request.targeting) return fail(errors::GrayReleaseScheduled{});
  return {};
}

}  // namespace

// --- responses ---

const Codec& get_codec(TypeTag<Stop>) {
  return converting_codec<Stop, WireStop, stop_to_wire, [](WireStop wire) { return std::move(wire.stop); }>();
}

const Codec& get_codec(TypeTag<Experiment>) {
  return converting_codec<Experiment, WireExperiment, experiment_to_wire,
                          [](WireExperiment wire) { return std::move(wire.experiment); }>();
}

RecordDescriptor describe(TypeTag<ConfigDiffSummary> tag) {
  using T = ConfigDiffSummary;
  return make_descriptor(
      tag,
      {.name = "ConfigSummary",
       .description = "An edit of a config: left is before it, right after it, and name is the whole address. "
                      "Long values are cut; secret and encrypted ones are masked."},
      base_fields<ConfigDiff>(tag),
      member<&T::omitted_key_count>("omitted_key_count", "The number of changed keys that are not listed").omit_empty(),
      member<&T::superseded>("superseded", "The config has been published again since").omit_empty(),
      overlays_field<&T::overlays>());
}

RecordDescriptor describe(TypeTag<EditResponse> tag) {
  using T = EditResponse;
  return make_descriptor(
      tag,
      {.name = "Edit",
       .description =
           "Creates, updates or deletes one config. The members from `insufficient_approvers` on are not in lists"},
      member<&T::address>("address"), member<&T::create>("create").omit_empty(),
      member<&T::remove>("remove").omit_empty(), member<&T::format>("format"),
      member<&T::secret>("secret", "Whether the config is secret afterwards. Absent: unchanged"),
      member<&T::masked>("masked", "The content is secret, and the caller may not see it").omit_empty(),
      member<&T::author>("author", "Who wrote the content"),
      member<&T::base_release>("base_release", "The release that the edit is based on; 0: none"),
      member<&T::release_number>("release", "The release that it became")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::draft_revision>("draft_revision", "The draft with this content, which publishing deletes")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::approvals>("approvals", "The users whose approvals count for this edit").omit_empty(),
      member<&T::approvals_needed>("approvals_needed").omit_empty(),
      member<&T::outdated>("outdated", "What was published since cannot be merged, so the change cannot go on as it is")
          .omit_empty(),
      member<&T::summary>("summary"),
      member<&T::insufficient_approvers>("insufficient_approvers", "Fewer users can approve it than it needs")
          .omit_empty(),
      member<&T::base_format>("base_format"), member<&T::base_secret>("base_secret"), member<&T::content>("content"),
      member<&T::base_content>("base_content", "The content that the edit replaces, or would"),
      member<&T::diff>("diff", "The differences between the two contents, in the format of diff -u"));
}

RecordDescriptor describe(TypeTag<AudienceResponse> tag) {
  using T = AudienceResponse;
  return make_descriptor(
      tag,
      {.name = "Audience",
       .description =
           "The members, plus a percentage of the instances that have one of the labels or addresses, or of all"},
      member<&T::percent>("percent", "0 if only the members get the change"), member<&T::labels>("labels").omit_empty(),
      member<&T::ip_ranges>("ip_ranges").omit_empty(), member<&T::members>("members").omit_empty());
}

RecordDescriptor describe(TypeTag<ChangeAdoption> tag) {
  using T = ChangeAdoption;
  return make_descriptor(
      tag, {.name = "ChangeAdoption", .description = "Counts programs, however many of the configs each reads"},
      member<&T::updated_instances>("updated_instances", "Those that have the change, unless they have refused it"),
      member<&T::total>("total"),
      member<&T::incomplete>("incomplete", "A node has not answered, or has started within a minute").omit_empty(),
      member<&T::watched>("watched",
                          "An exit of an instance would be noticed. Otherwise steps depend only on time and guards")
          .omit_empty(),
      member<&T::states>("states", "The states of the instances that received it, including those that refused it"));
}

RecordDescriptor describe(TypeTag<RequestWindow> tag) {
  using T = RequestWindow;
  return make_descriptor(
      tag, {.name = "RequestWindow", .description = "The requests that instances have reported for one period"},
      member<&T::end>("time", "The end of the period"),
      member<&T::canaries>("canaries", "Of the instances with the change"),
      member<&T::controls>("controls", "Of the others"));
}

RecordDescriptor describe(TypeTag<Evidence> tag) {
  using T = Evidence;
  return make_descriptor(
      tag,
      {.name = "Evidence",
       .description = "What the outcome of a change rests on. Each program that got it during its steps is in one of "
                      "the counts, unless it refused it"},
      member<&T::healthy>("healthy", "They applied it, and served requests or passed a health check with it"),
      member<&T::validated>("validated", "They applied it"),
      member<&T::running>("running", "They were only seen running"),
      member<&T::unobserved>("unobserved", "They only read it"),
      member<&T::restart_keys>("restart_keys", "The changed keys that a program will only use after a restart")
          .omit_empty(),
      member<&T::requests>("requests", "Up to 120 periods, oldest first. Not in lists").omit_empty(),
      member<&T::has_started>("started", "A process has started with it, and has kept running").omit_empty(),
      member<&T::overridden_keys>("overridden_keys", "The changed keys that an inherited variable hides from a program")
          .omit_empty(),
      member<&T::unusable_metrics>("unusable_metrics", "The programs whose metrics say nothing about their requests")
          .omit_empty(),
      member<&T::experiment>("experiment", "The latest"));
}

RecordDescriptor describe(TypeTag<ActionResponse> tag) {
  using T = ActionResponse;
  return make_descriptor(
      tag, {.name = "ChangeAction", .description = "What the policy and the caller's permissions say about one action"},
      member<&T::action>("action", "target: publish to an audience")
          .with_schema(
              R"({"enum": ["update", "approve", "send_back", "close", "publish", "target", "pause", "resume", "stop", "roll_back"]})"),
      member<&T::route>("route", "If it is allowed, how it takes effect")
          .omit_empty()
          .with_schema(R"({"enum": ["now", "steps", "wait"]})"),
      member<&T::refusal>("refusal", "Otherwise, why not"),
      member<&T::emergency>("emergency", "The caller could override the refusal with an emergency").omit_empty());
}

RecordDescriptor describe(TypeTag<ChangeEvent> tag) {
  using T = ChangeEvent;
  return make_descriptor(
      tag, {.name = "ChangeEvent"}, member<&T::id>("id", "Unique in the change"), member<&T::time>("time"),
      member<&T::user>("user"),
      member<&T::action>("action", "The verb of its audit action, such as approve or step, or reviewers"),
      member<&T::text>("text", "For start and step, the percentage. For pause and stop, a Stop in JSON").omit_empty(),
      member<&T::revision>("revision", "The revision of the edits at that time"),
      member<&T::address>("address", "The config to which a comment refers").omit_empty(),
      member<&T::line>("line", "The line of its new content at that time")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::current_line>("current_line", "Where the line is in the current content")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::thread>("thread", "For a reply: the id of the first comment")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::quote>("quote", "The text of the line at that time").omit_empty(),
      member<&T::resolved_by>("resolved_by", "The user who resolved the thread that this comment begins").omit_empty(),
      member<&T::masked>("masked", "It refers to secret content that the caller may not see, and text is ***")
          .omit_empty(),
      member<&T::outdated>("outdated", "The line was changed since, or the config is no longer in the change")
          .omit_empty(),
      ignored_member<&T::content_author>());
}

RecordDescriptor describe(TypeTag<ChangeResponse> tag) {
  using T = ChangeResponse;
  return make_descriptor(
      tag,
      {.name = "Change",
       .description =
           "Edits to one application in one environment, which are reviewed, rolled out, stopped and undone as a whole",
       .example = R"({"number": 12, "environment": "prod", "application": "order-service", "state": "open",
         "kind": "publish", "title": "Raise pool size", "author": "li", "created_at": "2026-01-02T03:04:05.678Z",
         "updated_at": "2026-01-02T03:04:05.678Z", "revision": 57, "state_revision": 57, "authors": ["li"],
         "approvals": ["zhang"], "approvals_needed": 1, "edit_count": 1, "edits": [{"format": "yaml", "author": "li",
         "address": "prod/order-service/default/application.yaml", "base_release": 3}],
         "actions": [{"action": "publish", "route": "steps"}]})"},
      member<&T::number>("number").with_schema(kPositiveIntegerSchema), member<&T::environment>("environment"),
      member<&T::application>("application"), member<&T::state>("state"), member<&T::kind>("kind"),
      member<&T::title>("title", "It becomes the comment of its releases"),
      member<&T::description>("description").omit_empty(),
      member<&T::author>("author", "The user or access key that made it"),
      member<&T::emergency_reason>("emergency_reason").omit_empty(), release_source_field<&T::source>(),
      member<&T::created_at>("created_at"), member<&T::updated_at>("updated_at"),
      member<&T::revision>("revision", "The revision of its edits, for If-Match"),
      member<&T::state_revision>("state_revision", "The revision that last changed its edits, state or audience"),
      member<&T::start_revision>("start_revision", "The revision from which some instances could read it").omit_empty(),
      member<&T::published_revision>("published_revision", "The revision of its releases").omit_empty(),
      member<&T::authors>("authors",
                          "Who cannot approve it: they opened it, wrote an edit, or created an access key that did")
          .omit_empty(),
      member<&T::reviewers>("reviewers", "The users who are asked for a review").omit_empty(),
      member<&T::approvals>("approvals", "The users who have approved one or more of its edits").omit_empty(),
      member<&T::ignored_approvals>("ignored_approvals",
                                    "Users whose approvals no longer count, because they have lost a permission")
          .omit_empty(),
      member<&T::approvals_needed>("approvals_needed", "The most that any edit needs").omit_empty(),
      member<&T::approvals_missing>("approvals_missing", "The most that any edit still lacks").omit_empty(),
      member<&T::sent_back>("sent_back", "It waits for its authors").omit_empty(),
      member<&T::publish_when_approved>("publish_when_approved", "The last approval publishes it").omit_empty(),
      member<&T::publisher>("publisher", "Whose permissions its steps or its pending publish use").omit_empty(),
      member<&T::publish_at>("publish_at", "The time of the scheduled publish"),
      member<&T::blocked_by>("blocked_by", "The change that it waits for").omit_empty(),
      member<&T::supersedes>("supersedes", "For a rollback, the gray releases that it also stops").omit_empty(),
      member<&T::name>("name", "Identifies a gray release across its contents").omit_empty(),
      member<&T::audience>("audience", "Present once it has started"),
      member<&T::steps>("steps", "Its own or, while it is open, those that it will take"),
      member<&T::step_due_at>("step_due_at", "When the current step ends"),
      member<&T::baking_until>("baking_until",
                               "It is published, but until then a failure can roll it back. While no process has "
                               "started with its restart_keys, a failed start can do so later too"),
      member<&T::tried_members>("tried_members", "The members from which it was taken back").omit_empty(),
      member<&T::problem>("problem", "Why it cannot be published or take the next step, in English").omit_empty(),
      member<&T::problem_error>("problem_error", "`problem`, encoded like an error"),
      member<&T::instances>("instances", "While it is in progress, or is the latest change of its configs"),
      member<&T::evidence>("evidence"), member<&T::stop>("stop"),
      member<&T::rolled_back_by>("rolled_back_by", "The rollback that undid its releases").omit_empty(),
      member<&T::restored_by>("restored_by", "A later rollback has published its content again, which is still live")
          .omit_empty(),
      member<&T::rolls_back>("rolls_back", "For a rollback, the first 20 changes that it has undone").omit_empty(),
      member<&T::edit_count>("edit_count", "Includes edits that a list omits, but not hidden ones"),
      member<&T::hidden_edit_count>("hidden_edit_count", "Edits of shared configs that the caller may not read")
          .omit_empty(),
      member<&T::edits>("edits", "A list has the first five"),
      member<&T::actions>("actions", "The actions that make sense in its state, the most prominent first").omit_empty(),
      member<&T::obstacle>("obstacle", "Why nobody can publish it now, or resume it, whatever their permissions"),
      member<&T::can_comment>("can_comment", "The caller may comment on it").omit_empty(),
      member<&T::can_propose>("can_propose",
                              "The caller may open a change of its configs: a retry, new content, or a rollback")
          .omit_empty(),
      member<&T::events>("events", "Oldest first. Not in lists").omit_empty(),
      member<&T::summary>("summary", "Not in lists"),
      member<&T::possible_approvers>("possible_approvers",
                                     "The first 200 users who can approve one of its edits. Not in lists")
          .omit_empty(),
      warnings_field<&T::warnings>(),
      member<&T::selects_no_instance>("selects_no_instance",
                                      "After setting an audience: its configs have instances, but it includes none")
          .omit_empty());
}

// --- requests ---

RecordDescriptor describe(TypeTag<EditRequest> tag) {
  using T = EditRequest;
  return with_validator<T, validate_edit>(make_descriptor(
      tag,
      {.name = "EditRequest",
       .description = "The desired state of a config: one of `content`, `draft_revision`, `remove` and `keep`"},
      member<&T::address>("address", "environment/application/cluster/name"),
      member<&T::remove>("remove", "Delete the config").omit_empty(),
      member<&T::keep>("keep", "Keep the edit that the change has, even if it is outdated").omit_empty(),
      member<&T::content>("content"), member<&T::format>("format").with_codec(optional_format_codec()),
      member<&T::secret>("secret", "Absent: unchanged"),
      member<&T::draft_revision>("draft_revision",
                                 "Use the content of the draft, if it still has this revision. The draft is kept until "
                                 "the change is published")
          .with_schema(kPositiveIntegerSchema),
      member<&T::expected_revision>("expected_revision", "The expected revision of the config; 0: it must not exist"),
      member<&T::base_release>("base_release", kBaseReleaseDescription),
      member<&T::allow_empty>("allow_empty", "Blank content can replace other content").omit_empty()));
}

RecordDescriptor describe(TypeTag<Targeting> tag) {
  using T = Targeting;
  return make_descriptor(
      tag, {.name = "Targeting", .description = "An audience or steps set by hand. Absent members keep their value"},
      member<&T::percent>("percent",
                          "Above 0, with at most two decimals. Default for a new gray release: none if it has members, "
                          "otherwise the first of its steps, otherwise 100"),
      member<&T::labels>("labels", "application=NAME selects the instances of that application"),
      member<&T::ip_ranges>("ip_ranges", "10.0.0.7, 10.0.0.0/24, 10.0.0.10-10.0.0.20"),
      member<&T::members>("members",
                          "Instances that get it in addition to the percentage: their names, or else addresses"),
      member<&T::steps>("steps", "{}: the default steps if there are none; null: no steps"),
      member<&T::name>("name", "Supersedes the gray release of this name that edits one of the same configs")
          .omit_empty()
          .with_schema(R"({"maxLength": 64})"));
}

RecordDescriptor describe(TypeTag<OpenChangeRequest> tag) {
  using T = OpenChangeRequest;
  return with_validator<T, validate_open_change>(make_descriptor(
      tag, {.name = "NewChange", .example = R"({"title": "Raise pool size", "edits": [
                   {"address": "prod/order-service/default/application.yaml", "draft_revision": 44},
                   {"address": "prod/order-service/default/old.yaml", "remove": true}]})"},
      member<&T::title>("title", "Required, except with `targeting` or `from`").omit_empty().with_schema(kTitleLimits),
      member<&T::description>("description").omit_empty(),
      member<&T::edits>("edits", "Of one application in one environment").omit_empty().with_schema(kEditLimits),
      member<&T::from>("from", "Instead of `edits`, copy those of this change").omit_empty(),
      member<&T::reviewers>("reviewers", "The users to ask for a review. They must be able to approve")
          .omit_empty()
          .with_schema(kReviewerLimits),
      member<&T::targeting>("targeting", "Start it as a gray release"),
      member<&T::force>("force", "With `targeting`: start even if previously encrypted values are now in clear text")
          .omit_empty(),
      member<&T::gray_release>("gray_release",
                               "New content for the gray release of this name, after a review: publishing the change "
                               "gives it to the instances of that gray release, and to no others")
          .omit_empty()));
}

RecordDescriptor describe(TypeTag<ChangeRef> tag) {
  return make_descriptor(
      tag, {}, change_path_param<&ChangeRef::number>(),
      header_param<&ChangeRef::if_match>(
          "If-Match",
          "The revision of the edits that the caller has seen, in quotation marks; 412 if they have changed since",
          R"("\"57\"")"));
}

ChangeRef make_change_ref(ChangeNumber number, std::optional<Revision> revision) {
  return {.number = number, .if_match = revision ? fmt::format("\"{}\"", *revision) : ""};
}

RecordDescriptor describe(TypeTag<ReadChangeRequest> tag) {
  using T = ReadChangeRequest;
  return make_descriptor(tag, {}, change_path_param<&T::number>(),
                         query_param<&T::brief>("brief", "true: return the change as in a list", "false"));
}

RecordDescriptor describe(TypeTag<UpdateChangeRequest> tag) {
  using T = UpdateChangeRequest;
  return with_validator<T, validate_update_change>(make_descriptor(
      tag,
      {.name = "ChangeUpdate",
       .description = "Absent members keep their value. New edits remove the approvals.",
       .example = R"({"edits": [{"address": "prod/order-service/default/application.yaml", "draft_revision": 44}]})"},
      flattened_member<&T::change>(), member<&T::title>("title").with_schema(kTitleLimits),
      member<&T::description>("description"),
      member<&T::edits>("edits", "All edits that the change has afterwards. Use `keep` for those that stay as they are")
          .with_schema(kEditLimits),
      member<&T::reviewers>("reviewers", "All users who are asked for a review afterwards")
          .with_schema(kReviewerLimits)));
}

RecordDescriptor describe(TypeTag<ReviewChangeRequest> tag) {
  using T = ReviewChangeRequest;
  return with_validator<T, validate_review>(make_descriptor(
      tag, {.name = "Review", .example = R"({"verdict": "comment", "text": "why 20?",
             "address": "prod/order-service/default/application.yaml", "line": 1})"},
      flattened_member<&T::change>(),
      member<&T::verdict>("verdict",
                          "approve requires If-Match. send_back removes the approvals. close is for its author, and "
                          "for users who may publish all its configs. resolve and unresolve require `thread`.")
          .with_schema(R"({"enum": ["comment", "approve", "send_back", "close", "resolve", "unresolve"]})"),
      member<&T::text>("text", "Required for comment and send_back").omit_empty(),
      member<&T::address>("address", "The config to which the comment refers").omit_empty(),
      member<&T::line>("line", "The line of its new content").with_schema(kPositiveIntegerSchema),
      member<&T::thread>("thread", "The id of a comment, to reply to its thread or to resolve it")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::configs>("configs",
                          "For approve: the configs that the user has seen. The approval counts only for these, even "
                          "if the user has since been granted a role. Absent: all that the user may read now")
          .omit_empty()));
}

RecordDescriptor describe(TypeTag<PublishChangeRequest> tag) {
  using T = PublishChangeRequest;
  return with_validator<T, validate_publish_change>(make_descriptor(
      tag, {.name = "PublishChange", .example = "{}"}, flattened_member<&T::change>(),
      member<&T::publish_at>("publish_at", "Publish at this time, with the permissions of the caller; absent: now"),
      member<&T::targeting>("targeting", "Start or alter a gray release instead of publishing to all instances"),
      member<&T::force>("force", "Publish even a value that was stopped since the change was written").omit_empty()));
}

RecordDescriptor describe(TypeTag<StopChangeRequest> tag) {
  using T = StopChangeRequest;
  return make_descriptor(tag, {.name = "ChangeComment", .example = R"({"comment": "error rate is up"})"},
                         change_path_param<&T::number>(), member<&T::comment>("comment").omit_empty());
}

RecordDescriptor describe(TypeTag<ListChangesRequest> tag) {
  using T = ListChangesRequest;
  return make_descriptor(
      tag, {}, environment_filter_param<&T::environment>(), application_filter_param<&T::application>(),
      query_param<&T::author>("author", "Only changes of this user or access key", R"("li")"),
      query_param<&T::config>("config", "Only changes that edit this config",
                              R"("prod/order-service/default/application.yaml")"),
      query_param<&T::team>("team", "Only changes of the applications and shared configs that this team has now",
                            R"("sales")"),
      query_param<&T::state>(
          "state",
          "Only these states, separated by commas. in_progress stands for rolling_out and paused, and active for these "
          "and open. baking selects the published ones that can still roll back",
          R"("active")"),
      query_param<&T::waiting>(
          "waiting", "true: only open changes that wait for the caller, as a reviewer or because they were sent back",
          "false"),
      query_param<&T::emergency>("emergency", "true: only emergencies", "false"),
      query_param<&T::since>("since", "Only changes last updated at or after this time",
                             R"("2026-01-02T03:04:05.678Z")"),
      query_param<&T::until>("until", "Only changes last updated before this time", R"("2026-01-02T03:04:05.678Z")"),
      flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<PreviewAudienceRequest> tag) {
  using T = PreviewAudienceRequest;
  return make_descriptor(
      tag,
      {.name = "PreviewedAudience",
       .example = R"({"configs": ["prod/order-service/default/application.yaml"], "targeting": {"percent": 20}})"},
      member<&T::configs>("configs", "Of one application. Default: those of `change`").omit_empty(),
      member<&T::change>("change", "The change that would get the audience, if it exists").omit_empty(),
      member<&T::targeting>("targeting"));
}

RecordDescriptor describe(TypeTag<PreviewedInstance> tag) {
  using T = PreviewedInstance;
  return make_descriptor(tag, {.name = "PreviewedInstance"},
                         member<&T::name>("name", "For `members`: the name of the instance, otherwise its address"),
                         member<&T::ip>("ip"), member<&T::labels>("labels", "As in Instance").omit_empty(),
                         member<&T::matches>("matches", "Whether 100 % would include it"),
                         member<&T::selected>("selected", "Whether it would get the change"));
}

RecordDescriptor describe(TypeTag<AudiencePreview> tag) {
  using T = AudiencePreview;
  return make_descriptor(
      tag,
      {.name = "AudiencePreview",
       .example = R"({"items": [{"name": "order-3", "ip": "10.0.0.7", "matches": true, "selected": true}]})"},
      member<&T::items>("items"),
      member<&T::incomplete>("incomplete",
                             "There may be more instances: a node did not answer or has just started, or a config has "
                             "more than 10,000")
          .omit_empty());
}

}  // namespace cc::contract
