import { useRef, useState } from "react";
import { Alert, Badge, Box, Button, Group, Loader, Stack, Text, Textarea, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { updateRequest, type NewItem, type OpenedRequest, type Proposed } from "../../api/changeRequests";
import { parseKey } from "../../api/keys";
import { Failure } from "../../components/Failure";
import { Editor } from "../../editor/Editor";
import { useTexts } from "../../i18n";
import { newestQuery, releaseQuery } from "../config/data";
import { texts } from "./texts";

interface Started {
  config: Proposed;
  text: string;
  live: number; // the revision that it replaces; 0: nothing is published
  joined: number; // the version that was published since, and is joined with the text
}

// The initial texts. If one of the configs was published in the meantime, both changes are merged.
function useStarted(request: OpenedRequest) {
  return useQuery({
    queryKey: ["change-requests", request.number, "edit", request.revision],
    queryFn: async ({ client }): Promise<Started[]> => {
      const { join } = await import("../../editor/merge");
      return Promise.all(
        request.configs.map(async (config) => {
          const key = parseKey(config.address);
          const newest = await client.fetchQuery(newestQuery(key));
          const there = newest && !newest.deleted ? newest : null;
          const start = { config, text: config.content ?? "", live: there?.revision ?? 0, joined: 0 };
          if (!config.outdated || !there || config.delete) return start;
          const contentOf = async (version: number) =>
            version > 0 ? (await client.ensureQueryData(releaseQuery(key, version))).content : "";
          const [base, theirs] = await Promise.all([contentOf(config.base_release), contentOf(there.release)]);
          return { ...start, text: join(base, theirs, start.text), joined: there.release };
        }),
      );
    },
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });
}

export function Edit({ request, close }: { request: OpenedRequest; close: () => void }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [title, setTitle] = useState(request.title);
  const [description, setDescription] = useState(request.description);
  const typed = useRef(new Map<string, () => string>());
  const started = useStarted(request);

  const save = useMutation({
    mutationFn: () => {
      const items = (started.data ?? []).map(({ config, text, live }): NewItem => {
        if (config.delete) return { address: config.address, delete: true, if_match: live };
        const content = typed.current.get(config.address)?.() ?? text;
        const { address, format, secret } = config;
        return { address, content, format, secret, if_match: live, empty: content.trim() === "" || undefined };
      });
      const isSame = items.every((item, index) => {
        const config = request.configs[index];
        return config?.delete || (item.content === config?.content && !config?.outdated);
      });
      return updateRequest(request, { title, description, ...(!isSame && { configs: items }) });
    },
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["change-requests"] });
      close();
    },
  });

  return (
    <Stack gap="md">
      <TextInput
        label={t("title_field")}
        value={title}
        onChange={(event) => setTitle(event.currentTarget.value)}
        maxLength={200}
        required
      />
      <Textarea
        label={t("description")}
        value={description}
        onChange={(event) => setDescription(event.currentTarget.value)}
        autosize
        minRows={2}
      />
      {started.error && <Failure error={started.error} retry={() => void started.refetch()} />}
      {!started.data && !started.error && <Loader />}
      {started.data?.map(({ config, text, joined }) => (
        <section key={config.address} aria-label={config.address}>
          <Group gap="xs" mb={6}>
            <Text size="sm" fw={600} className="mono">
              {config.address}
            </Text>
            {config.delete && <Badge color="caution">{t("deletes")}</Badge>}
          </Group>
          {joined > 0 && (
            <Alert color="yellow" py="xs" mb="xs">
              {t("joined", { version: joined })}
            </Alert>
          )}
          {!config.delete && (
            <Box
              style={{ border: "1px solid var(--mantine-color-default-border)", borderRadius: 8, overflow: "hidden" }}
            >
              <Editor
                text={text}
                format={config.format ?? "text"}
                label={t("text_of", { key: config.address })}
                onChange={(now) => typed.current.set(config.address, now)}
                {...(text.split("\n").length > 24 && { height: "26rem" })}
              />
            </Box>
          )}
        </section>
      ))}
      {save.error && <Failure error={save.error} />}
      <Group justify="flex-end">
        <Text size="sm" c="dimmed" mr="auto">
          {t("edit_advice")}
        </Text>
        <Button variant="default" onClick={close}>
          {t("cancel")}
        </Button>
        <Button onClick={() => save.mutate()} loading={save.isPending} disabled={!started.data || !title.trim()}>
          {t("save")}
        </Button>
      </Group>
    </Stack>
  );
}
