import { useMemo, useState } from "react";
import { Button, Group, Radio, Stack, Text } from "@mantine/core";

import { useMessages } from "../../i18n";
import { isConflict, resolveConflicts, merge, type Conflict } from "../../editor/merge";
import classes from "./MergePanel.module.css";
import { formatRemoteChange } from "./formatRemoteChange";
import { PanelFrame } from "./PanelFrame";
import type { MergeInput } from "./remoteChange";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";

type Choice = "theirs" | "mine" | "both";

const lines: Record<Choice, (conflict: Conflict) => string[]> = {
  theirs: (conflict) => conflict.theirs,
  mine: (conflict) => conflict.mine,
  both: (conflict) => [...conflict.theirs, ...conflict.mine],
};

interface Props {
  mergeInput: MergeInput;
  buffer: EditorBuffer;
  onClose: () => void;
  onDone: () => void;
}

// Lets the user resolve the conflicts of a three-way merge.
export default function MergePanel({ mergeInput, buffer, onClose, onDone }: Props) {
  const t = useMessages(messages);
  const parts = useMemo(() => merge(mergeInput.ancestor, mergeInput.text, buffer.text), [mergeInput, buffer.text]);
  const conflicts = parts.filter(isConflict);
  const [choices, setChoices] = useState<Record<string, Choice>>({});
  const theirs = formatRemoteChange(mergeInput.theirs, t);

  const take = () => {
    buffer.rebase(
      mergeInput.base,
      resolveConflicts(parts, (conflict) => lines[choices[JSON.stringify(conflict)] ?? "mine"](conflict)),
    );
    onDone();
  };

  return (
    <PanelFrame title={t("merge")} onClose={onClose}>
      <Text size="sm">{t("merge_help", { count: conflicts.length })}</Text>
      <Stack gap="md" className={classes.conflicts}>
        {conflicts.map((conflict, index) => {
          const id = JSON.stringify(conflict);
          const sides = [
            [t("merge_base"), conflict.base],
            [theirs, conflict.theirs],
            [t("mine"), conflict.mine],
          ] as const;
          return (
            <div key={`${index}:${id}`} className={classes.conflict}>
              {sides.map(([name, side]) => (
                <div key={name}>
                  <Text size="xs" c="dimmed">
                    {name}
                  </Text>
                  <pre className={classes.lines}>{side.length === 0 ? t("no_lines") : side.join("\n")}</pre>
                </div>
              ))}
              <Radio.Group
                value={choices[id] ?? null}
                onChange={(choice) => setChoices({ ...choices, [id]: choice as Choice })}
                aria-label={t("take_which", { number: index + 1 })}
              >
                <Group gap="md">
                  <Radio size="xs" value="theirs" label={t("take_theirs")} />
                  <Radio size="xs" value="mine" label={t("take_mine")} />
                  <Radio size="xs" value="both" label={t("take_both")} />
                </Group>
              </Radio.Group>
            </div>
          );
        })}
      </Stack>
      <Group justify="flex-end" gap="xs">
        <Button onClick={take} disabled={conflicts.some((conflict) => !choices[JSON.stringify(conflict)])}>
          {t("use_merged")}
        </Button>
      </Group>
    </PanelFrame>
  );
}
