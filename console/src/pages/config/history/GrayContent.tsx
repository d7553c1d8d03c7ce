import { Loader } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { grayTextQuery } from "../../../api/gray";
import { formatKey, type ConfigKey } from "../../../api/keys";
import { useRevealed } from "../../../api/revealed";
import { Failure } from "../../../components/Failure";
import { Difference } from "../../../editor/Difference";
import { useTexts } from "../../../i18n";
import { releaseQuery, type Release } from "../data";
import { Masked } from "../Masked";
import type { PastGray } from "./data";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  gray: PastGray;
  base: Release;
  height: string;
}

// The difference between a content of a gray release and the release on which it is based.
export function GrayContent({ configKey, gray, base, height }: Props) {
  const t = useTexts(texts);
  const [isRevealed, reveal] = useRevealed(formatKey(configKey));
  const enabled = isRevealed || !base.secret;
  const old = useQuery({ ...releaseQuery(configKey, base.release), enabled });
  const now = useQuery({ ...grayTextQuery({ ...gray, name: `@${gray.revision}` }), enabled });

  if (!enabled) return <Masked configKeys={[configKey]} reveal={reveal} />;
  const failed = [old, now].find((query) => query.error && !query.data);
  if (failed) return <Failure error={failed.error} retry={() => void failed.refetch()} />;
  if (!old.data || now.isPending) return <Loader m="md" />;
  return (
    <Difference
      before={old.data.content}
      after={now.data ?? ""}
      format={base.format}
      beforeLabel={{ name: t("version_in", { env: configKey.env, version: base.release }) }}
      afterLabel={{ name: t("gray", { name: gray.name }) }}
      height={height}
    />
  );
}
