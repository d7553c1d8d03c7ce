import { Alert, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { useCan, useCanEverywhere } from "../../../api/authorization";
import { RelativeTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

const lookbackMs = 5 * 60_000; // ms

function useLatestRecord(filter: { action: string; outcome?: string; target?: string }, enabled: boolean) {
  return useQuery({
    queryKey: ["audit", "latest", filter],
    queryFn: async () => {
      const query = { ...filter, from: new Date(Date.now() - lookbackMs).toISOString(), limit: 1 };
      return ((await unwrap(api.GET("/v1/audit", { params: { query } }))) as Schemas["AuditPage"]).items[0] ?? null;
    },
    enabled,
    refetchInterval: 5000, // a refusal is recorded without a commit
    meta: { live: false },
  }).data;
}

// Why a program may be missing: the latest refusals in the audit log, as far as the user may read it.
export function DeniedRequests({ app, environment }: { app: string; environment: string }) {
  const t = useMessages(messages);
  const can = useCan();
  const scope = { environment, application: app };
  const denied = useLatestRecord(
    { action: "config.read", outcome: "permission_denied", target: `${environment}/${app}` },
    environment !== "" && (can("read_audit", scope) || can("publish", scope)),
  );
  // These records do not name an application.
  const unknown = useLatestRecord({ action: "authenticate" }, useCanEverywhere()("read_audit"));
  if (!denied && !unknown) return null;
  return (
    <Alert color="yellow" title={t("refused")} role="note">
      {denied && (
        <Text size="sm">
          <RelativeTime at={denied.time} /> ·{" "}
          {t("denied", { address: denied.address, actor: denied.actor, app, environment })}
        </Text>
      )}
      {unknown && (
        <Text size="sm">
          <RelativeTime at={unknown.time} /> · {t("unknown_key", { address: unknown.address })}
        </Text>
      )}
    </Alert>
  );
}
