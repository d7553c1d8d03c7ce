import { Select, type SelectProps } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, useCan } from "../api/authorization";
import type { Schemas } from "../api/client";
import { useUser } from "../api/session";
import { defineMessages, useMessages } from "../i18n";
import { useApplicationOption } from "./ApplicationName";

const messages = defineMessages("scope", {
  en: { team: "All of team {{team}}" },
  zh: { team: "团队 {{team}} 的所有应用" },
});

// At most one is set. A team stands for the applications that it has at any time.
export interface Scope {
  application: string;
  team: string;
}

const teamPrefix = "team/"; // No application has a slash in its name.

export const TeamScope = ({ team }: { team: string }) => useMessages(messages)("team", { team });

interface Props extends Pick<SelectProps, "label" | "placeholder" | "required" | "clearable"> {
  scope: Scope;
  onChange: (scope: Scope) => void;
  permission: Schemas["Permission"];
}

// Selects what an access key or a subscription is for: an application, or a team.
export function ScopeSelect({ scope, onChange, permission, ...select }: Props) {
  const t = useMessages(messages);
  const applicationOption = useApplicationOption();
  const can = useCan();
  const { grants } = useUser();
  const applications = (useQuery(applicationsQuery).data ?? []).filter(({ name }) =>
    can(permission, { application: name }),
  );
  const teams = [...new Set([scope.team, ...applications.map(({ team }) => team)])].filter(
    (team) => team && grants.some((grant) => !grant.application && (!grant.team || grant.team === team)),
  );
  return (
    <Select
      {...select}
      data={[
        ...applications.map(({ name }) => applicationOption(name)),
        ...teams.map((team = "") => ({ value: teamPrefix + team, label: t("team", { team }) })),
      ]}
      value={scope.team ? teamPrefix + scope.team : scope.application || null}
      onChange={(value) =>
        onChange(
          value?.startsWith(teamPrefix)
            ? { application: "", team: value.slice(teamPrefix.length) }
            : { application: value ?? "", team: "" },
        )
      }
      searchable
      limit={100}
    />
  );
}
