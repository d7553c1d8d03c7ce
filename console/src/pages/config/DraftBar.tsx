import { Button, Group, NativeSelect, Text } from "@mantine/core";

import { notifyError } from "../../components/notify";
import { RelativeTime } from "../../components/RelativeTime";
import type { Format } from "../../editor/types";
import { useMessages } from "../../i18n";
import type { Draft } from "./queries";
import { formatNames } from "./formats";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";
import classes from "./DraftBar.module.css";

interface Props {
  buffer: EditorBuffer;
  saved: Draft | null | undefined;
  format: Format;
  onFormatChange: ((format: Format) => void) | undefined;
  onSave: (() => void) | undefined;
  onDiscard: () => Promise<void>;
}

// Whether the text is stored, and where. Below the text.
export function DraftBar({ buffer, saved, format, onFormatChange, onSave, onDiscard }: Props) {
  const t = useMessages(messages);
  const { draft, isUnsaved, origin } = buffer;
  return (
    <Group gap="xs" className={classes.bar}>
      <NativeSelect
        size="xs"
        variant="unstyled"
        aria-label={t("format")}
        value={format}
        disabled={!onFormatChange}
        onChange={(event) => onFormatChange?.(event.currentTarget.value as Format)}
        data={Object.entries({ ...formatNames, text: t("plain_text") }).map(([value, label]) => ({ value, label }))}
        className={classes.format}
      />
      <Text size="sm" c="dimmed" component="div" role="status" mr="auto">
        {isUnsaved ? (
          t("not_saved")
        ) : draft && saved ? (
          <>
            {t(origin.releaseNumber === 0 ? "new_draft_of" : "draft_of", {
              author: saved.author,
              version: origin.releaseNumber,
            })}{" "}
            · <RelativeTime at={saved.time} />
          </>
        ) : null}
      </Text>
      {onSave && (isUnsaved || draft) && (
        <Button size="compact-sm" variant="subtle" color="gray" onClick={() => void onDiscard().catch(notifyError)}>
          {isUnsaved ? t("discard") : t("discard_draft")}
        </Button>
      )}
      {onSave && isUnsaved && (
        <Button size="compact-sm" variant="default" onClick={onSave} title="Ctrl-S">
          {t("save_draft")}
        </Button>
      )}
    </Group>
  );
}
