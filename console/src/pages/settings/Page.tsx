import { lazy } from "react";
import { getRouteApi } from "@tanstack/react-router";

import { useMay, useMayEverywhere } from "../../api/rights";
import { TabbedPage } from "../../components/TabbedPage";
import { useTexts } from "../../i18n";
import Environments from "./environments/Environments";
import { texts } from "./texts";

const route = getRouteApi("/settings");

const Notifications = lazy(() => import("./notifications/Notifications"));

export default function Page() {
  const t = useTexts(texts);
  const may = useMay();
  const everywhere = useMayEverywhere();
  const navigate = route.useNavigate();
  return (
    <TabbedPage
      title={t("title")}
      tabs={[
        {
          id: "environments",
          label: t("environments"),
          shown: everywhere("inspect"),
          content: <Environments />,
        },
        {
          id: "notifications",
          label: t("notifications"),
          shown: may("manage_applications"),
          content: <Notifications />,
        },
      ]}
      wanted={route.useSearch().tab}
      choose={(tab) => void navigate({ search: { tab } })}
      nothing={t("nothing")}
    />
  );
}
