import type { ReactNode } from "react";
import { Group, Loader, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { formatAddress, type ConfigAddress } from "../../../api/address";
import { useRevealed } from "../../../api/revealed";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { RelativeTime } from "../../../components/RelativeTime";
import { Diff } from "../../../editor/Diff";
import { useMessages, type Translate } from "../../../i18n";
import { releaseQuery, type Release } from "../queries";
import { SecretPlaceholder } from "../SecretPlaceholder";
import { messages } from "./messages";

interface Props {
  address: ConfigAddress;
  before: Release | undefined; // nothing, or a deletion: an empty text
  after: Release;
  height: string;
}

type T = Translate<"nothing" | "deletion" | "deletion_in" | "version" | "release_in">;

function toDiffLabel(release: Release | undefined, env: string, t: T) {
  if (!release) return { name: t("nothing") };
  const label: ReactNode = release.deleted ? t("deletion") : t("version", { version: release.release });
  return {
    name: release.deleted ? t("deletion_in", { env }) : t("release_in", { env, version: release.release }),
    title: (
      <Group gap={8}>
        <EnvironmentBadge name={env} size="sm" />
        <Text span size="sm" fw={600}>
          {label}
        </Text>
        <Text span size="xs">
          {release.author} · <RelativeTime at={release.time} />
        </Text>
      </Group>
    ),
  };
}

// The difference of two releases of one config.
export function ReleaseDiff({ address, before, after, height }: Props) {
  const t = useMessages(messages);
  const [isRevealed, reveal] = useRevealed(formatAddress(address));
  const isMasked = !isRevealed && (after.secret || before?.secret === true);
  const needsContent = (release: Release | undefined) => release !== undefined && !release.deleted && !isMasked;
  const old = useQuery({ ...releaseQuery(address, before?.release ?? 0), enabled: needsContent(before) });
  const now = useQuery({ ...releaseQuery(address, after.release), enabled: needsContent(after) });

  if (isMasked) return <SecretPlaceholder addresses={[address]} onReveal={reveal} />;
  const failed = [old, now].find((query) => query.error && !query.data);
  if (failed) return <ErrorAlert error={failed.error} onRetry={() => void failed.refetch()} />;
  if ((needsContent(before) && !old.data) || (needsContent(after) && !now.data)) return <Loader m="md" />;
  return (
    <Diff
      before={needsContent(before) ? (old.data?.content ?? "") : ""}
      after={needsContent(after) ? (now.data?.content ?? "") : ""}
      format={after.deleted && before ? before.format : after.format}
      beforeLabel={toDiffLabel(before, address.env, t)}
      afterLabel={toDiffLabel(after, address.env, t)}
      height={height}
    />
  );
}
