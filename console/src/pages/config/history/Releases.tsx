import type { ReactNode } from "react";
import { Group, Loader, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { formatKey, type ConfigKey } from "../../../api/keys";
import { useRevealed } from "../../../api/revealed";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { Time } from "../../../components/Time";
import { Difference } from "../../../editor/Difference";
import { useTexts, type Translate } from "../../../i18n";
import { releaseQuery, type Release } from "../data";
import { Masked } from "../Masked";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  before: Release | undefined; // nothing, or a deletion: an empty text
  after: Release;
  height: string;
}

type T = Translate<"nothing" | "deletion" | "deletion_in" | "version" | "version_in">;

function sideOf(release: Release | undefined, env: string, t: T) {
  if (!release) return { name: t("nothing") };
  const what: ReactNode = release.deleted ? t("deletion") : t("version", { version: release.release });
  return {
    name: release.deleted ? t("deletion_in", { env }) : t("version_in", { env, version: release.release }),
    title: (
      <Group gap={8}>
        <EnvironmentBadge name={env} size="sm" />
        <Text span size="sm" fw={600}>
          {what}
        </Text>
        <Text span size="xs">
          {release.author} · <Time at={release.time} />
        </Text>
      </Group>
    ),
  };
}

// The difference of two releases of one config.
export function Releases({ configKey, before, after, height }: Props) {
  const t = useTexts(texts);
  const [isRevealed, reveal] = useRevealed(formatKey(configKey));
  const isMasked = !isRevealed && (after.secret || before?.secret === true);
  const wanted = (release: Release | undefined) => release !== undefined && !release.deleted && !isMasked;
  const old = useQuery({ ...releaseQuery(configKey, before?.release ?? 0), enabled: wanted(before) });
  const now = useQuery({ ...releaseQuery(configKey, after.release), enabled: wanted(after) });

  if (isMasked) return <Masked configKeys={[configKey]} reveal={reveal} />;
  const failed = [old, now].find((query) => query.error && !query.data);
  if (failed) return <Failure error={failed.error} retry={() => void failed.refetch()} />;
  if ((wanted(before) && !old.data) || (wanted(after) && !now.data)) return <Loader m="md" />;
  return (
    <Difference
      before={wanted(before) ? (old.data?.content ?? "") : ""}
      after={wanted(after) ? (now.data?.content ?? "") : ""}
      format={after.deleted && before ? before.format : after.format}
      beforeLabel={sideOf(before, configKey.env, t)}
      afterLabel={sideOf(after, configKey.env, t)}
      height={height}
    />
  );
}
