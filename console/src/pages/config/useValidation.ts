import { useEffect, useState } from "react";

import { api, unwrap, type Schemas } from "../../api/client";
import { formatProblem } from "../../api/errors";
import { formatAddress, type ConfigAddress } from "../../api/address";
import type { Format, Problem } from "../../editor/types";

interface ValidationResult {
  text: string;
  problems: Problem[];
  plainSecrets?: Schemas["PlainSecret"][] | undefined;
}

const none: Problem[] = [];

// Validates the text on the server after a short debounce, and discards responses for older text.
export function useValidation(address: ConfigAddress, text: string, format: Format, isEnabled: boolean) {
  const [result, setResult] = useState<ValidationResult>({ text: "", problems: none });
  useEffect(() => {
    if (!isEnabled) return;
    const stop = new AbortController();
    const timer = setTimeout(() => {
      void unwrap(
        api.POST("/v1/check", {
          body: { address: formatAddress(address), content: text, format },
          signal: stop.signal,
        }),
      ).then(
        ({ problems, plain_secrets: plainSecrets }) =>
          setResult({
            text,
            plainSecrets,
            problems: problems.map((problem) => ({ ...problem, message: formatProblem(problem) })),
          }),
        () => undefined, // publishing will say it
      );
    }, 100);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [address, text, format, isEnabled]);
  const problems = isEnabled ? result.problems : none;
  return {
    problems,
    plainSecrets: (isEnabled && result.plainSecrets) || [],
    hasErrors: result.text === text && problems.some((problem) => problem.severity === "error"),
  };
}
