import { Alert, Button, Group, Text, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconAlertTriangle, IconCircleCheck, IconCircleX, IconInfoCircle } from "@tabler/icons-react";

import { getLanguage, useMessages } from "../../i18n";
import { computeClusterHealth, nodeName, isVoter } from "./clusterHealth";
import classes from "./Nodes.module.css";
import { healthQuery, type Member, type NodeStatus } from "./queries";
import { messages } from "./messages";

const checkNames = {
  reads: "reads",
  writes: "writes",
  freshness: "freshness",
  audit: "audit_check",
  archive: "archive_check",
  edge: "edge_check",
} as const;

function HealthChecks({ isSingleNode }: { isSingleNode: boolean }) {
  const t = useMessages(messages);
  const all = useQuery(healthQuery).data?.checks ?? [];
  const checks = all.filter((check) => !(isSingleNode && check.name === "freshness")); // it is the leader itself
  return (
    <ul className={classes.checks} aria-label={t("checks")}>
      {checks.map(({ name, status, message }) => {
        const known = checkNames[name as keyof typeof checkNames];
        return (
          <li key={name} data-failing={status !== "ok" || undefined}>
            {status === "ok" ? <IconCircleCheck size={16} /> : <IconCircleX size={16} />}
            <Tooltip label={message} multiline maw={420}>
              <span>{known ? t(known) : name}</span>
            </Tooltip>
          </li>
        );
      })}
    </ul>
  );
}

function useHealthMessage(status: NodeStatus) {
  const t = useMessages(messages);
  const health = computeClusterHealth(status);
  if (status.leader_id === 0) {
    return {
      color: "failure",
      icon: <IconAlertTriangle />,
      title: t("leaderless"),
      text: status.error ?? t("leaderless_explanation"),
    };
  }
  const named = (members: Member[]) => ({
    nodes: new Intl.ListFormat(getLanguage()).format(members.map((member) => nodeName(t, member.node))),
    count: members.length,
  });
  if (health.lagging.length > 0) {
    const stopsChanges = health.lagging.some((member) => member.is_leader && member.stalled);
    return {
      color: stopsChanges ? "failure" : "caution",
      icon: <IconAlertTriangle />,
      title: t("lagging", named(health.lagging)),
      text: t(stopsChanges ? "lagging_leader" : "lagging_explanation"),
    };
  }
  if (health.members.length === 1)
    return { color: "blue", icon: <IconInfoCircle />, title: t("one"), text: t("one_explanation") };
  if (health.unknown.length > 0) {
    return {
      color: "caution",
      icon: <IconAlertTriangle />,
      title: t("not_known"),
      text: t("not_known_explanation", { leader: nodeName(t, status.leader_id), node: nodeName(t, status.node_id) }),
    };
  }
  if (health.lost.length > 0) {
    return {
      color: "caution",
      icon: <IconAlertTriangle />,
      title: t("lost", named(health.lost)),
      text: t(health.faultTolerance > 0 || !health.lost.some(isVoter) ? "lost_explanation" : "lost_last"),
    };
  }
  return {
    color: "teal",
    icon: <IconCircleCheck />,
    title: t("well", { count: health.members.length, leader: nodeName(t, status.leader_id) }),
    text: health.faultTolerance > 0 ? t("survives", { count: health.faultTolerance }) : t("survives_none"),
  };
}

// Summarizes the health of the cluster and recommends an action.
export function HealthSummary({ status, onAddNode }: { status: NodeStatus; onAddNode: () => void }) {
  const t = useMessages(messages);
  const { color, icon, title, text } = useHealthMessage(status);
  const isSingleNode = status.members.length === 1;
  return (
    <Alert color={color} icon={icon} title={title} mb="lg" role="status">
      <Group justify="space-between" align="end" gap="sm">
        <div>
          <Text size="sm">{text}</Text>
          {status.error && status.leader_id !== 0 && <Text size="sm">{status.error}</Text>}
          <HealthChecks isSingleNode={isSingleNode} />
        </div>
        {isSingleNode && (
          <Button size="xs" variant="default" onClick={onAddNode}>
            {t("how")}
          </Button>
        )}
      </Group>
    </Alert>
  );
}
