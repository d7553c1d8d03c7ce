import { Badge, Group, Stack, Text } from "@mantine/core";

import { parseKey } from "../../api/keys";
import { useMay } from "../../api/rights";
import { canBeRolledBack } from "../../api/rollback";
import { ApplicationName } from "../../components/ApplicationName";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink, ConfigLink } from "../../components/links";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { RollBackButton, type OfRevision } from "../../rollback/RollBackButton";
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

function Where({ change: { places, place_count, configs, config_count, action } }: { change: Change }) {
  const t = useTexts(texts);
  const shown = places.slice(0, shownApplications).map(parseKey);
  const only = config_count === 1 && configs[0] && parseKey(configs[0].name);
  const isRunning = action === "gray.start" || action === "gray.change";
  return (
    <>
      {[...new Set(places.map((place) => parseKey(place).env))].map((env) => (
        <EnvironmentBadge key={env} name={env} size="sm" />
      ))}
      {[...new Set(shown.map(({ app }) => app))].map((app) => (
        <AnchorLink key={app} to="/apps/$app" params={{ app }} inherit fw={600}>
          <ApplicationName name={app} />
        </AnchorLink>
      ))}
      {place_count > shown.length && <span>+{place_count - shown.length}</span>}
      {only ? (
        <ConfigLink to={only} tab={isRunning ? "gray" : "history"}>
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
      {emergency && <Badge color="red">{t("emergency")}</Badge>}
      {mark && (
        <Badge color={gray ? "violet" : "gray"}>
          {[mark, gray, gray_percent && `${gray_percent} %`].filter(Boolean).join(" · ")}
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

// One revision, as far as the user may read it.
export function Row({ change, rollBack }: { change: Change; rollBack: (what: OfRevision) => void }) {
  const t = useTexts(texts);
  const may = useMay();
  const { revision, author, action, configs, config_count, places, place_count, instances } = change;
  const why = [change.emergency, change.comment].filter(Boolean).join(" · ");
  const compared = configs.filter(({ difference }) => difference !== "other" || !change.gray);
  const isReplaced =
    configs.length === config_count &&
    configs.every((one) => one.changed_since) &&
    !instances?.have &&
    !instances?.incomplete;
  const mayRollBack = places
    .map(parseKey)
    .every(({ env, app }) => may("edit_draft", { environment: env, application: app }));
  return (
    <li className={classes.change} aria-label={t("revision", { revision })}>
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
        <Text
          inherit
          className={classes.instances}
          c={instances.incomplete ? "orange" : instances.have === instances.total ? "teal" : "dimmed"}
        >
          {t("instances", { have: instances.have, count: instances.total })} {instances.incomplete && t("incomplete")}
        </Text>
      )}
      {mayRollBack && canBeRolledBack(action) && (
        <RollBackButton
          revision={revision}
          open={() => rollBack({ revision, place: place_count === 1 ? places[0] : undefined })}
          size="xs"
          className={classes.action}
        />
      )}
    </li>
  );
}
