import { Loader } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { isForbidden } from "../../api/errors";
import { formatAddress, configScope, type ConfigAddress } from "../../api/address";
import { useRevealed } from "../../api/revealed";
import { useCan } from "../../api/authorization";
import { useUser } from "../../api/session";
import { ErrorAlert } from "../../components/ErrorAlert";
import { latestReleaseQuery } from "./queries";
import { ConfigLayout } from "./ConfigLayout";
import { SecretPlaceholder, useCanReveal } from "./SecretPlaceholder";
import { AccessDenied } from "./AccessDenied";
import { loadInitialBuffer } from "./initialBuffer";
import { Workspace } from "./Workspace";

// Loads the config. The text of a secret config is loaded only when the user reveals it. Without permission, the user
// sees "***" instead, and everything else.
export function ConfigLoader({ address }: { address: ConfigAddress }) {
  const { name: user } = useUser();
  const can = useCan();
  const canReadDrafts = can("read_draft", configScope(address));
  const [isRevealed, reveal] = useRevealed(formatAddress(address));
  const canReveal = useCanReveal()(address);
  const revealed = isRevealed || !canReveal;

  const latest = useQuery(latestReleaseQuery(address));
  const isSecret = latest.data?.secret === true && !latest.data.deleted;
  const opened = useQuery({
    queryKey: ["config", formatAddress(address), "opened"],
    queryFn: ({ client }) => loadInitialBuffer(client, address, user, canReadDrafts),
    enabled: latest.data !== undefined && (!isSecret || revealed),
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });

  // One that becomes a secret while it is edited stays in sight.
  const isMasked = isSecret && !revealed && !opened.data;
  if (isForbidden(latest.error)) return <AccessDenied address={address} />;
  const failed = latest.data === undefined ? latest : opened;
  if (latest.data !== undefined && opened.data)
    return <Workspace address={address} latest={latest.data} opened={opened.data} />;
  return (
    <ConfigLayout address={address} latest={latest.data ?? null}>
      {failed.error ? (
        <ErrorAlert error={failed.error} onRetry={() => void failed.refetch()} />
      ) : isMasked ? (
        <SecretPlaceholder addresses={[address]} onReveal={reveal} />
      ) : (
        <Loader m="xl" />
      )}
    </ConfigLayout>
  );
}
