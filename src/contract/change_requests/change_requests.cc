#include "contract/change_requests/change_requests.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "contract/change_requests/errors.h"
#include "contract/configs/release_source.h"
#include "contract/configs/wanted_format.h"

namespace cc::contract {
namespace {

constexpr std::string_view kLimitsOfTitle = R"({"maxLength": 200})",
                           kLimitsOfWantedConfigs = R"({"minItems": 1, "maxItems": 1000})",
                           kLimitsOfReviewers = R"({"maxItems": 20})";

Result<ProposedConfig> proposed_config(ListedConfig listed) {
  return ProposedConfig{.key = std::move(listed.key),
                        .remove = listed.remove,
                        .format = listed.format.value_or(Format::text),
                        .secret = listed.secret,
                        .author = std::move(listed.author),
                        .base_version = listed.base_version,
                        .version = listed.version,
                        .hidden = listed.masked,
                        .draft = listed.draft,
                        .source = std::move(listed.source),
                        .abandons = std::move(listed.abandons),
                        .approvals = std::move(listed.approvals),
                        .approvals_needed = listed.approvals_needed,
                        .lacks_approvers = listed.lacks_approvers};
}

Record table_of_change_request(const FieldOf<ChangeRequest>& configs) {
  using T = ChangeRequest;
  return record(
      Of<T>(), {}, member<&T::number>("number").schema(kFromOne), member<&T::environment>("environment"),
      member<&T::title>("title"), member<&T::description>("description"),
      member<&T::status>("status").schema(R"({"enum": ["open", "sent_back", "published", "withdrawn"]})"),
      member<&T::author>("author", "The user who opened it"), member<&T::created>("created"),
      member<&T::updated>("updated"),
      member<&T::revision>("revision", "The revision of its contents, for If-Match").schema(kFromOne),
      member<&T::authors>(
          "authors",
          "The users who cannot approve it: they opened it, changed its contents, or created the access key that did"),
      member<&T::approvals>("approvals", "The users who have approved one or more of its configs"),
      member<&T::approvals_needed>("approvals_needed", "The highest number of approvals that any of its configs needs"),
      member<&T::approvals_missing>(
          "approvals_missing",
          "The highest number of approvals that any of its configs still lacks. Absent: all have enough")
          .if_set(),
      member<&T::other_configs>("other_configs",
                                "The number of its configs that the caller may not read, which are left out")
          .if_set(),
      member<&T::ignored_approvals>("ignored_approvals",
                                    "Users whose approvals no longer count: they have lost the permission to publish "
                                    "these configs, or to see the secret ones")
          .if_set(),
      member<&T::gray>("gray", "The names of the gray releases with these contents").if_set(),
      member<&T::due>("publish_at", "The time of the scheduled publish"),
      member<&T::scheduled_by>("scheduled_by", "The user with whose permissions it is published").if_set(),
      member<&T::reviewers>("reviewers", "The users who are asked for a review").if_set(),
      member<&T::published_revision>("published_revision", "The revision in which its configs were published")
          .if_set()
          .schema(kFromOne),
      configs, hidden<&T::events>());
}

// `rest`: the further members.
std::string example_of_change_request(std::string_view rest) {
  return fmt::format(R"({{"number": 12, "environment": "prod", "title": "Raise pool size", "description": "",
    "status": "open", "author": "li", "created": "2026-01-02T03:04:05.678Z", "updated": "2026-01-02T03:04:05.678Z",
    "revision": 57, "authors": ["li"], "approvals": ["zhang"], "approvals_needed": 1, {}}})",
                     rest);
}

template <auto pointer>
auto change_request_in_path() {
  return in_path<pointer>("number", "The number of the change request", "12").schema(kFromOne);
}

Result<> check_wanted_config(const WantedConfig& wanted) {
  const std::array given{wanted.remove, wanted.keep, wanted.content.has_value(), wanted.draft.has_value()};
  if (std::ranges::count(given, true) != 1) return fail(errors::WantedConfigAmbiguous{});
  return {};
}

Result<> check_change_request_edit(const ChangeRequestEdit& edit) {
  if (edit.configs && edit.configs->empty()) return fail(errors::WantedConfigsEmpty{});
  return {};
}

Result<> check_change_request_filter(const ChangeRequestFilter& filter) {
  constexpr std::string_view kKnown[] = {"", "all", "closed", "open", "sent_back", "published", "withdrawn"};
  if (std::ranges::count(kKnown, filter.status) == 0) return fail(errors::InvalidChangeRequestStatus{});
  return {};
}

