import { Button, Group, Text } from "@mantine/core";
import { IconHelpCircle, IconLock, IconLockOpen, IconUserSearch } from "@tabler/icons-react";

import type { Schemas } from "../../../api/client";
import { Failure } from "../../../components/Failure";
import { LastChange } from "../../../components/LastChange";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";
import type { useBlame } from "./useBlame";

const look = { size: "compact-sm", variant: "subtle", color: "gray" } as const;

interface Props {
  blame: ReturnType<typeof useBlame>;
  isBlamed: boolean;
  // Absent: not offered. The last two are for the value at the cursor.
  toggleBlame: (() => void) | undefined;
  explain: (() => void) | undefined;
  encrypt: (() => void) | undefined;
}

// Below the text: what can be done with the line of the cursor.
export function ValueBar({ blame, isBlamed, toggleBlame, explain, encrypt }: Props) {
  const t = useTexts(texts);
  return (
    <>
      {blame.error && <Failure error={blame.error} />}
      <Group gap={4} mt={4}>
        {toggleBlame && (
          <Button
            {...look}
            {...(isBlamed && { variant: "light" })}
            leftSection={<IconUserSearch size={15} />}
            title={t("blame_hint")}
            aria-pressed={isBlamed}
            loading={blame.isLoading}
            onClick={toggleBlame}
          >
            {t("blame")}
          </Button>
        )}
        {explain && (
          <Button {...look} leftSection={<IconHelpCircle size={15} />} onClick={explain}>
            {t("explain")}
          </Button>
        )}
        {encrypt && (
          <Button {...look} leftSection={<IconLock size={15} />} onClick={encrypt}>
            {t("encrypt_this")}
          </Button>
        )}
        {blame.column && (
          <Text size="sm" ml="xs" flex="1 1 320px" lineClamp={2} role="note" aria-live="polite" aria-label={t("blame")}>
            {blame.change ? <LastChange change={blame.change} /> : t("not_published")}
          </Text>
        )}
      </Group>
    </>
  );
}

type PlainSecret = Schemas["PlainSecret"];

export function PlainSecrets({ found, encrypt }: { found: readonly PlainSecret[]; encrypt: (line: number) => void }) {
  const t = useTexts(texts);
  if (found.length === 0) return null;
  return (
    <Group gap="xs" mt="xs">
      <IconLockOpen size={16} />
      <Text size="sm" flex="0 1 auto" maw="calc(100% - 32px)">
        {t("plain", { count: found.length })}
      </Text>
      {found.slice(0, 3).map(({ key, line }) => (
        <Button key={`${line} ${key}`} size="compact-sm" variant="light" maw="100%" onClick={() => encrypt(line)}>
          {t("encrypt_key", { key })}
        </Button>
      ))}
      {found.length > 3 && <Text size="sm">+{found.length - 3}</Text>}
    </Group>
  );
}
