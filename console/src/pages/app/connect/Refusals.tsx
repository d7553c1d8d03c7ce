import { Alert, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { useMay, useMayEverywhere } from "../../../api/rights";
import { Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

const recent = 5 * 60_000; // ms

function useLatestRecord(filter: { action: string; outcome?: string; target?: string }, enabled: boolean) {
  return useQuery({
    queryKey: ["audit", "latest", filter],
    queryFn: async () => {
      const query = { ...filter, from: new Date(Date.now() - recent).toISOString(), limit: 1 };
      return ((await ask(api.GET("/v1/audit", { params: { query } }))) as Schemas["AuditPage"]).items[0] ?? null;
    },
    enabled,
    refetchInterval: 5000, // a refusal is recorded without a commit
    meta: { live: false },
  }).data;
}

// Why a program may be missing: the latest refusals in the audit log, as far as the user may read it.
export function Refusals({ app, environment }: { app: string; environment: string }) {
  const t = useTexts(texts);
  const may = useMay();
  const place = { environment, application: app };
  const denied = useLatestRecord(
    { action: "config.read", outcome: "permission_denied", target: `${environment}/${app}` },
    environment !== "" && (may("read_audit", place) || may("publish", place)),
  );
  // These records do not name an application.
  const unknown = useLatestRecord({ action: "authenticate" }, useMayEverywhere()("read_audit"));
  if (!denied && !unknown) return null;
  return (
    <Alert color="yellow" title={t("refused")} role="note">
      {denied && (
        <Text size="sm">
          <Time at={denied.time} /> · {t("denied", { address: denied.address, actor: denied.actor, app, environment })}
        </Text>
      )}
      {unknown && (
        <Text size="sm">
          <Time at={unknown.time} /> · {t("unknown_key", { address: unknown.address })}
        </Text>
      )}
    </Alert>
  );
}
