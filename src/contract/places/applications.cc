#include "contract/places/applications.h"

namespace cc::contract {
namespace {

constexpr std::string_view kAboutReaders =
    "The parsers that read the configs of the application, such as spring-boot@3.5. Only warnings that concern them "
    "are shown.";

}  // namespace

Record describe(Of<Application> of) {
  using T = Application;
  return record(
      of, {.name = "Application", .example = R"({"name": "order-service", "team": "sales",
                   "description": "takes orders", "created": "2026-01-02T03:04:05.678Z"})"},
      member<&T::name>("name"), member<&T::team>("team", "The team that it belongs to").if_set(),
      member<&T::description>("description"), member<&T::created>("created"),
      member<&T::readers>("readers", kAboutReaders).if_set(),
      member<&T::config_teams>("config_teams",
                               "Shared application only: maps a config name to the team that owns it. Roles for that "
                               "team allow changes to the config, and the team's rules apply to those changes")
          .if_set(),
      member<&T::anonymous_read>("anonymous_read",
                                 "The environments in which all callers read its configs, except secret ones")
          .if_set(),
      member<&T::changed>("changed", "Only in lists: the time of the last change of a config that the caller may read"),
      hidden<&T::revision>());
}

Record describe(Of<ApplicationName> of) {
  return record(of, {}, application_in_path<&ApplicationName::name>());
}

Record describe(Of<ApplicationChange> of) {
  using T = ApplicationChange;
  return record(
      of,
      {.name = "ApplicationChange", .description = "Absent members stay unchanged", .example = R"({"team": "sales"})"},
      application_in_path<&T::name>(),
      member<&T::team>("team", R"(A team that exists; "": none. The caller must administer the old and the new one)"),
      member<&T::description>("description"), member<&T::readers>("readers", kAboutReaders),
      member<&T::config_teams>("config_teams",
                               "Shared application only: maps a config name to the team that owns it; an empty string: "
                               "none. Other configs keep their teams"),
      member<&T::anonymous_read>("anonymous_read",
                                 "For an environment: whether its configs there can be read without a credential, "
                                 "except secret ones. Other environments stay unchanged"));
}

Record describe(Of<ApplicationToDelete> of) {
  using T = ApplicationToDelete;
  return record(
      of, {}, application_in_path<&T::name>(),
      in_query<&T::with_configs>("with_configs", "Also delete its configs and drafts in all environments", "false"),
      in_query<&T::previewed>("previewed", "The revision of a preview; 412 if more would be deleted now"));
}

Record describe(Of<ConfigInUse> of) {
  return record(of, {}, member<&ConfigInUse::key>("key"), member<&ConfigInUse::instances>("instances"));
}

Record describe(Of<DeletedApplication> of) {
  using T = DeletedApplication;
  return record(
      of, {.name = "DeletedApplication", .example = R"({"name": "order-service", "revision": 50})"},
      member<&T::name>("name"),
      member<&T::revision>("revision", "The revision of the commit; in a preview, the value to pass as `previewed`"),
      member<&T::dependents>("dependents", "An access key for several applications loses access only to this one")
          .if_set(),
      member<&T::in_use>("in_use", "Only in a preview: the configs that instances would lose").if_set(),
      member<&T::may_have_more_instances>("may_have_more_instances", "A node has not answered, or has just started")
          .if_set());
}

Record describe(Of<Cluster> of) {
  using T = Cluster;
  return record(of, {.name = "Cluster", .example = R"({"environment": "prod", "application": "order-service",
                   "cluster": "default", "description": "", "created": "2026-01-02T03:04:05.678Z"})"},
                member<&T::environment>("environment"), member<&T::application>("application"),
                member<&T::name>("cluster"), member<&T::description>("description"), member<&T::created>("created"),
                hidden<&T::revision>());
}

Record describe(Of<ClusterFilter> of) {
  using T = ClusterFilter;
  return record(of, {}, environment_filter<&T::environment>(), application_filter<&T::application>(), flat<&T::page>());
}

Record describe(Of<ClusterName> of) {
  using T = ClusterName;
  return record(of, {}, environment_in_path<&T::environment>(), application_in_path<&T::application>(),
                cluster_in_path<&T::name>());
}

Record describe(Of<ClusterChange> of) {
  return record(of,
                {.name = "ClusterChange",
                 .description = "Absent members stay unchanged",
                 .example = R"({"description": "the site in Shanghai"})"},
                flat<&ClusterChange::cluster>(), member<&ClusterChange::description>("description"));
}

Record describe(Of<RemovedCluster> of) {
  using T = RemovedCluster;
  return record(
      of,
      {.name = "RemovedCluster",
       .example = R"({"environment": "prod", "application": "order-service", "cluster": "shanghai", "revision": 50})"},
      member<&T::environment>("environment"), member<&T::application>("application"), member<&T::cluster>("cluster"),
      member<&T::revision>("revision"));
}

}  // namespace cc::contract
