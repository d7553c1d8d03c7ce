// Converts between the fields of the form and the steps in the API.
import type { Gray, GrayChange } from "../../../api/gray";

export interface Steps {
  isOn: boolean;
  percents: string[];
  every: string;
  thenPromote: boolean;
  guard: "none" | "prometheus" | "webhook";
  prometheus: string;
  query: string;
  webhook: string;
  token: string;
  onFailure: "hold" | "abandon";
}

export const stepsOf = ({ steps }: Partial<Gray>): Steps => ({
  isOn: steps !== undefined,
  percents: steps?.percents.map(String) ?? ["25", "50", "100"],
  every: steps?.every ?? "30m",
  thenPromote: steps?.then_promote ?? false,
  guard: steps?.prometheus ? "prometheus" : steps?.webhook ? "webhook" : "none",
  prometheus: steps?.prometheus ?? "",
  query: steps?.query ?? "",
  webhook: steps?.webhook ?? "",
  token: "", // the server does not return it
  onFailure: steps?.on_failure ?? "hold",
});

export const toSteps = (steps: Steps): NonNullable<GrayChange["steps"]> | null =>
  steps.isOn
    ? {
        percents: steps.percents.map(Number),
        every: steps.every,
        then_promote: steps.thenPromote,
        on_failure: steps.onFailure,
        ...(steps.guard === "prometheus" && { prometheus: steps.prometheus, query: steps.query }),
        ...(steps.guard === "webhook" && { webhook: steps.webhook }),
        ...(steps.guard !== "none" && steps.token !== "" && { token: steps.token }),
      }
    : null;
