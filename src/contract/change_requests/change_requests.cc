#include "contract/change_requests/change_requests.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "contract/change_requests/errors.h"
#include "contract/configs/optional_format.h"
#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

constexpr std::string_view kTitleLimits = R"({"maxLength": 200})", kItemLimits = R"({"minItems": 1, "maxItems": 1000})",
                           kReviewerLimits = R"({"maxItems": 20})";

Result<ProposedConfig> to_proposed_config(ProposedConfigSummary summary) {
  return ProposedConfig{.address = std::move(summary.address),
                        .remove = summary.remove,
                        .format = summary.format.value_or(ConfigFormat::text),
                        .secret = summary.secret,
                        .author = std::move(summary.author),
                        .base_release = summary.base_release,
                        .release_number = summary.release_number,
                        .masked = summary.masked,
                        .draft_revision = summary.draft_revision,
                        .source = std::move(summary.source),
                        .gray_releases_to_abandon = std::move(summary.gray_releases_to_abandon),
                        .approvals = std::move(summary.approvals),
                        .approvals_needed = summary.approvals_needed,
                        .insufficient_approvers = summary.insufficient_approvers};
}

RecordDescriptor describe_change_request(const FieldBuilder<ChangeRequest>& configs) {
  using T = ChangeRequest;
  return make_descriptor(
      TypeTag<T>(), {}, member<&T::number>("number").with_schema(kPositiveIntegerSchema),
      member<&T::environment>("environment"), member<&T::title>("title"), member<&T::description>("description"),
      member<&T::status>("status").with_schema(R"({"enum": ["open", "sent_back", "published", "withdrawn"]})"),
      member<&T::author>("author", "The user who opened it"), member<&T::created_at>("created"),
      member<&T::updated_at>("updated"),
      member<&T::revision>("revision", "The revision of its contents, for If-Match")
          .with_schema(kPositiveIntegerSchema),
      member<&T::authors>(
          "authors",
          "The users who cannot approve it: they opened it, changed its contents, or created the access key that did"),
      member<&T::approvals>("approvals", "The users who have approved one or more of its configs"),
      member<&T::approvals_needed>("approvals_needed", "The highest number of approvals that any of its configs needs"),
      member<&T::approvals_missing>(
          "approvals_missing",
          "The highest number of approvals that any of its configs still lacks. Absent: all have enough")
          .omit_empty(),
      member<&T::hidden_config_count>("other_configs",
                                      "The number of its configs that the caller may not read, which are left out")
          .omit_empty(),
      member<&T::ignored_approvals>("ignored_approvals",
                                    "Users whose approvals no longer count: they have lost the permission to publish "
                                    "these configs, or to see the secret ones")
          .omit_empty(),
      member<&T::gray_names>("gray", "The names of the gray releases with these contents").omit_empty(),
      member<&T::publish_at>("publish_at", "The time of the scheduled publish"),
      member<&T::scheduled_by>("scheduled_by", "The user with whose permissions it is published").omit_empty(),
      member<&T::reviewers>("reviewers", "The users who are asked for a review").omit_empty(),
      member<&T::published_revision>("published_revision", "The revision in which its configs were published")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      configs, ignored_member<&T::events>());
}

// `extra_members`: the further members.
std::string change_request_example(std::string_view extra_members) {
  return fmt::format(R"({{"number": 12, "environment": "prod", "title": "Raise pool size", "description": "",
    "status": "open", "author": "li", "created": "2026-01-02T03:04:05.678Z", "updated": "2026-01-02T03:04:05.678Z",
    "revision": 57, "authors": ["li"], "approvals": ["zhang"], "approvals_needed": 1, {}}})",
                     extra_members);
}

template <auto pointer>
auto change_request_path_param() {
  return path_param<pointer>("number", "The number of the change request", "12").with_schema(kPositiveIntegerSchema);
}

