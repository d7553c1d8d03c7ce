import { useCallback, useEffect, useMemo, useRef, useState } from "react";
import type { Extension } from "@codemirror/state";
import { ActionIcon, Box, Button, Group, Switch, Text, Tooltip } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { IconArrowDown, IconArrowUp, IconChevronsRight } from "@tabler/icons-react";

import { language as currentLanguage, useTexts } from "../../i18n";
import { languageOf } from "../languages";
import { splitLines } from "../lines";
import { phrases } from "../phrases";
import type { DifferenceProps } from "../types";
import classes from "./DifferenceView.module.css";
import { compareEnds } from "./ends";
import type { Run } from "./runs";
import { take } from "./steps";
import { texts } from "./texts";
import { useNotes } from "./useNotes";
import { foldMargin, showSideBySide, showUnified, type Shown } from "./views";

// The line break at the end of the last line is not shown as a line. If it differs, a text says so.
const withoutLast = (text: string) => text.replace(/\r?\n$/, "");

function useLanguage(format: DifferenceProps["format"]) {
  const [language, setLanguage] = useState<Extension>();
  useEffect(() => {
    let wanted = true;
    void languageOf(format).then((loaded) => wanted && setLanguage(loaded));
    return () => {
      wanted = false;
    };
  }, [format]);
  return language;
}

export default function DifferenceView({
  before,
  after,
  format,
  beforeLabel,
  afterLabel,
  takeOver,
  pickLine,
  notes,
  unfoldedLines = [],
  onShown,
  height = "70vh",
}: DifferenceProps) {
  const t = useTexts(texts);
  const isPhone = useMediaQuery("(max-width: 48em)", false, { getInitialValueInEffect: false });
  const language = useLanguage(format);
  const place = useRef<HTMLDivElement>(null);
  const [wantsFolded, setFolded] = useState(true);
  const [shown, setShown] = useState<Shown>();
  const [blocks, setBlocks] = useState<Run[]>([]);
  const [current, setCurrent] = useState(-1);
  const [attempt, setAttempt] = useState(0);
  const isNearChange = (line: number) =>
    blocks.some(({ fromB, toB }) => line > fromB - foldMargin && line <= toB + foldMargin);
  const mayFold = !shown || unfoldedLines.every(isNearChange);
  const folded = wantsFolded && mayFold;
  const portals = useNotes(shown, notes);
  const latest = useRef({ before, after, takeOver, pickLine, onShown });
  const [drawn, asked] = [useRef(after), useRef<string>(undefined)];
  useEffect(() => {
    latest.current = { before, after, takeOver, pickLine, onShown };
  });

  const takeBlock = useCallback(
    (run: Run) => {
      asked.current = take(latest.current.before, latest.current.after, run);
      latest.current.takeOver?.(asked.current);
    },
    [asked],
  );

  const isOffered = takeOver !== undefined;
  const isPicked = pickLine !== undefined;
  useEffect(() => {
    if (!language) return;
    const names = { block: t("take_block"), line: t("take_line"), remove: t("remove_line") };
    drawn.current = latest.current.after;
    const created = (isPhone ? showUnified : showSideBySide)(place.current as HTMLDivElement, {
      before: splitLines(withoutLast(before)),
      after: splitLines(withoutLast(drawn.current)),
      beforeName: beforeLabel.name,
      afterName: afterLabel.name,
      language,
      phrases: { ...phrases[currentLanguage()], "$ unchanged lines": t("unchanged"), "$ more lines": t("more") },
      folded,
      taking: isOffered ? { take: takeBlock, names } : undefined,
      pickLine: isPicked ? (line) => latest.current.pickLine?.(line) : undefined,
    });
    setShown(created);
    setBlocks(created.blocks());
    setCurrent(-1);
    latest.current.onShown?.();
    return () => created.destroy();
  }, [
    before,
    beforeLabel.name,
    afterLabel.name,
    language,
    isPhone,
    folded,
    isOffered,
    isPicked,
    takeBlock,
    t,
    drawn,
    attempt,
  ]);

  // What was taken over changes the text in its place. Any other text is compared anew.
  useEffect(() => {
    if (!shown || drawn.current === after) return;
    if (asked.current !== after) return setAttempt((count) => count + 1);
    drawn.current = after;
    shown.replaceAfter(withoutLast(after));
    const left = shown.blocks();
    setBlocks(left);
    setCurrent((at) => Math.min(at, left.length - 1));
  }, [shown, after, drawn, asked]);

  useEffect(() => {
    const block = blocks[current];
    if (block) shown?.show(block);
  }, [shown, blocks, current]);

  const ends = useMemo(() => compareEnds(before, after), [before, after]);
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
          {shown && state}
        </Text>
        <Group gap={4}>
          <Switch
            size="xs"
            label={t("all_lines")}
            checked={!folded}
            disabled={!mayFold}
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
          {isOffered && (
            <Button
              size="compact-sm"
              variant="light"
              leftSection={<IconChevronsRight size={16} />}
              disabled={!blocks[current]}
              onClick={() => takeBlock(blocks[current] as Run)}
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
      <div ref={place} className={classes.texts} style={{ maxHeight: height }} />
      {portals}
    </Box>
  );
}
