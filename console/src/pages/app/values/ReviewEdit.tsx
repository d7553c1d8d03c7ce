// Previews and publishes a value that was typed into a cell, with the panels of the editor.
import { Alert, Button, Group, Modal, Skeleton, Text } from "@mantine/core";
import { useMutation, useQuery, type QueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { linkTo, parseKey, placeOfConfig } from "../../../api/keys";
import { environmentsQuery, useMay } from "../../../api/rights";
import { useUser } from "../../../api/session";
import { Failure } from "../../../components/Failure";
import { ConfigLink } from "../../../components/links";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { draftQuery, newestQuery, releaseQuery } from "../../config/data";
import { Notices } from "../../config/Notices";
import { open } from "../../config/open";
import { Panel } from "../../config/Panel";
import { useCheck } from "../../config/useCheck";
import { useDraft } from "../../config/useDraft";
import { useFollowing } from "../../config/useFollowing";
import { usePanel } from "../../config/usePanel";
import { useTemporarySheet } from "../../config/useSheet";
import { PlainSecrets } from "../../config/values/ValueBar";
import { announceCommit } from "../configs/announce";
import { withValue } from "./document";
import { setTyped, type Edit } from "./edits";
import { texts } from "./texts";
import classes from "./Values.module.css";

interface Props {
  edit: Edit;
  close: () => void;
}

// Applies the edit to the user's own draft, or else to the live release. null: it has to be made in the editor.
async function prepare(client: QueryClient, edit: Edit, user: string) {
  const { configKey, fallback } = edit;
  const newest = await client.fetchQuery({ ...newestQuery(configKey), staleTime: 0 });
  if (newest?.secret || fallback?.secret) return null;
  const opened = await open(client, configKey, user, true, { restoresTyped: false });
  const format = opened.draft?.format ?? (newest && !newest.deleted ? newest.format : edit.format);
  // A cluster's config replaces the default one as a whole, so it needs all of its keys.
  const isCopy = fallback && !opened.origin.exists && !opened.draft;
  const copied = isCopy ? await client.fetchQuery(releaseQuery(parseKey(fallback.address), fallback.release)) : undefined;
  const text = await withValue(copied?.content ?? opened.text, format, edit, edit.value, edit.isQuoted);
  return text === undefined ? null : { opened: { ...opened, text }, format, isCopy };
}

function Review({ edit, close, opened, format, isCopy }: Props & NonNullable<Awaited<ReturnType<typeof prepare>>>) {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const { configKey } = edit;
  const mayPublish = useMay()("publish", placeOfConfig(configKey));
  const isProduction = useQuery(environmentsQuery).data?.find(({ name }) => name === configKey.env)?.production;
  const newest = useQuery(newestQuery(configKey)).data ?? null;
  const saved = useQuery(draftQuery(configKey)).data;
  const sheet = useTemporarySheet(configKey, opened);
  const others = useFollowing(configKey, sheet, newest, saved, useUser().name);
  const check = useCheck(configKey, sheet.text, format, true);
  const panels = usePanel(configKey, sheet, newest, others.release);
  const { save, discard } = useDraft(configKey, sheet, format);

  const finish = () => {
    setTyped(edit, undefined);
    close();
  };
  const saveDraft = useMutation({
    mutationFn: () => save(),
    onSuccess: () => {
      notifyDone(t("draft_saved"));
      finish();
    },
    onError: notifyFailed,
  });
  const trySaving = () =>
    others.other ? panels.setPanel({ name: "theirs", theirs: { draft: others.other } }) : saveDraft.mutate();
  const openEditor = (search: { tab?: "gray"; line?: number }) => {
    sheet.share(newest?.secret === true);
    finish();
    void navigate({ to: "/apps/$app/$env/$cluster/$", params: linkTo(configKey), search });
  };

  const common = { configKey, newest, sheet, mayPublish };
  return (
    <>
      {(isCopy || opened.draft) && (
        <Alert role="status" py={6} mb="xs">
          {isCopy ? t("copies_default", { cluster: configKey.cluster }) : t("includes_draft")}
        </Alert>
      )}
      <Notices
        {...common}
        others={others}
        isHidden={false}
        mayEdit
        published={null}
        hidePublished={close}
        panels={panels}
        discard={discard}
      />
      <div className={classes.review}>
        <Panel
          {...common}
          of={panels.panel ? panels : { ...panels, panel: { name: "publish" }, close }}
          format={format}
          check={check}
          isOutdated={others.release !== null}
          save={save}
          startGray={() => openEditor({ tab: "gray" })}
          published={() => announceCommit("published", sheet.content.get().origin.revision, 1)}
          submitted={finish}
        />
      </div>
      {isProduction && <PlainSecrets found={check.plainSecrets} encrypt={(line) => openEditor({ line })} />}
      <Group justify="end" gap="xs" mt="sm">
        <Button variant="subtle" onClick={() => openEditor({})}>
          {t("open_editor")}
        </Button>
        <Button variant="default" loading={saveDraft.isPending} onClick={trySaving}>
          {t("save_draft")}
        </Button>
      </Group>
    </>
  );
}

export default function ReviewEdit({ edit, close }: Props) {
  const t = useTexts(texts);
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
      onClose={close}
      title={t("change", { key: edit.key, name: edit.configKey.name })}
      size="56rem"
      xOffset={8}
      withCloseButton={!data}
      closeOnClickOutside={false}
      returnFocus={false}
      style={{ overflowWrap: "anywhere" }}
    >
      {data ? (
        <Review edit={edit} close={close} {...data} />
      ) : error ? (
        <Failure error={error} retry={() => void refetch()} />
      ) : data === null ? (
        <Text size="sm">
          {t("needs_editor")}{" "}
          <ConfigLink to={edit.configKey} underline="always">
            {t("open_editor")}
          </ConfigLink>
        </Text>
      ) : (
        <Skeleton h="28rem" />
      )}
    </Modal>
  );
}
