import { useEffect } from "react";
import { Text } from "@mantine/core";
import { useQuery, useQueryClient } from "@tanstack/react-query";

import { grayQuery } from "../../api/gray";
import { sumActive, useInstanceCounts } from "../../api/instances";
import type { ConfigKey } from "../../api/keys";
import { useGrayWords } from "../../components/gray/words";
import { ConfigLink } from "../../components/links";
import { useMissingNodes } from "../../components/MissingNodes";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// How many programs read a config now, and how many of them have this version of it. `incomplete` is a sentence if
// nodes are missing. Without an answer, `isKnown` is false and the numbers are 0.
function useReaders(configKey: ConfigKey, version: number) {
  const { data, error } = useInstanceCounts(configKey);
  const counts = error ? undefined : data;
  const items = counts?.items ?? [];
  return {
    isKnown: counts !== undefined,
    incomplete: useMissingNodes(counts?.missing_nodes),
    all: sumActive(items),
    current: sumActive(items.filter((one) => !one.gray && one.version >= version)),
    ofGray: (name: string) => sumActive(items.filter((one) => one.gray === name)),
  };
}

// "3 instances read it."; empty while that is unknown.
export function useReadBy(configKey: ConfigKey): string {
  const t = useTexts(texts);
  const { isKnown, incomplete, all } = useReaders(configKey, 0);
  if (all > 0) return `${t("read_by", { count: all })} ${incomplete}`.trim();
  return isKnown ? incomplete || t("no_readers") : "";
}

// "3 of 3 instances have it", or "18 have version 1 · 2 have canary (10 %)"
export function Readers({ configKey, version }: { configKey: ConfigKey; version: number }) {
  const t = useTexts(texts);
  const { nameOf } = useGrayWords();
  const { isKnown, incomplete, all, current, ofGray } = useReaders(configKey, version);
  const grays = useQuery(grayQuery(configKey)).data ?? [];
  if (!isKnown) return null;
  if (all === 0 && !incomplete) return <span>{t("no_readers")}</span>;
  const behind = grays.reduce((rest, { name }) => rest - ofGray(name), all - current);
  const parts =
    grays.length === 0
      ? [t("readers", { current, count: all })]
      : [
          t("have_version", { count: current, version }),
          ...grays.map((gray) => t("have_gray", { count: ofGray(gray.name), name: nameOf(gray) })),
          behind > 0 && t("have_older", { count: behind }),
        ];
  return (
    <ConfigLink to={configKey} tab="instances">
      <Text span size="sm" c={behind > 0 || incomplete ? "orange" : grays.length > 0 ? "violet" : "teal"}>
        {[...(all > 0 ? parts : []), incomplete].filter(Boolean).join(" · ")}
      </Text>
    </ConfigLink>
  );
}

// Just after a publish it is worth looking more often than every few seconds.
export function useQuickReaders(configKey: ConfigKey, version: number) {
  const client = useQueryClient();
  const readers = useReaders(configKey, version);
  const isComplete = readers.all > 0 && readers.current === readers.all;
  useEffect(() => {
    if (isComplete) return;
    const timer = setInterval(
      () => void client.invalidateQueries({ queryKey: ["instances"] }, { cancelRefetch: false }),
      1000,
    );
    const end = setTimeout(() => clearInterval(timer), 20_000);
    return () => {
      clearInterval(timer);
      clearTimeout(end);
    };
  }, [client, isComplete, version]);
  return readers;
}
