import { Button, Group, Text } from "@mantine/core";
import { IconHelpCircle, IconLock, IconLockOpen, IconUserSearch } from "@tabler/icons-react";

import type { Schemas } from "../../../api/client";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { LastChange } from "../../../components/LastChange";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";
import type { useBlame } from "./useBlame";

const styleProps = { size: "compact-sm", variant: "subtle", color: "gray" } as const;

interface Props {
  blame: ReturnType<typeof useBlame>;
  showBlame: boolean;
  // Absent: not offered. The last two are for the value at the cursor.
  onToggleBlame: (() => void) | undefined;
  onExplain: (() => void) | undefined;
  onEncrypt: (() => void) | undefined;
}

// Below the text: what can be done with the line of the cursor.
export function ValueBar({ blame, showBlame, onToggleBlame, onExplain, onEncrypt }: Props) {
  const t = useMessages(messages);
  return (
    <>
      {blame.error && <ErrorAlert error={blame.error} />}
      <Group gap={4} mt={4}>
        {onToggleBlame && (
          <Button
            {...styleProps}
            {...(showBlame && { variant: "light" })}
            leftSection={<IconUserSearch size={15} />}
            title={t("blame_hint")}
            aria-pressed={showBlame}
            loading={blame.isLoading}
            onClick={onToggleBlame}
          >
            {t("blame")}
          </Button>
        )}
        {onExplain && (
          <Button {...styleProps} leftSection={<IconHelpCircle size={15} />} onClick={onExplain}>
            {t("explain")}
          </Button>
        )}
        {onEncrypt && (
          <Button {...styleProps} leftSection={<IconLock size={15} />} onClick={onEncrypt}>
            {t("encrypt_this")}
          </Button>
        )}
        {blame.column && (
          <Text size="sm" ml="xs" flex="1 1 320px" lineClamp={2} role="note" aria-live="polite" aria-label={t("blame")}>
            {blame.onChange ? <LastChange change={blame.onChange} /> : t("not_published")}
          </Text>
        )}
      </Group>
    </>
  );
}

type PlainSecret = Schemas["PlainSecret"];

export function PlaintextSecretsWarning({
  secrets,
  onEncrypt,
}: {
  secrets: readonly PlainSecret[];
  onEncrypt: (line: number) => void;
}) {
  const t = useMessages(messages);
  if (secrets.length === 0) return null;
  return (
    <Group gap="xs" mt="xs">
      <IconLockOpen size={16} />
      <Text size="sm" flex="0 1 auto" maw="calc(100% - 32px)">
        {t("plain", { count: secrets.length })}
      </Text>
      {secrets.slice(0, 3).map(({ key, line }) => (
        <Button key={`${line} ${key}`} size="compact-sm" variant="light" maw="100%" onClick={() => onEncrypt(line)}>
          {t("encrypt_key", { key })}
        </Button>
      ))}
      {secrets.length > 3 && <Text size="sm">+{secrets.length - 3}</Text>}
    </Group>
  );
}
