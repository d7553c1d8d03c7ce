import { useEffect } from "react";
import { Badge, Box, Checkbox, Group, Loader, Text, UnstyledButton } from "@mantine/core";
import { useIntersection } from "@mantine/hooks";

import { Source } from "../../../components/Source";
import { Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import type { Release } from "../data";
import { idOf, type Chosen, type PastGray } from "./data";
import classes from "./History.module.css";
import { texts } from "./texts";

interface Props {
  releases: readonly Release[];
  chosen: Chosen | undefined;
  ticked: readonly number[]; // see idOf()
  shownGray: PastGray | undefined;
  open: (id: number) => void;
  tick: (release: Release) => void;
  more: (() => void) | undefined; // loads older ones
}

// Loads the next page when the user scrolls here.
function More({ load }: { load: () => void }) {
  const { ref, entry } = useIntersection({ rootMargin: "300px" });
  const isNear = entry?.isIntersecting;
  useEffect(() => {
    if (isNear) load();
  }, [isNear, load]);
  return (
    <Box component="li" ref={ref} p="sm" ta="center">
      <Loader size="sm" />
    </Box>
  );
}

function Version({ release, isLive }: { release: Release; isLive: boolean }) {
  const t = useTexts(texts);
  return (
    <>
      <Group gap={6}>
        <Text size="sm" fw={600}>
          {release.deleted ? t("deletion") : t("version", { version: release.release })}
        </Text>
        {isLive && (
          <Badge size="sm" color="teal">
            {t("live")}
          </Badge>
        )}
        {release.rolled_back_from !== undefined && (
          <Badge size="sm" color="gray">
            {t("again", { version: release.rolled_back_from })}
          </Badge>
        )}
        {release.emergency !== undefined && (
          <Badge size="sm" color="caution" title={release.emergency}>
            {t("emergency")}
          </Badge>
        )}
        {release.warnings && (
          <Badge
            size="sm"
            color="yellow"
            title={release.warnings.map(({ code, line }) => t("warning", { code, line })).join("\n")}
          >
            {t("warnings", { count: release.warnings.length })}
          </Badge>
        )}
      </Group>
      <Text size="xs" c="dimmed">
        {release.author} · <Time at={release.time} />
        {release.draft_author && ` · ${t("draft_by", { author: release.draft_author })}`}
        {release.change_request !== undefined && ` · ${t("by_request", { number: release.change_request })}`}
      </Text>
      {release.source && (
        <Text size="xs" c="dimmed">
          <Source source={release.source} plain />
        </Text>
      )}
      {release.comment && (
        <Text size="sm" lineClamp={2} className={classes.comment} title={release.comment}>
          {release.comment}
        </Text>
      )}
      {release.emergency && (
        <Text size="sm" lineClamp={2} className={classes.comment} title={release.emergency}>
          {release.emergency}
        </Text>
      )}
    </>
  );
}

function GrayEntry({ gray, isShown, open }: { gray: PastGray; isShown: boolean; open: () => void }) {
  const t = useTexts(texts);
  return (
    <li className={classes.version} data-shown={isShown || undefined}>
      <UnstyledButton className={classes.open} pl={26} onClick={open} aria-current={isShown || undefined}>
        <Group gap={6}>
          <Text size="sm">{t("gray", { name: gray.name })}</Text>
          <Badge size="sm" color={gray.status === "running" ? "violet" : "gray"}>
            {t(`gray_${gray.status}`)}
          </Badge>
        </Group>
        <Text size="xs" c="dimmed">
          {gray.author} · <Time at={gray.time} />
        </Text>
        {gray.comment && (
          <Text size="sm" lineClamp={2} className={classes.comment} title={gray.comment}>
            {gray.comment}
          </Text>
        )}
      </UnstyledButton>
    </li>
  );
}

export function Versions({ releases, chosen, shownGray, ticked, open, tick, more }: Props) {
  const t = useTexts(texts);
  return (
    <ul className={classes.list} aria-label={t("versions")}>
      {releases.flatMap((release, index) => {
        const name = release.deleted ? t("deletion") : t("version", { version: release.release });
        const id = idOf(releases, release);
        const isShown = release === chosen?.after || release === chosen?.before;
        const grays = (release.gray_contents ?? []).map((gray) => (
          <GrayEntry
            key={`@${gray.revision}`}
            gray={gray}
            isShown={gray === shownGray}
            open={() => open(gray.revision)}
          />
        ));
        return [
          ...grays,
          <li key={id} className={classes.version} data-shown={isShown || undefined}>
            <Checkbox
              size="xs"
              className={classes.tick}
              checked={ticked.includes(id)}
              onChange={() => tick(release)}
              aria-label={t("compare_this", { version: name })}
            />
            <UnstyledButton
              className={classes.open}
              onClick={() => open(id)}
              aria-current={release === chosen?.after || undefined}
            >
              <Version release={release} isLive={index === 0 && !release.deleted} />
            </UnstyledButton>
          </li>,
        ];
      })}
      {more && <More load={more} />}
    </ul>
  );
}
