import { Fragment } from "react";
import { Badge } from "@mantine/core";
import { IconLock } from "@tabler/icons-react";

import { sealedPattern } from "../api/sealed";
import { defineTexts, useTexts } from "../i18n";

export const sealedTexts = defineTexts("sealed", { en: { encrypted: "encrypted" }, zh: { encrypted: "已加密" } });

// A value, with a chip in place of each SEALED(…).
export function SealedText({ text }: { text: string }) {
  const t = useTexts(sealedTexts);
  return text.split(sealedPattern()).map((part, index) => (
    <Fragment key={index}>
      {index > 0 && (
        <Badge component="span" color="grape" leftSection={<IconLock size={11} />}>
          {t("encrypted")}
        </Badge>
      )}
      {part}
    </Fragment>
  ));
}
