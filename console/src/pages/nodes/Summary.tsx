import { Alert, Button, Group, Text, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconAlertTriangle, IconCircleCheck, IconCircleX, IconInfoCircle } from "@tabler/icons-react";

import { language, useTexts } from "../../i18n";
import { groupOf, nodeName, votes } from "./group";
import classes from "./Nodes.module.css";
import { healthQuery, type Member, type NodeStatus } from "./queries";
import { texts } from "./texts";

const checkNames = {
  reads: "reads",
  writes: "writes",
  freshness: "freshness",
  audit: "audit_check",
  archive: "archive_check",
  edge: "edge_check",
} as const;

function Checks({ isAlone }: { isAlone: boolean }) {
  const t = useTexts(texts);
  const all = useQuery(healthQuery).data?.checks ?? [];
  const checks = all.filter((check) => !(isAlone && check.name === "freshness")); // it is the leader itself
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

function useSentence(status: NodeStatus) {
  const t = useTexts(texts);
  const group = groupOf(status);
  if (status.leader_id === 0) {
    return {
      color: "failure",
      icon: <IconAlertTriangle />,
      title: t("leaderless"),
      text: status.error ?? t("leaderless_why"),
    };
  }
  const named = (members: Member[]) => ({
    nodes: new Intl.ListFormat(language()).format(members.map((member) => nodeName(t, member.node))),
    count: members.length,
  });
  if (group.lagging.length > 0) {
    const stopsChanges = group.lagging.some((member) => member.is_leader && member.stalled);
    return {
      color: stopsChanges ? "failure" : "caution",
      icon: <IconAlertTriangle />,
      title: t("lagging", named(group.lagging)),
      text: t(stopsChanges ? "lagging_leader" : "lagging_why"),
    };
  }
  if (group.members.length === 1)
    return { color: "blue", icon: <IconInfoCircle />, title: t("one"), text: t("one_why") };
  if (group.unknown.length > 0) {
    return {
      color: "caution",
      icon: <IconAlertTriangle />,
      title: t("not_known"),
      text: t("not_known_why", { leader: nodeName(t, status.leader_id), node: nodeName(t, status.node_id) }),
    };
  }
  if (group.lost.length > 0) {
    return {
      color: "caution",
      icon: <IconAlertTriangle />,
      title: t("lost", named(group.lost)),
      text: t(group.spare > 0 || !group.lost.some(votes) ? "lost_why" : "lost_last"),
    };
  }
  return {
    color: "teal",
    icon: <IconCircleCheck />,
    title: t("well", { count: group.members.length, leader: nodeName(t, status.leader_id) }),
    text: group.spare > 0 ? t("survives", { count: group.spare }) : t("survives_none"),
  };
}

// How the group is, in a sentence and with what to do.
export function Summary({ status, openHow }: { status: NodeStatus; openHow: () => void }) {
  const t = useTexts(texts);
  const { color, icon, title, text } = useSentence(status);
  const isAlone = status.members.length === 1;
  return (
    <Alert color={color} icon={icon} title={title} mb="lg" role="status">
      <Group justify="space-between" align="end" gap="sm">
        <div>
          <Text size="sm">{text}</Text>
          {status.error && status.leader_id !== 0 && <Text size="sm">{status.error}</Text>}
          <Checks isAlone={isAlone} />
        </div>
        {isAlone && (
          <Button size="xs" variant="default" onClick={openHow}>
            {t("how")}
          </Button>
        )}
      </Group>
    </Alert>
  );
}
