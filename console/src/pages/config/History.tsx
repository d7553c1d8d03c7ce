import { useCallback, useEffect, useState } from "react";
import { Box, Button, EmptyState, Group, Loader, Text } from "@mantine/core";
import { useInfiniteQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { IconHistory, IconRestore } from "@tabler/icons-react";

import { configScope, type ConfigAddress } from "../../api/address";
import { useCan } from "../../api/authorization";
import { ChangeLink } from "../../components/changes/ChangeLink";
import { ErrorAlert } from "../../components/ErrorAlert";
import { useMessages } from "../../i18n";
import type { Release } from "./queries";
import { selectReleases, historyQuery, releaseId, findReleaseIndex, wasRolledBack } from "./history/queries";
import classes from "./history/History.module.css";
import { ReleaseDiff } from "./history/ReleaseDiff";
import { RollbackConfirmation } from "./history/RollbackConfirmation";
import { messages } from "./history/messages";
import { ReleaseList } from "./history/ReleaseList";

const route = getRouteApi("/apps/$app/$env/$cluster/$");
const height = "max(240px, calc(100vh - 430px))";

// Shows the release history with diffs and rollback. The URL parameters `revision` and `base` select the two releases
// to compare; `base` defaults to the preceding one.
export function History({ address }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  const can = useCan();
  const { revision, base } = route.useSearch();
  const navigate = route.useNavigate();
  const [target, setTarget] = useState<Release>();

  const history = useInfiniteQuery(historyQuery(address));
  const releases = history.data?.pages.flatMap((page) => page.items) ?? [];
  const { fetchNextPage, hasNextPage, isFetching } = history;
  const more = useCallback(() => void fetchNextPage(), [fetchNextPage]);

  // Of a shared address; and the one before the last that is loaded.
  const isLoaded = (requested: number | undefined) =>
    requested === undefined || findReleaseIndex(releases, requested) >= 0;
  const selected = selectReleases(releases, revision, base);
  const needsMore = !isLoaded(revision) || !isLoaded(base) || selected?.after === releases.at(-1);
  useEffect(() => {
    if (needsMore && hasNextPage && !isFetching) more();
  }, [needsMore, hasNextPage, isFetching, more]);

  if (history.error && releases.length === 0)
    return <ErrorAlert error={history.error} onRetry={() => void history.refetch()} />;
  if (history.isPending) return <Loader m="md" />;
  const live = releases[0];
  if (!live || !selected)
    return (
      <EmptyState
        mt="xl"
        icon={<IconHistory size={36} stroke={1.5} />}
        title={t("empty")}
        description={t("empty_help")}
      />
    );

  const checked = [revision, base].filter((item) => item !== undefined);
  const show = (next: { revision?: number | undefined; base?: number | undefined }) => {
    setTarget(undefined);
    void navigate({ search: (previous) => ({ ...previous, revision: next.revision, base: next.base }), replace: true });
  };
  const tick = (release: Release) => {
    const others = checked.filter((item) => item !== releaseId(releases, release));
    if (others.length < checked.length) show({ revision: others[0] });
    else show({ revision: releaseId(releases, release), base: others[0] });
  };

  const earlier = selected.after === live ? selected.before : selected.after;
  const isUserSelected = selected.after !== live || base !== undefined;
  // After a stop, the live release is the good one, so going back further is not suggested.
  const canRollBack =
    earlier &&
    (isUserSelected || (!wasRolledBack(releases, earlier) && !live.unpublished)) &&
    !earlier.deleted &&
    (earlier.md5 ? earlier.md5 !== live.md5 : earlier.release !== live.release) &&
    can("publish", configScope(address));
  return (
    <div className={classes.columns}>
      <Box>
        <ReleaseList
          releases={releases}
          selected={selected}
          checked={checked}
          onOpen={(id) => show({ revision: id })}
          onToggle={tick}
          onLoadMore={hasNextPage ? more : undefined}
        />
        <Text size="xs" c="dimmed" mt={6}>
          {t("hint")}
        </Text>
      </Box>
      {target ? (
        <RollbackConfirmation address={address} live={live} target={target} onClose={() => setTarget(undefined)} />
      ) : (
        <Box miw={0}>
          <Group justify="space-between" mb="xs" fz="sm">
            <span>{selected.after.change && <ChangeLink number={selected.after.change} />}</span>
            {canRollBack && (
              <Button
                variant="light"
                size="xs"
                leftSection={<IconRestore size={16} />}
                onClick={() => setTarget(earlier)}
              >
                {t("roll_back", { version: earlier.release })}
              </Button>
            )}
          </Group>
          <ReleaseDiff address={address} before={selected.before} after={selected.after} height={height} />
        </Box>
      )}
    </div>
  );
}
