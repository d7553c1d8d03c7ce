import { Group, Kbd, Modal, Stack, Text } from "@mantine/core";

import { useMessages } from "../i18n";
import { messages } from "./messages";

const mod = /Mac|iPhone|iPad/.test(navigator.userAgent) ? "⌘" : "Ctrl";

export default function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  const t = useMessages(messages);
  const shortcuts: [string, ...string[]][] = [
    [t("key_palette"), mod, "K"],
    [t("key_draft"), mod, "S"],
    [t("key_publish"), mod, "Enter"],
    [t("key_find"), mod, "F"],
    [t("key_undo"), mod, "Z"],
    [t("key_escape"), "Esc"],
    [t("key_shortcuts"), "?"],
  ];
  return (
    <Modal opened onClose={onClose} title={t("shortcuts")}>
      <Stack gap="xs">
        {shortcuts.map(([description, ...keys]) => (
          <Group key={description} justify="space-between" wrap="nowrap">
            <Text size="sm">{description}</Text>
            <Group gap={4} wrap="nowrap">
              {keys.map((key) => (
                <Kbd key={key}>{key}</Kbd>
              ))}
            </Group>
          </Group>
        ))}
      </Stack>
    </Modal>
  );
}
