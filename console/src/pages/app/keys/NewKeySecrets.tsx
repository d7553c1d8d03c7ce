import { OneTimeSecrets, type OneTimeSecret } from "../../../components/OneTimeSecrets";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

export function NewKeySecrets({
  secrets,
  onDismiss,
}: {
  secrets: OneTimeSecret[];
  onDismiss: (secret: OneTimeSecret) => void;
}) {
  const t = useMessages(messages);
  return (
    <OneTimeSecrets
      secrets={secrets}
      copyLabel={t("copy")}
      dismissLabel={t("copied")}
      leavePrompt={t("leave")}
      onDismiss={onDismiss}
    />
  );
}
