import type { ReactElement, ReactNode } from "react";
import { Button, Group, Popover, Text } from "@mantine/core";

import { useTexts } from "../i18n";
import { texts } from "./texts";

interface Props {
  opened: boolean;
  close: () => void;
  question: ReactNode; // what the consequence is
  action: string; // "": there is nothing to confirm, the question says why
  act: () => void;
  isBusy?: boolean;
  children: ReactElement; // what was clicked; the question appears beside it
}

export function ConfirmPopover({ opened, close, question, action, act, isBusy, children }: Props) {
  const t = useTexts(texts);
  // The roles are given here: what is clicked may be an element that cannot have them.
  return (
    <Popover
      withRoles={false}
      opened={opened}
      onChange={(open) => !open && close()}
      width={300}
      position="bottom-end"
      withArrow
      shadow="md"
      trapFocus
      returnFocus
    >
      <Popover.Target>{children}</Popover.Target>
      <Popover.Dropdown role="dialog" aria-label={action || t("cancel")}>
        <Text size="sm" mb="sm" component="div">
          {question}
        </Text>
        <Group gap="xs" justify="flex-end">
          <Button size="xs" variant="default" onClick={close}>
            {t("cancel")}
          </Button>
          {action && (
            <Button size="xs" loading={isBusy} onClick={act}>
              {action}
            </Button>
          )}
        </Group>
      </Popover.Dropdown>
    </Popover>
  );
}
