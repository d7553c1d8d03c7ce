// Previews and publishes a value that was typed into a cell, with the panels of the editor.
import { Alert, Button, Group, Modal, Skeleton, Text } from "@mantine/core";
import { useMutation, useQuery, type QueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { configRouteParams, parseAddress, configScope } from "../../../api/address";
import { environmentsQuery, useCan } from "../../../api/authorization";
import { ContentError, formatError } from "../../../api/errors";
import { useUser } from "../../../api/session";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { ConfigLink } from "../../../components/links";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { draftQuery, latestReleaseQuery, releaseQuery } from "../../config/queries";
import { Notices } from "../../config/Notices";
import { loadInitialBuffer } from "../../config/initialBuffer";
import { Panel } from "../../config/Panel";
import { useValidation } from "../../config/useValidation";
import { useDraft } from "../../config/useDraft";
import { useRemoteChanges } from "../../config/useRemoteChanges";
import { usePanel } from "../../config/usePanel";
import { useTemporaryBuffer } from "../../config/useBuffer";
import { PlaintextSecretsWarning } from "../../config/values/ValueBar";
import { notifyCommitted } from "../configs/notifyCommitted";
import { setValueInText } from "./document";
import { setPendingValue, type ValueEdit } from "./edits";
import { messages } from "./messages";
import classes from "./Values.module.css";

interface Props {
  edit: ValueEdit;
  onClose: () => void;
}

// Applies the edit to the user's own draft, or else to the live release. null: it has to be made in the editor.
async function prepare(client: QueryClient, edit: ValueEdit, user: string) {
  const { address, fallback } = edit;
  const latest = await client.fetchQuery({ ...latestReleaseQuery(address), staleTime: 0 });
  if (latest?.secret || fallback?.secret) return null;
  const opened = await loadInitialBuffer(client, address, user, true, { restoreAutosave: false });
  const format = opened.draft?.format ?? (latest && !latest.deleted ? latest.format : edit.format);
  // A cluster's config replaces the default one as a whole, so it needs all of its keys.
  const isCopy = fallback && !opened.origin.exists && !opened.draft;
  const copied = isCopy
    ? await client.fetchQuery(releaseQuery(parseAddress(fallback.address), fallback.release))
    : undefined;
  const text = await setValueInText(copied?.content ?? opened.text, format, edit, edit.value, edit.isString);
  return text === undefined ? null : { opened: { ...opened, text }, format, isCopy };
}

function Review({ edit, onClose, opened, format, isCopy }: Props & NonNullable<Awaited<ReturnType<typeof prepare>>>) {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const { address } = edit;
  const canPublish = useCan()("publish", configScope(address));
  const isProduction = useQuery(environmentsQuery).data?.find(({ name }) => name === address.env)?.production;
  const latest = useQuery(latestReleaseQuery(address)).data ?? null;
  const saved = useQuery(draftQuery(address)).data;
  const buffer = useTemporaryBuffer(address, opened);
  const others = useRemoteChanges(address, buffer, latest, saved, useUser().name);
  const check = useValidation(address, buffer.text, format, true);
  const panels = usePanel(address, buffer, latest, others.release);
  const { save, discard } = useDraft(address, buffer, format);

  const finish = () => {
    setPendingValue(edit, undefined);
    onClose();
  };
  const saveDraft = useMutation({
    mutationFn: () => save(),
    onSuccess: () => {
      notifySuccess(t("draft_saved"));
      finish();
    },
    onError: notifyError,
  });
  const handleSave = () =>
    others.other ? panels.setPanel({ name: "theirs", theirs: { draft: others.other } }) : saveDraft.mutate();
  const openEditor = (search: { line?: number }) => {
    buffer.syncAutosave(latest?.secret === true);
    finish();
    void navigate({ to: "/apps/$app/$env/$cluster/$", params: configRouteParams(address), search });
  };

  const common = { address, latest, buffer, canPublish };
  return (
    <>
      {(isCopy || opened.draft) && (
        <Alert role="status" py={6} mb="xs">
          {isCopy ? t("copies_default", { cluster: address.cluster }) : t("includes_draft")}
        </Alert>
      )}
      <Notices
        {...common}
        others={others}
        isHidden={false}
        canEdit
        published={null}
        onDismissPublished={onClose}
        panels={panels}
        discard={discard}
      />
      <div className={classes.review}>
        <Panel
          {...common}
          panels={panels.panel ? panels : { ...panels, panel: { name: "publish" }, close: onClose }}
          isInDialog
          format={format}
          check={check}
          isOutdated={others.release !== null}
          save={save}
          onPublished={() => notifyCommitted("published", buffer.content.get().origin.revision, 1)}
          onSubmitted={finish}
        />
      </div>
      {isProduction && (
        <PlaintextSecretsWarning secrets={check.plainSecrets} onEncrypt={(line) => openEditor({ line })} />
      )}
      <Group justify="end" gap="xs" mt="sm">
        <Button variant="subtle" onClick={() => openEditor({})}>
          {t("open_editor")}
        </Button>
        <Button variant="default" loading={saveDraft.isPending} onClick={handleSave}>
          {t("save_draft")}
        </Button>
      </Group>
    </>
  );
}

export default function ReviewEditDialog({ edit, onClose }: Props) {
  const t = useMessages(messages);
  const user = useUser().name;
  const { data, error, refetch } = useQuery({
    queryKey: ["edited value", edit],
    queryFn: ({ client }) => prepare(client, edit, user),
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });
  return (
    <Modal
      opened
      onClose={onClose}
      title={t("change", { key: edit.key, name: edit.address.name })}
      size="56rem"
      xOffset={8}
      classNames={{ content: classes.reviewDialog, close: classes.reviewClose }}
      closeOnClickOutside={false}
      returnFocus={false}
      style={{ overflowWrap: "anywhere" }}
    >
      {data ? (
        <Review edit={edit} onClose={onClose} {...data} />
      ) : error && !(error instanceof ContentError) ? (
        <ErrorAlert error={error} onRetry={() => void refetch()} />
      ) : error || data === null ? (
        <Text size="sm">
          {error && (
            <Text component="span" inherit display="block" role="alert" mb="xs">
              {formatError(error)}
            </Text>
          )}
          {t("needs_editor")}{" "}
          <ConfigLink to={edit.address} underline="always">
            {t("open_editor")}
          </ConfigLink>
        </Text>
      ) : (
        <Skeleton h="28rem" />
      )}
    </Modal>
  );
}
