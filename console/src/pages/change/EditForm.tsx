import { lazy, Suspense, useRef, useState } from "react";
import { Alert, Badge, Box, Button, Group, Loader, Stack, Text, Textarea, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { updateChange, openChange, type Change, type Edit } from "../../api/changes";
import { parseAddress } from "../../api/address";
import { changedFields } from "../../api/updates";
import { changeRoute } from "../../components/changes/ChangeLink";
import { useChangeFormatters } from "../../components/changes/formatters";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Editor } from "../../editor/Editor";
import type { MergeRegion } from "../../editor/merge";
import { useMessages } from "../../i18n";
import { latestReleaseQuery, releaseQuery } from "../config/queries";
import { messages } from "./messages";

const ConflictResolver = lazy(async () => ({ default: (await import("../config/ConflictResolver")).ConflictResolver }));

interface EditState {
  edit: Edit;
  text: string;
  live: number; // the revision that a deletion expects; 0: nothing is published
  baseRelease: number; // that the text is based on; the node merges it with later ones
  mergedRelease: number; // the version that was published since, and is joined with the text
  conflicts?: MergeRegion[]; // the result of that, if the user has to choose; then `text` is not merged
}

// The initial texts. If one of the configs was published in the meantime, both changes are merged.
function useInitialEdits(change: Change) {
  return useQuery({
    queryKey: ["initial edits", change.number, change.revision],
    queryFn: async ({ client }): Promise<EditState[]> => {
      const [{ mergeEdit }, { isConflict, resolveConflicts }] = await Promise.all([
        import("./mergeEdit"),
        import("../../editor/merge"),
      ]);
      return Promise.all(
        change.edits.map(async (edit) => {
          const address = parseAddress(edit.address);
          const latest = await client.fetchQuery(latestReleaseQuery(address));
          const existing = latest && !latest.deleted ? latest : null;
          const start = {
            edit,
            text: edit.content ?? "",
            live: existing?.revision ?? 0,
            baseRelease: existing?.release ?? 0,
            mergedRelease: 0,
          };
          if (!existing || edit.remove || (!edit.outdated && edit.base_release === existing.release)) return start;
          const getContent = async (release: number) =>
            release > 0 ? (await client.ensureQueryData(releaseQuery(address, release))).content : "";
          const [base, theirs] = await Promise.all([getContent(edit.base_release ?? 0), getContent(existing.release)]);
          const parts = await mergeEdit(base, theirs, start.text, edit.format ?? "text");
          const merged = parts.some(isConflict) ? { conflicts: parts } : { text: resolveConflicts(parts, () => []) };
          return { ...start, ...merged, mergedRelease: existing.release };
        }),
      );
    },
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });
}

export function EditForm({ change, onClose }: { change: Change; onClose: () => void }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const navigate = useNavigate();
  const [title, setTitle] = useState(useChangeFormatters().formatTitle(change));
  const [description, setDescription] = useState(change.description ?? "");
  const input = useRef(new Map<string, () => string>());
  const [opened] = useState({ title, description });
  const started = useInitialEdits(change);
  const [resolved, setResolved] = useState<ReadonlyMap<EditState, string>>(new Map());
  const edits = started.data?.map((state) => {
    const text = resolved.get(state);
    return { ...state, ...(text !== undefined && { text, conflicts: undefined }), state };
  });

  const save = useMutation({
    mutationFn: () => {
      const items = (edits ?? []).map(({ edit, text, live, baseRelease }) => {
        if (edit.remove) return { address: edit.address, remove: true, expected_revision: live };
        const content = input.current.get(edit.address)?.() ?? text;
        const { address, format, secret } = edit;
        return {
          address,
          content,
          format,
          secret,
          base_release: baseRelease,
          allow_empty: content.trim() === "" || undefined,
        };
      });
      const isSame = items.every((item, index) => {
        const edit = change.edits[index];
        return edit?.remove || (item.content === edit?.content && !edit?.outdated);
      });
      if (change.state === "open")
        return updateChange(change, {
          ...changedFields(opened, { title, description }),
          ...(!isSame && { edits: items }),
        });
      // Edits that instances read are immutable. A change with the same name takes the place of the gray release.
      if (change.approvals_needed) return openChange({ title, description, edits: items, gray_release: change.name });
      return openChange({ title, description, edits: items, targeting: { name: change.name } });
    },
    onSuccess: async ({ number }) => {
      await navigate(changeRoute(number));
      await client.invalidateQueries({ queryKey: ["changes"] });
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
      {edits?.map(({ edit, text, mergedRelease, conflicts, state }) => (
        <section key={edit.address} aria-label={edit.address}>
          <Group gap="xs" mb={6}>
            <Text size="sm" fw={600} className="mono">
              {edit.address}
            </Text>
            {edit.remove && <Badge color="caution">{t("deletes")}</Badge>}
          </Group>
          {mergedRelease > 0 && (
            <Alert color="yellow" py="xs" mb="xs">
              {t(conflicts ? "conflicts" : "joined", { version: mergedRelease })}
            </Alert>
          )}
          {conflicts && (
            <Stack gap="sm">
              <Suspense fallback={<Loader />}>
                <ConflictResolver
                  parts={conflicts}
                  theirs={t("their_release", { version: mergedRelease })}
                  onResolved={(chosen) => setResolved(new Map(resolved).set(state, chosen))}
                />
              </Suspense>
            </Stack>
          )}
          {!edit.remove && !conflicts && (
            <Box
              style={{ border: "1px solid var(--mantine-color-default-border)", borderRadius: 8, overflow: "hidden" }}
            >
              <Editor
                text={text}
                format={edit.format ?? "text"}
                label={t("text_of", { key: edit.address })}
                onChange={(now) => input.current.set(edit.address, now)}
                {...(text.split("\n").length > 24 && { height: "26rem" })}
              />
            </Box>
          )}
        </section>
      ))}
      {save.error && <ErrorAlert error={save.error} />}
      <Group justify="flex-end">
        <Text size="sm" c="dimmed" mr="auto">
          {t(change.state === "open" ? "edit_help" : "new_content_help")}
        </Text>
        <Button variant="default" onClick={onClose}>
          {t("cancel")}
        </Button>
        <Button
          onClick={() => save.mutate()}
          loading={save.isPending}
          disabled={!edits || edits.some(({ conflicts }) => conflicts) || !title.trim()}
        >
          {t("save")}
        </Button>
      </Group>
    </Stack>
  );
}
