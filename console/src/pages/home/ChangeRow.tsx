import { Badge, Group, Stack, Text } from "@mantine/core";
import { IconAlertOctagon } from "@tabler/icons-react";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { parseAddress, configScope } from "../../api/address";
import { useCan } from "../../api/authorization";
import { isRevertibleAction, rollBackUnattended } from "../../api/rollback";
import { ApplicationName } from "../../components/ApplicationName";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { StateSummary } from "../../components/instances/StateSummary";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink, ConfigLink } from "../../components/links";
import { notifySuccess } from "../../components/notify";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { RollbackButton, type RevisionTarget } from "../../rollback/RollbackButton";
import { messages as rollbackMessages } from "../../rollback/messages";
import type { RecentChange } from "./changes";
import classes from "./Home.module.css";
import { messages } from "./messages";

// An ordinary publish has no mark.
const marks = {
  "config.delete": "config_delete",
  "config.rollback": "config_rollback",
  "config.import": "config_import",
  "config.restore": "config_restore",
  "gray.start": "gray_start",
  "gray.change": "gray_change",
  "gray.promote": "gray_promote",
  "gray.abandon": "gray_abandon",
} as const;

const maxApplications = 3;

function ChangeScope({
  change: { scopes, scope_count, configs, config_count, action, revision, instances },
}: {
  change: RecentChange;
}) {
  const t = useMessages(messages);
  const visible = scopes.slice(0, maxApplications).map(parseAddress);
  const only = config_count === 1 && configs[0] && parseAddress(configs[0].name);
  const isGray = action === "gray.start" || action === "gray.change";
  const isRunning = isGray && instances !== undefined; // an ended one has none, and is only in the history
  return (
    <>
      {[...new Set(scopes.map((scope) => parseAddress(scope).env))].map((env) => (
        <EnvironmentBadge key={env} name={env} size="sm" />
      ))}
      {[...new Set(visible.map(({ app }) => app))].map((app) => (
        <AnchorLink key={app} to="/apps/$app" params={{ app }} inherit fw={600}>
          <ApplicationName name={app} />
        </AnchorLink>
      ))}
      {scope_count > visible.length && <span>+{scope_count - visible.length}</span>}
      {only ? (
        <ConfigLink
          to={only}
          tab={isRunning ? "gray" : "history"}
          revision={isGray && !isRunning ? revision : undefined}
        >
          {only.cluster === "default" ? only.name : `${only.cluster} / ${only.name}`}
        </ConfigLink>
      ) : (
        <Text span inherit c="dimmed">
          {t("configs", { count: config_count })}
        </Text>
      )}
    </>
  );
}

function ChangeBadges({ change: { action, emergency, gray, gray_percent, change_request } }: { change: RecentChange }) {
  const t = useMessages(messages);
  const mark = action in marks && t(marks[action as keyof typeof marks]);
  return (
    <>
      {emergency && <Badge color="caution">{t("emergency")}</Badge>}
      {mark && (
        <Badge color={gray ? "violet" : "gray"}>
          {[mark, gray, Number(gray_percent) > 0 && `${gray_percent}%`].filter(Boolean).join(" · ")}
        </Badge>
      )}
      {change_request && (
        <AnchorLink to="/changes/$number" params={{ number: String(change_request) }} inherit>
          {t("request", { number: change_request })}
        </AnchorLink>
      )}
    </>
  );
}

// What the leader has found. Its reason names instances.
function FailureMessage({ action, failure }: { action: string; failure: NonNullable<RecentChange["failure"]> }) {
  const t = useMessages(messages);
  const description = action === "gray.abandon" ? "stopped" : action === "gray.change" ? "paused" : "harms";
  return (
    <Text inherit c={failure.changed_since ? "dimmed" : "failure"}>
      <IconAlertOctagon size={16} className={classes.icon} aria-hidden /> <b>{t(description)}</b>{" "}
      <span lang="en">{failure.reason}</span> {failure.inconclusive && t("inconclusive")}
    </Text>
  );
}

