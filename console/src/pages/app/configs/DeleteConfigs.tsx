import { useState } from "react";
import { Button, Checkbox, Group, List, Modal, Stack, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { openRequest } from "../../../api/changeRequests";
import { api, ask } from "../../../api/client";
import { parseKey } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { useRules } from "../../../api/rules";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { announceCommit } from "./announce";
import { texts } from "./changeTexts";
import { rowId, type Row } from "./matrix";

interface Props {
  app: string;
  rows: Row[];
  environments: string[];
  close: () => void;
  done: () => void;
}

// From the environments that are ticked here; none is beforehand. Where changes need approvals, by a change request.
export default function DeleteConfigs({ app, rows, environments, close, done }: Props) {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = useNavigate();
  const rulesOf = useRules();
  const [from, setFrom] = useState<string[]>([]);
  const configsIn = (environment: string) => rows.flatMap((row) => row.cells[environment]?.config ?? []);
  const offered = environments.filter(
    (environment) => configsIn(environment).length > 0 && may("remove", { environment, application: app }),
  );
  const needsRequest = from.some((environment) => rulesOf(environment, app).isBlocked);
  const chosen = from.flatMap(configsIn);
  const configs = chosen.map(({ address, revision }) => ({ address, delete: true, if_match: revision }));

  const remove = useMutation({
    mutationFn: () =>
      ask(
        api.POST("/v1/configs", {
          body: { configs },
        }),
      ),
    onSuccess: ({ revision, published }) => {
      announceCommit("deleted", revision, published.length);
      done();
      close();
    },
  });

  const names = chosen.map(({ address }) => parseKey(address).name).join(", ");
  const request = useMutation({
    mutationFn: () => openRequest(`${t("delete_title")}: ${names.slice(0, 60)}`, "", configs),
    onSuccess: ({ number }) => navigate({ to: "/changes/$number", params: { number: String(number) } }),
  });
  const error = remove.error ?? request.error;

  return (
    <Modal opened onClose={close} title={t("delete_title")}>
      <Stack gap="md">
        <List
          size="sm"
          className="mono"
          style={{ maxHeight: 160, overflow: "auto" }}
          tabIndex={0}
          aria-label={t("delete_title")}
        >
          {rows.slice(0, 100).map((row) => (
            <List.Item key={rowId(row)}>{row.name}</List.Item>
          ))}
          {rows.length > 100 && <List.Item>…</List.Item>}
        </List>
        <Checkbox.Group label={t("delete_where")} value={from} onChange={setFrom}>
          <Group mt="xs" gap="lg">
            {offered.map((environment) => (
              <Checkbox
                key={environment}
                value={environment}
                label={
                  <>
                    <EnvironmentBadge name={environment} /> {configsIn(environment).length}
                  </>
                }
              />
            ))}
          </Group>
        </Checkbox.Group>
        <Text size="sm" c="dimmed">
          {t("delete_advice")}
        </Text>
        {error && <Failure error={error} />}
        <Group justify="end">
          <Button variant="default" onClick={close}>
            {t("cancel")}
          </Button>
          {needsRequest ? (
            <Button
              onClick={() => request.mutate()}
              loading={request.isPending}
              disabled={from.length !== 1}
              title={from.length > 1 ? t("one_environment") : undefined}
            >
              {t("open_request")}
            </Button>
          ) : (
            <Button
              color="caution"
              onClick={() => remove.mutate()}
              loading={remove.isPending}
              disabled={chosen.length === 0}
            >
              {chosen.length === 0 ? t("remove") : t("delete", { count: chosen.length, environments: from.join(", ") })}
            </Button>
          )}
        </Group>
      </Stack>
    </Modal>
  );
}
