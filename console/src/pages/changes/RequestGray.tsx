import { Alert, Group, Paper } from "@mantine/core";

import { isClosed, type ChangeRequestDetail } from "../../api/changeRequests";
import { isRollout } from "../../api/gray";
import { configRouteParams, parseAddress, configScope } from "../../api/address";
import { useCan } from "../../api/authorization";
import { ErrorAlert } from "../../components/ErrorAlert";
import { GrayProgress } from "../../components/gray/GrayProgress";
import { ButtonLink } from "../../components/links";
import { useMessages } from "../../i18n";
import { GrayActions } from "../config/gray/GrayActions";
import { GraySummary } from "../config/gray/GraySummary";
import { messages } from "../config/gray/messages";
import { useGrays } from "./useGrays";

// The gray releases with the contents of a request, or why the latest one was abandoned.
export function RequestGray({ request }: { request: ChangeRequestDetail }) {
  const t = useMessages(messages);
  const can = useCan();
  // Also after the request was sent back: its gray releases go on.
  const canChange = request.configs.every(({ address }) => can("publish", configScope(parseAddress(address))));
  const { grays, error, refetch } = useGrays(request);
  if (!request.gray) {
    const last = request.events.filter(({ what }) => what.startsWith("gray")).at(-1);
    if (isClosed(request) || last?.what !== "gray_abandon" || last.revision !== request.revision) return null;
    return (
      <Alert color="caution" py="xs" role="status">
        {t("was_abandoned", { text: last.text ?? "" })}
      </Alert>
    );
  }
  if (error) return <ErrorAlert error={error} onRetry={() => void refetch()} />;
  return grays.map((gray) => (
    <Paper key={gray.name} withBorder p="md" component="section" aria-label={t("of_request", { name: gray.name })}>
      <Group justify="space-between" align="start">
        <GraySummary gray={gray} title={t("of_request", { name: gray.name })} />
        {canChange && (
          <Group gap="xs">
            {!isRollout(gray) && (
              <ButtonLink
                size="xs"
                variant="default"
                to="/apps/$app/$env/$cluster/$"
                params={configRouteParams(parseAddress(gray.address))}
                search={{ tab: "gray" }}
              >
                {t("change")}
              </ButtonLink>
            )}
            {/* Other gray releases are promoted by publishing the request. */}
            <GrayActions gray={gray} withPromote={isRollout(gray)} />
          </Group>
        )}
      </Group>
      <GrayProgress gray={gray} />
    </Paper>
  ));
}
