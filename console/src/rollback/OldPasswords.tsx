import { Alert, Checkbox } from "@mantine/core";

import { messageOf } from "../api/errors";
import type { Preview } from "../api/rollback";
import { useTexts } from "../i18n";
import { texts } from "./texts";

interface Props {
  preview: Preview | undefined;
  keep: boolean;
  setKeep: (keep: boolean) => void;
}

// Warns of the passwords that a rollback puts back, and offers to keep the current ones.
export function OldPasswords({ preview, keep, setKeep }: Props) {
  const t = useTexts(texts);
  if (!keep && !preview?.old_passwords) return null;
  return (
    <Alert color="orange" py="xs">
      {preview?.old_passwords?.map((warning, index) => (
        <div key={index}>{messageOf(warning)}</div>
      ))}
      <Checkbox mt={6} label={t("keep_passwords")} checked={keep} onChange={() => setKeep(!keep)} />
    </Alert>
  );
}
