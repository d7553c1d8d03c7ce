import { Loader } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { isForbidden } from "../../api/errors";
import { formatKey, placeOfConfig, type ConfigKey } from "../../api/keys";
import { useRevealed } from "../../api/revealed";
import { useMay, useRightsAreKnown } from "../../api/rights";
import { useUser } from "../../api/session";
import { Failure } from "../../components/Failure";
import { newestQuery } from "./data";
import { Frame } from "./Frame";
import { Masked, useMayReveal } from "./Masked";
import { NoRight } from "./NoRight";
import { open } from "./open";
import { Workspace } from "./Workspace";

// Loads the config. The text of a secret config is loaded only when the user reveals it. Without permission, the user
// sees "***" instead, and everything else.
export function Config({ configKey }: { configKey: ConfigKey }) {
  const { name: user } = useUser();
  const may = useMay();
  const areRightsKnown = useRightsAreKnown();
  const seesDrafts = may("read_draft", placeOfConfig(configKey));
  const [isRevealed, reveal] = useRevealed(formatKey(configKey));
  const mayReveal = useMayReveal()(configKey);
  const revealed = isRevealed || (areRightsKnown && !mayReveal);

  const newest = useQuery(newestQuery(configKey));
  const isSecret = newest.data?.secret === true && !newest.data.deleted;
  const opened = useQuery({
    queryKey: ["config", formatKey(configKey), "opened"],
    queryFn: ({ client }) => open(client, configKey, user, seesDrafts),
    enabled: areRightsKnown && newest.data !== undefined && (!isSecret || revealed),
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });

  // One that becomes a secret while it is edited stays in sight.
  const isMasked = isSecret && !revealed && !opened.data;
  if (isForbidden(newest.error)) return <NoRight configKey={configKey} />;
  const failed = newest.data === undefined ? newest : opened;
  if (newest.data !== undefined && opened.data)
    return <Workspace configKey={configKey} newest={newest.data} opened={opened.data} />;
  return (
    <Frame configKey={configKey} newest={newest.data ?? null}>
      {failed.error ? (
        <Failure error={failed.error} retry={() => void failed.refetch()} />
      ) : isMasked ? (
        <Masked configKeys={[configKey]} reveal={reveal} />
      ) : (
        <Loader m="xl" />
      )}
    </Frame>
  );
}
