import { Alert, Group, Paper } from "@mantine/core";

import { isClosed, type OpenedRequest } from "../../api/changeRequests";
import { isRollout } from "../../api/gray";
import { linkTo, parseKey, placeOfConfig } from "../../api/keys";
import { useMay } from "../../api/rights";
import { Failure } from "../../components/Failure";
import { Picture } from "../../components/gray/Picture";
import { ButtonLink } from "../../components/links";
import { useTexts } from "../../i18n";
import { GrayActions } from "../config/gray/GrayActions";
import { GraySummary } from "../config/gray/GraySummary";
import { texts } from "../config/gray/texts";
import { useGrays } from "./useGrays";

// The gray releases with the contents of a request, or why the latest one was abandoned.
export function RequestGray({ request }: { request: OpenedRequest }) {
  const t = useTexts(texts);
  const may = useMay();
  // Also after the request was sent back: its gray releases go on.
  const mayChange = request.configs.every(({ address }) => may("publish", placeOfConfig(parseKey(address))));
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
  if (error) return <Failure error={error} retry={() => void refetch()} />;
  return grays.map((gray) => (
    <Paper key={gray.name} withBorder p="md" component="section" aria-label={t("of_request", { name: gray.name })}>
      <Group justify="space-between" align="start">
        <GraySummary gray={gray} title={t("of_request", { name: gray.name })} />
        {mayChange && (
          <Group gap="xs">
            {!isRollout(gray) && (
              <ButtonLink
                size="xs"
                variant="default"
                to="/apps/$app/$env/$cluster/$"
                params={linkTo(parseKey(gray.address))}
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
      <Picture gray={gray} />
    </Paper>
  ));
}
