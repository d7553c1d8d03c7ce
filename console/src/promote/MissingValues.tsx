import { Alert, Checkbox, Stack, Text, TextInput } from "@mantine/core";

import type { Schemas } from "../api/client";
import { parseAddress } from "../api/address";
import { useMessages } from "../i18n";
import { qualifyKey } from "./choices";
import { messages } from "./messages";

// By qualifyKey(). true: the value of the source. Absent or empty: the key is omitted.
export type MissingValueInputs = Record<string, string | true>;

interface Props {
  missing: Schemas["Promotion"]["missing"];
  showApplication: boolean;
  from: string;
  to: string;
  inputs: MissingValueInputs;
  onChange: (inputs: MissingValueInputs) => void;
}

export function MissingValues({ missing, showApplication, from, to, inputs, onChange }: Props) {
  const t = useMessages(messages);
  return (
    <Alert color="yellow" title={t("missing", { environment: to })}>
      <Stack gap="sm">
        <Text size="sm">{t("missing_help")}</Text>
        {missing.map(({ config, key, in_source: value = "" }) => {
          const id = qualifyKey(config, key);
          const input = inputs[id] ?? "";
          return (
            <div key={id} role="group" aria-label={id} style={{ overflowWrap: "anywhere" }}>
              <TextInput
                label={`${showApplication ? `${parseAddress(config).app} / ` : ""}${parseAddress(config).name}: ${key}`}
                labelProps={{ className: "mono" }}
                autoComplete="off"
                disabled={input === true}
                value={input === true ? value : input}
                onChange={(event) => onChange({ ...inputs, [id]: event.currentTarget.value })}
              />
              <Checkbox
                size="xs"
                mt={6}
                label={t("use_source", { environment: from, value })}
                checked={input === true}
                onChange={(event) => onChange({ ...inputs, [id]: event.currentTarget.checked || "" })}
              />
            </div>
          );
        })}
      </Stack>
    </Alert>
  );
}
