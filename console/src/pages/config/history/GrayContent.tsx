import { Loader } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { grayTextQuery } from "../../../api/gray";
import { formatAddress, type ConfigAddress } from "../../../api/address";
import { useRevealed } from "../../../api/revealed";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { Diff } from "../../../editor/Diff";
import { useMessages } from "../../../i18n";
import { releaseQuery, type Release } from "../queries";
import { SecretPlaceholder } from "../SecretPlaceholder";
import type { GrayHistoryEntry } from "./queries";
import { messages } from "./messages";

interface Props {
  address: ConfigAddress;
  gray: GrayHistoryEntry;
  base: Release;
  height: string;
}

// The difference between a content of a gray release and the release on which it is based.
export function GrayContent({ address, gray, base, height }: Props) {
  const t = useMessages(messages);
  const [isRevealed, reveal] = useRevealed(formatAddress(address));
  const enabled = isRevealed || !base.secret;
  const old = useQuery({ ...releaseQuery(address, base.release), enabled });
  const now = useQuery({ ...grayTextQuery({ ...gray, name: `@${gray.revision}` }), enabled });

  if (!enabled) return <SecretPlaceholder addresses={[address]} onReveal={reveal} />;
  const failed = [old, now].find((query) => query.error && !query.data);
  if (failed) return <ErrorAlert error={failed.error} onRetry={() => void failed.refetch()} />;
  if (!old.data || now.isPending) return <Loader m="md" />;
  return (
    <Diff
      before={old.data.content}
      after={now.data ?? ""}
      format={base.format}
      beforeLabel={{ name: t("release_in", { env: address.env, version: base.release }) }}
      afterLabel={{ name: t("gray", { name: gray.name }) }}
      height={height}
    />
  );
}
