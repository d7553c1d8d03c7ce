#include "contract/identity/access_report.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<AccessReportQuery> tag) {
  using T = AccessReportQuery;
  return make_descriptor(
      tag, {}, application_path_param<&T::application>(), environment_filter_param<&T::environment>(),
      query_param<&T::config>("config",
                              "Only configs with this name, since a team can own a config of the shared "
                              "application. Absent: the permissions that apply to all configs",
                              R"("database.yaml")"),
      flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<AccessReason> tag) {
  using T = AccessReason;
  return make_descriptor(
      tag, {.name = "AccessReason", .description = "A role that applies to the application, and where it comes from"},
      member<&T::source>("source",
                         "own: granted to the user. team: the team names the user. group: it names a group of the "
                         "user. key: of the access key. implied: what the user gets in the shared application through "
                         "a team, or through access keys that the user can create.")
          .with_schema(R"({"enum": ["own", "team", "group", "key", "implied"]})"),
      member<&T::grant>("grant"), member<&T::team>("team", "The team that gives the role").omit_empty(),
      member<&T::group>("group", "The group that makes the user a member of this team").omit_empty());
}

RecordDescriptor describe(TypeTag<AccessReportEntry> tag) {
  using T = AccessReportEntry;
  return make_descriptor(
      tag,
      {.name = "AccessEntry",
       .description = "What a user or an access key can do with the configs of an application",
       .example = R"({"kind": "user", "name": "zhang", "read": ["dev", "prod"], "reveal": [], "publish": ["dev"],
          "reasons": [{"source": "own", "grant": {"role": "publisher", "environment": "dev",
                       "application": "order-service", "team": ""}},
                      {"source": "group", "team": "sales", "group": "sales-developers",
                       "grant": {"role": "viewer", "environment": "", "application": "", "team": "sales"}}]})"},
      member<&T::kind>("kind",
                       "anonymous: all callers, through anonymous_read of the application or the setting "
                       "security.anonymous_read. group: its members, even before their first login")
          .with_schema(R"({"enum": ["anonymous", "user", "group", "access_key"]})"),
      member<&T::name>("name", "As in audit records"),
      member<&T::description>("description", "The display name of a user, or the description of an access key")
          .omit_empty(),
      member<&T::created_by>("created_by", "For an access key: who created it").omit_empty(),
      member<&T::read_environments>("read", "The environments in which it reads configs"),
      member<&T::reveal_environments>("reveal", "Those in which it also reads secret configs and encrypted values"),
      member<&T::publish_environments>("publish", "Those in which it publishes, within their rules"),
      member<&T::reasons>("reasons"));
}

}  // namespace cc::contract