Result<> check_review(const Review& review) {
  constexpr std::uint32_t kLastLine = 10'000'000;
  if (review.line && (review.key.empty() || *review.line > kLastLine)) return fail(errors::ReviewLineWithoutKey{});
  const bool resolves = review.verdict == "resolve" || review.verdict == "unresolve";
  if (resolves && (review.thread == 0 || !review.text.empty())) return fail(errors::ResolveRequiresThread{});
  if (review.thread != 0 && (!review.key.empty() || (!resolves && review.verdict != "comment")))
    return fail(errors::ReviewThreadMisplaced{});
  return {};
}

Result<> check_publish_change_request(const PublishChangeRequest& wanted) {
  if (wanted.at && wanted.gray) return fail(errors::GrayReleaseScheduled{});
  return {};
}

}  // namespace

// --- responses ---

Record describe(Of<ListedConfig> of) {
  using T = ListedConfig;
  return record(
      of, {.name = "ProposedConfig", .description = "The proposed change of a config"},
      member<&T::key>("key", "environment/application/cluster/name"),
      member<&T::base_version>("base_version", "The published release when the content was written; 0: none"),
      member<&T::author>("author", "The author of the content"), source_member<&T::source>(),
      member<&T::remove>("delete", "true: the config is deleted").if_set(), member<&T::format>("format"),
      member<&T::secret>("secret", "Whether the config becomes secret or stops being secret. Absent: unchanged"),
      member<&T::masked>("masked", "true: the content is secret, and the caller has no permission to see it").if_set(),
      member<&T::abandons>("abandons", "For a rollback: the gray releases that end when it is published").if_set(),
      member<&T::approvals>("approvals", "The users whose approvals count for this config").if_set(),
      member<&T::approvals_needed>("approvals_needed",
                                   "The number of approvals required by the rules of its environment and its team")
          .if_set(),
      member<&T::lacks_approvers>("lacks_approvers", "true: fewer users can approve it than it needs. Not in lists")
          .if_set(),
      member<&T::version>("version", "The release with which it was published").if_set().schema(kFromOne),
      member<&T::draft>(
          "draft_revision",
          "The revision of the draft with this content. It follows corrections, and is removed by the publish")
          .if_set()
          .schema(kFromOne));
}

ListedConfig listed_config(const ProposedConfig& config) {
  return {.key = config.key,
          .base_version = config.base_version,
          .author = config.author,
          .remove = config.remove,
          .format = config.remove ? std::nullopt : std::optional(config.format),
          .secret = config.secret,
          .masked = config.hidden,
          .version = config.version,
          .draft = config.draft,
          .source = config.source,
          .abandons = config.abandons,
          .approvals = config.approvals,
          .approvals_needed = config.approvals_needed,
          .lacks_approvers = config.lacks_approvers};
}

const Type& type_of(Of<ProposedConfig>) {
  return converted<ProposedConfig, ListedConfig, listed_config, proposed_config>();
}

Record describe(Of<ChangeRequest>) {
  return table_of_change_request(member<&ChangeRequest::configs>("configs"));
}

Record describe(Of<ShownChangeRequest> of) {
  static const std::string kExample = example_of_change_request(R"("configs": [
    {"key": "prod/order-service/default/application.yaml", "base_version": 3, "author": "li", "format": "yaml"}])");
  return record(of,
                {.name = "ChangeRequest",
                 .description = "Configs that are reviewed and published together, without contents",
                 .example = kExample},
                base<ChangeRequest>(of),
                member<&ShownChangeRequest::selects_no_instance>(
                    "selects_no_instance",
                    "Only in the response to the start of a gray release. true: this node knows instances of the "
                    "configs, and it selects none of them")
                    .if_set(),
                rollout_member<&ShownChangeRequest::rollout>());
}

Record describe(Of<ShownConfig> of) {
  using T = ShownConfig;
  return record(
      of,
      {.name = "ProposedConfigWithContent",
       .description = "The proposed change with its content, as far as the caller may see it; only until the change "
                      "request is closed. A published one has `diff`, as long as the history has both releases"},
      base<ListedConfig>(of),
      member<&T::published_version>("published_version", "The currently published release; 0: none"),
      member<&T::outdated>("outdated", "The config has been published since base_version: update the change request"),
      member<&T::published_format>("published_format"),
      member<&T::published_secret>("published_secret",
                                   "Whether the config is secret now. The publish changes that if `secret` differs, "
                                   "and the format if `format` differs from `published_format`"),
      member<&T::content>("content", "*** if it is masked"), member<&T::published_content>("published_content"),
      member<&T::diff>("diff", "The differences between the two contents, in the format of diff -u"));
}

