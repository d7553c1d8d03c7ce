import type { ReactNode } from "react";
import { Alert, Button, Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { useSearch } from "@tanstack/react-router";

import { includesConfig, hasDraft, openRequestsQuery, type ChangeRequest } from "../../api/changeRequests";
import { grayQuery } from "../../api/gray";
import { configRouteParams, configScope, type ConfigAddress } from "../../api/address";
import { useCan } from "../../api/authorization";
import { useGrayFormatters } from "../../components/gray/formatters";
import { StateSummary } from "../../components/instances/StateSummary";
import { ButtonLink } from "../../components/links";
import { notifyError } from "../../components/notify";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { usePromote } from "../../promote/usePromote";
import type { PublishOutcome } from "./mutations";
import type { Draft, Release } from "./queries";
import { useAccessHint } from "./AccessDenied";
import { FailedChangeAlert } from "./OutcomeAlerts";
import { usePolledInstanceStats } from "./InstanceStatus";
import type { RemoteChange } from "./remoteChange";
import { messages } from "./messages";
import { useGrayOverrideWarning } from "./useGrayOverrideWarning";
import type { usePanel } from "./usePanel";
import type { EditorBuffer } from "./useBuffer";

interface NoticeProps {
  color: string;
  at?: string; // when it happened
  children: ReactNode;
  actions?: ReactNode;
  onClose?: () => void;
}

// One line over the text.
function Notice({ color, at, children, actions, onClose }: NoticeProps) {
  const t = useMessages(messages);
  return (
    <Alert
      color={color}
      role="status"
      flex="none"
      py={6}
      mb="xs"
      withCloseButton={onClose !== undefined}
      onClose={onClose}
      closeButtonLabel={t("close")}
    >
      <Group gap="sm">
        <span>{children}</span>
        {at && (
          <Text span size="sm" c="dimmed">
            <RelativeTime at={at} />
          </Text>
        )}
        {actions}
      </Group>
    </Alert>
  );
}

function Action({ label, onClick }: { label: string; onClick: () => void }) {
  return (
    <Button size="compact-sm" variant="default" onClick={onClick}>
      {label}
    </Button>
  );
}

// "version 13 is live, Live on 3 of 3 instances · Roll back"
function PublishedNotice({
  address,
  outcome,
  panels,
  onClose,
}: {
  address: ConfigAddress;
  outcome: PublishOutcome;
  panels: ReturnType<typeof usePanel>;
  onClose: () => void;
}) {
  const t = useMessages(messages);
  const { total, current, states, incomplete } = usePolledInstanceStats(address, outcome.releaseNumber);
  const grayWarning = useGrayOverrideWarning(address);
  const promote = usePromote(address);
  const { setPanel } = panels;
  return (
    <Notice
      color="teal"
      onClose={onClose}
      actions={
        <>
          {outcome.before > 0 && <Action label={t("roll_back")} onClick={() => setPanel({ name: "roll-back" })} />}
          {promote.next && <Action label={t("promote_to", { env: promote.next })} onClick={() => promote.open()} />}
          {promote.dialog}
        </>
      }
    >
      {t("is_live", { version: outcome.releaseNumber, env: address.env })}
      {total > 0 && ` ${t("readers", { current, count: total })} `}
      <StateSummary counts={states} />
      {incomplete && ` · ${incomplete}`}
      {grayWarning && ` ${grayWarning}`}
    </Notice>
  );
}

// The change requests in which others are asked to look at a change of this config.
function useRequests(address: ConfigAddress) {
  const can = useCan();
  const isAllowed = can("read_draft", configScope(address));
  const requests = useQuery({ ...openRequestsQuery, enabled: isAllowed }).data ?? [];
  return requests.filter((request) => includesConfig(request, address));
}

function RequestNotices({ requests }: { requests: ChangeRequest[] }) {
  const t = useMessages(messages);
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
function GrayNotice({ address }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  const { formatName } = useGrayFormatters();
  const { tab } = useSearch({ strict: false });
  const grays = useQuery(grayQuery(address)).data ?? [];
  if (grays.length === 0 || tab === "gray") return null;
  return (
    <Notice
      color="violet"
      actions={
        <ButtonLink
          size="compact-sm"
          variant="default"
          to="/apps/$app/$env/$cluster/$"
          params={configRouteParams(address)}
          search={{ tab: "gray" }}
        >
          {t("show_gray")}
        </ButtonLink>
      }
    >
      {t("in_gray", { name: grays.map(formatName).join(", ") })}
    </Notice>
  );
}

interface Props {
  address: ConfigAddress;
  latest: Release | null;
  buffer: EditorBuffer;
  others: { release: Release | null; other: Draft | null };
  isHidden: boolean; // the text is a secret that the user may not see
  canEdit: boolean;
  canPublish: boolean;
  published: PublishOutcome | null;
  onDismissPublished: () => void;
  panels: ReturnType<typeof usePanel>;
  discard: () => Promise<void>;
}

export function Notices({
  address,
  latest,
  buffer,
  others: { release, other },
  isHidden,
  canEdit,
  canPublish,
  published,
  onDismissPublished,
  panels,
  discard,
}: Props) {
  const t = useMessages(messages);
  const accessHint = useAccessHint(address.app);
  const requests = useRequests(address);
  const { mergeTheirs, setPanel } = panels;
  const choices = (theirs: RemoteChange) => (
    <>
      <Action label={t("compare")} onClick={() => setPanel({ name: "theirs", theirs })} />
      <Action
        label={t(theirs.draft && !buffer.isUnsaved ? "open_draft" : "merge_theirs")}
        onClick={() => void mergeTheirs(theirs).catch(notifyError)}
      />
    </>
  );
  return (
    <>
      {published && (
        <PublishedNotice address={address} outcome={published} panels={panels} onClose={onDismissPublished} />
      )}
      {latest && <FailedChangeAlert address={address} />}
      {latest && <GrayNotice address={address} />}
      <RequestNotices requests={requests} />
      {release && (
        <Notice color="caution" at={release.time} actions={canEdit && choices({ release })}>
          {t(release.deleted ? "others_deletion" : "remote_release", {
            author: release.author,
            version: release.release,
          })}
        </Notice>
      )}
      {other && !requests.some((request) => hasDraft(request, other)) && (
        <Notice color="blue" at={other.time} actions={canEdit && choices({ draft: other })}>
          {t(other.base_release === 0 ? "others_new_draft" : "others_draft", {
            author: other.author,
            version: other.base_release,
          })}
        </Notice>
      )}
      {buffer.autosavedAt && buffer.isUnsaved && (
        <Notice
          color="yellow"
          at={buffer.autosavedAt}
          actions={<Action label={t("discard")} onClick={() => void discard().catch(notifyError)} />}
        >
          {t("typed_before")}
        </Notice>
      )}
      {latest?.deleted && !release && (
        <Notice
          color="gray"
          at={latest.time}
          actions={
            canPublish &&
            latest.release > 0 && <Action label={t("restore")} onClick={() => setPanel({ name: "roll-back" })} />
          }
        >
          {t("is_deleted", { author: latest.author })}
        </Notice>
      )}
      {isHidden && (
        <Notice color="gray">
          {t("masked_text")} {canEdit && t("masked_edit")} {t("ask_admin")}
        </Notice>
      )}
      {!canEdit && (
        <Notice color="gray">
          {t("read_only")} {accessHint}
        </Notice>
      )}
    </>
  );
}
