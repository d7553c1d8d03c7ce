import { useState } from "react";
import { Alert, Button, Code, Group, Modal, Stack, Text } from "@mantine/core";
import { useWindowEvent } from "@mantine/hooks";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { applicationsQuery } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { language, useTexts } from "../../../i18n";
import { findObstacle, loadExample, removeExample, type Obstacle } from "./actions";
import { applications, environments, isOfExample } from "./definition";
import { texts } from "./texts";

type Action = "load" | "remove";

// Says what the action does, and does it after a confirmation. A load that fails half-way offers the removal.
export default function Example({ action: first, close }: { action: Action; close: () => void }) {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const client = useQueryClient();
  const [action, setAction] = useState(first);
  const present = useQuery(applicationsQuery).data?.filter(isOfExample) ?? [];

  const run = useMutation({
    mutationFn: async (): Promise<Obstacle | null> => {
      const obstacle = action === "load" ? await findObstacle() : null;
      if (!obstacle) await (action === "load" ? loadExample() : removeExample());
      return obstacle;
    },
    onSettled: () => client.invalidateQueries({ queryKey: applicationsQuery.queryKey }),
    onSuccess: async (obstacle) => {
      if (obstacle) return;
      close();
      if (action === "load") await navigate({ to: "/" });
    },
  });
  useWindowEvent("beforeunload", (event) => run.isPending && event.preventDefault());
  const isHalfLoaded = action === "load" && run.isError && present.length > 0;
  const offerRemoval = () => {
    run.reset();
    setAction("remove");
  };

  return (
    <Modal opened onClose={() => run.isPending || close()} title={t(`${action}_title`)}>
      <Stack gap="sm">
        {action === "load" ? (
          <>
            <Text size="sm">
              {t("load_what", {
                number: applications.size,
                environments: new Intl.ListFormat(language()).format(environments),
              })}
            </Text>
            <Text size="sm">{t("load_safe")}</Text>
            <Text size="sm" c="dimmed">
              {t("load_demo")} <Code style={{ whiteSpace: "nowrap" }}>config-center demo</Code>
            </Text>
          </>
        ) : (
          <Text size="sm">{t("remove_what", { names: present.map(({ name }) => name).join(", ") })}</Text>
        )}
        {run.data && (
          <Alert color="yellow" role="alert" title={t("nothing_changed")}>
            {t(run.data.reason, { name: run.data.name })}
          </Alert>
        )}
        {run.error && <Failure error={run.error} />}
        {run.error && present.length > 0 && (
          <Text size="sm" fw={600}>
            {t(`${action}_incomplete`)}
          </Text>
        )}
        <Group justify="end" mt="xs">
          <Button variant="default" disabled={run.isPending} onClick={close}>
            {t("cancel")}
          </Button>
          {isHalfLoaded ? (
            <Button onClick={offerRemoval}>{t("remove_title")}</Button>
          ) : (
            <Button
              color={action === "remove" ? "caution" : undefined}
              loading={run.isPending}
              onClick={() => run.mutate()}
            >
              {t(action)}
            </Button>
          )}
        </Group>
      </Stack>
    </Modal>
  );
}
