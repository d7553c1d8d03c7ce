import { useState, type FormEvent } from "react";
import { Alert, Anchor, Button, Checkbox, Group, Loader, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { isConflict, messageOf } from "../api/errors";
import { parseKey, placeOfConfig } from "../api/keys";
import { useMay } from "../api/rights";
import { previewQuery, proposeRollback, rollBack, type Preview, type Target } from "../api/rollback";
import { Failure } from "../components/Failure";
import { notifyDone } from "../components/notify";
import { useWays } from "../components/useWays";
import { useTexts } from "../i18n";
import { Changes } from "./Changes";
import { texts } from "./texts";
import { Warnings } from "./Warnings";

interface Props {
  target: Target;
  title: string; // proposed for a change request
  close: () => void;
}

// The form itself explains these, and offers another way.
const isExplained = ({ code, reason }: NonNullable<Preview["refusal"]>) =>
  code === "permission_denied" || reason === "change_request_required" || reason === "environment_frozen";

function useRights(configs: Preview["configs"]) {
  const may = useMay();
  const places = configs.map(({ name, difference }) => ({ ...parseKey(name), isDeleted: difference === "left_only" }));
  return {
    places,
    mayPublish: places.every((one) => may(one.isDeleted ? "remove" : "publish", placeOfConfig(one))),
    mayEdit: places.every((one) => may("edit_draft", placeOfConfig(one))),
  };
}

// The preview by keys, and the rollback in the way that the environment requires.
export function RollBackForm({ target: wanted, title, close }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const navigate = useNavigate();
  const [force, setForce] = useState(false);
  const [keep, setKeep] = useState(false);
  const target = { ...wanted, ...(force && { force }), keep_passwords: keep || undefined };
  const {
    data: preview,
    error,
    isFetching,
    refetch,
  } = useQuery({
    ...previewQuery(target),
    placeholderData: (before) => before,
  });
  const configs = preview?.configs ?? [];
  const { places, mayPublish, mayEdit } = useRights(configs);
  // Ending a gray release needs no approval.
  const released = configs.some((one) => one.left_release !== one.right_release) || !mayPublish ? places : [];
  const { way, choose, notes, others } = useWays(released, mayPublish, mayEdit);
  const [typed, setTyped] = useState<string>();
  const line = typed ?? (way === "request" ? title : "");

  const act = useMutation({
    mutationFn: async (seen: Preview) => {
      if (way === "request") {
        const { number } = await proposeRollback(target, seen, line);
        await navigate({ to: "/changes/$number", params: { number: String(number) } });
      } else {
        const done = await (way === "emergency" ? rollBack(target, seen, "", line) : rollBack(target, seen, line));
        notifyDone(t("done", { count: seen.config_count, revision: done.revision }));
      }
      void client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });
      close();
    },
    onError: (failure) => isConflict(failure) && refetch(),
  });

  const warnings = <Warnings preview={preview} keep={keep} setKeep={setKeep} />;
  if (error) {
    return (
      <Stack gap="sm">
        <Failure error={error} retry={() => void refetch()} />
        {warnings}
      </Stack>
    );
  }
  if (!preview) return <Loader m="md" />;
  if (preview.config_count === 0) {
    return (
      <Stack gap="sm">
        <Text size="sm">{t(preview.not_undone ? "no_configs" : "nothing")}</Text>
        {warnings}
      </Stack>
    );
  }

  const { refusal } = preview;
  const isChangedAgain =
    "revision" in target && (force || refusal?.code === "conflict" || configs.some((one) => one.changed_since));
  const deleted = places.filter(({ isDeleted }) => isDeleted).length;
  const grays = [...new Set(configs.flatMap((config) => config.gray_releases ?? []))];
  const ended = [...new Set(preview.abandons?.map(({ name }) => name))];
  const isReady = !isFetching && (force || !isChangedAgain) && (way === "publish" || line.trim() !== "");
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (isReady && !act.isPending) act.mutate(preview);
  };
  if (!mayPublish && !mayEdit) {
    return (
      <Stack gap="sm">
        <Changes preview={preview} />
        {warnings}
        <Alert py="xs">{t("no_right")}</Alert>
      </Stack>
    );
  }
  return (
    <Stack component="form" gap="sm" onSubmit={submit}>
      <Changes preview={preview} />
      {isChangedAgain && (
        <Alert color="caution" py="xs">
          {t("has_later")}
          <Checkbox mt={6} label={t("force")} checked={force} onChange={() => setForce(!force)} />
        </Alert>
      )}
      {deleted > 0 && (
        <Alert color="caution" py="xs">
          {t("deletes", { count: deleted })}
        </Alert>
      )}
      {warnings}
      {ended.length > 0 && (
        <Alert color="violet" role="status" py="xs">
          {t("abandons", { names: ended.join(", "), count: ended.length })}
        </Alert>
      )}
      {grays.length > 0 && (
        <Alert color="yellow" role="status" py="xs">
          {t("gray", { names: grays.join(", ") })}
        </Alert>
      )}
      {refusal && !isExplained(refusal) && refusal.code !== "conflict" && (
        <Alert color="failure" py="xs">
          {messageOf(refusal)}
        </Alert>
      )}
      {notes.length > 0 && (
        <Alert color={way === "emergency" ? "caution" : "blue"} py="xs">
          {notes.map((note, index) => (
            <div key={index}>{note}</div>
          ))}
        </Alert>
      )}
      {act.error &&
        (isConflict(act.error) ? (
          <Alert color="yellow" py="xs">
            {t("outdated")}
          </Alert>
        ) : (
          <Failure error={act.error} />
        ))}
      <TextInput
        label={t(way)}
        value={line}
        onChange={(event) => setTyped(event.currentTarget.value)}
        required={way !== "publish"}
        maxLength={way === "request" ? 200 : 1000}
      />
      <Group gap="xs" justify="flex-end">
        {others.map((one) => (
          <Anchor key={one.way} component="button" type="button" size="sm" mr="auto" onClick={() => choose(one.way)}>
            {one.label}
          </Anchor>
        ))}
        <Group gap="xs" justify="flex-end">
          <Button variant="default" onClick={close}>
            {t("cancel")}
          </Button>
          <Button
            type="submit"
            color={way === "emergency" ? "caution" : undefined}
            loading={act.isPending}
            disabled={!isReady}
          >
            {way === "request" ? t("open_request") : t("act", { count: preview.config_count })}
          </Button>
        </Group>
      </Group>
    </Stack>
  );
}
