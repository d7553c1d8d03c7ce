import { useQuery } from "@tanstack/react-query";

import { grayQuery, isRollout } from "../../api/gray";
import type { ConfigAddress } from "../../api/address";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// The name of the running rollout. A rollback abandons it.
export const useRollout = (address: ConfigAddress) => useQuery(grayQuery(address)).data?.find(isRollout)?.name;

// A warning that names the gray releases whose instances do not get a new version; "" if there are none.
export function useGrayOverrideWarning(address: ConfigAddress): string {
  const t = useMessages(messages);
  const grays = useQuery(grayQuery(address)).data ?? [];
  const names = grays.filter((gray) => !isRollout(gray)).map(({ name }) => name);
  return names.length === 0 ? "" : t("hidden_by_gray", { names: names.join(", ") });
}
