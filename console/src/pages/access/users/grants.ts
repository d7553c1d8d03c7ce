import { api, ask, type Schemas } from "../../../api/client";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { useTexts } from "../../../i18n";
import { roleTexts } from "../roles";
import { texts } from "./texts";

export type Grant = Schemas["Grant"];

export const isSame = (a: Grant, b: Grant) =>
  a.role === b.role && a.environment === b.environment && a.application === b.application && a.team === b.team;

export const addGrant = (name: string, grant: Grant) =>
  ask(api.POST("/v1/users/{name}/grants", { params: { path: { name } }, body: grant }));

export const revokeGrant = (name: string, grant: Grant) =>
  ask(api.DELETE("/v1/users/{name}/grants", { params: { path: { name } }, body: grant }));

// "Publisher · prod · order-service"
export function useGrantName(): (grant: Grant) => string {
  const t = useTexts(texts);
  const applicationLabel = useApplicationLabel();
  const role = useTexts(roleTexts);
  return (grant) => {
    const team = grant.team && t("team_of", { name: grant.team });
    const places = [grant.environment, applicationLabel(grant.application), team].filter(Boolean);
    return [role(grant.role), ...(places.length > 0 ? places : [t("everywhere")])].join(" · ");
  };
}
