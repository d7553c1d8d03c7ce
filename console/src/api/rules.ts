// What an environment and a team ask of a change before it is published.
import { useQuery } from "@tanstack/react-query";

import type { Schemas } from "./client";
import { environmentsQuery } from "./rights";

export type RequiredSteps = NonNullable<Schemas["Environment"]["steps"]>;

export interface Rules {
  approvals: number; // of others, in a change request
  frozenUntil: string | undefined; // no ordinary change before
  reason: string; // of the freeze time
  isBlocked: boolean; // nothing is published there without a change request
  steps: RequiredSteps | undefined; // in which each change is rolled out
}

// For a change of these applications, or of these configs as inApplication() names them.
// The node has added the rules of the environment to those of each team.
export function useRules(): (environment: string, ...applications: string[]) => Rules {
  const environments = useQuery(environmentsQuery).data ?? [];
  return (name, ...applications) => {
    const found = environments.find((one) => one.name === name);
    const teams = (found?.teams ?? []).filter((team) =>
      applications.some((one) => team.applications.includes(one.split("/")[0] ?? "") || team.configs?.includes(one)),
    );
    const all = [...teams, ...(found ? [found] : [])];
    const approvals = Math.max(0, ...all.map((one) => one.approvals ?? 0));
    const frozen = all.find((one) => one.frozen_until !== undefined);
    return {
      approvals,
      frozenUntil: frozen?.frozen_until,
      reason: frozen?.frozen_reason ?? "",
      isBlocked: approvals > 0 || frozen !== undefined,
      steps: all.find((one) => one.steps !== undefined)?.steps,
    };
  };
}

// Publishes without approvals and during freeze times. The history shows the reason.
export const emergencyHeader = (reason: string | undefined) =>
  reason === undefined ? {} : { "X-Config-Emergency": encodeURIComponent(reason) };
