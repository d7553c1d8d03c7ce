import { useCallback, useEffect, useState } from "react";
import { Box, Button, EmptyState, Group, Loader, Text } from "@mantine/core";
import { useInfiniteQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { IconHistory, IconRestore } from "@tabler/icons-react";

import { placeOfConfig, type ConfigKey } from "../../api/keys";
import { useMay } from "../../api/rights";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import type { Release } from "./data";
import { choose, historyQuery, idOf, indexOf, wasRolledBack } from "./history/data";
import { GrayContent } from "./history/GrayContent";
import classes from "./history/History.module.css";
import { Releases } from "./history/Releases";
import { RollBack } from "./history/RollBack";
import { texts } from "./history/texts";
import { Versions } from "./history/Versions";

const route = getRouteApi("/apps/$app/$env/$cluster/$");
const height = "max(240px, calc(100vh - 430px))";

// All versions, what each has changed, and the way back. `revision` and `base` in the address are the two compared;
// without `base` it is the one before.
export function History({ configKey }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const may = useMay();
  const { revision, base } = route.useSearch();
  const navigate = route.useNavigate();
  const [target, setTarget] = useState<Release>();

  const history = useInfiniteQuery(historyQuery(configKey));
  const releases = history.data?.pages.flatMap((page) => page.items) ?? [];
  const { fetchNextPage, hasNextPage, isFetching } = history;
  const more = useCallback(() => void fetchNextPage(), [fetchNextPage]);

  // Of a shared address; and the one before the last that is loaded.
  const isLoaded = (wanted: number | undefined) => wanted === undefined || indexOf(releases, wanted) >= 0;
  const chosen = choose(releases, revision, base);
  const gray = isLoaded(revision)
    ? undefined
    : releases.flatMap((one) => one.gray_contents ?? []).find((one) => one.revision === revision);
  const grayBase = gray && releases.find((one) => one.gray_contents?.includes(gray));
  const needsMore = (!gray && !isLoaded(revision)) || !isLoaded(base) || chosen?.after === releases.at(-1);
  useEffect(() => {
    if (needsMore && hasNextPage && !isFetching) more();
  }, [needsMore, hasNextPage, isFetching, more]);

  if (history.error && releases.length === 0)
    return <Failure error={history.error} retry={() => void history.refetch()} />;
  if (history.isPending) return <Loader m="md" />;
  const live = releases[0];
  if (!live || !chosen)
    return (
      <EmptyState
        mt="xl"
        icon={<IconHistory size={36} stroke={1.5} />}
        title={t("empty")}
        description={t("empty_advice")}
      />
    );

  const ticked = (gray ? [] : [revision, base]).filter((one) => one !== undefined);
  const show = (next: { revision?: number | undefined; base?: number | undefined }) => {
    setTarget(undefined);
    void navigate({ search: (now) => ({ ...now, revision: next.revision, base: next.base }), replace: true });
  };
  const tick = (release: Release) => {
    const others = ticked.filter((one) => one !== idOf(releases, release));
    if (others.length < ticked.length) show({ revision: others[0] });
    else show({ revision: idOf(releases, release), base: others[0] });
  };

  const earlier = chosen.after === live ? chosen.before : chosen.after;
  const isChosenByUser = chosen.after !== live || base !== undefined;
  const canRollBack =
    earlier &&
    (isChosenByUser || !wasRolledBack(releases, earlier)) &&
    !earlier.deleted &&
    (earlier.md5 ? earlier.md5 !== live.md5 : earlier.release !== live.release) &&
    may("publish", placeOfConfig(configKey));
  return (
    <div className={classes.columns}>
      <Box>
        <Versions
          releases={releases}
          chosen={gray ? undefined : chosen}
          shownGray={gray}
          ticked={ticked}
          open={(id) => show({ revision: id })}
          tick={tick}
          more={hasNextPage ? more : undefined}
        />
        <Text size="xs" c="dimmed" mt={6}>
          {t("hint")}
        </Text>
      </Box>
      {target ? (
        <RollBack configKey={configKey} live={live} target={target} close={() => setTarget(undefined)} />
      ) : gray && grayBase ? (
        <Box miw={0}>
          <GrayContent configKey={configKey} gray={gray} base={grayBase} height={height} />
        </Box>
      ) : (
        <Box miw={0}>
          {canRollBack && (
            <Group justify="flex-end" mb="xs">
              <Button
                variant="light"
                size="xs"
                leftSection={<IconRestore size={16} />}
                onClick={() => setTarget(earlier)}
              >
                {t("roll_back", { version: earlier.release })}
              </Button>
            </Group>
          )}
          <Releases configKey={configKey} before={chosen.before} after={chosen.after} height={height} />
        </Box>
      )}
    </div>
  );
}
