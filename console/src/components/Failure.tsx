import { Alert, Button, Text } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import { ApiError, messageOf } from "../api/errors";
import { useTexts } from "../i18n";
import { texts } from "./texts";

// What failed, in the node's words, with the number by which its logs name the request.
export function Failure({ error, retry, mb }: { error: unknown; retry?: () => void; mb?: string }) {
  const t = useTexts(texts);
  return (
    <Alert color="failure" role="alert" icon={<IconAlertTriangle />} title={t("failed")} mb={mb}>
      <Text size="sm">{messageOf(error)}</Text>
      {error instanceof ApiError && error.requestId && (
        <Text size="xs" mt={4} className="mono">
          {t("request", { id: error.requestId })}
        </Text>
      )}
      {retry && (
        <Button size="xs" variant="default" mt="xs" onClick={retry}>
          {t("retry")}
        </Button>
      )}
    </Alert>
  );
}
