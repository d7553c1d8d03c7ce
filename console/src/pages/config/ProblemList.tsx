import { Text, UnstyledButton } from "@mantine/core";
import { IconAlertTriangle, IconCircleX } from "@tabler/icons-react";

import type { Problem } from "../../editor/types";
import { useMessages } from "../../i18n";
import classes from "./ProblemList.module.css";
import { messages } from "./messages";

// Lists validation problems, each of which can be clicked to go to its line.
export function ProblemList({
  problems,
  onSelect,
}: {
  problems: readonly Problem[];
  onSelect: (problem: Problem) => void;
}) {
  const t = useMessages(messages);
  if (problems.length === 0) return null;
  return (
    <ul className={classes.list} aria-label={t("problems")}>
      {problems.map((problem) => (
        <li key={`${problem.line}:${problem.column}:${problem.message}`}>
          <UnstyledButton className={classes.problem} onClick={() => onSelect(problem)}>
            {problem.severity === "error" ? (
              <IconCircleX size={16} className={classes.error} />
            ) : (
              <IconAlertTriangle size={16} className={classes.warning} />
            )}
            {problem.line && (
              <Text span size="sm" c="dimmed" className={classes.line}>
                {t("line", { line: problem.line })}
              </Text>
            )}
            <span>{problem.message}</span>
          </UnstyledButton>
        </li>
      ))}
    </ul>
  );
}
