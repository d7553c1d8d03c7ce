import { Badge, Group, Stack, Text } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { parseAddress } from "../../api/address";
import { canRollBack, hasFailed, isFailing, isInProgress, isReplaced, type Change } from "../../api/changes";
import { formatError } from "../../api/errors";
import { rollBackUnattended } from "../../api/rollback";
import { ApplicationName } from "../../components/ApplicationName";
import { Adoption } from "../../components/changes/Adoption";
import { ChangeLink, StatusBadge } from "../../components/changes/ChangeLink";
import { useChangeFormatters } from "../../components/changes/formatters";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink, ConfigLink } from "../../components/links";
import { formatActor } from "../../components/names";
import { notifySuccess } from "../../components/notify";
import { formatDateTime, RelativeTime } from "../../components/RelativeTime";
import { ReleaseSource } from "../../components/ReleaseSource";
import { useMessages } from "../../i18n";
import { RollbackButton } from "../../rollback/RollbackButton";
import { messages as rollbackMessages } from "../../rollback/messages";
import classes from "./Home.module.css";
import { messages } from "./messages";

interface Props {
  change: Change;
  onRollBack: () => void;
}

// One click undoes a change that harms instances. Whatever needs a decision, such as approvals, opens the dialog.
function RollBack({ change, onRollBack }: Props) {
  const t = useMessages(rollbackMessages);
  const client = useQueryClient();
  const { number, edits, edit_count: count } = change;
  const run = useMutation({
    mutationFn: () =>
      rollBackUnattended({ change: number }).then(
        ({ revision }) => notifySuccess(t("done", { count, revision })),
        onRollBack,
      ),
    onSettled: () => client.invalidateQueries({ queryKey: ["changes"] }),
  });
  // The row shows all that the rollback would change, and it would delete no config.
  const isQuick = isFailing(change) && edits.length === count && !edits.some(({ create }) => create);
  return (
    <RollbackButton
      change={number}
      onOpen={isQuick ? () => run.mutate() : onRollBack}
      aria-haspopup={isQuick ? false : "dialog"}
      variant={isFailing(change) ? "filled" : "default"}
      loading={run.isPending}
      size="xs"
      className={classes.action}
    />
  );
}

export function ChangeRow({ change, onRollBack }: Props) {
  const t = useMessages(messages);
  const { formatTitle, formatNumber, formatStop } = useChangeFormatters();
  const { number, state, kind, author, application: app, edits, edit_count: count, stop } = change;
  const only = count === 1 && edits[0] && parseAddress(edits[0].address);
  const summaries = edits.flatMap(({ summary }) => summary ?? []);
  const isOutdated = state === "open" && edits.some(({ outdated }) => outdated);
  const links = [
    ...(change.rolls_back ?? []).map((other) => ["rolls_back", other] as const),
    ...(["rolled_back_by", "restored_by"] as const).flatMap((name) =>
      change[name] ? [[name, change[name]] as const] : [],
    ),
  ];
  return (
    <li className={classes.change} data-harmful={isFailing(change) || undefined} aria-label={formatNumber(number)}>
      <div className={classes.status}>
        <StatusBadge change={change} />
      </div>
      <Stack gap={4} className={classes.summary}>
        <Group gap="2px 8px">
          <ChangeLink number={number} fw={600} c="var(--mantine-color-text)" lineClamp={2}>
            {formatTitle(change)}
          </ChangeLink>
          <Text span inherit c="dimmed">
            {[`#${number}`, kind !== "publish" && t(kind)].filter(Boolean).join(" · ")}
          </Text>
          {change.emergency_reason && <Badge color="caution">{t("emergency")}</Badge>}
          {change.emergency_reason && <span>{change.emergency_reason}</span>}
          {change.emergency_reason && change.publisher && change.publisher !== author && (
            <span>· {t("emergency_publisher", { name: formatActor(change.publisher) })}</span>
          )}
        </Group>
        <Group gap="2px 6px" c="dimmed">
          <EnvironmentBadge name={change.environment} size="sm" />
          <AnchorLink to="/apps/$app" params={{ app }} inherit py={2}>
            <ApplicationName name={app} />
          </AnchorLink>
          /
          {only ? (
            <ConfigLink to={only} py={2}>
              {only.cluster === "default" ? only.name : `${only.cluster} / ${only.name}`}
            </ConfigLink>
          ) : (
            <span>{t("configs", { count })}</span>
          )}
          ·
          <AnchorLink
            from="/"
            to="/"
            search={(before) => ({ ...before, author })}
            title={t("only_by", { author: formatActor(author) })}
            inherit
            c="dimmed"
            py={2}
          >
            {formatActor(author)}
          </AnchorLink>
          ·
          <RelativeTime at={change.updated_at} />
          {change.source && <ReleaseSource source={change.source} />}
        </Group>
        {summaries.length > 0 && <KeyChanges configs={summaries} limit={5} />}
        {count > summaries.length && summaries.some(({ keys }) => keys.length > 0) && (
          <Text size="xs" c="dimmed">
            {t("keys_of_first", { count: summaries.length })}
          </Text>
        )}
        {change.publish_at && <span>{t("scheduled", { time: formatDateTime(new Date(change.publish_at)) })}</span>}
        {(isOutdated || change.problem_error) && (
          <Text inherit c="dimmed">
            {isOutdated ? t("outdated") : formatError(change.problem_error)}
          </Text>
        )}
        {links.length > 0 && (
          <Group gap="2px 12px">
            {links.map(([name, other]) => (
              <ChangeLink key={name + other} number={other} py={2}>
                {t(name, { number: other })}
              </ChangeLink>
            ))}
          </Group>
        )}
        {stop && (
          <Text inherit c={hasFailed(change) && !isReplaced(change) ? "failure" : "dimmed"}>
            {formatStop(change)}
          </Text>
        )}
      </Stack>
      <Text inherit className={classes.instances} c="dimmed" component="div">
        {isReplaced(change)
          ? t("replaced")
          : (state === "published" || isInProgress(change)) && <Adoption change={change} />}
      </Text>
      {/* A rollback takes the place of the row that was just clicked. Only its own page offers to undo it. */}
      {canRollBack(change) && kind !== "rollback" && <RollBack change={change} onRollBack={onRollBack} />}
    </li>
  );
}
