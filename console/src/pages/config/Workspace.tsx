import { lazy, Suspense, useCallback, useEffect, useEffectEvent, useState } from "react";
import { Badge, Loader, Tabs } from "@mantine/core";
import { useHotkeys } from "@mantine/hooks";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { grayQuery } from "../../api/gray";
import { formatKey, placeOfConfig, type ConfigKey } from "../../api/keys";
import { environmentsQuery, useMay } from "../../api/rights";
import { effectiveSchemaQuery } from "../../api/schemas";
import { useUser } from "../../api/session";
import { InstanceTable } from "../../components/InstanceTable";
import { notifyFailed, notifyWarning } from "../../components/notify";
import { Editor } from "../../editor/Editor";
import type { Cursor, Format } from "../../editor/types";
import { useTexts } from "../../i18n";
import { Actions } from "./Actions";
import { publishText, type PublishedNow } from "./changes";
import { draftQuery, newestQuery, releaseQuery, type Release } from "./data";
import { DraftBar } from "./DraftBar";
import { examples, formatOf } from "./formats";
import { Frame } from "./Frame";
import { History } from "./History";
import { Notices } from "./Notices";
import type { Opened } from "./open";
import { Panel } from "./Panel";
import { Problems } from "./Problems";
import { storedText } from "./sheet";
import { isTable } from "./table/entries";
import { KeyTable } from "./table/KeyTable";
import { texts } from "./texts";
import { useCheck } from "./useCheck";
import { useDraft } from "./useDraft";
import { useFollowing } from "./useFollowing";
import { usePanel } from "./usePanel";
import { useSheet } from "./useSheet";
import { cursorAt, explainSearch, targetAt, type Target } from "./values/target";
import { texts as valueTexts } from "./values/texts";
import { useBlame } from "./values/useBlame";
import { PlainSecrets, ValueBar } from "./values/ValueBar";
import classes from "./Workspace.module.css";

const SchemaTab = lazy(() => import("./schema/SchemaTab"));
const SealDialog = lazy(() => import("./values/SealDialog"));
const GrayReleases = lazy(() => import("./gray/GrayReleases"));

const route = getRouteApi("/apps/$app/$env/$cluster/$");

export type Tab = "text" | "table" | "history" | "instances" | "gray" | "schema";

interface Props {
  configKey: ConfigKey;
  newest: Release | null;
  opened: Opened;
}

