import { useState } from "react";
import { ActionIcon, Tooltip } from "@mantine/core";
import { IconCheck, IconCopy } from "@tabler/icons-react";

import { useMessages } from "../i18n";
import { copyText } from "./clipboard";
import { messages } from "./messages";

export function CopyButton({ value, label }: { value: string; label?: string }) {
  const t = useMessages(messages);
  const [done, setDone] = useState(false);
  const name = done ? t("copied") : (label ?? t("copy"));
  return (
    <Tooltip label={name}>
      <ActionIcon
        aria-label={name}
        color={done ? "teal" : "gray"}
        onClick={() =>
          void copyText(value).then(() => {
            setDone(true);
            setTimeout(() => setDone(false), 1500);
          })
        }
      >
        {done ? <IconCheck size={16} /> : <IconCopy size={16} />}
      </ActionIcon>
    </Tooltip>
  );
}
