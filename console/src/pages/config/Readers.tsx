import { useEffect } from "react";
import { Text } from "@mantine/core";
import { useQuery, useQueryClient } from "@tanstack/react-query";

import { grayQuery } from "../../api/gray";
import { sumStates, totalOf, useInstanceCounts } from "../../api/instances";
import type { ConfigKey } from "../../api/keys";
import { useGrayWords } from "../../components/gray/words";
import { States } from "../../components/instances/States";
import { ConfigLink } from "../../components/links";
import { useMissingNodes } from "../../components/MissingNodes";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// How many programs read a config now, and how many of them have this version of it. `incomplete` is a sentence if
// the list is not whole. Without an answer, `isKnown` is false and the numbers are 0.
function useReaders(configKey: ConfigKey, version: number, isQuick = false) {
  const { data, error } = useInstanceCounts(configKey, { isQuick });
  const counts = error ? undefined : data;
  const items = counts?.items ?? [];
  const sum = (of: typeof items) => sumStates(of.map(({ states }) => states));
  const using = (of: typeof items) => totalOf({ ...sum(of), refused: 0, lost: 0 });
  const states = sum(items);
  return {
    isKnown: counts !== undefined,
    incomplete: useMissingNodes(counts?.missing_nodes, counts?.filling),
    states,
    all: totalOf(states),
    current: using(items.filter((one) => !one.gray && one.release >= version)),
    older: using(items.filter((one) => !one.gray && one.release < version)),
    ofGray: (name: string) => using(items.filter((one) => one.gray === name)),
  };
}

// "3 instances read it.", with their states; nothing while that is unknown.
export function ReadBy({ configKey }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const { isKnown, incomplete, all, states } = useReaders(configKey, 0);
  if (all === 0) return isKnown && (incomplete || t("no_readers"));
  return (
    <>
      {t("read_by", { count: all })} <States counts={states} /> {incomplete}
    </>
  );
}

// "Live on 3 of 3 instances", or "18 have version 1 · 2 have canary (10%)"
export function Readers({ configKey, version }: { configKey: ConfigKey; version: number }) {
  const t = useTexts(texts);
  const { nameOf } = useGrayWords();
  const grays = useQuery(grayQuery(configKey)).data ?? [];
  const { isKnown, incomplete, all, current, older, states, ofGray } = useReaders(configKey, version, grays.length > 0);
  if (!isKnown) return null;
  if (all === 0 && !incomplete) return <span>{t("no_readers")}</span>;
  const needsAttention = incomplete || (grays.length === 0 ? current < all : older + states.refused + states.lost > 0);
  const parts =
    grays.length === 0
      ? [t("readers", { current, count: all })]
      : [
          t("have_version", { count: current, version }),
          ...grays.map((gray) => t("have_gray", { count: ofGray(gray.name), name: nameOf(gray) })),
          older > 0 && t("have_older", { count: older }),
        ];
  return (
    <>
      <ConfigLink to={configKey} tab="instances">
        <Text
          span
          size="sm"
          c={needsAttention ? "caution" : grays.length > 0 ? "violet" : states.unknown > 0 ? "dimmed" : "teal"}
        >
          {[...(all > 0 ? parts : []), incomplete].filter(Boolean).join(" · ")}
        </Text>
      </ConfigLink>
      <States counts={states} />
    </>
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
