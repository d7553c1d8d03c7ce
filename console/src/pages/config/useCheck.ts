import { useEffect, useState } from "react";

import { api, ask, type Schemas } from "../../api/client";
import { shortMessageOf } from "../../api/errors";
import { formatKey, type ConfigKey } from "../../api/keys";
import type { Format, Problem } from "../../editor/types";

interface Answer {
  text: string;
  problems: Problem[];
  plainSecrets?: Schemas["PlainSecret"][] | undefined;
}

const none: Problem[] = [];

// What the node says about the text as it is now, a moment after the last key. An answer to an older text is dropped.
export function useCheck(key: ConfigKey, text: string, format: Format, isWanted: boolean) {
  const [answer, setAnswer] = useState<Answer>({ text: "", problems: none });
  useEffect(() => {
    if (!isWanted) return;
    const stop = new AbortController();
    const timer = setTimeout(() => {
      void ask(
        api.POST("/v1/check", { body: { address: formatKey(key), content: text, format }, signal: stop.signal }),
      ).then(
        ({ problems, plain_secrets: plainSecrets }) =>
          setAnswer({
            text,
            plainSecrets,
            problems: problems.map((one) => ({ ...one, message: shortMessageOf(one) })),
          }),
        () => undefined, // publishing will say it
      );
    }, 100);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [key, text, format, isWanted]);
  const problems = isWanted ? answer.problems : none;
  return {
    problems,
    plainSecrets: (isWanted && answer.plainSecrets) || [],
    hasErrors: answer.text === text && problems.some((one) => one.severity === "error"),
  };
}
