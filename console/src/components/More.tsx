// A list that is not complete says so.
import { Button, Group, Loader, Text } from "@mantine/core";

import { useTexts } from "../i18n";
import { texts } from "./texts";

interface Pages {
  hasNextPage: boolean;
  isFetchingNextPage: boolean;
  fetchNextPage: () => Promise<unknown>;
}

// Loads the next page of useInfiniteQuery().
export function ShowMore({ of: { hasNextPage, isFetchingNextPage, fetchNextPage } }: { of: Pages }) {
  const t = useTexts(texts);
  if (!hasNextPage) return null;
  return (
    <Group justify="center" mt="sm">
      <Button variant="default" loading={isFetchingNextPage} onClick={() => void fetchNextPage()}>
        {t("show_more")}
      </Button>
    </Group>
  );
}

export function NotShown({ count }: { count: number }) {
  const t = useTexts(texts);
  if (count <= 0) return null;
  return (
    <Text size="sm" c="dimmed" mt="xs">
      {t("not_shown", { count })}
    </Text>
  );
}

// Of a search or a comparison that is still running. `remaining`: configs; absent or 0 if that is not known.
export function Progress({ remaining }: { remaining: number | undefined }) {
  const t = useTexts(texts);
  return (
    <Group gap="xs" mb="sm" role="status">
      <Loader size={16} />
      <Text size="sm">{remaining ? t("remaining", { count: remaining }) : t("loading")}</Text>
    </Group>
  );
}
