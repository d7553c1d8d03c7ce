import { lazy, Suspense } from "react";
import { EmptyState, Skeleton, Tabs } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, useNavigate } from "@tanstack/react-router";
import { IconApps } from "@tabler/icons-react";

import { applicationsQuery, useCan, useIsAuditOnly } from "../../api/authorization";
import { useSharedApplication } from "../../api/session";
import { SharedBadge } from "../../components/ApplicationName";
import { Page } from "../../components/Page";
import { useMessages } from "../../i18n";
import { ConfigActions } from "./configs/ConfigActions";
import { ConfigsTab } from "./configs/ConfigsTab";
import { useConfigMatrix } from "./configs/useConfigMatrix";
import { messages } from "./messages";

const route = getRouteApi("/apps/$app");

const InstanceTable = lazy(() =>
  import("../../components/InstanceTable").then((module) => ({ default: module.InstanceTable })),
);
const AccessTab = lazy(() => import("./access/AccessTab"));
const AccessKeys = lazy(() => import("./keys/AccessKeys"));
const ExplainTab = lazy(() => import("./explain/ExplainTab"));
const ConnectTab = lazy(() => import("./connect/ConnectTab"));
const NacosNames = lazy(() => import("./NacosNames"));

export default function ApplicationPage() {
  const t = useMessages(messages);
  const can = useCan();
  const navigate = useNavigate();
  const { app } = route.useParams();
  const canRead = !useIsAuditOnly(app);
  const { tab = canRead ? "configs" : "access" } = route.useSearch();
  const matrix = useConfigMatrix(app, tab === "configs");
  const applications = useQuery(applicationsQuery).data;
  const application = applications?.find((application) => application.name === app);
  const sharedName = useSharedApplication();

  if (applications && !application) {
    return (
      <Page title={app} documentTitle={app} breadcrumbs={[{ label: t("applications"), to: "/apps" }]}>
        <EmptyState
          mt="xl"
          icon={<IconApps size={36} />}
          title={t("not_found", { name: app })}
          description={t("not_found_help")}
        />
      </Page>
    );
  }

  const tabs = [
    canRead && "configs",
    canRead && "instances",
    canRead && "explain",
    can("inspect", { application: app }) && "access",
    (can("manage_keys", { application: app }) || can("inspect", { application: app })) && "keys",
    canRead && "connect",
  ].filter((item) => item !== false) as (typeof tab)[];
  const note = [application?.team && t("team", { name: application.team }), application?.description]
    .filter(Boolean)
    .join(" · ");
  return (
    <Page
      key={app}
      title={
        <>
          {app}
          <SharedBadge application={app} />
        </>
      }
      documentTitle={app}
      breadcrumbs={[{ label: t("applications"), to: "/apps" }]}
      subtitle={note}
      actions={tab === "configs" && <ConfigActions app={app} matrix={matrix} />}
    >
      <Tabs
        value={tab}
        onChange={(value) =>
          void navigate({
            to: "/apps/$app",
            params: { app },
            search: value === "configs" ? {} : { tab: value as typeof tab },
          })
        }
      >
        <Tabs.List mb="md">
          {tabs.map((tab) => (
            <Tabs.Tab key={tab} value={tab}>
              {t(tab)}
            </Tabs.Tab>
          ))}
        </Tabs.List>
        <Suspense fallback={<Skeleton h={240} />}>
          <Tabs.Panel value="configs">
            <ConfigsTab app={app} matrix={matrix} />
          </Tabs.Panel>
          <Tabs.Panel value="instances">
            <InstanceTable application={app} />
          </Tabs.Panel>
          <Tabs.Panel value="explain">
            <ExplainTab app={app} />
          </Tabs.Panel>
          <Tabs.Panel value="access">
            <AccessTab app={app} isShared={app === sharedName} />
          </Tabs.Panel>
          <Tabs.Panel value="keys">
            <AccessKeys app={app} />
          </Tabs.Panel>
          <Tabs.Panel value="connect">
            <NacosNames app={app} />
            <ConnectTab app={app} />
          </Tabs.Panel>
        </Suspense>
      </Tabs>
    </Page>
  );
}