Record describe(Of<ReviewEvent> of) {
  using T = ReviewEvent;
  return record(
      of, {.name = "ReviewEvent"}, member<&T::time>("time"), member<&T::user>("user"),
      member<&T::what>("what", "fail: it could not be published at the scheduled time; text contains the reason")
          .schema(
              R"({"enum": ["open", "update", "reviewers", "comment", "approve", "send_back", "schedule", "unschedule",
                                         "gray", "gray_hold", "gray_abandon", "fail", "publish", "withdraw"]})"),
      member<&T::revision>("revision", "The revision of the contents at that time"), member<&T::text>("text").if_set(),
      member<&T::key>("key", "The config to which a comment refers").if_set(),
      member<&T::line>("line", "The line of its new content at that time").if_set().schema(kFromOne),
      member<&T::id>("id", "Unique in the change request").if_set().schema(kFromOne),
      member<&T::thread>("thread", "For a reply: the id of the first comment").if_set().schema(kFromOne),
      member<&T::current_line>("current_line", "Where the line is in the current content").if_set().schema(kFromOne),
      member<&T::outdated>("outdated", "true: the line was changed since, or the config was removed from the request")
          .if_set(),
      member<&T::quote>("quote", "The text of the line at that time").if_set(),
      member<&T::resolved_by>("resolved_by", "The user who resolved the thread that this comment begins").if_set(),
      member<&T::hidden>("masked", "true: it refers to secret content that the caller may not see, and text is ***")
          .if_set(),
      hidden<&T::content_author>());
}

Record describe(Of<ChangeRequestWithContent> of) {
  using T = ChangeRequestWithContent;
  static const Record kRequest = table_of_change_request(hidden<&ChangeRequest::configs>());
  static const std::string kExample = example_of_change_request(R"("configs": [
    {"key": "prod/order-service/default/application.yaml", "base_version": 3, "author": "li", "format": "yaml",
     "published_version": 3, "outdated": false, "content": "pool: 20\n", "published_content": "pool: 5\n",
     "published_format": "yaml", "published_secret": false, "diff": "@@ -1 +1 @@\n-pool: 5\n+pool: 20\n"}],
    "events": [{"time": "2026-01-02T03:04:05.678Z", "user": "li", "what": "open", "revision": 57},
               {"time": "2026-01-02T03:04:05.678Z", "user": "zhang", "what": "approve", "revision": 57}])");
  return record(
      of,
      {.name = "ChangeRequestWithContent",
       .description = "A change request with contents, comments and reviews",
       .example = kExample},
      flat<&T::request>(kRequest), member<&T::configs>("configs"), member<&T::events>("events", "Oldest first"),
      member<&T::summary>("summary", "Absent if it was withdrawn"),
      member<&T::possible_approvers>(
          "possible_approvers", "The first 200 users, by name, who can approve one of `configs`; until it is closed")
          .if_set());
}

// --- requests ---

Record describe(Of<WantedConfig> of) {
  using T = WantedConfig;
  return checked_by<T, check_wanted_config>(record(
      of,
      {.name = "ChangeRequestItem",
       .description = "A config of a change request: one of `content`, `draft_revision`, `delete` and `keep`"},
      member<&T::key>("key", "environment/application/cluster/name"),
      member<&T::content>("content", "The content to publish"),
      member<&T::draft>("draft_revision",
                        "Use the content of the draft, if it still has this revision. The draft is kept until the "
                        "change request is published.")
          .schema(kFromOne),
      member<&T::format>("format").as(wanted_format_type()),
      member<&T::remove>("delete", "Delete the config instead").if_set(),
      member<&T::expected>("if_match", "The expected revision of the config; 0: it must not exist"),
      member<&T::may_be_empty>("empty", "Blank content can replace other content").if_set(),
      member<&T::secret>("secret"),
      member<&T::keep>("keep", "Keep the config as it is in the change request, even if it is outdated").if_set(),
      hidden<&T::rolled_back_from>(), hidden<&T::abandons>()));
}

Record describe(Of<NewChangeRequest> of) {
  using T = NewChangeRequest;
  return record(of, {.name = "NewChangeRequest", .example = R"({"title": "Raise pool size", "configs": [
                   {"key": "prod/order-service/default/application.yaml", "draft_revision": 44},
                   {"key": "prod/order-service/default/old.yaml", "delete": true}]})"},
                member<&T::title>("title").schema(kLimitsOfTitle), member<&T::description>("description").defaulted(),
                member<&T::configs>("configs", "All configs of the same environment").schema(kLimitsOfWantedConfigs),
                member<&T::reviewers>("reviewers", "The users to ask for a review. They must be able to approve")
                    .if_set()
                    .schema(kLimitsOfReviewers));
}

