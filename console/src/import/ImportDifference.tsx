import { Alert, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { readPublished } from "../api/contents";
import { dependsOn } from "../api/dependencies";
import { parseKey } from "../api/keys";
import { Failure } from "../components/Failure";
import { Difference } from "../editor/Difference";
import { useTexts } from "../i18n";
import { texts } from "./texts";

// What is published now, and what the import would publish.
export function ImportDifference({ name, content }: { name: string; content: Uint8Array }) {
  const t = useTexts(texts);
  const now = useQuery({
    queryKey: ["import", name],
    queryFn: () => readPublished(parseKey(name)),
    meta: dependsOn(["config"], parseKey(name)),
  });
  if (now.error) return <Failure error={now.error} />;
  if (!now.data) return <Skeleton h={80} />;
  if (now.data.secret) return <Alert py="xs">{t("secret")}</Alert>;
  return (
    <Difference
      before={now.data.content}
      after={new TextDecoder().decode(content)}
      format={now.data.format}
      beforeLabel={{ name: t("published", { version: now.data.version }) }}
      afterLabel={{ name: t("imported") }}
      height="18rem"
    />
  );
}
