import { useEffect, useEffectEvent, useId, useRef, useState, type KeyboardEvent } from "react";
import { Group, Kbd, Loader, Modal, Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { IconSearch } from "@tabler/icons-react";

import { isNodeAway } from "../api/errors";
import { applicationsQuery, environmentsQuery } from "../api/authorization";
import { searchConfigs, parseSearchQuery } from "../api/search";
import { ErrorAlert } from "../components/ErrorAlert";
import { useMessages } from "../i18n";
import classes from "./CommandDialog.module.css";
import { usePaletteEntries, type Dialog, type PaletteEntry } from "./entries";
import { messages } from "./messages";

// The node is asked when typing pauses for a moment; only the answer to the latest text counts.
function useHits(query: string) {
  const environments = useQuery(environmentsQuery).data;
  const applications = useQuery(applicationsQuery).data;
  const [debouncedQuery] = useDebouncedValue(query, 120);
  const names = (scopes: { name: string }[] = []) => scopes.map(({ name }) => name);
  const parsedQuery = parseSearchQuery(debouncedQuery, names(environments), names(applications));
  const isKnown = environments !== undefined && applications !== undefined;
  const { data, error, isFetching } = useQuery({
    queryKey: ["find", parsedQuery],
    queryFn: async ({ signal }) => (await searchConfigs(parsedQuery, 100, signal)).hits,
    enabled: isKnown && debouncedQuery !== "",
    placeholderData: keepPreviousData,
    retry: (_, error) => isNodeAway(error),
    meta: { live: false },
  });
  const isPending = query !== "" && (query !== debouncedQuery || !isKnown || isFetching);
  return { parsedQuery, hits: query === "" ? [] : (data ?? []), error, isPending };
}

export default function CommandDialog({ onClose, show }: { onClose: () => void; show: (dialog: Dialog) => void }) {
  const t = useMessages(messages);
  const id = useId();
  const navigate = useNavigate();
  const [text, setText] = useState("");
  const [selected, setSelected] = useState(0);
  const [isEntered, setEntered] = useState(false); // Enter was pressed before the hits of the latest text were there
  const query = text.trim();
  const { parsedQuery, hits, error, isPending } = useHits(query);
  const groups = usePaletteEntries(query, hits, parsedQuery.words, show);
  const entries = groups.flatMap((group) => group.entries);

  // Back to where one was, unless something was opened.
  const before = useRef(document.activeElement);
  const cancel = () => {
    onClose();
    requestAnimationFrame(() => before.current instanceof HTMLElement && before.current.focus());
  };
  const run = (entry: PaletteEntry | undefined) => {
    if (!entry) return;
    onClose();
    entry.run();
  };
  const runSelected = useEffectEvent(() => run(entries[selected]));
  useEffect(() => {
    if (isEntered && !isPending) {
      setEntered(false);
      runSelected();
    }
  }, [isEntered, isPending]);
  useEffect(() => {
    document.getElementById(`${id}-${selected}`)?.scrollIntoView({ block: "nearest" });
  }, [id, selected]);

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.nativeEvent.isComposing) return; // Enter and arrows belong to the input of Chinese
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && entries.length > 0) setSelected((selected + step + entries.length) % entries.length);
    else if (event.key === "Enter" && isPending && (entries[selected]?.isHit ?? entries.length === 0)) setEntered(true);
    else if (event.key === "Enter") run(entries[selected]);
    else return;
    event.preventDefault();
  };

  const showAll = () => {
    onClose();
    const { words, environment, application } = parsedQuery;
    void navigate({ to: "/search", search: { q: words.join(" "), environment, application } });
  };

  let index = 0;
  return (
    <Modal.Root
      opened
      onClose={cancel}
      size="lg"
      returnFocus={false}
      transitionProps={{ duration: 0 }}
      yOffset="10vh"
      centered={false}
    >
      <Modal.Overlay />
      <Modal.Content aria-label={t("title")}>
        <div className={classes.content}>
          <div className={classes.field}>
            {isPending ? <Loader size={18} /> : <IconSearch size={18} />}
            <input
              data-autofocus
              className={classes.input}
              role="combobox"
              aria-label={t("title")}
              aria-expanded
              aria-controls={`${id}-list`}
              aria-activedescendant={entries.length > 0 ? `${id}-${selected}` : undefined}
              aria-autocomplete="list"
              autoComplete="off"
              spellCheck={false}
              placeholder={t("placeholder")}
              value={text}
              onChange={(event) => {
                setText(event.currentTarget.value);
                setSelected(0);
                setEntered(false);
              }}
              onKeyDown={onKeyDown}
            />
          </div>
          <div
            id={`${id}-list`}
            role="listbox"
            aria-label={t("results")}
            aria-busy={isPending}
            className={classes.list}
          >
            {groups.map((group) => (
              <div key={group.title} role="group" aria-label={group.title}>
                <div className={classes.title} aria-hidden>
                  {group.title}
                </div>
                {group.entries.map((entry) => {
                  const at = index++;
                  return (
                    <div
                      key={entry.id}
                      id={`${id}-${at}`}
                      role="option"
                      aria-selected={at === selected}
                      className={classes.entry}
                      onMouseMove={() => setSelected(at)}
                      onClick={() => run(entry)}
                    >
                      <entry.icon size={17} stroke={1.7} className={classes.icon} />
                      <div className={classes.body}>{entry.content}</div>
                    </div>
                  );
                })}
              </div>
            ))}
          </div>
          {error && <ErrorAlert error={error} />}
          {entries.length === 0 && (
            <Text size="sm" c="dimmed" p="md" role="status">
              {t(isPending ? "searching" : "nothing")}
            </Text>
          )}
          <Group className={classes.footer} gap="md">
            {hits.length > 0 && (
              <button type="button" className={classes.all} onClick={showAll}>
                {t("all")}
              </button>
            )}
            <Group gap="md" ml="auto" visibleFrom="xs">
              {(
                [
                  ["↑ ↓", "move"],
                  ["Enter", "open"],
                  ["Esc", "close"],
                ] as const
              ).map(([key, does]) => (
                <Group key={key} gap={6}>
                  <Kbd size="xs">{key}</Kbd> {t(does)}
                </Group>
              ))}
            </Group>
          </Group>
        </div>
      </Modal.Content>
    </Modal.Root>
  );
}
