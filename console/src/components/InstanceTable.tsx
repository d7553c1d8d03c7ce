import { useMemo } from "react";
import { Alert, Badge, Box, EmptyState, Group, Loader, Text } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { IconPlugConnected } from "@tabler/icons-react";

import {
  countStates,
  idOf,
  isComplete,
  nameOf,
  programsOf,
  useInstances,
  type Instance,
  type Instances,
  type Readers,
} from "../api/instances";
import { parseKey } from "../api/keys";
import { useSharedApplication } from "../api/session";
import { ApplicationName } from "./ApplicationName";
import { defineTexts, useTexts } from "../i18n";
import { DataTable, type Column } from "./DataTable";
import { EnvironmentBadge } from "./EnvironmentBadge";
import { Failure } from "./Failure";
import { StateName, States } from "./instances/States";
import { ButtonLink, ConfigLink } from "./links";
import { MissingNodes } from "./MissingNodes";
import { Time } from "./Time";

const texts = defineTexts("instances-table", {
  en: {
    instances: "Instances",
    config: "Config",
    name: "Instance",
    application: "Application",
    read_by: "Read by",
    unknown_application: "unknown",
    state: "State",
    refused_before: "Refused earlier:",
    address: "Address",
    client: "Client",
    access_key: "Access key",
    protocol: "Protocol",
    node: "Node",
    cut: "Showing the first {{number}}. Run “config-center instances” to list them all.",
    version: "Release",
    seen: "Last seen",
    outdated: "outdated",
    gray: "On gray release {{name}}",
    none: "No instances are reading this",
    none_advice: "Instances appear here as soon as they read or watch a config.",
    connect: "Connect an application",
  },
  zh: {
    instances: "实例",
    config: "配置",
    name: "实例",
    application: "应用",
    read_by: "读取方",
    unknown_application: "未知",
    state: "状态",
    refused_before: "此前拒绝过：",
    address: "地址",
    client: "客户端",
    access_key: "访问密钥",
    protocol: "协议",
    node: "节点",
    cut: "仅显示前 {{number}} 条。可用命令“config-center instances”列出全部。",
    version: "版本",
    seen: "最近活跃",
    outdated: "旧版本",
    gray: "使用灰度发布 {{name}}",
    none: "没有实例在读取",
    none_advice: "实例读取或监听配置后会立即出现在这里。",
    connect: "接入应用",
  },
});

// The protocols of other products are named after them: "apollo" is Apollo.
const protocolOf = ({ protocol }: Instance) =>
  protocol === "config-center" ? protocol : protocol.charAt(0).toUpperCase() + protocol.slice(1);

const nodeOf = ({ node, site }: Instance) => [site, node].filter(Boolean).join(" / ");

function useColumns(ofOneConfig: boolean, isShared: boolean): Column<Instance>[] {
  const t = useTexts(texts);
  return useMemo(() => {
    const config: Column<Instance> = {
      id: "config",
      title: t("config"),
      wrap: true,
      sort: ({ address }) => address,
      cell: (one) => {
        const { address: key } = one;
        const place = parseKey(key);
        return (
          <>
            <Group gap="0 6px" title={key} style={{ overflowWrap: "anywhere" }}>
              <EnvironmentBadge name={place.env} size="sm" />
              <Text span inherit c="dimmed">
                <ApplicationName name={place.app} /> /
              </Text>{" "}
              <ConfigLink to={place} tab="instances" />
            </Group>
            <Box hiddenFrom="sm" className="mono ellipsis">
              {nameOf(one)}
            </Box>
          </>
        );
      },
    };
    const version: Column<Instance> = {
      id: "version",
      title: t("version"),
      width: 150,
      stacked: true,
      sort: (one) => one.release,
      cell: (one) => (
        <Group gap={8} wrap="nowrap">
          <span>
            <Text span inherit hiddenFrom="sm">
              {t("version")}{" "}
            </Text>
            {one.release}
          </span>
          {one.gray && (
            <Badge size="sm" color="violet" title={t("gray", { name: one.gray })}>
              {one.gray}
            </Badge>
          )}
          {one.behind && (
            <Badge size="sm" color="caution">
              {t("outdated")}
            </Badge>
          )}
        </Group>
      ),
    };
    const address: Column<Instance> = {
      id: "address",
      title: t("address"),
      width: 130,
      wide: true,
      sort: (one) => one.ip,
      cell: (one) => (
        <span className="mono" title={one.ip}>
          {one.ip}
        </span>
      ),
    };
    const application: Column<Instance> = {
      id: "application",
      title: t("application"),
      width: 130,
      wide: true,
      sort: (one) => one.application ?? "",
      cell: (one) => <span title={one.application}>{one.application}</span>,
    };
    return [
      ...(ofOneConfig ? [] : [config]),
      {
        id: "name",
        title: t("name"),
        width: ofOneConfig ? undefined : 150,
        wide: !ofOneConfig,
        sort: nameOf,
        cell: (one) => (
          <>
            <span className="mono" title={[one.instance, one.ip].filter(Boolean).join(" · ")}>
              {nameOf(one)}
            </span>
            {one.access_key && (
              <Text size="xs" c="dimmed" truncate title={`${t("access_key")} ${one.access_key}`}>
                {one.access_key_name ?? one.access_key}
              </Text>
            )}
          </>
        ),
      },
      {
        id: "state",
        title: t("state"),
        width: 110,
        sort: (one) => one.state,
        cell: (one) => <StateName state={one.state} />,
      },
      version,
      ...(isShared ? [application] : ofOneConfig ? [address] : []),
      {
        id: "client",
        title: t("client"),
        wide: true,
        width: ofOneConfig ? 130 : 90,
        sort: (one) => one.client,
        cell: (one) => <span title={one.client}>{one.client}</span>,
      },
      {
        id: "protocol",
        title: t("protocol"),
        wide: true,
        width: 120,
        sort: (one) => one.protocol,
        cell: protocolOf,
      },
      {
        id: "node",
        title: t("node"),
        wide: true,
        width: 80,
        sort: nodeOf,
        cell: (one) => <span title={nodeOf(one)}>{nodeOf(one)}</span>,
      },
      {
        id: "seen",
        title: t("seen"),
        wide: true,
        width: 135,
        sort: (one) => one.seen,
        cell: (one) => <Time at={one.seen} />,
      },
    ];
  }, [t, ofOneConfig, isShared]);
}

