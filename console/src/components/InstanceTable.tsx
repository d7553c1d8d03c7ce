import { useMemo } from "react";
import { Alert, Badge, Box, EmptyState, Group, Loader, Text } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { IconPlugConnected } from "@tabler/icons-react";

import {
  countStates,
  instanceId,
  isComplete,
  isUnhealthy,
  instanceName,
  configAddresses,
  runningChanges,
  useInstances,
  type Instance,
  type InstanceList,
  type InstanceFilter,
} from "../api/instances";
import { parseAddress } from "../api/address";
import { useSharedApplication } from "../api/session";
import { ApplicationName } from "./ApplicationName";
import { defineMessages, useMessages } from "../i18n";
import { ChangeLink } from "./changes/ChangeLink";
import { InstanceName } from "./names";
import { DataTable, type Column } from "./DataTable";
import { EnvironmentBadge } from "./EnvironmentBadge";
import { ErrorAlert } from "./ErrorAlert";
import { StateLabel, StateSummary } from "./instances/StateSummary";
import { ButtonLink, ConfigLink } from "./links";
import { MissingNodesAlert } from "./MissingNodesAlert";
import { RelativeTime } from "./RelativeTime";

const messages = defineMessages("instances-table", {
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
    labels: "Labels:",
    protocol: "Protocol",
    node: "Node",
    cut: "Showing the first {{number}}. Run “config-center instances” to list them all.",
    version: "Release",
    seen: "Last seen",
    outdated: "outdated",
    in_experiment: "Change withheld",
    restart_needed: "Restart needed",
    unusable_metrics: "Unusable metrics",
    none: "No instances are reading this",
    none_help: "Instances appear here as soon as they read or watch a config.",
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
    labels: "标签：",
    protocol: "协议",
    node: "节点",
    cut: "仅显示前 {{number}} 条。可用命令“config-center instances”列出全部。",
    version: "版本",
    seen: "最近活跃",
    outdated: "旧版本",
    in_experiment: "暂不下发变更",
    restart_needed: "需要重启",
    unusable_metrics: "指标不可用",
    none: "没有实例在读取",
    none_help: "实例读取或监听配置后会立即出现在这里。",
    connect: "接入应用",
  },
});

// The protocols of other products are named after them: "apollo" is Apollo.
const formatProtocol = ({ protocol }: Instance) =>
  protocol === "config-center" ? protocol : protocol.charAt(0).toUpperCase() + protocol.slice(1);

const formatNode = ({ node, site }: Instance) => [site, node].filter(Boolean).join(" / ");

function useColumns(isSingleConfig: boolean, isShared: boolean): Column<Instance>[] {
  const t = useMessages(messages);
  return useMemo(() => {
    const config: Column<Instance> = {
      id: "config",
      title: t("config"),
      wrap: true,
      sortValue: ({ address }) => address,
      cell: (instance) => {
        const { address } = instance;
        const parsed = parseAddress(address);
        const all = configAddresses(instance);
        return (
          <>
            <Group gap="0 6px" title={all.join("\n")} style={{ overflowWrap: "anywhere" }}>
              <EnvironmentBadge name={parsed.env} size="sm" />
              <Text span inherit c="dimmed">
                <ApplicationName name={parsed.app} /> /
              </Text>{" "}
              <ConfigLink to={parsed} tab="instances" />
              {all.length > 1 && (
                <Badge size="sm" color="gray">
                  +{all.length - 1}
                </Badge>
              )}
            </Group>
            <Box hiddenFrom="sm">
              <InstanceName name={instanceName(instance)} />
            </Box>
          </>
        );
      },
    };
    const release: Column<Instance> = {
      id: "version",
      title: t("version"),
      width: 130,
      stacked: true,
      sortValue: (instance) => instance.release,
      cell: (instance) => (
        <Group gap={8} wrap="nowrap">
          <span>
            <Text span inherit hiddenFrom="sm">
              {t("version")}{" "}
            </Text>
            {instance.release}
          </span>
          {runningChanges(instance).map((number) => (
            <ChangeLink key={number} number={number} c="violet">
              #{number}
            </ChangeLink>
          ))}
          {instance.behind && (
            <Badge size="sm" color="caution">
              {t("outdated")}
            </Badge>
          )}
          {instance.in_experiment && (
            <Badge size="sm" color="caution">
              {t("in_experiment")}
            </Badge>
          )}
          {instance.restart_needed && (
            <Badge size="sm" color="caution">
              {t("restart_needed")}
            </Badge>
          )}
          {instance.unusable_metrics && (
            <Badge size="sm" color="caution">
              {t("unusable_metrics")}
            </Badge>
          )}
        </Group>
      ),
    };
    const address: Column<Instance> = {
      id: "address",
      title: t("address"),
      width: 130,
      hideOnMobile: true,
      sortValue: (instance) => instance.ip,
      cell: (instance) => (
        <span className="mono" title={instance.ip}>
          {instance.ip}
        </span>
      ),
    };
    const application: Column<Instance> = {
      id: "application",
      title: t("application"),
      width: 130,
      hideOnMobile: true,
      sortValue: (instance) => instance.application ?? "",
      cell: (instance) => <span title={instance.application}>{instance.application}</span>,
    };
    return [
      ...(isSingleConfig ? [] : [config]),
      {
        id: "name",
        title: t("name"),
        width: isSingleConfig ? undefined : 220,
        hideOnMobile: !isSingleConfig,
        sortValue: instanceName,
        cell: (instance) => (
          <>
            <InstanceName
              name={instanceName(instance)}
              title={[instance.instance, instance.ip].filter(Boolean).join(" · ")}
            />
            {instance.labels && (
              <Text size="xs" c="dimmed" truncate title={`${t("labels")} ${instance.labels}`}>
                {t("labels")} <bdi className="mono">{instance.labels}</bdi>
              </Text>
            )}
            {instance.access_key && (
              <Text size="xs" c="dimmed" truncate title={`${t("access_key")} ${instance.access_key}`}>
                {instance.access_key_name ?? instance.access_key}
              </Text>
            )}
          </>
        ),
      },
      {
        id: "state",
        title: t("state"),
        width: 110,
        sortValue: (instance) => instance.state,
        cell: (instance) => <StateLabel state={instance.state} />,
      },
      release,
      ...(isShared ? [application] : isSingleConfig ? [address] : []),
      {
        id: "client",
        title: t("client"),
        hideOnMobile: true,
        width: isSingleConfig ? 130 : 90,
        sortValue: (instance) => instance.client,
        cell: (instance) => <span title={instance.client}>{instance.client}</span>,
      },
      {
        id: "protocol",
        title: t("protocol"),
        hideOnMobile: true,
        width: 120,
        sortValue: (instance) => instance.protocol,
        cell: formatProtocol,
      },
      {
        id: "node",
        title: t("node"),
        hideOnMobile: true,
        width: 80,
        sortValue: formatNode,
        cell: (instance) => <span title={formatNode(instance)}>{formatNode(instance)}</span>,
      },
      {
        id: "seen",
        title: t("seen"),
        hideOnMobile: true,
        width: 135,
        sortValue: (instance) => instance.seen,
        cell: (instance) => <RelativeTime at={instance.seen} />,
      },
    ];
  }, [t, isSingleConfig, isShared]);
}

