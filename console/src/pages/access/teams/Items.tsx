import { Group, Pill, Text } from "@mantine/core";

import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

interface Props {
  items: { label: string; remove: () => Promise<unknown> }[];
  removable: boolean;
}

export function Items({ items, removable }: Props) {
  const t = useTexts(texts);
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
          onRemove={() => void remove().catch(notifyFailed)}
          removeButtonProps={{ "aria-label": t("remove", { name: label }), "aria-hidden": false, tabIndex: 0 }}
        >
          {label}
        </Pill>
      ))}
    </Group>
  );
}
