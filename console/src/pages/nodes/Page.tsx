import { useState } from "react";
import { Button, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPlus } from "@tabler/icons-react";

import { useMayEverywhere } from "../../api/rights";
import { Failure } from "../../components/Failure";
import { Page as Frame } from "../../components/Page";
import { useTexts } from "../../i18n";
import { AddNode } from "./AddNode";
import { Copies } from "./Copies";
import { Encryption } from "./Encryption";
import { nodeName } from "./group";
import { LastHour } from "./LastHour";
import { Members } from "./Members";
import { clusterQuery } from "./queries";
import { Summary } from "./Summary";
import { texts } from "./texts";

export default function Page() {
  const t = useTexts(texts);
  if (useMayEverywhere()("operate")) return <Nodes />;
  return (
    <Frame name={t("title")} title={t("title")} note={t("no_right")}>
      {null}
    </Frame>
  );
}

function Nodes() {
  const t = useTexts(texts);
  const { data: status, error, refetch } = useQuery(clusterQuery);
  const [adds, setAdds] = useState(false);
  const isAlone = status?.members.length === 1;
  return (
    <Frame
      name={t("title")}
      title={t("title")}
      note={status && t("version", { version: status.version, node: nodeName(t, status.node_id) })}
      actions={
        status &&
        !isAlone && (
          <Button variant="default" leftSection={<IconPlus size={16} />} onClick={() => setAdds(true)}>
            {t("add_title")}
          </Button>
        )
      }
    >
      {error && <Failure error={error} retry={() => void refetch()} mb="md" />}
      {!status && !error && <Skeleton h={320} />}
      {status && (
        <>
          {!error && <Summary status={status} openHow={() => setAdds(true)} />}
          <Members status={status} />
          <LastHour members={status.members} />
          <Copies isAlone={isAlone} />
          <Encryption />
        </>
      )}
      {adds && <AddNode close={() => setAdds(false)} isFirst={isAlone === true} />}
    </Frame>
  );
}
