import { lazy, Suspense } from "react";
import { EmptyState, Skeleton, Tabs } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, useNavigate } from "@tanstack/react-router";
import { IconApps } from "@tabler/icons-react";

import { applicationsQuery, useMay, useOnlyAudits } from "../../api/rights";
import { useSharedApplication } from "../../api/session";
import { SharedBadge } from "../../components/ApplicationName";
import { Page } from "../../components/Page";
import { useTexts } from "../../i18n";
import { ConfigActions } from "./configs/ConfigActions";
import { Configs } from "./configs/Configs";
import { useMatrix } from "./configs/useMatrix";
import { texts } from "./texts";

const route = getRouteApi("/apps/$app");

const InstanceTable = lazy(() =>
  import("../../components/InstanceTable").then((module) => ({ default: module.InstanceTable })),
);
const Access = lazy(() => import("./access/Access"));
const Keys = lazy(() => import("./keys/Keys"));
const Explain = lazy(() => import("./explain/Explain"));
const Connect = lazy(() => import("./connect/Connect"));
const NacosNames = lazy(() => import("./NacosNames"));

export default function App() {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = useNavigate();
  const { app } = route.useParams();
  const reads = !useOnlyAudits(app);
  const { tab = reads ? "configs" : "access" } = route.useSearch();
  const matrix = useMatrix(app, tab === "configs");
  const applications = useQuery(applicationsQuery).data;
  const about = applications?.find((one) => one.name === app);
  const sharedName = useSharedApplication();

  if (applications && !about) {
    return (
      <Page title={app} name={app} above={[{ label: t("applications"), to: "/apps" }]}>
        <EmptyState
          mt="xl"
          icon={<IconApps size={36} />}
          title={t("not_found", { name: app })}
          description={t("not_found_advice")}
        />
      </Page>
    );
  }

  const tabs = [
    reads && "configs",
    reads && "instances",
    reads && "explain",
    may("inspect", { application: app }) && "access",
    (may("manage_keys", { application: app }) || may("inspect", { application: app })) && "keys",
    reads && "connect",
  ].filter((one) => one !== false) as (typeof tab)[];
  const note = [about?.team && t("team", { name: about.team }), about?.description].filter(Boolean).join(" · ");
  return (
    <Page
      key={app}
      title={
        <>
          {app}
          <SharedBadge application={app} />
        </>
      }
      name={app}
      above={[{ label: t("applications"), to: "/apps" }]}
      note={note}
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
          {tabs.map((one) => (
            <Tabs.Tab key={one} value={one}>
              {t(one)}
            </Tabs.Tab>
          ))}
        </Tabs.List>
        <Suspense fallback={<Skeleton h={240} />}>
          <Tabs.Panel value="configs">
            <Configs app={app} matrix={matrix} />
          </Tabs.Panel>
          <Tabs.Panel value="instances">
            <InstanceTable application={app} />
          </Tabs.Panel>
          <Tabs.Panel value="explain">
            <Explain app={app} />
          </Tabs.Panel>
          <Tabs.Panel value="access">
            <Access app={app} isShared={app === sharedName} />
          </Tabs.Panel>
          <Tabs.Panel value="keys">
            <Keys app={app} />
          </Tabs.Panel>
          <Tabs.Panel value="connect">
            <NacosNames app={app} />
            <Connect app={app} />
          </Tabs.Panel>
        </Suspense>
      </Tabs>
    </Page>
  );
}
