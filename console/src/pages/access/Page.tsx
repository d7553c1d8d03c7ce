import { getRouteApi } from "@tanstack/react-router";

import { useMay } from "../../api/rights";
import { TabbedPage } from "../../components/TabbedPage";
import { useTexts } from "../../i18n";
import Keys from "../app/keys/Keys";
import { texts } from "./texts";
import { Users } from "./users/Users";

const route = getRouteApi("/access");

export default function Page() {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = route.useNavigate();
  return (
    <TabbedPage
      title={t("title")}
      tabs={[
        { id: "users", label: t("users"), shown: may("manage_users"), content: <Users /> },
        { id: "keys", label: t("keys"), shown: may("manage_keys"), content: <Keys /> },
      ]}
      wanted={route.useSearch({ select: (search) => search.tab })}
      choose={(tab) => void navigate({ search: { tab } })}
      nothing={t("nothing")}
    />
  );
}
