import { useState } from "react";
import { Button, EmptyState, Group, Loader, Paper, Stack, Text } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { IconPlus, IconRuler2 } from "@tabler/icons-react";

import type { ConfigKey } from "../../../api/keys";
import { deleteSchema, holdsFor, schemasQuery, schemaTextQuery, type SchemaInfo } from "../../../api/schemas";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { Failure } from "../../../components/Failure";
import { notifyFailed } from "../../../components/notify";
import { Time } from "../../../components/Time";
import { Editor } from "../../../editor/Editor";
import type { Format } from "../../../editor/types";
import { useTexts } from "../../../i18n";
import { SchemaForm } from "./SchemaForm";
import { texts } from "./texts";

function Schema({ configKey, schema, mayChange }: { configKey: ConfigKey; schema: SchemaInfo; mayChange: boolean }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  // As it was when editing began: a newer one replaces no input.
  const [edited, setEdited] = useState<{ schema: SchemaInfo; text: string }>();
  const [isAsked, setAsked] = useState(false);
  const text = useQuery(schemaTextQuery(schema));
  const remove = useMutation({
    mutationFn: () => deleteSchema(schema),
    onError: notifyFailed,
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
            {t("by", { author })} · <Time at={time} />
          </Text>
        </div>
        {mayChange && !edited && (
          <Group gap="xs">
            <ConfirmPopover
              opened={isAsked}
              close={() => setAsked(false)}
              question={t("delete_question")}
              action={t("delete")}
              act={() => remove.mutate()}
              isBusy={remove.isPending}
            >
              <Button
                size="xs"
                variant="default"
                onClick={() => setAsked(true)}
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
      {text.error && <Failure error={text.error} retry={() => void text.refetch()} />}
      {edited && <SchemaForm configKey={configKey} {...edited} close={() => setEdited(undefined)} />}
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

// All schemas that hold for the config. It must satisfy each of them.
export default function SchemaTab({
  configKey,
  format,
  mayChange,
}: {
  configKey: ConfigKey;
  format: Format;
  mayChange: boolean;
}) {
  const t = useTexts(texts);
  const { data, error, refetch } = useQuery(schemasQuery);
  const [isNew, setNew] = useState(false);
  if (error && !data) return <Failure error={error} retry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  const found = data.filter(({ pattern }) => holdsFor(pattern, configKey));
  const isSupported = format !== "xml" && format !== "text";
  const add = mayChange && isSupported && !isNew && (
    <Button leftSection={<IconPlus size={16} />} onClick={() => setNew(true)}>
      {t("add")}
    </Button>
  );
  return (
    <Stack gap="md">
      {isNew && <SchemaForm configKey={configKey} text={"{\n  \n}\n"} close={() => setNew(false)} />}
      {found.map((schema) => (
        <Schema key={schema.pattern} configKey={configKey} schema={schema} mayChange={mayChange} />
      ))}
      {found.length === 0 && !isNew ? (
        <EmptyState
          mt="xl"
          icon={<IconRuler2 size={36} stroke={1.5} />}
          title={t("none")}
          description={t(isSupported ? "advice" : "unsupported")}
        >
          {add && <div style={{ marginTop: 16 }}>{add}</div>}
        </EmptyState>
      ) : (
        add && <Group justify="flex-end">{add}</Group>
      )}
    </Stack>
  );
}
