import { useRef, useState, type DragEvent } from "react";
import { Button, Group, Text } from "@mantine/core";
import { IconUpload } from "@tabler/icons-react";

import { useMessages } from "../i18n";
import { filesFromDrop, filesFromInput, type SelectedFile } from "./files";
import classes from "./ImportDialog.module.css";
import { messages } from "./messages";

export function FileDropzone({ onSelect }: { onSelect: (selected: SelectedFile[]) => void }) {
  const t = useMessages(messages);
  const files = useRef<HTMLInputElement>(null);
  const directory = useRef<HTMLInputElement>(null);
  const [isOver, setOver] = useState(false);
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    void filesFromDrop(event.dataTransfer).then((result) => result.length > 0 && onSelect(result));
  };
  const picker = { type: "file", multiple: true, hidden: true } as const;
  return (
    <div
      className={classes.drop}
      data-over={isOver || undefined}
      onDragOver={(event) => {
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      <IconUpload size={28} stroke={1.5} aria-hidden />
      <Text fw={500}>{t("drop")}</Text>
      <Text size="sm" c="dimmed">
        {t("drop_help")}
      </Text>
      <Group mt="sm" gap="xs">
        <Button variant="default" onClick={() => files.current?.click()} data-autofocus>
          {t("files")}
        </Button>
        <Button variant="default" onClick={() => directory.current?.click()}>
          {t("folder")}
        </Button>
      </Group>
      <input
        {...picker}
        ref={files}
        onChange={({ currentTarget: { files } }) => files?.length && onSelect(filesFromInput(files))}
      />
      <input
        {...picker}
        ref={directory}
        webkitdirectory=""
        onChange={({ currentTarget: { files } }) => files?.length && onSelect(filesFromInput(files))}
      />
    </div>
  );
}
