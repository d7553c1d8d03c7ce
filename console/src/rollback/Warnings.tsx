import { Alert, Checkbox, List } from "@mantine/core";

import { messageOf } from "../api/errors";
import type { Preview } from "../api/rollback";
import { useTexts } from "../i18n";
import { texts } from "./texts";

function Messages({ messages = [] }: { messages: Preview["not_undone"] }) {
  return (
    <List size="sm" mah={200} style={{ overflow: "auto", overflowWrap: "anywhere" }} tabIndex={0}>
      {messages.map((one, index) => (
        <List.Item key={index}>{messageOf(one)}</List.Item>
      ))}
    </List>
  );
}

interface Props {
  preview: Preview | undefined;
  keep: boolean;
  setKeep: (keep: boolean) => void;
}

// The old passwords that a rollback puts back, with the offer to keep the current ones. And what it does not undo.
export function Warnings({ preview, keep, setKeep }: Props) {
  const t = useTexts(texts);
  return (
    <>
      {(keep || preview?.old_passwords) && (
        <Alert color="caution" title={t(keep ? "passwords_stay" : "old_passwords")} py="xs">
          {preview?.old_passwords && <Messages messages={preview.old_passwords} />}
          <Checkbox mt={6} label={t("keep_passwords")} checked={keep} onChange={() => setKeep(!keep)} />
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
