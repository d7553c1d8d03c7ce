// Converts between the fields of the form and the rule in the API.
import type { Gray } from "../../../api/gray";

export interface Rule {
  name: string;
  percent: string | number;
  labels: string[];
  addresses: string[];
}

export const ruleOf = ({ name = "canary", percent = 10, labels = [], addresses = [] }: Partial<Gray>): Rule => ({
  name,
  percent,
  labels,
  addresses,
});

export const toRule = ({ percent, labels, addresses }: Rule) => ({ percent: Number(percent), labels, addresses });
