import { Alert, Checkbox, Stack, Text, TextInput } from "@mantine/core";

import type { Schemas } from "../api/client";
import { parseKey } from "../api/keys";
import { useTexts } from "../i18n";
import { keyOfConfig } from "./choices";
import { texts } from "./texts";

// By keyOfConfig(). true: the value of the source. Absent or empty: the key is omitted.
export type Answers = Record<string, string | true>;

interface Props {
  missing: Schemas["Promotion"]["missing"];
  showsApplication: boolean;
  from: string;
  to: string;
  answers: Answers;
  change: (answers: Answers) => void;
}

export function MissingValues({ missing, showsApplication, from, to, answers, change }: Props) {
  const t = useTexts(texts);
  return (
    <Alert color="yellow" title={t("missing", { environment: to })}>
      <Stack gap="sm">
        <Text size="sm">{t("missing_advice")}</Text>
        {missing.map(({ config, key, in_source: value = "" }) => {
          const id = keyOfConfig(config, key);
          const answer = answers[id] ?? "";
          return (
            <div key={id} role="group" aria-label={id} style={{ overflowWrap: "anywhere" }}>
              <TextInput
                label={`${showsApplication ? `${parseKey(config).app} / ` : ""}${parseKey(config).name}: ${key}`}
                labelProps={{ className: "mono" }}
                autoComplete="off"
                disabled={answer === true}
                value={answer === true ? value : answer}
                onChange={(event) => change({ ...answers, [id]: event.currentTarget.value })}
              />
              <Checkbox
                size="xs"
                mt={6}
                label={t("use_source", { environment: from, value })}
                checked={answer === true}
                onChange={(event) => change({ ...answers, [id]: event.currentTarget.checked || "" })}
              />
            </div>
          );
        })}
      </Stack>
    </Alert>
  );
}
