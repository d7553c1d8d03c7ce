import { useEffect } from "react";
import { Badge, Box, Checkbox, Group, Loader, Text, UnstyledButton } from "@mantine/core";
import { useIntersection } from "@mantine/hooks";

import type { Schemas } from "../../../api/client";
import { ChangeLink } from "../../../components/changes/ChangeLink";
import { messages as statusMessages } from "../../../components/changes/messages";
import { Actor } from "../../../components/names";
import { ReleaseSource } from "../../../components/ReleaseSource";
import { RelativeTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import type { Release } from "../queries";
import { releaseId, type ReleasePair } from "./queries";
import classes from "./History.module.css";
import { messages } from "./messages";

interface Props {
  releases: readonly Release[];
  selected: ReleasePair | undefined;
  checked: readonly number[]; // see releaseId()
  onOpen: (id: number) => void;
  onToggle: (release: Release) => void;
  onLoadMore: (() => void) | undefined; // loads older ones
}

// Loads the next page when the user scrolls here.
function LoadMoreSentinel({ load }: { load: () => void }) {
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

function ReleaseSummary({ release, isLive }: { release: Release; isLive: boolean }) {
  const t = useMessages(messages);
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
        <Actor name={release.author} /> · <RelativeTime at={release.time} />
        {release.draft_author && ` · ${t("draft_by", { author: release.draft_author })}`}
        {release.change !== undefined && ` · #${release.change}`}
      </Text>
      {release.source && (
        <Text size="xs" c="dimmed">
          <ReleaseSource source={release.source} plain />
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

// Instances have read this edit, although it is not a release.
function UnpublishedEntry({ edit }: { edit: Schemas["UnpublishedEdit"] }) {
  const t = useMessages(statusMessages);
  return (
    <Box component="li" className={classes.release} display="block" pl={34} py={6} fz="sm">
      <ChangeLink number={edit.change} />{" "}
      <Badge size="sm" color="gray">
        {t(edit.state === "rolling_out" ? "in_progress" : edit.state)}
      </Badge>
      <Text size="xs" c="dimmed" lineClamp={2}>
        <Actor name={edit.author} /> · <RelativeTime at={edit.time} />
        {(edit.title || edit.name) && ` · ${edit.title || edit.name}`}
      </Text>
    </Box>
  );
}

export function ReleaseList({ releases, selected, checked, onOpen, onToggle, onLoadMore }: Props) {
  const t = useMessages(messages);
  return (
    <ul className={classes.list} aria-label={t("versions")}>
      {releases.flatMap((release, index) => {
        const name = release.deleted ? t("deletion") : t("version", { version: release.release });
        const id = releaseId(releases, release);
        const isShown = release === selected?.after || release === selected?.before;
        return [
          ...(release.unpublished ?? []).map((edit) => <UnpublishedEntry key={`#${edit.change}`} edit={edit} />),
          <li key={id} className={classes.release} data-shown={isShown || undefined}>
            <Checkbox
              size="xs"
              className={classes.checkbox}
              checked={checked.includes(id)}
              onChange={() => onToggle(release)}
              aria-label={t("compare_this", { version: name })}
            />
            <UnstyledButton
              className={classes.open}
              onClick={() => onOpen(id)}
              aria-current={release === selected?.after || undefined}
            >
              <ReleaseSummary release={release} isLive={index === 0 && !release.deleted} />
            </UnstyledButton>
          </li>,
        ];
      })}
      {onLoadMore && <LoadMoreSentinel load={onLoadMore} />}
    </ul>
  );
}
