import { Alert, Checkbox, List } from "@mantine/core";

import { formatError } from "../api/errors";
import type { RollbackPreview } from "../api/rollback";
import { useMessages } from "../i18n";
import { messages } from "./messages";

function Messages({ messages = [] }: { messages: RollbackPreview["not_undone"] }) {
  return (
    <List size="sm" mah={200} style={{ overflow: "auto", overflowWrap: "anywhere" }} tabIndex={0}>
      {messages.map((message, index) => (
        <List.Item key={index}>{formatError(message)}</List.Item>
      ))}
    </List>
  );
}

interface Props {
  preview: RollbackPreview | undefined;
  keepPasswords: boolean;
  setKeepPasswords: (keepPasswords: boolean) => void;
}

// Warns about old passwords that a rollback would restore, about changes that it stops, and about what it cannot undo.
export function RollbackWarnings({ preview, keepPasswords, setKeepPasswords }: Props) {
  const t = useMessages(messages);
  const format = (numbers: number[]) => [...new Set(numbers)].map((number) => `#${number}`).join(", ");
  const stopped = format(preview?.stops?.map(({ number }) => number) ?? []);
  const kept = format(preview?.configs.flatMap(({ overlays }) => overlays ?? []) ?? []);
  return (
    <>
      {stopped && (
        <Alert color="violet" role="status" py="xs">
          {t("stops", { numbers: stopped })}
        </Alert>
      )}
      {kept && (
        <Alert color="yellow" role="status" py="xs">
          {t("gray", { numbers: kept })}
        </Alert>
      )}
      {(keepPasswords || preview?.old_passwords) && (
        <Alert color="caution" title={t(keepPasswords ? "passwords_stay" : "old_passwords")} py="xs">
          {preview?.old_passwords && <Messages messages={preview.old_passwords} />}
          <Checkbox
            mt={6}
            label={t("keep_passwords")}
            checked={keepPasswords}
            onChange={() => setKeepPasswords(!keepPasswords)}
          />
        </Alert>
      )}
      {preview?.not_undone && (
        <Alert color="yellow" title={t("not_undone")} py="xs">
          <Messages messages={preview.not_undone} />
        </Alert>
      )}
    </>
  );
}
