// Converts between the fields of the form and the rule in the API.
import type { Gray } from "../../../api/gray";

export interface Rule {
  name: string;
  percent: string | number | undefined; // absent: the user has not chosen one
  labels: string[];
  addresses: string[];
}

export const ruleOf = ({ name = "canary", percent, labels = [], addresses = [] }: Partial<Gray>): Rule => ({
  name,
  percent,
  labels,
  addresses,
});

// A tenth of one host is usually no instance, so labels and addresses begin with all their instances.
export const percentOf = ({ percent, labels, addresses }: Rule) =>
  percent ?? (labels.length + addresses.length > 0 ? 100 : 10);

export const toRule = (rule: Rule) => ({
  percent: Number(percentOf(rule)),
  labels: rule.labels,
  addresses: rule.addresses,
});
