import { Alert, Button, Text } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import { ApiError, formatError } from "../api/errors";
import { useMessages } from "../i18n";
import { messages } from "./messages";

// Shows a localized error, with the request ID under which the server logged it.
export function ErrorAlert({ error, onRetry, mb }: { error: unknown; onRetry?: () => void; mb?: string }) {
  const t = useMessages(messages);
  return (
    <Alert color="failure" role="alert" icon={<IconAlertTriangle />} title={t("failed")} mb={mb}>
      <Text size="sm">{formatError(error)}</Text>
      {error instanceof ApiError && error.requestId && (
        <Text size="xs" mt={4} className="mono">
          {t("request", { id: error.requestId })}
        </Text>
      )}
      {onRetry && (
        <Button size="xs" variant="default" mt="xs" onClick={onRetry}>
          {t("retry")}
        </Button>
      )}
    </Alert>
  );
}
