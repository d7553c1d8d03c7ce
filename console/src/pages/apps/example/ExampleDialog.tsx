import { useState } from "react";
import { Alert, Button, Code, Group, Modal, Stack, Text } from "@mantine/core";
import { useWindowEvent } from "@mantine/hooks";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { applicationsQuery } from "../../../api/authorization";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { getLanguage, useMessages } from "../../../i18n";
import { findBlocker, loadExample, removeExample, type Blocker } from "./actions";
import { applications, environments, isExampleApplication } from "./definition";
import { messages } from "./messages";

type Action = "load" | "remove";

// Says what the action does, and does it after a confirmation. A load that fails half-way offers the removal.
export default function ExampleDialog({ action: first, onClose }: { action: Action; onClose: () => void }) {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const client = useQueryClient();
  const [action, setAction] = useState(first);
  const present = useQuery(applicationsQuery).data?.filter(isExampleApplication) ?? [];

  const run = useMutation({
    mutationFn: async (): Promise<Blocker | null> => {
      const blocker = action === "load" ? await findBlocker() : null;
      if (!blocker) await (action === "load" ? loadExample() : removeExample());
      return blocker;
    },
    onSettled: () => client.invalidateQueries({ queryKey: applicationsQuery.queryKey }),
    onSuccess: async (blocker) => {
      if (blocker) return;
      onClose();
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
    <Modal opened onClose={() => run.isPending || onClose()} title={t(`${action}_title`)}>
      <Stack gap="sm">
        {action === "load" ? (
          <>
            <Text size="sm">
              {t("load_description", {
                number: applications.size,
                environments: new Intl.ListFormat(getLanguage()).format(environments),
              })}
            </Text>
            <Text size="sm">{t("load_safe")}</Text>
            <Text size="sm" c="dimmed">
              {t("load_demo")} <Code style={{ whiteSpace: "nowrap" }}>config-center demo</Code>
            </Text>
          </>
        ) : (
          <Text size="sm">{t("remove_description", { names: present.map(({ name }) => name).join(", ") })}</Text>
        )}
        {run.data && (
          <Alert color="yellow" role="alert" title={t("nothing_changed")}>
            {t(run.data.reason, { name: run.data.name })}
          </Alert>
        )}
        {run.error && <ErrorAlert error={run.error} />}
        {run.error && present.length > 0 && (
          <Text size="sm" fw={600}>
            {t(`${action}_incomplete`)}
          </Text>
        )}
        <Group justify="end" mt="xs">
          <Button variant="default" disabled={run.isPending} onClick={onClose}>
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
