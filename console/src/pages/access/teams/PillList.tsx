import { Group, Pill, Text } from "@mantine/core";

import { notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

interface Props {
  items: { label: string; remove: () => Promise<unknown> }[];
  removable: boolean;
}

export function PillList({ items, removable }: Props) {
  const t = useMessages(messages);
  if (items.length === 0) {
    return (
      <Text size="sm" c="dimmed">
        {t("empty")}
      </Text>
    );
  }
  return (
    <Group gap="xs">
      {items.map(({ label, remove }) => (
        <Pill
          key={label}
          size="md"
          withRemoveButton={removable}
          onRemove={() => void remove().catch(notifyError)}
          removeButtonProps={{ "aria-label": t("remove", { name: label }), "aria-hidden": false, tabIndex: 0 }}
        >
          {label}
        </Pill>
      ))}
    </Group>
  );
}
