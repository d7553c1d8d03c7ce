import { useCallback, useEffect, useMemo, useRef, useState } from "react";
import type { Extension } from "@codemirror/state";
import { ActionIcon, Box, Button, Group, Switch, Text, Tooltip } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { IconArrowDown, IconArrowUp, IconChevronsRight } from "@tabler/icons-react";

import { getLanguage as currentLanguage, useMessages } from "../../i18n";
import { loadLanguage } from "../languages";
import { splitLines } from "../lines";
import { phrases } from "../phrases";
import type { DiffProps } from "../types";
import classes from "./DiffView.module.css";
import { compareLineEndings } from "./lineEndings";
import type { DiffRange } from "./patienceDiff";
import { applyRange } from "./applyActions";
import { messages } from "./messages";
import { useNotePortals } from "./useNotePortals";
import { foldMargin, createSplitView, createUnifiedView, type DiffViewHandle } from "./views";

// The line break at the end of the last line is not shown as a line. If it differs, a text says so.
const stripFinalNewline = (text: string) => text.replace(/\r?\n$/, "");

function useLanguage(format: DiffProps["format"]) {
  const [language, setLanguage] = useState<Extension>();
  useEffect(() => {
    let isActive = true;
    void loadLanguage(format).then((loaded) => isActive && setLanguage(loaded));
    return () => {
      isActive = false;
    };
  }, [format]);
  return language;
}

export default function DiffView({
  before,
  after,
  format,
  beforeLabel,
  afterLabel,
  onApply,
  onLineClick,
  notes,
  unfoldedLines = [],
  onRendered,
  height = "70vh",
}: DiffProps) {
  const t = useMessages(messages);
  const isMobile = useMediaQuery("(max-width: 48em)", false, { getInitialValueInEffect: false });
  const language = useLanguage(format);
  const container = useRef<HTMLDivElement>(null);
  const [preferFolded, setFolded] = useState(true);
  const [view, setView] = useState<DiffViewHandle>();
  const [blocks, setBlocks] = useState<DiffRange[]>([]);
  const [current, setCurrent] = useState(-1);
  const [attempt, setAttempt] = useState(0);
  const isNearChange = (line: number) =>
    blocks.some(({ fromB, toB }) => line > fromB - foldMargin && line <= toB + foldMargin);
  const canFold = !view || unfoldedLines.every(isNearChange);
  const folded = preferFolded && canFold;
  const portals = useNotePortals(view, notes);
  const latest = useRef({ before, after, onApply, onLineClick, onRendered });
  const [renderedText, appliedText] = [useRef(after), useRef<string>(undefined)];
  useEffect(() => {
    latest.current = { before, after, onApply, onLineClick, onRendered };
  });

  const applyBlock = useCallback(
    (range: DiffRange) => {
      appliedText.current = applyRange(latest.current.before, latest.current.after, range);
      latest.current.onApply?.(appliedText.current);
    },
    [appliedText],
  );

  const canApply = onApply !== undefined;
  const hasLineClick = onLineClick !== undefined;
  useEffect(() => {
    if (!language) return;
    const names = { block: t("apply_block"), line: t("apply_line"), remove: t("remove_line") };
    renderedText.current = latest.current.after;
    const created = (isMobile ? createUnifiedView : createSplitView)(container.current as HTMLDivElement, {
      before: splitLines(stripFinalNewline(before)),
      after: splitLines(stripFinalNewline(renderedText.current)),
      beforeName: beforeLabel.name,
      afterName: afterLabel.name,
      language,
      phrases: { ...phrases[currentLanguage()], "$ unchanged lines": t("unchanged"), "$ more lines": t("more") },
      folded,
      applyControls: canApply ? { applyRange: applyBlock, names } : undefined,
      onLineClick: hasLineClick ? (line) => latest.current.onLineClick?.(line) : undefined,
    });
    setView(created);
    setBlocks(created.blocks());
    setCurrent(-1);
    latest.current.onRendered?.();
    return () => created.destroy();
  }, [
    before,
    beforeLabel.name,
    afterLabel.name,
    language,
    isMobile,
    folded,
    canApply,
    hasLineClick,
    applyBlock,
    t,
    renderedText,
    attempt,
  ]);

  // What was taken over changes the text in its place. Any other text is compared anew.
  useEffect(() => {
    if (!view || renderedText.current === after) return;
    if (appliedText.current !== after) return setAttempt((count) => count + 1);
    renderedText.current = after;
    view.replaceAfter(stripFinalNewline(after));
    const left = view.blocks();
    setBlocks(left);
    setCurrent((at) => Math.min(at, left.length - 1));
  }, [view, after, renderedText, appliedText]);

  useEffect(() => {
    const block = blocks[current];
    if (block) view?.show(block);
  }, [view, blocks, current]);

  const ends = useMemo(() => compareLineEndings(before, after), [before, after]);
  const count = blocks.length;
  const state =
    before === after
      ? t("same")
      : count === 0
        ? t("same_lines")
        : current < 0
          ? t("count", { count })
          : t("current", { number: current + 1, count });

  return (
    <Box className={classes.frame}>
      <Group justify="space-between" gap="xs" px="sm" py={4} className={classes.bar}>
        <Text size="sm" role="status">
          {view && state}
        </Text>
        <Group gap={4}>
          <Switch
            size="xs"
            label={t("all_lines")}
            checked={!folded}
            disabled={!canFold}
            onChange={() => setFolded(!folded)}
            mr="xs"
          />
          <Tooltip label={t("previous")}>
            <ActionIcon
              aria-label={t("previous")}
              onClick={() => setCurrent(current > 0 ? current - 1 : count - 1)}
              disabled={count === 0}
            >
              <IconArrowUp size={16} />
            </ActionIcon>
          </Tooltip>
          <Tooltip label={t("next")}>
            <ActionIcon aria-label={t("next")} onClick={() => setCurrent((current + 1) % count)} disabled={count === 0}>
              <IconArrowDown size={16} />
            </ActionIcon>
          </Tooltip>
          {canApply && (
            <Button
              size="compact-sm"
              variant="light"
              leftSection={<IconChevronsRight size={16} />}
              disabled={!blocks[current]}
              onClick={() => applyBlock(blocks[current] as DiffRange)}
            >
              {t("take")}
            </Button>
          )}
        </Group>
      </Group>
      {(ends.lines || ends.last) && (
        <Text size="sm" px="sm" py={4} className={classes.bar}>
          {ends.lines && `${t("line_ends", { before: t(ends.lines.before), after: t(ends.lines.after) })} `}
          {ends.last && t(ends.last)}
        </Text>
      )}
      <Box className={classes.sides}>
        {[beforeLabel, afterLabel].map((side, index) => (
          <Box key={index} className={classes.side} px="sm" py={6}>
            {side.title ?? side.name}
          </Box>
        ))}
      </Box>
      <div ref={container} className={classes.texts} style={{ maxHeight: height }} />
      {portals}
    </Box>
  );
}