// One click for a change that harms instances. Whatever needs a decision, such as approvals, opens the dialog.
function QuickRollbackButton({ target, count, onOpen }: { target: RevisionTarget; count: number; onOpen: () => void }) {
  const t = useMessages(rollbackMessages);
  const client = useQueryClient();
  const run = useMutation({
    mutationFn: () =>
      rollBackUnattended(target).then(({ revision }) => notifySuccess(t("done", { count, revision })), onOpen),
    onSettled: () => client.invalidateQueries({ queryKey: ["recent changes"] }),
  });
  return (
    <RollbackButton
      revision={target.revision}
      onOpen={() => run.mutate()}
      aria-haspopup={false}
      variant="filled"
      loading={run.isPending}
      size="xs"
      className={classes.action}
    />
  );
}

// One revision, as far as the user may read it.
export function ChangeRow({
  change,
  onRollBack,
}: {
  change: RecentChange;
  onRollBack: (description: RevisionTarget) => void;
}) {
  const t = useMessages(messages);
  const can = useCan();
  const { revision, author, action, configs, config_count, scopes, scope_count, instances, failure } = change;
  const reason = [change.emergency, change.comment].filter((text) => text && text !== failure?.reason).join(" · ");
  const compared = configs.filter(({ difference }) => difference !== "other" || !change.gray);
  const isReplaced =
    configs.length === config_count &&
    configs.every((config) => config.changed_since) &&
    !instances?.have &&
    !instances?.incomplete;
  const canRollBack = scopes.every((address) => can("edit_draft", configScope(parseAddress(address))));
  const isHarmful =
    failure !== undefined && !failure.changed_since && !["gray.abandon", "gray.change"].includes(action);
  // The row shows all that a rollback would change, and it would delete no config.
  const isPlain = configs.length === config_count && configs.every(({ difference }) => difference !== "right_only");
  const target = { revision, scope: scope_count === 1 ? scopes[0] : undefined };
  return (
    <li className={classes.change} data-harmful={isHarmful || undefined} aria-label={t("revision", { revision })}>
      <div className={classes.author}>
        <RelativeTime at={change.time} />
        <AnchorLink
          from="/"
          to="/"
          search={(before) => ({ ...before, author })}
          title={t("only_by", { author })}
          inherit
          py={2}
        >
          {author}
        </AnchorLink>
        <Text span size="xs" c="dimmed">
          {t("revision", { revision })}
        </Text>
      </div>
      <Stack gap={4} className={classes.summary}>
        <Group gap="4px 10px">
          <ChangeScope change={change} />
          <ChangeBadges change={change} />
        </Group>
        {failure && <FailureMessage action={action} failure={failure} />}
        {reason && (
          <Text inherit lineClamp={2} title={reason}>
            {reason}
          </Text>
        )}
        {compared.length > 0 && <KeyChanges configs={compared} limit={5} />}
        {config_count > configs.length && compared.some(({ keys }) => keys.length > 0) && (
          <Text size="xs" c="dimmed">
            {t("keys_of_first", { count: configs.length })}
          </Text>
        )}
      </Stack>
      {isReplaced && (
        <Text inherit className={classes.instances} c="dimmed">
          {t("replaced")}
        </Text>
      )}
      {instances && !isReplaced && (
        <div className={classes.instances}>
          <Text
            inherit
            c={
              instances.incomplete
                ? "caution"
                : !failure && instances.have === instances.total && instances.states.unknown === 0
                  ? "teal"
                  : "dimmed"
            }
          >
            {t("instances", { have: instances.have, count: instances.total })} {instances.incomplete && t("incomplete")}
          </Text>
          <StateSummary counts={instances.states} />
        </div>
      )}
      {canRollBack &&
        isRevertibleAction(action) &&
        (isHarmful && isPlain ? (
          <QuickRollbackButton target={target} count={config_count} onOpen={() => onRollBack(target)} />
        ) : (
          <RollbackButton revision={revision} onOpen={() => onRollBack(target)} size="xs" className={classes.action} />
        ))}
    </li>
  );
}
