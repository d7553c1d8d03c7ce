import { useQuery } from "@tanstack/react-query";

import { grayQuery } from "../../api/gray";
import type { ConfigKey } from "../../api/keys";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// A warning that names the gray releases whose instances do not get a new version; "" if there are none.
export function useHiddenByGray(configKey: ConfigKey): string {
  const t = useTexts(texts);
  const names = useQuery(grayQuery(configKey)).data?.map(({ name }) => name) ?? [];
  return names.length === 0 ? "" : t("hidden_by_gray", { names: names.join(", ") });
}
