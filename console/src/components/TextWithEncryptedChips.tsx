import { Fragment } from "react";
import { Badge } from "@mantine/core";
import { IconLock } from "@tabler/icons-react";

import { encryptedValuePattern } from "../api/encryption";
import { defineMessages, useMessages } from "../i18n";

export const encryptedMessages = defineMessages("sealed", {
  en: { encrypted: "encrypted" },
  zh: { encrypted: "已加密" },
});

// A value, with a chip in place of each SEALED(…).
export function TextWithEncryptedChips({ text }: { text: string }) {
  const t = useMessages(encryptedMessages);
  return text.split(encryptedValuePattern()).map((part, index) => (
    <Fragment key={index}>
      {index > 0 && (
        <Badge component="span" color="gray" leftSection={<IconLock size={11} />}>
          {t("encrypted")}
        </Badge>
      )}
      {part}
    </Fragment>
  ));
}
