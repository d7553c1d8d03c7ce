import { api, unwrap, type Schemas } from "../../../api/client";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { useMessages } from "../../../i18n";
import { roleMessages } from "../roles";
import { messages } from "./messages";

export type Grant = Schemas["Grant"];

export const isSameGrant = (a: Grant, b: Grant) =>
  a.role === b.role && a.environment === b.environment && a.application === b.application && a.team === b.team;

export const addGrant = (name: string, grant: Grant) =>
  unwrap(api.POST("/v1/users/{name}/grants", { params: { path: { name } }, body: grant }));

export const revokeGrant = (name: string, grant: Grant) =>
  unwrap(api.DELETE("/v1/users/{name}/grants", { params: { path: { name } }, body: grant }));

// "Publisher · prod · order-service"
export function useFormatGrant(): (grant: Grant) => string {
  const t = useMessages(messages);
  const applicationLabel = useApplicationLabel();
  const role = useMessages(roleMessages);
  return (grant) => {
    const team = grant.team && t("team_of", { name: grant.team });
    const scopes = [grant.environment, applicationLabel(grant.application), team].filter(Boolean);
    return [role(grant.role), ...(scopes.length > 0 ? scopes : [t("everywhere")])].join(" · ");
  };
}
