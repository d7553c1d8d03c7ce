import { lazy, Suspense } from "react";
import { Loader, Tabs } from "@mantine/core";
import { getRouteApi } from "@tanstack/react-router";

import { useMay, useMayEverywhere } from "../../api/rights";
import { Page as Frame } from "../../components/Page";
import { useTexts } from "../../i18n";
import Keys from "../app/keys/Keys";
import { texts } from "./texts";
import { Users } from "./users/Users";

const route = getRouteApi("/access");

const Notifications = lazy(() => import("./notifications/Notifications"));
const Environments = lazy(() => import("./environments/Environments"));

type Tab = "users" | "keys" | "environments" | "notifications";

export default function Page() {
  const t = useTexts(texts);
  const may = useMay();
  const everywhere = useMayEverywhere();
  const navigate = route.useNavigate();
  const tabs: Tab[] = [
    ...(may("manage_users") ? (["users"] as const) : []),
    ...(may("manage_keys") ? (["keys"] as const) : []),
    ...(everywhere("manage_environments") ? (["environments"] as const) : []),
    ...(may("manage_applications") ? (["notifications"] as const) : []),
  ];
  const wanted = route.useSearch({ select: (search) => search.tab });
  const tab = tabs.find((one) => one === wanted) ?? tabs[0];
  return (
    <Frame name={t("title")} title={t("title")} note={tab ? undefined : t("nothing")}>
      {tab && (
        <Tabs value={tab} onChange={(value) => void navigate({ search: { tab: value as Tab } })}>
          <Tabs.List mb="md">
            {tabs.map((one) => (
              <Tabs.Tab key={one} value={one}>
                {t(one)}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          <Suspense fallback={<Loader m="xl" />}>
            <Tabs.Panel value="users">
              <Users />
            </Tabs.Panel>
            <Tabs.Panel value="keys">
              <Keys />
            </Tabs.Panel>
            <Tabs.Panel value="environments">
              <Environments />
            </Tabs.Panel>
            <Tabs.Panel value="notifications">
              <Notifications />
            </Tabs.Panel>
          </Suspense>
        </Tabs>
      )}
    </Frame>
  );
}