Result<> validate_change_request_item(const ChangeRequestItem& item) {
  const std::array provided{item.remove, item.keep, item.content.has_value(), item.draft_revision.has_value()};
  if (std::ranges::count(provided, true) != 1) return fail(errors::WantedConfigAmbiguous{});
  return {};
}

Result<> validate_change_request_edit(const ChangeRequestEdit& edit) {
  if (edit.configs && edit.configs->empty()) return fail(errors::WantedConfigsEmpty{});
  return {};
}

Result<> validate_change_request_filter(const ChangeRequestFilter& filter) {
  constexpr std::string_view kKnown[] = {"", "all", "closed", "open", "sent_back", "published", "withdrawn"};
  if (std::ranges::count(kKnown, filter.status) == 0) return fail(errors::InvalidChangeRequestStatus{});
  return {};
}

Result<> validate_review(const ReviewRequest& review) {
  constexpr std::uint32_t kMaxLine = 10'000'000;
  if (review.line && (review.address.empty() || *review.line > kMaxLine)) return fail(errors::ReviewLineWithoutKey{});
  const bool resolves = review.verdict == "resolve" || review.verdict == "unresolve";
  if (resolves && (review.thread == 0 || !review.text.empty())) return fail(errors::ResolveRequiresThread{});
  if (review.thread != 0 && (!review.address.empty() || (!resolves && review.verdict != "comment")))
    return fail(errors::ReviewThreadMisplaced{});
  return {};
}

Result<> validate_publish_change_request(const PublishChangeRequest& request) {
  if (request.publish_at && request.gray) return fail(errors::GrayReleaseScheduled{});
  return {};
}

}  // namespace

// --- responses ---

RecordDescriptor describe(TypeTag<ProposedConfigSummary> tag) {
  using T = ProposedConfigSummary;
  return make_descriptor(
      tag, {.name = "ProposedConfig", .description = "The proposed change of a config"},
      member<&T::address>("address", "environment/application/cluster/name"),
      member<&T::base_release>("base_release", "The published release when the content was written; 0: none"),
      member<&T::author>("author", "The author of the content"), release_source_field<&T::source>(),
      member<&T::remove>("delete", "true: the config is deleted").omit_empty(), member<&T::format>("format"),
      member<&T::secret>("secret", "Whether the config becomes secret or stops being secret. Absent: unchanged"),
      member<&T::masked>("masked", "true: the content is secret, and the caller has no permission to see it")
          .omit_empty(),
      member<&T::gray_releases_to_abandon>("abandons",
                                           "For a rollback: the gray releases that end when it is published")
          .omit_empty(),
      member<&T::approvals>("approvals", "The users whose approvals count for this config").omit_empty(),
      member<&T::approvals_needed>("approvals_needed",
                                   "The number of approvals required by the rules of its environment and its team")
          .omit_empty(),
      member<&T::insufficient_approvers>("lacks_approvers",
                                         "true: fewer users can approve it than it needs. Not in lists")
          .omit_empty(),
      member<&T::release_number>("release", "The release with which it was published")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::draft_revision>(
          "draft_revision",
          "The revision of the draft with this content. It follows corrections, and is removed by the publish")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema));
}

ProposedConfigSummary to_proposed_config_summary(const ProposedConfig& config) {
  return {.address = config.address,
          .base_release = config.base_release,
          .author = config.author,
          .remove = config.remove,
          .format = config.remove ? std::nullopt : std::optional(config.format),
          .secret = config.secret,
          .masked = config.masked,
          .release_number = config.release_number,
          .draft_revision = config.draft_revision,
          .source = config.source,
          .gray_releases_to_abandon = config.gray_releases_to_abandon,
          .approvals = config.approvals,
          .approvals_needed = config.approvals_needed,
          .insufficient_approvers = config.insufficient_approvers};
}

const Codec& get_codec(TypeTag<ProposedConfig>) {
  return converting_codec<ProposedConfig, ProposedConfigSummary, to_proposed_config_summary, to_proposed_config>();
}

RecordDescriptor describe(TypeTag<ChangeRequest>) {
  return describe_change_request(member<&ChangeRequest::configs>("configs"));
}

