import { Alert, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { readPublished } from "../api/contents";
import { dependsOn } from "../api/dependencies";
import { parseAddress } from "../api/address";
import { ErrorAlert } from "../components/ErrorAlert";
import { Diff } from "../editor/Diff";
import { useMessages } from "../i18n";
import { messages } from "./messages";

interface Props {
  name: string;
  content: Uint8Array;
  baseRelease: number | undefined; // set if the node merges the file with later releases
}

const encodingsByMark: Record<string, string> = { "255,254": "utf-16le", "254,255": "utf-16be" };

// What the import changes. A file that is merged changes only what differs from the release that was exported.
export function ImportDiff({ name, content, baseRelease }: Props) {
  const t = useMessages(messages);
  const published = useQuery({
    queryKey: ["import", name, baseRelease],
    queryFn: () => readPublished(parseAddress(name), baseRelease),
    meta: dependsOn(["config"], parseAddress(name)),
  });
  if (published.error) return <ErrorAlert error={published.error} />;
  if (!published.data) return <Skeleton h={80} />;
  if (published.data.secret) return <Alert py="xs">{t("secret")}</Alert>;
  return (
    <Diff
      before={published.data.content}
      after={new TextDecoder(encodingsByMark[`${content[0]},${content[1]}`]).decode(content)}
      format={published.data.format}
      beforeLabel={{ name: t("published", { version: published.data.release }) }}
      afterLabel={{ name: t("imported") }}
      height="18rem"
    />
  );
}
