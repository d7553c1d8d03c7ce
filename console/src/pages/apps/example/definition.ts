// The example of `config-center demo`. examples/petclinic/README.md describes its format.
import definition from "../../../../../examples/petclinic/example.json?raw";

import type { Schemas } from "../../../api/client";
import { parseAddress } from "../../../api/address";

export interface Step {
  demo_only?: boolean;
  method: string;
  path: string;
  query?: Record<string, string>;
  body?: string | { description?: string; configs?: { address: string }[] };
}

export const steps = (JSON.parse(definition) as { steps: Step[] }).steps.filter((step) => !step.demo_only);

const bodyFields = ({ body }: Step) => (typeof body === "object" ? body : {});

// Their descriptions, by name.
export const applications = new Map(
  steps.flatMap((step) => {
    const name = /^\/v1\/applications\/(.+)/.exec(step.path)?.[1];
    return name ? [[name, bodyFields(step).description] as const] : [];
  }),
);

export const environments = [
  ...new Set(steps.flatMap((step) => bodyFields(step).configs ?? []).map(({ address }) => parseAddress(address).env)),
];

// Recognizes an example application by name and description, since a user's application can have the same name.
export const isExampleApplication = ({ name, description }: Schemas["Application"]) =>
  applications.get(name) === description;