RecordDescriptor describe(TypeTag<ChangeRequestResponse> tag) {
  static const std::string kExample = change_request_example(R"("configs": [
    {"address": "prod/order-service/default/application.yaml", "base_release": 3, "author": "li", "format": "yaml"}])");
  return make_descriptor(
      tag,
      {.name = "ChangeRequest",
       .description = "Configs that are reviewed and published together, without contents",
       .example = kExample},
      base_fields<ChangeRequest>(tag),
      member<&ChangeRequestResponse::selects_no_instance>(
          "selects_no_instance",
          "Only in the response to the start of a gray release. true: this node knows instances of the "
          "configs, and it selects none of them")
          .omit_empty(),
      rollout_member<&ChangeRequestResponse::rollout>());
}

RecordDescriptor describe(TypeTag<ProposedConfigDetails> tag) {
  using T = ProposedConfigDetails;
  return make_descriptor(
      tag,
      {.name = "ProposedConfigWithContent",
       .description = "The proposed change with its content, as far as the caller may see it; only until the change "
                      "request is closed. A published one has `diff`, as long as the history has both releases"},
      base_fields<ProposedConfigSummary>(tag),
      member<&T::published_release>("published_release", "The currently published release; 0: none"),
      member<&T::outdated>("outdated", "The config has been published since base_release: update the change request"),
      member<&T::published_format>("published_format"),
      member<&T::published_secret>("published_secret",
                                   "Whether the config is secret now. The publish changes that if `secret` differs, "
                                   "and the format if `format` differs from `published_format`"),
      member<&T::content>("content", "*** if it is masked"), member<&T::published_content>("published_content"),
      member<&T::diff>("diff", "The differences between the two contents, in the format of diff -u"));
}

RecordDescriptor describe(TypeTag<ReviewEvent> tag) {
  using T = ReviewEvent;
  return make_descriptor(
      tag, {.name = "ReviewEvent"}, member<&T::time>("time"), member<&T::user>("user"),
      member<&T::action>("what", "fail: it could not be published at the scheduled time; text contains the reason")
          .with_schema(
              R"({"enum": ["open", "update", "reviewers", "comment", "approve", "send_back", "schedule", "unschedule",
                                         "gray", "gray_hold", "gray_abandon", "fail", "publish", "withdraw"]})"),
      member<&T::revision>("revision", "The revision of the contents at that time"),
      member<&T::text>("text").omit_empty(),
      member<&T::address>("address", "The config to which a comment refers").omit_empty(),
      member<&T::line>("line", "The line of its new content at that time")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::id>("id", "Unique in the change request").omit_empty().with_schema(kPositiveIntegerSchema),
      member<&T::thread>("thread", "For a reply: the id of the first comment")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::current_line>("current_line", "Where the line is in the current content")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::outdated>("outdated", "true: the line was changed since, or the config was removed from the request")
          .omit_empty(),
      member<&T::quote>("quote", "The text of the line at that time").omit_empty(),
      member<&T::resolved_by>("resolved_by", "The user who resolved the thread that this comment begins").omit_empty(),
      member<&T::masked>("masked", "true: it refers to secret content that the caller may not see, and text is ***")
          .omit_empty(),
      ignored_member<&T::content_author>());
}

