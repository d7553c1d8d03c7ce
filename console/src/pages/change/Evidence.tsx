import { lazy, Suspense } from "react";
import { Anchor, Skeleton, Text } from "@mantine/core";

import { basePath } from "../../api/basePath";
import { hasFailed, type Change } from "../../api/changes";
import { formatError } from "../../api/errors";
import { getLanguage, useMessages } from "../../i18n";
import { messages } from "./messages";

const ErrorRateChart = lazy(() => import("./ErrorRateChart"));

const kinds = ["healthy", "validated", "running", "unobserved"] as const;

// What the outcome of a change rests on: what its instances have shown, and how their requests went.
export function Evidence({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { evidence } = change;
  if (!evidence) return null;
  const { restart_keys: restartKeys = [], overridden_keys: overriddenKeys = [], requests = [], experiment } = evidence;
  const docs = `${basePath}/docs${getLanguage() === "zh" ? "/zh" : ""}`;
  // The count `healthy` includes the instances whose reports have stopped the change.
  const counts = kinds
    .filter((kind) => evidence[kind] > 0)
    .map((kind) => t(kind === "healthy" && hasFailed(change) ? "reporting" : kind, { count: evidence[kind] }));
  return (
    <>
      {counts.length > 0 && (
        <Text size="sm">
          <b>{t("evidence")}</b> {counts.join(" · ")}
        </Text>
      )}
      {evidence.running + evidence.unobserved > 0 && (
        <Text size="sm" c="dimmed">
          {t("not_validated", { count: evidence.running + evidence.unobserved })}{" "}
          <Anchor href={`${docs}/connect.html#spring-boot`} target="_blank" underline="always" inherit>
            {t("add_starter")}
          </Anchor>
        </Text>
      )}
      {restartKeys.length > 0 && (
        <Text size="sm" style={{ overflowWrap: "anywhere" }}>
          <b>{t("restart_keys")}</b> <bdi className="mono">{restartKeys.join(", ")}</bdi>
        </Text>
      )}
      {restartKeys.length > 0 && !evidence.started && change.baking_until && <Text size="sm">{t("awaits_start")}</Text>}
      {overriddenKeys.length > 0 && (
        <Text size="sm" style={{ overflowWrap: "anywhere" }}>
          <b>{t("overridden_keys")}</b> <bdi className="mono">{overriddenKeys.join(", ")}</bdi>
        </Text>
      )}
      {evidence.unusable_metrics ? (
        <Text size="sm">{t("unusable_metrics", { count: evidence.unusable_metrics })}</Text>
      ) : null}
      {experiment?.description && (
        <Text size="sm" style={{ overflowWrap: "anywhere" }}>
          <b>{t("experiment")}</b> {formatError(experiment.description)}
        </Text>
      )}
      {requests.length > 0 && (
        <Suspense fallback={<Skeleton h={257} />}>
          <ErrorRateChart windows={requests} />
        </Suspense>
      )}
      {requests.length === 0 && counts.length > 0 && (
        <Text size="sm" c="dimmed">
          {t("no_requests")}{" "}
          <Anchor
            href={`${docs}/libraries.html#${t("how_to_report_section")}`}
            target="_blank"
            underline="always"
            inherit
          >
            {t("how_to_report")}
          </Anchor>
        </Text>
      )}
    </>
  );
}
