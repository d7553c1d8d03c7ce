import { lazy } from "react";
import { getRouteApi } from "@tanstack/react-router";

import { useCan, useCanEverywhere } from "../../api/authorization";
import { TabbedPage } from "../../components/TabbedPage";
import { useMessages } from "../../i18n";
import Environments from "./environments/Environments";
import { messages } from "./messages";

const route = getRouteApi("/settings");

const Notifications = lazy(() => import("./notifications/Notifications"));

export default function Page() {
  const t = useMessages(messages);
  const can = useCan();
  const canEverywhere = useCanEverywhere();
  const navigate = route.useNavigate();
  return (
    <TabbedPage
      title={t("title")}
      tabs={[
        {
          id: "environments",
          label: t("environments"),
          visible: canEverywhere("inspect"),
          content: <Environments />,
        },
        {
          id: "notifications",
          label: t("notifications"),
          visible: can("manage_applications"),
          content: <Notifications />,
        },
      ]}
      activeTab={route.useSearch().tab}
      onTabChange={(tab) => void navigate({ search: { tab } })}
      emptyMessage={t("nothing")}
    />
  );
}
