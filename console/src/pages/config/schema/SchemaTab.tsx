import { useState } from "react";
import { Button, EmptyState, Group, Loader, Paper, Stack, Text } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { IconPlus, IconRuler2 } from "@tabler/icons-react";

import { parseAddress, type ConfigAddress } from "../../../api/address";
import { applicationsQuery } from "../../../api/authorization";
import { deleteSchema, matchesPattern, schemasQuery, schemaTextQuery, type SchemaInfo } from "../../../api/schemas";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifyError } from "../../../components/notify";
import { RelativeTime } from "../../../components/RelativeTime";
import { Editor } from "../../../editor/Editor";
import type { Format } from "../../../editor/types";
import { useMessages } from "../../../i18n";
import { SchemaForm } from "./SchemaForm";
import { messages } from "./messages";

function Schema({ address, schema, canChange }: { address: ConfigAddress; schema: SchemaInfo; canChange: boolean }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  // As it was when editing began: a newer one replaces no input.
  const [edited, setEdited] = useState<{ schema: SchemaInfo; text: string }>();
  const [isConfirming, setConfirming] = useState(false);
  const text = useQuery(schemaTextQuery(schema));
  const remove = useMutation({
    mutationFn: () => deleteSchema(schema),
    onError: notifyError,
    onSettled: () => client.invalidateQueries({ queryKey: ["schemas"] }),
  });
  const { pattern, author, time } = schema;
  return (
    <Paper withBorder p="md" component="section" aria-label={pattern}>
      <Group justify="space-between" mb="sm">
        <div>
          <Text size="sm" fw={600} className="mono">
            {pattern}
          </Text>
          <Text size="xs" c="dimmed">
            {t("by", { author })} · <RelativeTime at={time} />
          </Text>
        </div>
        {canChange && !edited && (
          <Group gap="xs">
            <ConfirmPopover
              opened={isConfirming}
              onClose={() => setConfirming(false)}
              message={t("delete_question")}
              confirmLabel={t("delete")}
              onConfirm={() => remove.mutate()}
              isLoading={remove.isPending}
            >
              <Button
                size="xs"
                variant="default"
                onClick={() => setConfirming(true)}
                aria-label={t("delete_name", { pattern })}
              >
                {t("delete")}
              </Button>
            </ConfirmPopover>
            <Button
              size="xs"
              variant="default"
              onClick={() => text.data !== undefined && setEdited({ schema, text: text.data })}
              disabled={text.data === undefined}
            >
              {t("edit")}
            </Button>
          </Group>
        )}
      </Group>
      {text.error && <ErrorAlert error={text.error} onRetry={() => void text.refetch()} />}
      {edited && <SchemaForm address={address} {...edited} onClose={() => setEdited(undefined)} />}
      {!edited && text.data !== undefined && (
        <Editor
          text={text.data}
          format="json"
          label={t("text")}
          readOnly
          {...(text.data.split("\n").length > 18 && { height: "22rem" })}
        />
      )}
    </Paper>
  );
}

// A schema whose pattern has a typo holds for no config, so it is on no tab of its own. It is here if it is for this
// application, or for one without configs.
function OtherSchemas({
  address,
  schemas,
  canChange,
}: {
  address: ConfigAddress;
  schemas: SchemaInfo[];
  canChange: boolean;
}) {
  const t = useMessages(messages);
  const [isOpen, setOpen] = useState(false);
  const applications = useQuery(applicationsQuery).data;
  const used = applications?.filter(({ changed }) => changed).map(({ name }) => name);
  const isUsed = new Set(used);
  const others = schemas.filter(({ pattern }) => {
    const { app } = parseAddress(pattern);
    const matches = (name: string) => matchesPattern(`*/${app}/*/*`, { env: "", app: name, cluster: "", name: "" });
    return matches(address.app) || (used && !(app.includes("*") ? used.some(matches) : isUsed.has(app)));
  });
  if (others.length === 0) return null;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <Text component="summary" size="sm" style={{ cursor: "pointer" }}>
        {t("others", { count: others.length })}
      </Text>
      <Stack gap="md" mt="sm">
        {isOpen &&
          others.map((schema) => (
            <Schema key={schema.pattern} address={address} schema={schema} canChange={canChange} />
          ))}
      </Stack>
    </details>
  );
}

// All schemas that hold for the config. It must satisfy each of them.
export default function SchemaTab({
  address,
  format,
  canChange,
}: {
  address: ConfigAddress;
  format: Format;
  canChange: boolean;
}) {
  const t = useMessages(messages);
  const { data, error, refetch } = useQuery(schemasQuery);
  const [isNew, setNew] = useState(false);
  if (error && !data) return <ErrorAlert error={error} onRetry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  const result = data.filter(({ pattern }) => matchesPattern(pattern, address));
  const isSupported = format !== "xml" && format !== "text";
  const add = canChange && isSupported && !isNew && (
    <Button leftSection={<IconPlus size={16} />} onClick={() => setNew(true)}>
      {t("add")}
    </Button>
  );
  return (
    <Stack gap="md">
      {isNew && <SchemaForm address={address} text={"{\n  \n}\n"} onClose={() => setNew(false)} />}
      {result.map((schema) => (
        <Schema key={schema.pattern} address={address} schema={schema} canChange={canChange} />
      ))}
      {result.length === 0 && !isNew ? (
        <EmptyState
          mt="xl"
          icon={<IconRuler2 size={36} stroke={1.5} />}
          title={t("none")}
          description={t(isSupported ? "help" : "unsupported")}
        >
          {add && <div style={{ marginTop: 16 }}>{add}</div>}
        </EmptyState>
      ) : (
        add && <Group justify="flex-end">{add}</Group>
      )}
      <OtherSchemas
        address={address}
        schemas={data.filter((schema) => !result.includes(schema))}
        canChange={canChange}
      />
    </Stack>
  );
}
