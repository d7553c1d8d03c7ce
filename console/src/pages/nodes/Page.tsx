import { useState } from "react";
import { Button, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPlus } from "@tabler/icons-react";

import { useCanEverywhere } from "../../api/authorization";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Page as Frame } from "../../components/Page";
import { useMessages } from "../../i18n";
import { AddNodeDialog } from "./AddNodeDialog";
import { BackupAlert } from "./BackupAlert";
import { StorageCards } from "./StorageCards";
import { EncryptionCard } from "./EncryptionCard";
import { nodeName } from "./clusterHealth";
import { MetricsPanel } from "./MetricsPanel";
import { MemberTable } from "./MemberTable";
import { clusterQuery } from "./queries";
import { HealthSummary } from "./HealthSummary";
import { messages } from "./messages";

export default function Page() {
  const t = useMessages(messages);
  if (useCanEverywhere()("operate")) return <Nodes />;
  return (
    <Frame documentTitle={t("title")} title={t("title")} subtitle={t("access_denied")}>
      {null}
    </Frame>
  );
}

function Nodes() {
  const t = useMessages(messages);
  const { data: status, error, refetch } = useQuery(clusterQuery);
  const [isAdding, setAdding] = useState(false);
  const isSingleNode = status?.members.length === 1;
  return (
    <Frame
      documentTitle={t("title")}
      title={t("title")}
      subtitle={status && t("version", { version: status.version, node: nodeName(t, status.node_id) })}
      actions={
        status &&
        !isSingleNode && (
          <Button variant="default" leftSection={<IconPlus size={16} />} onClick={() => setAdding(true)}>
            {t("add_title")}
          </Button>
        )
      }
    >
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} mb="md" />}
      {!status && !error && <Skeleton h={320} />}
      {status && (
        <>
          {!error && <BackupAlert status={status} />}
          {!error && <HealthSummary status={status} onAddNode={() => setAdding(true)} />}
          <MemberTable status={status} />
          <MetricsPanel members={status.members} />
          <StorageCards status={status} />
          <EncryptionCard />
        </>
      )}
      {isAdding && <AddNodeDialog onClose={() => setAdding(false)} isFirst={isSingleNode === true} />}
    </Frame>
  );
}