// What an instance has sent is shown as text, and cannot change the direction of the words around it.
function Refusal({ state, refusal }: Instance) {
  const t = useTexts(texts);
  return (
    <Text size="sm" c={state === "refused" ? "failure" : "dimmed"} style={{ overflowWrap: "anywhere" }}>
      {state !== "refused" && `${t("refused_before")} `}
      <bdi className="mono">{refusal?.reason}</bdi> · <Time at={refusal?.time} />
    </Text>
  );
}

export function InstanceRows({
  instances,
  ofOneConfig = false,
  isShared = false,
}: {
  instances: readonly Instance[];
  ofOneConfig?: boolean;
  isShared?: boolean; // that one config is of the shared application
}) {
  const t = useTexts(texts);
  const isPhone = useMediaQuery("(max-width: 48em)");
  return (
    <DataTable
      label={t("instances")}
      columns={useColumns(ofOneConfig, isShared)}
      rows={instances}
      id={idOf}
      details={(one) => one.refusal?.reason && <Refusal {...one} />}
      rowHeight={isPhone ? (ofOneConfig ? 62 : 83) : 41}
    />
  );
}

// Says what a list lacks, if anything.
export function Gaps({ instances }: { instances: Instances }) {
  const t = useTexts(texts);
  return (
    <>
      <MissingNodes nodes={instances.missing} isFilling={instances.isFilling} />
      {instances.isCut && (
        <Alert color="gray" title={t("cut", { number: instances.items.length })} role="status" mb="md" />
      )}
    </>
  );
}

// `application`: whose tab "Connect" says how.
export function NoInstances({ application }: { application: string | undefined }) {
  const t = useTexts(texts);
  return (
    <EmptyState
      mt="xl"
      icon={<IconPlugConnected size={36} stroke={1.5} />}
      title={t("none")}
      description={t("none_advice")}
    >
      {application ? (
        <ButtonLink mt="md" variant="light" to="/apps/$app" params={{ app: application }} search={{ tab: "connect" }}>
          {t("connect")}
        </ButtonLink>
      ) : (
        <ButtonLink mt="md" variant="light" to="/apps">
          {t("connect")}
        </ButtonLink>
      )}
    </EmptyState>
  );
}

// "Read by  mail 2  shop 3"
function ReadingApplications({ instances }: { instances: readonly Instance[] }) {
  const t = useTexts(texts);
  const counts = new Map<string, number>();
  for (const { application = "" } of instances) counts.set(application, (counts.get(application) ?? 0) + 1);
  return (
    <Group gap="xs" mb="xs" role="group" aria-label={t("read_by")}>
      <Text size="sm">{t("read_by")}</Text>
      {[...counts.keys()].sort().map((name) => (
        <Badge key={name} color="gray" tt="none">
          <bdi>{name || t("unknown_application")}</bdi> · {counts.get(name)}
        </Badge>
      ))}
    </Group>
  );
}

// The instances and their current versions: <InstanceTable config={key} /> or <InstanceTable application="shop" />.
export function InstanceTable(readers: Readers) {
  const { data, error, refetch } = useInstances(readers);
  const shared = useSharedApplication();
  const isShared = shared !== undefined && readers.config?.app === shared;
  if (error && !data) return <Failure error={error} retry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  if (data.items.length === 0 && isComplete(data))
    return <NoInstances application={readers.config?.app ?? readers.application} />;
  return (
    <>
      <Gaps instances={data} />
      <Text size="sm" mb="xs">
        <States counts={countStates(programsOf(data.items))} />
      </Text>
      {isShared && data.items.length > 0 && <ReadingApplications instances={data.items} />}
      {data.items.length > 0 && (
        <InstanceRows instances={data.items} ofOneConfig={readers.config !== undefined} isShared={isShared} />
      )}
    </>
  );
}
