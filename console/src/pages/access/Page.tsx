import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { useMay, useMayEverywhere } from "../../api/rights";
import { teamsQuery } from "../../api/teams";
import { usersQuery } from "../../api/users";
import { TabbedPage } from "../../components/TabbedPage";
import { useTexts } from "../../i18n";
import Keys from "../app/keys/Keys";
import { Teams } from "./teams/Teams";
import { texts } from "./texts";
import { Users } from "./users/Users";

const route = getRouteApi("/access");

export default function Page() {
  const t = useTexts(texts);
  const may = useMay();
  // One person alone has no use for teams.
  const createsTeams = useMayEverywhere()("manage_users");
  const users = useQuery({ ...usersQuery, enabled: createsTeams }).data ?? [];
  const hasTeams = (useQuery(teamsQuery).data ?? []).length > 0 || (createsTeams && users.length > 1);
  const navigate = route.useNavigate();
  return (
    <TabbedPage
      title={t("title")}
      tabs={[
        { id: "users", label: t("users"), shown: may("inspect"), content: <Users /> },
        { id: "teams", label: t("teams"), shown: hasTeams, content: <Teams /> },
        { id: "keys", label: t("keys"), shown: may("manage_keys") || may("inspect"), content: <Keys /> },
      ]}
      wanted={route.useSearch({ select: (search) => search.tab })}
      choose={(tab) => void navigate({ search: { tab } })}
      nothing={t("nothing")}
    />
  );
}