// What an instance has sent is shown as text, and cannot change the direction of the words around it.
function Refusal({ state, refusal }: Instance) {
  const t = useMessages(messages);
  return (
    <Text size="sm" c={state === "refused" ? "failure" : "dimmed"} style={{ overflowWrap: "anywhere" }}>
      {state !== "refused" && `${t("refused_before")} `}
      <bdi className="mono">{refusal?.reason}</bdi> · <RelativeTime at={refusal?.time} />
    </Text>
  );
}

export function InstanceRows({
  instances,
  isSingleConfig = false,
  isShared = false,
}: {
  instances: readonly Instance[];
  isSingleConfig?: boolean;
  isShared?: boolean; // that one config is of the shared application
}) {
  const t = useMessages(messages);
  const isMobile = useMediaQuery("(max-width: 48em)");
  const shared = useSharedApplication();
  // A row names the config that needs attention. Otherwise the program's own config says more than a shared one.
  const rows = useMemo(
    () =>
      instances.map((instance) => {
        const own = instance.configs?.find(({ address }) => parseAddress(address).app !== shared);
        return !own || instance.behind || instance.refusal || isUnhealthy(instance)
          ? instance
          : { ...instance, address: own.address, release: own.release };
      }),
    [instances, shared],
  );
  return (
    <DataTable
      label={t("instances")}
      columns={useColumns(isSingleConfig, isShared)}
      rows={rows}
      id={instanceId}
      renderDetails={(instance) => instance.refusal?.reason && <Refusal {...instance} />}
      rowHeight={isMobile ? (isSingleConfig ? 62 : 83) : 41}
    />
  );
}

// Warns if the instance list is truncated or some nodes did not contribute to it.
export function IncompleteListAlerts({ instances }: { instances: InstanceList }) {
  const t = useMessages(messages);
  return (
    <>
      <MissingNodesAlert gaps={instances} />
      {instances.isTruncated && (
        <Alert color="gray" title={t("cut", { number: instances.items.length })} role="status" mb="md" />
      )}
    </>
  );
}

// The empty state of an instance list. It links to the Connect tab of `application`.
export function NoInstances({ application }: { application: string | undefined }) {
  const t = useMessages(messages);
  return (
    <EmptyState
      mt="xl"
      icon={<IconPlugConnected size={36} stroke={1.5} />}
      title={t("none")}
      description={t("none_help")}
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
function ConsumerApplications({ instances }: { instances: readonly Instance[] }) {
  const t = useMessages(messages);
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

// The instances and their current versions: <InstanceTable config={address} /> or <InstanceTable application="shop" />.
export function InstanceTable(filter: InstanceFilter) {
  const { data, error, refetch } = useInstances(filter);
  const shared = useSharedApplication();
  const isShared = shared !== undefined && filter.config?.app === shared;
  if (error && !data) return <ErrorAlert error={error} onRetry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  if (data.items.length === 0 && isComplete(data))
    return <NoInstances application={filter.config?.app ?? filter.application} />;
  return (
    <>
      <IncompleteListAlerts instances={data} />
      <Text size="sm" mb="xs">
        <StateSummary counts={countStates(data.items)} />
      </Text>
      {isShared && data.items.length > 0 && <ConsumerApplications instances={data.items} />}
      {data.items.length > 0 && (
        <InstanceRows instances={data.items} isSingleConfig={filter.config !== undefined} isShared={isShared} />
      )}
    </>
  );
}
