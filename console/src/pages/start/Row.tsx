import { Badge, Group, Stack, Text } from "@mantine/core";
import { IconAlertOctagon } from "@tabler/icons-react";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { parseKey, placeOfConfig } from "../../api/keys";
import { useMay } from "../../api/rights";
import { canBeRolledBack, rollBackNow } from "../../api/rollback";
import { ApplicationName } from "../../components/ApplicationName";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { States } from "../../components/instances/States";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink, ConfigLink } from "../../components/links";
import { notifyDone } from "../../components/notify";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { RollBackButton, type OfRevision } from "../../rollback/RollBackButton";
import { texts as rollbackTexts } from "../../rollback/texts";
import type { Change } from "./changes";
import classes from "./Start.module.css";
import { texts } from "./texts";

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

const shownApplications = 3;

function Where({
  change: { scopes, scope_count, configs, config_count, action, revision, instances },
}: {
  change: Change;
}) {
  const t = useTexts(texts);
  const shown = scopes.slice(0, shownApplications).map(parseKey);
  const only = config_count === 1 && configs[0] && parseKey(configs[0].name);
  const isGray = action === "gray.start" || action === "gray.change";
  const isRunning = isGray && instances !== undefined; // an ended one has none, and is only in the history
  return (
    <>
      {[...new Set(scopes.map((place) => parseKey(place).env))].map((env) => (
        <EnvironmentBadge key={env} name={env} size="sm" />
      ))}
      {[...new Set(shown.map(({ app }) => app))].map((app) => (
        <AnchorLink key={app} to="/apps/$app" params={{ app }} inherit fw={600}>
          <ApplicationName name={app} />
        </AnchorLink>
      ))}
      {scope_count > shown.length && <span>+{scope_count - shown.length}</span>}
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

function Marks({ change: { action, emergency, gray, gray_percent, change_request } }: { change: Change }) {
  const t = useTexts(texts);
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
function Failed({ action, failure }: { action: string; failure: NonNullable<Change["failure"]> }) {
  const t = useTexts(texts);
  const what = action === "gray.abandon" ? "stopped" : action === "gray.change" ? "paused" : "harms";
  return (
    <Text inherit c={failure.changed_since ? "dimmed" : "failure"}>
      <IconAlertOctagon size={16} className={classes.icon} aria-hidden /> <b>{t(what)}</b>{" "}
      <span lang="en">{failure.reason}</span> {failure.inconclusive && t("inconclusive")}
    </Text>
  );
}

// One click for a change that harms instances. Whatever needs a decision, such as approvals, opens the dialog.
function RollBackNow({ target, count, open }: { target: OfRevision; count: number; open: () => void }) {
  const t = useTexts(rollbackTexts);
  const client = useQueryClient();
  const act = useMutation({
    mutationFn: () => rollBackNow(target).then(({ revision }) => notifyDone(t("done", { count, revision })), open),
    onSettled: () => client.invalidateQueries({ queryKey: ["recent changes"] }),
  });
  return (
    <RollBackButton
      revision={target.revision}
      open={() => act.mutate()}
      aria-haspopup={false}
      variant="filled"
      loading={act.isPending}
      size="xs"
      className={classes.action}
    />
  );
}

// One revision, as far as the user may read it.
export function Row({ change, rollBack }: { change: Change; rollBack: (what: OfRevision) => void }) {
  const t = useTexts(texts);
  const may = useMay();
  const { revision, author, action, configs, config_count, scopes, scope_count, instances, failure } = change;
  const why = [change.emergency, change.comment].filter((text) => text && text !== failure?.reason).join(" · ");
  const compared = configs.filter(({ difference }) => difference !== "other" || !change.gray);
  const isReplaced =
    configs.length === config_count &&
    configs.every((one) => one.changed_since) &&
    !instances?.have &&
    !instances?.incomplete;
  const mayRollBack = scopes.every((key) => may("edit_draft", placeOfConfig(parseKey(key))));
  const isHarmful =
    failure !== undefined && !failure.changed_since && !["gray.abandon", "gray.change"].includes(action);
  // The row shows all that a rollback would change, and it would delete no config.
  const isPlain = configs.length === config_count && configs.every(({ difference }) => difference !== "right_only");
  const target = { revision, scope: scope_count === 1 ? scopes[0] : undefined };
  return (
    <li className={classes.change} data-harmful={isHarmful || undefined} aria-label={t("revision", { revision })}>
      <div className={classes.who}>
        <Time at={change.time} />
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
      <Stack gap={4} className={classes.what}>
        <Group gap="4px 10px">
          <Where change={change} />
          <Marks change={change} />
        </Group>
        {failure && <Failed action={action} failure={failure} />}
        {why && (
          <Text inherit lineClamp={2} title={why}>
            {why}
          </Text>
        )}
        {compared.length > 0 && <KeyChanges configs={compared} most={5} />}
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
          <States counts={instances.states} />
        </div>
      )}
      {mayRollBack &&
        canBeRolledBack(action) &&
        (isHarmful && isPlain ? (
          <RollBackNow target={target} count={config_count} open={() => rollBack(target)} />
        ) : (
          <RollBackButton revision={revision} open={() => rollBack(target)} size="xs" className={classes.action} />
        ))}
    </li>
  );
}
