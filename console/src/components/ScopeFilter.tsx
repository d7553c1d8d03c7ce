import { Select } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery } from "../api/authorization";
import { useApplicationOption } from "./ApplicationName";
import { defineMessages, useMessages } from "../i18n";

const messages = defineMessages("filter", {
  en: {
    environment: "Environment",
    any_environment: "All environments",
    application: "Application",
    any_application: "All applications",
    nothing: "Nothing found",
  },
  zh: {
    environment: "环境",
    any_environment: "所有环境",
    application: "应用",
    any_application: "所有应用",
    nothing: "没有匹配项",
  },
});

interface Props {
  environment: string | undefined;
  application: string | undefined;
  onChange: (selected: { environment?: string | undefined; application?: string | undefined }) => void;
  needsEnvironment?: boolean; // none does not mean all
}

// Selects the environment and application by which a list is filtered.
export function ScopeFilter({ environment, application, onChange, needsEnvironment }: Props) {
  const t = useMessages(messages);
  const applicationOption = useApplicationOption();
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  return (
    <>
      <Select
        aria-label={t("environment")}
        placeholder={t(needsEnvironment ? "environment" : "any_environment")}
        data={environments.map(({ name }) => name)}
        value={environment ?? null}
        onChange={(selected) => onChange({ environment: selected ?? undefined })}
        clearable
        w={{ base: "100%", xs: 190 }}
      />
      <Select
        aria-label={t("application")}
        placeholder={t("any_application")}
        data={applications.map(({ name }) => applicationOption(name))}
        value={application ?? null}
        onChange={(selected) => onChange({ application: selected ?? undefined })}
        clearable
        searchable
        limit={100}
        nothingFoundMessage={t("nothing")}
        w={{ base: "100%", xs: 220 }}
      />
    </>
  );
}
