// A list that is not complete says so.
import { Button, Group, Loader, Text } from "@mantine/core";

import { useMessages } from "../i18n";
import { messages } from "./messages";

interface InfiniteQueryState {
  hasNextPage: boolean;
  isFetchingNextPage: boolean;
  fetchNextPage: () => Promise<unknown>;
}

// Loads the next page of useInfiniteQuery().
export function LoadMoreButton({
  query: { hasNextPage, isFetchingNextPage, fetchNextPage },
}: {
  query: InfiniteQueryState;
}) {
  const t = useMessages(messages);
  if (!hasNextPage) return null;
  return (
    <Group justify="center" mt="sm">
      <Button variant="default" loading={isFetchingNextPage} onClick={() => void fetchNextPage()}>
        {t("show_more")}
      </Button>
    </Group>
  );
}

export function OmittedCount({ count }: { count: number }) {
  const t = useMessages(messages);
  if (count <= 0) return null;
  return (
    <Text size="sm" c="dimmed" mt="xs">
      {t("not_shown", { count })}
    </Text>
  );
}

// Shows the progress of a search or comparison. `remaining` counts configs, and is 0 or undefined if unknown.
export function ScanProgress({ remaining }: { remaining: number | undefined }) {
  const t = useMessages(messages);
  return (
    <Group gap="xs" mb="sm" role="status">
      <Loader size={16} />
      <Text size="sm">{remaining ? t("remaining", { count: remaining }) : t("loading")}</Text>
    </Group>
  );
}
