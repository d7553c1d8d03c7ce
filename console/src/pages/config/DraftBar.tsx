import { Button, Group, NativeSelect, Text } from "@mantine/core";

import { notifyFailed } from "../../components/notify";
import { Time } from "../../components/Time";
import type { Format } from "../../editor/types";
import { useTexts } from "../../i18n";
import type { Draft } from "./data";
import { formatNames } from "./formats";
import { texts } from "./texts";
import type { Sheet } from "./useSheet";
import classes from "./DraftBar.module.css";

interface Props {
  sheet: Sheet;
  saved: Draft | null | undefined;
  format: Format;
  setFormat: ((format: Format) => void) | undefined;
  save: (() => void) | undefined;
  discard: () => Promise<void>;
}

// Whether the text is stored, and where. Below the text.
export function DraftBar({ sheet, saved, format, setFormat, save, discard }: Props) {
  const t = useTexts(texts);
  const { draft, isUnsaved, origin } = sheet;
  return (
    <Group gap="xs" className={classes.bar}>
      <NativeSelect
        size="xs"
        variant="unstyled"
        aria-label={t("format")}
        value={format}
        disabled={!setFormat}
        onChange={(event) => setFormat?.(event.currentTarget.value as Format)}
        data={Object.entries({ ...formatNames, text: t("plain_text") }).map(([value, label]) => ({ value, label }))}
        className={classes.format}
      />
      <Text size="sm" c="dimmed" component="div" role="status" mr="auto">
        {isUnsaved ? (
          t("not_saved")
        ) : draft && saved ? (
          <>
            {t(origin.version === 0 ? "new_draft_of" : "draft_of", { author: saved.author, version: origin.version })} ·{" "}
            <Time at={saved.time} />
          </>
        ) : null}
      </Text>
      {save && (isUnsaved || draft) && (
        <Button size="compact-sm" variant="subtle" color="gray" onClick={() => void discard().catch(notifyFailed)}>
          {isUnsaved ? t("discard") : t("discard_draft")}
        </Button>
      )}
      {save && isUnsaved && (
        <Button size="compact-sm" variant="default" onClick={save} title="Ctrl-S">
          {t("save_draft")}
        </Button>
      )}
    </Group>
  );
}
