import type { ReactNode } from "react";
import { Alert, Button, Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { useSearch } from "@tanstack/react-router";

import { changes, hasDraft, openRequestsQuery, type ChangeRequest } from "../../api/changeRequests";
import { grayQuery } from "../../api/gray";
import { linkTo, placeOfConfig, type ConfigKey } from "../../api/keys";
import { useMay } from "../../api/rights";
import { useGrayWords } from "../../components/gray/words";
import { States } from "../../components/instances/States";
import { ButtonLink } from "../../components/links";
import { notifyFailed } from "../../components/notify";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { usePromote } from "../../promote/usePromote";
import type { PublishedNow } from "./changes";
import type { Draft, Release } from "./data";
import { useGranter } from "./NoRight";
import { FailedChange } from "./Outcome";
import { useQuickReaders } from "./Readers";
import type { Theirs } from "./takeOver";
import { texts } from "./texts";
import { useHiddenByGray } from "./useHiddenByGray";
import type { usePanel } from "./usePanel";
import type { Sheet } from "./useSheet";

interface NoticeProps {
  color: string;
  at?: string; // when it happened
  children: ReactNode;
  actions?: ReactNode;
  close?: () => void;
}

// One line over the text.
function Notice({ color, at, children, actions, close }: NoticeProps) {
  const t = useTexts(texts);
  return (
    <Alert
      color={color}
      role="status"
      flex="none"
      py={6}
      mb="xs"
      withCloseButton={close !== undefined}
      onClose={close}
      closeButtonLabel={t("close")}
    >
      <Group gap="sm">
        <span>{children}</span>
        {at && (
          <Text span size="sm" c="dimmed">
            <Time at={at} />
          </Text>
        )}
        {actions}
      </Group>
    </Alert>
  );
}

function Action({ label, act }: { label: string; act: () => void }) {
  return (
    <Button size="compact-sm" variant="default" onClick={act}>
      {label}
    </Button>
  );
}

// "version 13 is live, Live on 3 of 3 instances · Roll back"
function Published({
  configKey,
  now,
  panels,
  close,
}: {
  configKey: ConfigKey;
  now: PublishedNow;
  panels: ReturnType<typeof usePanel>;
  close: () => void;
}) {
  const t = useTexts(texts);
  const { all, current, states, incomplete } = useQuickReaders(configKey, now.version);
  const hiddenByGray = useHiddenByGray(configKey);
  const promote = usePromote(configKey);
  const { setPanel } = panels;
  return (
    <Notice
      color="teal"
      close={close}
      actions={
        <>
          {now.before > 0 && <Action label={t("roll_back")} act={() => setPanel({ name: "roll-back" })} />}
          {promote.next && <Action label={t("promote_to", { env: promote.next })} act={() => promote.open()} />}
          {promote.dialog}
        </>
      }
    >
      {t("is_live", { version: now.version, env: configKey.env })}
      {all > 0 && ` ${t("readers", { current, count: all })} `}
      <States counts={states} />
      {incomplete && ` · ${incomplete}`}
      {hiddenByGray && ` ${hiddenByGray}`}
    </Notice>
  );
}

// The change requests in which others are asked to look at a change of this config.
function useRequests(configKey: ConfigKey) {
  const may = useMay();
  const isAllowed = may("read_draft", placeOfConfig(configKey));
  const requests = useQuery({ ...openRequestsQuery, enabled: isAllowed }).data ?? [];
  return requests.filter((request) => changes(request, configKey));
}

function Requests({ requests }: { requests: ChangeRequest[] }) {
  const t = useTexts(texts);
  return requests.map(({ number, author, updated }) => (
    <Notice
      key={number}
      color="blue"
      at={updated}
      actions={
        <ButtonLink size="compact-sm" variant="default" to="/changes/$number" params={{ number: String(number) }}>
          {t("show_request")}
        </ButtonLink>
      }
    >
      {t("in_request", { number, author })}
    </Notice>
  ));
}

// Some instances do not have the text that the editor shows.
function Grays({ configKey }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const { nameOf } = useGrayWords();
  const { tab } = useSearch({ strict: false });
  const grays = useQuery(grayQuery(configKey)).data ?? [];
  if (grays.length === 0 || tab === "gray") return null;
  return (
    <Notice
      color="violet"
      actions={
        <ButtonLink
          size="compact-sm"
          variant="default"
          to="/apps/$app/$env/$cluster/$"
          params={linkTo(configKey)}
          search={{ tab: "gray" }}
        >
          {t("show_gray")}
        </ButtonLink>
      }
    >
      {t("in_gray", { name: grays.map(nameOf).join(", ") })}
    </Notice>
  );
}

interface Props {
  configKey: ConfigKey;
  newest: Release | null;
  sheet: Sheet;
  others: { release: Release | null; other: Draft | null };
  isHidden: boolean; // the text is a secret that the user may not see
  mayEdit: boolean;
  mayPublish: boolean;
  published: PublishedNow | null;
  hidePublished: () => void;
  panels: ReturnType<typeof usePanel>;
  discard: () => Promise<void>;
}

export function Notices({
  configKey,
  newest,
  sheet,
  others: { release, other },
  isHidden,
  mayEdit,
  mayPublish,
  published,
  hidePublished,
  panels,
  discard,
}: Props) {
  const t = useTexts(texts);
  const granter = useGranter(configKey.app);
  const requests = useRequests(configKey);
  const { takeOver, setPanel } = panels;
  const choices = (theirs: Theirs) => (
    <>
      <Action label={t("compare")} act={() => setPanel({ name: "theirs", theirs })} />
      <Action
        label={t(theirs.draft && !sheet.isUnsaved ? "open_draft" : "take_over")}
        act={() => void takeOver(theirs).catch(notifyFailed)}
      />
    </>
  );
  return (
    <>
      {published && <Published configKey={configKey} now={published} panels={panels} close={hidePublished} />}
      {newest && <FailedChange configKey={configKey} />}
      {newest && <Grays configKey={configKey} />}
      <Requests requests={requests} />
      {release && (
        <Notice color="caution" at={release.time} actions={mayEdit && choices({ release })}>
          {t(release.deleted ? "others_deletion" : "others_version", {
            author: release.author,
            version: release.release,
          })}
        </Notice>
      )}
      {other && !requests.some((request) => hasDraft(request, other)) && (
        <Notice color="blue" at={other.time} actions={mayEdit && choices({ draft: other })}>
          {t(other.base_release === 0 ? "others_new_draft" : "others_draft", {
            author: other.author,
            version: other.base_release,
          })}
        </Notice>
      )}
      {sheet.typed && sheet.isUnsaved && (
        <Notice
          color="yellow"
          at={sheet.typed}
          actions={<Action label={t("discard")} act={() => void discard().catch(notifyFailed)} />}
        >
          {t("typed_before")}
        </Notice>
      )}
      {newest?.deleted && !release && (
        <Notice
          color="gray"
          at={newest.time}
          actions={
            mayPublish &&
            newest.release > 0 && <Action label={t("restore")} act={() => setPanel({ name: "roll-back" })} />
          }
        >
          {t("is_deleted", { author: newest.author })}
        </Notice>
      )}
      {isHidden && (
        <Notice color="gray">
          {t("masked_text")} {mayEdit && t("masked_edit")} {t("ask_admin")}
        </Notice>
      )}
      {!mayEdit && (
        <Notice color="gray">
          {t("read_only")} {granter}
        </Notice>
      )}
    </>
  );
}
