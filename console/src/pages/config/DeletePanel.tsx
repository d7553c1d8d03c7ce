import { useState, type FormEvent } from "react";
import { Alert, Button, Group, Text, TextInput } from "@mantine/core";
import { useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { openRequest } from "../../api/changeRequests";
import { formatKey, inApplication, type ConfigKey } from "../../api/keys";
import { useRules } from "../../api/rules";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import { deleteConfig } from "./changes";
import type { Release } from "./data";
import { PanelFrame } from "./PanelFrame";
import { ReadBy } from "./Readers";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  newest: Release;
  close: () => void;
}

export function DeletePanel({ configKey, newest, close }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const navigate = useNavigate();
  const [comment, setComment] = useState("");
  const [error, setError] = useState<unknown>();
  const { env, name } = configKey;
  const { approvals, isBlocked } = useRules()(env, inApplication(configKey));

  const remove = async () => {
    await deleteConfig(configKey, comment, { revision: newest.revision, exists: true });
    void client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });
    close();
  };
  const propose = async () => {
    const item = { address: formatKey(configKey), delete: true, if_match: newest.revision };
    const { number } = await openRequest(comment, "", [item]);
    await navigate({ to: "/changes/$number", params: { number: String(number) } });
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    void (isBlocked ? propose() : remove()).catch(setError);
  };

  return (
    <PanelFrame title={t("delete_from", { env })} close={close}>
      <Group gap="xs">
        <EnvironmentBadge name={env} />
        <Text size="sm" className="mono">
          {name}
        </Text>
      </Group>
      <Text size="sm">
        <ReadBy configKey={configKey} /> {t("delete_advice")}
      </Text>
      {approvals > 0 && (
        <Alert color="blue" py="xs">
          {t("needs_approvals", { env, count: approvals })}
        </Alert>
      )}
      <form onSubmit={submit}>
        <TextInput
          label={t(isBlocked ? "request_title" : "comment")}
          value={comment}
          onChange={(event) => setComment(event.currentTarget.value)}
          required={isBlocked}
          maxLength={isBlocked ? 200 : 1000}
        />
        {error !== undefined && <Failure error={error} />}
        <Group justify="flex-end" mt="sm">
          <Button type="submit" color={isBlocked ? undefined : "caution"} autoFocus>
            {isBlocked ? t("open_request") : t("delete_from", { env })}
          </Button>
        </Group>
      </form>
    </PanelFrame>
  );
}
