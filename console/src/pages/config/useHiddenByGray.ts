import { useQuery } from "@tanstack/react-query";

import { grayQuery, isRollout } from "../../api/gray";
import type { ConfigKey } from "../../api/keys";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// The name of the running rollout. A rollback abandons it.
export const useRollout = (configKey: ConfigKey) => useQuery(grayQuery(configKey)).data?.find(isRollout)?.name;

// A warning that names the gray releases whose instances do not get a new version; "" if there are none.
export function useHiddenByGray(configKey: ConfigKey): string {
  const t = useTexts(texts);
  const grays = useQuery(grayQuery(configKey)).data ?? [];
  const names = grays.filter((gray) => !isRollout(gray)).map(({ name }) => name);
  return names.length === 0 ? "" : t("hidden_by_gray", { names: names.join(", ") });
}
