import { Button, EmptyState } from "@mantine/core";
import { IconEye, IconLock } from "@tabler/icons-react";

import type { ConfigAddress } from "../../api/address";
import { useCan } from "../../api/authorization";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Whether the user may see the text of secret configs there. Others are answered with "***".
export function useCanReveal(): (address: ConfigAddress) => boolean {
  const can = useCan();
  return ({ env, app }) => can("reveal", { environment: env, application: app });
}

export function SecretPlaceholder({ addresses, onReveal }: { addresses: ConfigAddress[]; onReveal: () => void }) {
  const t = useMessages(messages);
  const canReveal = addresses.every(useCanReveal());
  return (
    <EmptyState
      mt="xl"
      icon={<IconLock size={36} stroke={1.5} />}
      title={t("masked")}
      description={canReveal ? t("masked_help") : `${t("masked_for_you")} ${t("ask_admin")}`}
    >
      {canReveal && (
        <Button mt="md" variant="light" leftSection={<IconEye size={16} />} onClick={onReveal}>
          {t("reveal")}
        </Button>
      )}
    </EmptyState>
  );
}
