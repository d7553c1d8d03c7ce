// What each encryption key encrypts, and what observers can decrypt.
import { useState } from "react";
import { Badge, Button, Group, Paper, Text, Title } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../api/client";
import { ConfirmPopover } from "../../components/ConfirmPopover";
import { ErrorAlert } from "../../components/ErrorAlert";
import { notifyError } from "../../components/notify";
import { useMessages } from "../../i18n";
import classes from "./Nodes.module.css";
import { messages } from "./messages";

export function EncryptionCard() {
  const t = useMessages(messages);
  const [isConfirming, setConfirming] = useState(false);
  const [counts, setCounts] = useState(false);
  // The node reads its whole history for it, so only on request.
  const {
    data: status,
    error,
    isFetching,
    refetch,
  } = useQuery({
    queryKey: ["encryption"],
    queryFn: () => unwrap(api.GET("/v1/encryption")),
    enabled: counts,
    refetchInterval: (query) => (query.state.data?.retired === false ? 3000 : false),
    meta: { live: false },
  });
  const count = () => (counts ? void refetch() : setCounts(true));
  const rotate = useMutation({
    mutationFn: () => unwrap(api.POST("/v1/encryption/rotate")),
    onSuccess: count,
    onError: notifyError,
    onSettled: () => setConfirming(false),
  });
  return (
    <Paper withBorder p="md" mt="md" component="section" aria-label={t("encryption")}>
      <Group justify="space-between">
        <Title order={2} size="h3">
          {t("encryption")}
        </Title>
        <Group gap="xs">
          <Button variant="default" loading={isFetching} onClick={count}>
            {t("encryption_count")}
          </Button>
          <ConfirmPopover
            opened={isConfirming}
            onClose={() => setConfirming(false)}
            message={t("rotate_question")}
            confirmLabel={t("rotate")}
            onConfirm={() => rotate.mutate()}
            isLoading={rotate.isPending}
          >
            <Button variant="default" onClick={() => setConfirming(true)}>
              {t("rotate")}
            </Button>
          </ConfirmPopover>
        </Group>
      </Group>
      {error && <ErrorAlert error={error} />}
      {status && (
        <>
          <Text size="sm" mt="xs">
            {t(!status.current ? "encryption_other_key" : status.retired ? "encryption_retired" : "encryption_old")}
          </Text>
          <ul className={classes.list}>
            {status.uses.map(({ id, state, ...numbers }) => (
              <li key={id}>
                <span className="mono">{id}</span>
                <span>{t("key_uses", numbers)}</span>
                <Badge color={state === "current" ? "teal" : state === "old" ? "gray" : "failure"}>
                  {t(`key_${state}`)}
                </Badge>
              </li>
            ))}
            {status.observers.map(({ node, environments, has_voter_key }) => (
              <li key={node}>
                <span>{t("node", { id: node })}</span>
                <span>
                  {has_voter_key
                    ? t("observer_opens_all")
                    : t("observer_opens", { names: environments.join(", ") || "–" })}
                </span>
              </li>
            ))}
          </ul>
          {status.archive_error && (
            <Text size="sm" c="failure">
              {status.archive_error}
            </Text>
          )}
        </>
      )}
    </Paper>
  );
}
