// What an environment asks of a change before it is published.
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

export function useRules(): (environment: string) => Rules {
  const environments = useQuery(environmentsQuery).data ?? [];
  return (name) => {
    const found = environments.find((one) => one.name === name);
    const approvals = found?.approvals ?? 0;
    const frozenUntil = found?.frozen_until;
    const reason = found?.frozen_reason ?? "";
    return {
      approvals,
      frozenUntil,
      reason,
      isBlocked: approvals > 0 || frozenUntil !== undefined,
      steps: found?.steps,
    };
  };
}

// Publishes without approvals and during freeze times. The history shows the reason.
export const emergencyHeader = (reason: string | undefined) =>
  reason === undefined ? {} : { "X-Config-Emergency": encodeURIComponent(reason) };
