import { useRef, useState } from "react";
import { Alert, Badge, Box, Button, Group, Loader, Stack, Text, Textarea, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import {
  updateChangeRequest,
  type ProposedConfigInput,
  type ChangeRequestDetail,
  type ProposedConfig,
} from "../../api/changeRequests";
import { parseAddress } from "../../api/address";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Editor } from "../../editor/Editor";
import { useMessages } from "../../i18n";
import { latestReleaseQuery, releaseQuery } from "../config/queries";
import { messages } from "./messages";

interface EditState {
  config: ProposedConfig;
  text: string;
  live: number; // the revision that it replaces; 0: nothing is published
  mergedRelease: number; // the version that was published since, and is joined with the text
}

// The initial texts. If one of the configs was published in the meantime, both changes are merged.
function useInitialEdits(request: ChangeRequestDetail) {
  return useQuery({
    queryKey: ["change-requests", request.number, "edit", request.revision],
    queryFn: async ({ client }): Promise<EditState[]> => {
      const { mergeKeepingBoth } = await import("../../editor/merge");
      return Promise.all(
        request.configs.map(async (config) => {
          const address = parseAddress(config.address);
          const latest = await client.fetchQuery(latestReleaseQuery(address));
          const existing = latest && !latest.deleted ? latest : null;
          const start = { config, text: config.content ?? "", live: existing?.revision ?? 0, mergedRelease: 0 };
          if (!config.outdated || !existing || config.delete) return start;
          const getContent = async (release: number) =>
            release > 0 ? (await client.ensureQueryData(releaseQuery(address, release))).content : "";
          const [base, theirs] = await Promise.all([getContent(config.base_release), getContent(existing.release)]);
          return { ...start, text: mergeKeepingBoth(base, theirs, start.text), mergedRelease: existing.release };
        }),
      );
    },
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });
}

export function EditForm({ request, onClose }: { request: ChangeRequestDetail; onClose: () => void }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [title, setTitle] = useState(request.title);
  const [description, setDescription] = useState(request.description);
  const input = useRef(new Map<string, () => string>());
  const started = useInitialEdits(request);

  const save = useMutation({
    mutationFn: () => {
      const items = (started.data ?? []).map(({ config, text, live }): ProposedConfigInput => {
        if (config.delete) return { address: config.address, delete: true, if_match: live };
        const content = input.current.get(config.address)?.() ?? text;
        const { address, format, secret } = config;
        return { address, content, format, secret, if_match: live, empty: content.trim() === "" || undefined };
      });
      const isSame = items.every((item, index) => {
        const config = request.configs[index];
        return config?.delete || (item.content === config?.content && !config?.outdated);
      });
      return updateChangeRequest(request, { title, description, ...(!isSame && { configs: items }) });
    },
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["change-requests"] });
      onClose();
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
      {started.error && <ErrorAlert error={started.error} onRetry={() => void started.refetch()} />}
      {!started.data && !started.error && <Loader />}
      {started.data?.map(({ config, text, mergedRelease }) => (
        <section key={config.address} aria-label={config.address}>
          <Group gap="xs" mb={6}>
            <Text size="sm" fw={600} className="mono">
              {config.address}
            </Text>
            {config.delete && <Badge color="caution">{t("deletes")}</Badge>}
          </Group>
          {mergedRelease > 0 && (
            <Alert color="yellow" py="xs" mb="xs">
              {t("joined", { version: mergedRelease })}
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
                onChange={(now) => input.current.set(config.address, now)}
                {...(text.split("\n").length > 24 && { height: "26rem" })}
              />
            </Box>
          )}
        </section>
      ))}
      {save.error && <ErrorAlert error={save.error} />}
      <Group justify="flex-end">
        <Text size="sm" c="dimmed" mr="auto">
          {t("edit_help")}
        </Text>
        <Button variant="default" onClick={onClose}>
          {t("cancel")}
        </Button>
        <Button onClick={() => save.mutate()} loading={save.isPending} disabled={!started.data || !title.trim()}>
          {t("save")}
        </Button>
      </Group>
    </Stack>
  );
}