RecordDescriptor describe(TypeTag<ChangeRequestWithContent> tag) {
  using T = ChangeRequestWithContent;
  static const RecordDescriptor kRequest = describe_change_request(ignored_member<&ChangeRequest::configs>());
  static const std::string kExample = change_request_example(R"("configs": [
    {"address": "prod/order-service/default/application.yaml", "base_release": 3, "author": "li", "format": "yaml",
     "published_release": 3, "outdated": false, "content": "pool: 20\n", "published_content": "pool: 5\n",
     "published_format": "yaml", "published_secret": false, "diff": "@@ -1 +1 @@\n-pool: 5\n+pool: 20\n"}],
    "events": [{"time": "2026-01-02T03:04:05.678Z", "user": "li", "what": "open", "revision": 57},
               {"time": "2026-01-02T03:04:05.678Z", "user": "zhang", "what": "approve", "revision": 57}])");
  return make_descriptor(
      tag,
      {.name = "ChangeRequestWithContent",
       .description = "A change request with contents, comments and reviews",
       .example = kExample},
      flattened_member<&T::request>(kRequest), member<&T::configs>("configs"),
      member<&T::events>("events", "Oldest first"), member<&T::summary>("summary", "Absent if it was withdrawn"),
      member<&T::possible_approvers>(
          "possible_approvers", "The first 200 users, by name, who can approve one of `configs`; until it is closed")
          .omit_empty());
}

// --- requests ---

RecordDescriptor describe(TypeTag<ChangeRequestItem> tag) {
  using T = ChangeRequestItem;
  return with_validator<T, validate_change_request_item>(make_descriptor(
      tag,
      {.name = "ChangeRequestItem",
       .description = "A config of a change request: one of `content`, `draft_revision`, `delete` and `keep`"},
      member<&T::address>("address", "environment/application/cluster/name").formerly("key"),
      member<&T::content>("content", "The content to publish"),
      member<&T::draft_revision>(
          "draft_revision",
          "Use the content of the draft, if it still has this revision. The draft is kept until the "
          "change request is published.")
          .with_schema(kPositiveIntegerSchema),
      member<&T::format>("format").with_codec(optional_format_codec()),
      member<&T::remove>("delete", "Delete the config instead").omit_empty(),
      member<&T::expected_revision>("if_match", "The expected revision of the config; 0: it must not exist"),
      member<&T::allow_empty>("empty", "Blank content can replace other content").omit_empty(),
      member<&T::secret>("secret"),
      member<&T::keep>("keep", "Keep the config as it is in the change request, even if it is outdated").omit_empty(),
      ignored_member<&T::rolled_back_from>(), ignored_member<&T::gray_releases_to_abandon>()));
}

RecordDescriptor describe(TypeTag<NewChangeRequest> tag) {
  using T = NewChangeRequest;
  return make_descriptor(
      tag, {.name = "NewChangeRequest", .example = R"({"title": "Raise pool size", "configs": [
                   {"address": "prod/order-service/default/application.yaml", "draft_revision": 44},
                   {"address": "prod/order-service/default/old.yaml", "delete": true}]})"},
      member<&T::title>("title").with_schema(kTitleLimits), member<&T::description>("description").default_if_absent(),
      member<&T::configs>("configs", "All configs of the same environment").with_schema(kItemLimits),
      member<&T::reviewers>("reviewers", "The users to ask for a review. They must be able to approve")
          .omit_empty()
          .with_schema(kReviewerLimits));
}

RecordDescriptor describe(TypeTag<ChangeRequestEdit> tag) {
  using T = ChangeRequestEdit;
  return with_validator<T, validate_change_request_edit>(make_descriptor(
      tag, {}, member<&T::title>("title").with_schema(kTitleLimits), member<&T::description>("description"),
      member<&T::configs>(
          "configs", "All configs that the change request has afterwards. Use `keep` for those that stay as they are")
          .with_schema(kItemLimits),
      member<&T::reviewers>("reviewers", "All users who are asked for a review afterwards")
          .with_schema(kReviewerLimits)));
}

RecordDescriptor describe(TypeTag<ChangeRequestNumber> tag) {
  return make_descriptor(tag, {}, change_request_path_param<&ChangeRequestNumber::number>());
}

