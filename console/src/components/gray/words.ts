import type { Gray } from "../../api/gray";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

export function useGrayWords() {
  const t = useTexts(texts);
  return {
    // "canary (10 %)", "canary (100 % of blue, 10.0.0.7)"
    nameOf: ({ name, percent, labels, addresses }: Gray) => {
      const all = [...labels, ...addresses];
      const some = all.length > 2 ? `${all.slice(0, 2).join(", ")}, …` : all.join(", ");
      return t(some ? "share_of" : "share", { name, percent, some });
    },
    startedBy: ({ author, started_by: starter = author }: Gray) =>
      t(starter === author ? "by" : "by_two", { starter, author }),
  };
}