export function Workspace({ configKey, newest, opened }: Props) {
  const t = useTexts(texts);
  const user = useUser();
  const client = useQueryClient();
  const may = useMay();
  const place = placeOfConfig(configKey);
  const mayEdit = may("edit_draft", place);
  const mayPublish = may("publish", place);
  const mayReveal = may("reveal", place);

  const { tab = "text", line } = route.useSearch();
  const navigate = route.useNavigate();
  const setTab = useCallback(
    (next: string | null) =>
      void navigate({ search: { tab: next === "text" ? undefined : (next as Tab) }, replace: true }),
    [navigate],
  );

  const sheet = useSheet(configKey, opened, newest?.secret === true);
  const saved = useQuery({ ...draftQuery(configKey), enabled: may("read_draft", place) }).data;
  const others = useFollowing(configKey, sheet, newest, saved, user.name);
  const [chosenFormat, setFormat] = useState<Format>();
  const liveFormat = newest && !newest.deleted ? newest.format : formatOf(configKey.name);
  const format = chosenFormat ?? sheet.draft?.format ?? liveFormat;
  const check = useCheck(configKey, sheet.text, format, mayEdit && sheet.text !== "");
  const panels = usePanel(configKey, sheet, newest, others.release);
  const schema = useQuery({ ...effectiveSchemaQuery(configKey), enabled: mayEdit }).data;
  const grays = useQuery({ ...grayQuery(configKey), enabled: newest !== null }).data?.length ?? 0;
  const [startsGray, setStartsGray] = useState(false);
  const [published, setPublished] = useState<PublishedNow | null>(null);
  const isHidden = newest?.secret === true && !mayReveal && sheet.text.trim() === "***";

  // Their tabs are loaded when they are first opened. After that they stay, and with them what is typed in their forms.
  const [hasSchemaTab, setHasSchemaTab] = useState(false);
  if (tab === "schema" && !hasSchemaTab) setHasSchemaTab(true);
  const [hasGrayTab, setHasGrayTab] = useState(false);
  if (tab === "gray" && !hasGrayTab) setHasGrayTab(true);
  // What a gray release begins with. While its tab is hidden, it does not follow each key.
  const [grayText, setGrayText] = useState(sheet.text);
  if (tab === "gray" && grayText !== sheet.text) setGrayText(sheet.text);

  // A panel stands beside the text; history and instances need the width for themselves.
  const isText = tab === "text" || tab === "table";
  const { setPanel } = panels;
  const isOpen = panels.panel !== null;
  const onOpen = useEffectEvent(() => {
    setPublished(null);
    if (!isText) setTab("text");
  });
  useEffect(() => {
    if (isOpen) onOpen();
  }, [isOpen]);
  useEffect(() => {
    if (!isText) setPanel(null);
  }, [isText, setPanel]);
  const { save, discard } = useDraft(configKey, sheet, format);

  // What publishing needs is here before the node that it comes from may be away.
  useEffect(() => {
    void Promise.all([import("../../editor/difference/DifferenceView"), import("./MergePanel")]).catch(() => undefined);
  }, []);

  // Another person's draft is looked at before it is replaced.
  const trySaving = () => {
    if (!mayEdit || sheet.current() === storedText(sheet)) return;
    if (others.other) panels.setPanel({ name: "theirs", theirs: { draft: others.other } });
    else save().catch(notifyFailed);
  };
  const setSecret = async (secret: boolean) => {
    if (!newest) return;
    const { content } = await client.ensureQueryData(releaseQuery(configKey, newest.release));
    await publishText(configKey, {
      text: content,
      format: newest.format,
      comment: "",
      secret,
      seen: { revision: newest.revision, exists: true },
    });
    await client.invalidateQueries(newestQuery(configKey));
  };
  useHotkeys(
    [
      ["mod+S", trySaving],
      ["mod+Enter", () => (mayPublish || mayEdit) && panels.panel?.name !== "publish" && panels.openPublish()],
    ],
    [],
    true,
  );

  const v = useTexts(valueTexts);
  const [isBlamed, setBlamed] = useState(false);
  const blame = useBlame(configKey, sheet.origin, isBlamed);
  const [toSeal, setToSeal] = useState<Target>();
  const atCursor = (act: (found: Target) => void, cursor: Cursor | undefined = sheet.editor.current?.cursor()) =>
    cursor &&
    void targetAt(sheet.current(), format, cursor).then((found) =>
      found ? act(found) : notifyWarning(v("choose_value")),
    );
  const encrypt = (found: Target) => (found.entry.write ? setToSeal(found) : notifyWarning(v("choose_value")));
  const explain = (key: string) =>
    void navigate({ to: "/apps/$app", params: { app: configKey.app }, search: explainSearch(configKey, key) });
  const isProduction = useQuery(environmentsQuery).data?.find(({ name }) => name === configKey.env)?.production;
  const plainSecrets = isProduction && (
    <PlainSecrets found={check.plainSecrets} encrypt={(at) => atCursor(encrypt, { line: at, from: 0, to: 0 })} />
  );

  const draftBar = (
    <DraftBar
      sheet={sheet}
      saved={saved}
      format={format}
      setFormat={mayEdit ? setFormat : undefined}
      save={mayEdit ? trySaving : undefined}
      discard={discard}
    />
  );
  return (
    <Frame
      configKey={configKey}
      newest={newest}
      actions={
        <Actions
          configKey={configKey}
          newest={newest}
          sheet={sheet}
          mayEdit={mayEdit}
          mayPublish={mayPublish}
          panels={panels}
          setSecret={setSecret}
        />
      }
    >
      <Notices
        configKey={configKey}
        newest={newest}
        sheet={sheet}
        others={others}
        isHidden={isHidden}
        mayEdit={mayEdit}
        mayPublish={mayPublish}
        published={published}
        hidePublished={() => setPublished(null)}
        panels={panels}
        discard={discard}
      />
      <div className={classes.columns}>
        <Tabs value={tab} onChange={setTab} keepMountedMode="display-none" className={classes.tabs}>
          <Tabs.List className={classes.tabList}>
            <Tabs.Tab value="text">{t("text")}</Tabs.Tab>
            {isTable(format) && <Tabs.Tab value="table">{t("table")}</Tabs.Tab>}
            <Tabs.Tab value="history">{t("history")}</Tabs.Tab>
            <Tabs.Tab value="instances">{t("instances")}</Tabs.Tab>
            {newest && (
              <Tabs.Tab value="gray" rightSection={grays > 0 && <Badge size="sm">{grays}</Badge>}>
                {t("gray")}
              </Tabs.Tab>
            )}
            <Tabs.Tab value="schema">{t("schema")}</Tabs.Tab>
          </Tabs.List>
          {/* Stays while another tab is open: with it what was typed, the cursor, and what Ctrl-Z takes back. Mantine's
              default, React's Activity, would create the editor again, with the text of before. */}
          <Tabs.Panel value="text" keepMounted className={classes.text}>
            <div className={classes.editor}>
              <Editor
                ref={sheet.editor}
                text={sheet.start}
                format={format}
                label={t("text_of", { key: formatKey(configKey) })}
                readOnly={!mayEdit}
                problems={check.problems}
                schema={schema}
                line={line}
                onChange={sheet.onChange}
                blame={blame.column}
                onSealed={() => atCursor(encrypt)}
                height="100%"
                placeholder={newest && !newest.deleted ? undefined : examples[format]}
                autoFocus={!newest}
              />
            </div>
            <Problems problems={check.problems} goTo={(at) => sheet.editor.current?.goTo(at.line ?? 1, at.column)} />
            {plainSecrets}
            {!isHidden && (
              <ValueBar
                blame={blame}
                isBlamed={isBlamed}
                toggleBlame={sheet.origin.exists ? () => setBlamed(!isBlamed) : undefined}
                explain={
                  sheet.origin.exists && isTable(format) ? () => atCursor(({ entry }) => explain(entry.key)) : undefined
                }
                encrypt={mayEdit || (mayReveal && sheet.text.includes("SEALED(")) ? () => atCursor(encrypt) : undefined}
              />
            )}
            {draftBar}
          </Tabs.Panel>
          <Tabs.Panel value="table">
            <KeyTable
              text={sheet.text}
              published={sheet.origin.text}
              format={format}
              problems={check.problems}
              change={mayEdit ? sheet.replace : undefined}
              showLine={(at) => void navigate({ search: { line: at }, replace: true })}
              explain={explain}
              encrypt={({ from }) => atCursor(encrypt, cursorAt(sheet.text, from))}
            />
            {plainSecrets}
            {draftBar}
          </Tabs.Panel>
          <Tabs.Panel value="history" pt="md">
            <History configKey={configKey} />
          </Tabs.Panel>
          <Tabs.Panel value="instances" pt="md">
            <InstanceTable config={configKey} />
          </Tabs.Panel>
          {newest && (
            <Tabs.Panel value="gray" pt="md" keepMounted={hasGrayTab}>
              <Suspense fallback={<Loader m="md" />}>
                <GrayReleases
                  configKey={configKey}
                  newest={newest}
                  text={grayText}
                  format={format}
                  mayChange={mayPublish && !newest.deleted}
                  isStarting={startsGray}
                  setStarting={setStartsGray}
                />
              </Suspense>
            </Tabs.Panel>
          )}
          <Tabs.Panel value="schema" pt="md" keepMounted={hasSchemaTab}>
            <Suspense fallback={<Loader m="md" />}>
              <SchemaTab configKey={configKey} format={format} mayChange={may("manage_applications", place)} />
            </Suspense>
          </Tabs.Panel>
        </Tabs>
        <Panel
          of={panels}
          configKey={configKey}
          newest={newest}
          sheet={sheet}
          format={format}
          check={check}
          isOutdated={others.release !== null}
          startGray={() => {
            setStartsGray(true);
            setTab("gray");
          }}
          save={mayEdit ? save : undefined}
          mayPublish={mayPublish}
          published={(now) => {
            setPublished(now);
            panels.close();
          }}
        />
      </div>
      <Suspense>
        {toSeal && (
          <SealDialog configKey={configKey} sheet={sheet} target={toSeal} close={() => setToSeal(undefined)} />
        )}
      </Suspense>
    </Frame>
  );
}