RecordDescriptor describe(TypeTag<ChangeRequestRef> tag) {
  return make_descriptor(
      tag, {}, change_request_path_param<&ChangeRequestRef::number>(),
      header_param<&ChangeRequestRef::if_match>(
          "If-Match", "The revision of the reviewed contents, in quotation marks; 412 if they have changed since",
          R"("\"57\"")"));
}

ChangeRequestRef make_change_request_ref(std::uint64_t number, std::optional<Revision> revision) {
  return {.number = number, .if_match = revision ? fmt::format("\"{}\"", *revision) : ""};
}

RecordDescriptor describe(TypeTag<ChangeRequestUpdate> tag) {
  return make_descriptor(
      tag,
      {.name = "ChangeRequestChange",
       .description = "Absent members stay unchanged. New contents remove the approvals.",
       .example = R"({"configs": [{"address": "prod/order-service/default/application.yaml", "draft_revision": 44}]})"},
      flattened_member<&ChangeRequestUpdate::request>(), flattened_member<&ChangeRequestUpdate::edit>());
}

RecordDescriptor describe(TypeTag<ChangeRequestFilter> tag) {
  using T = ChangeRequestFilter;
  return with_validator<T, validate_change_request_filter>(make_descriptor(
      tag, {}, environment_filter_param<&T::environment>(), application_filter_param<&T::application>(),
      query_param<&T::status>(
          "status",
          "Only requests with this status; closed: published or withdrawn; all: any. Default: open requests "
          "and those that were sent back",
          R"("open")")
          .with_schema(R"({"enum": ["open", "sent_back", "published", "withdrawn", "closed", "all"]})"),
      query_param<&T::author>("author", "Only requests of this user", R"("li")"),
      query_param<&T::awaiting_caller>(
          "waiting",
          "true: only requests that are waiting for the caller: for a review, or for changes after they were sent back",
          "false"),
      ignored_member<&T::caller>()));
}

RecordDescriptor describe(TypeTag<ChangeRequestQuery> tag) {
  return make_descriptor(tag, {}, flattened_member<&ChangeRequestQuery::filter>(),
                         flattened_member<&ChangeRequestQuery::page>());
}

RecordDescriptor describe(TypeTag<ReviewRequest> tag) {
  using T = ReviewRequest;
  return with_validator<T, validate_review>(make_descriptor(
      tag, {.name = "Review", .example = R"({"verdict": "comment", "text": "why 20?",
             "address": "prod/order-service/default/application.yaml", "line": 1})"},
      flattened_member<&T::request>(),
      member<&T::verdict>("verdict",
                          "approve requires If-Match. send_back: requests changes from the author, and removes the "
                          "approvals. withdraw: possible for its author, and for users who may publish all configs. "
                          "resolve and unresolve require `thread`.")
          .with_schema(R"({"enum": ["comment", "approve", "send_back", "withdraw", "resolve", "unresolve"]})"),
      member<&T::text>("text", "Required for comment and send_back").omit_empty(),
      member<&T::address>("address", "The config to which the comment refers").formerly("key").omit_empty(),
      member<&T::line>("line", "The line of its new content").with_schema(kPositiveIntegerSchema),
      member<&T::thread>("thread", "The id of a comment, to reply to its thread or to resolve it")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::configs>("configs",
                          "For approve: the configs that the user has seen. The approval counts only for these, even "
                          "if the user has since been granted a role. Absent: all that the user may read now")
          .omit_empty()));
}

RecordDescriptor describe(TypeTag<NamedTargeting> tag) {
  return make_descriptor(tag, {}, member<&NamedTargeting::name>("name").with_schema(R"({"maxLength": 64})"),
                         flattened_member<&NamedTargeting::targeting>());
}

RecordDescriptor describe(TypeTag<PublishChangeRequest> tag) {
  using T = PublishChangeRequest;
  return with_validator<T, validate_publish_change_request>(make_descriptor(
      tag, {.name = "PublishChangeRequest", .example = "{}"}, flattened_member<&T::request>(),
      comment_query_param<&T::comment>(),
      member<&T::publish_at>("at", "Publish at this time, with the permissions of the caller; absent: now"),
      member<&T::gray>("gray",
                       "Publish for some instances first: each config gets a gray release with this name. The change "
                       "request stays open, and its approvals apply to the gray releases. The response is 202.")));
}

}  // namespace cc::contract
