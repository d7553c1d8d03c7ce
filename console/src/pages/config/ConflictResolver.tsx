import { useState } from "react";
import { Button, Group, Radio, Stack, Text } from "@mantine/core";

import { useMessages } from "../../i18n";
import { isConflict, resolveConflicts, type Conflict, type MergeRegion } from "../../editor/merge";
import classes from "./MergePanel.module.css";
import { messages } from "./messages";

type Choice = "theirs" | "mine" | "both";

const lines: Record<Choice, (conflict: Conflict) => string[]> = {
  theirs: (conflict) => conflict.theirs,
  mine: (conflict) => conflict.mine,
  both: (conflict) => [...conflict.theirs, ...conflict.mine],
};

interface Props {
  parts: MergeRegion[];
  theirs: string; // names the other side
  onResolved: (text: string) => void;
}

// Lets the user choose the lines for each conflict of a three-way merge.
export function ConflictResolver({ parts, theirs, onResolved }: Props) {
  const t = useMessages(messages);
  const conflicts = parts.filter(isConflict);
  const [choices, setChoices] = useState<Record<string, Choice>>({});
  const take = () =>
    onResolved(resolveConflicts(parts, (conflict) => lines[choices[JSON.stringify(conflict)] ?? "mine"](conflict)));

  return (
    <>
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
    </>
  );
}