Record describe(Of<ChangeRequestEdit> of) {
  using T = ChangeRequestEdit;
  return checked_by<T, check_change_request_edit>(record(
      of, {}, member<&T::title>("title").schema(kLimitsOfTitle), member<&T::description>("description"),
      member<&T::configs>(
          "configs", "All configs that the change request has afterwards. Use `keep` for those that stay as they are")
          .schema(kLimitsOfWantedConfigs),
      member<&T::reviewers>("reviewers", "All users who are asked for a review afterwards")
          .schema(kLimitsOfReviewers)));
}

Record describe(Of<ChangeRequestNumber> of) {
  return record(of, {}, change_request_in_path<&ChangeRequestNumber::number>());
}

Record describe(Of<SeenChangeRequest> of) {
  return record(
      of, {}, change_request_in_path<&SeenChangeRequest::number>(),
      in_header<&SeenChangeRequest::if_match>(
          "If-Match", "The revision of the reviewed contents, in quotation marks; 412 if they have changed since",
          R"("\"57\"")"));
}

SeenChangeRequest seen_at(std::uint64_t number, std::optional<Revision> revision) {
  return {.number = number, .if_match = revision ? fmt::format("\"{}\"", *revision) : ""};
}

Record describe(Of<ChangeRequestUpdate> of) {
  return record(
      of,
      {.name = "ChangeRequestChange",
       .description = "Absent members stay unchanged. New contents remove the approvals.",
       .example = R"({"configs": [{"key": "prod/order-service/default/application.yaml", "draft_revision": 44}]})"},
      flat<&ChangeRequestUpdate::request>(), flat<&ChangeRequestUpdate::edit>());
}

Record describe(Of<ChangeRequestFilter> of) {
  using T = ChangeRequestFilter;
  return checked_by<T, check_change_request_filter>(record(
      of, {}, environment_filter<&T::environment>(), application_filter<&T::application>(),
      in_query<&T::status>(
          "status",
          "Only requests with this status; closed: published or withdrawn; all: any. Default: open requests "
          "and those that were sent back",
          R"("open")")
          .schema(R"({"enum": ["open", "sent_back", "published", "withdrawn", "closed", "all"]})"),
      in_query<&T::author>("author", "Only requests of this user", R"("li")"),
      in_query<&T::waiting>(
          "waiting",
          "true: only requests that are waiting for the caller: for a review, or for changes after they were sent back",
          "false"),
      hidden<&T::caller>()));
}

Record describe(Of<ChangeRequestQuery> of) {
  return record(of, {}, flat<&ChangeRequestQuery::filter>(), flat<&ChangeRequestQuery::page>());
}

Record describe(Of<Review> of) {
  using T = Review;
  return checked_by<T, check_review>(record(
      of, {.name = "Review", .example = R"({"verdict": "comment", "text": "why 20?",
             "key": "prod/order-service/default/application.yaml", "line": 1})"},
      flat<&T::request>(),
      member<&T::verdict>("verdict",
                          "approve requires If-Match. send_back: requests changes from the author, and removes the "
                          "approvals. withdraw: possible for its author, and for users who may publish all configs. "
                          "resolve and unresolve require `thread`.")
          .schema(R"({"enum": ["comment", "approve", "send_back", "withdraw", "resolve", "unresolve"]})"),
      member<&T::text>("text", "Required for comment and send_back").if_set(),
      member<&T::key>("key", "The config to which the comment refers").if_set(),
      member<&T::line>("line", "The line of its new content").schema(kFromOne),
      member<&T::thread>("thread", "The id of a comment, to reply to its thread or to resolve it")
          .if_set()
          .schema(kFromOne),
      member<&T::configs>("configs",
                          "For approve: the configs that the user has seen. The approval counts only for these, even "
                          "if the user has since been granted a role. Absent: all that the user may read now")
          .if_set()));
}

Record describe(Of<NamedTargeting> of) {
  return record(of, {}, member<&NamedTargeting::name>("name").schema(R"({"maxLength": 64})"),
                flat<&NamedTargeting::targeting>());
}

Record describe(Of<PublishChangeRequest> of) {
  using T = PublishChangeRequest;
  return checked_by<T, check_publish_change_request>(record(
      of, {.name = "PublishChangeRequest", .example = "{}"}, flat<&T::request>(), comment_in_query<&T::comment>(),
      member<&T::at>("at", "Publish at this time, with the permissions of the caller; absent: now"),
      member<&T::gray>("gray",
                       "Publish for some instances first: each config gets a gray release with this name. The change "
                       "request stays open, and its approvals apply to the gray releases. The response is 202.")));
}

}  // namespace cc::contract
