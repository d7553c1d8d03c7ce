import { Alert, Checkbox, List } from "@mantine/core";

import { ApiError, formatError } from "../api/errors";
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
  // Why there is no preview. If the passwords cannot be kept, the user must be able to ask for the old ones.
  error: unknown;
  keepPasswords: boolean;
  setKeepPasswords: (keepPasswords: boolean) => void;
}

// Tells which passwords a rollback keeps or restores, which changes it stops or undoes, and what it cannot undo.
export function RollbackWarnings({ preview, error, keepPasswords, setKeepPasswords }: Props) {
  const t = useMessages(messages);
  const hasFailed = error instanceof ApiError && error.reason === "rollback_cannot_keep_passwords";
  const format = (numbers: number[]) => [...new Set(numbers)].map((number) => `#${number}`).join(", ");
  const stopped = format(preview?.stops?.map(({ number }) => number) ?? []);
  const kept = format(preview?.configs.flatMap(({ overlays }) => overlays ?? []) ?? []);
  const undone = format(preview?.undone_rollbacks ?? []);
  return (
    <>
      {undone && (
        <Alert color="caution" role="status" py="xs">
          {t("restores", { numbers: undone })}
        </Alert>
      )}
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
      {(!keepPasswords || hasFailed || preview?.kept_passwords || preview?.old_passwords) && (
        <Alert
          color={preview?.old_passwords ? "caution" : "blue"}
          title={t(keepPasswords && !preview?.old_passwords ? "passwords_stay" : "old_passwords")}
          py="xs"
        >
          <Messages messages={[...(preview?.kept_passwords ?? []), ...(preview?.old_passwords ?? [])]} />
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
