import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { useCan, useCanEverywhere } from "../../api/authorization";
import { teamsQuery } from "../../api/teams";
import { usersQuery } from "../../api/users";
import { TabbedPage } from "../../components/TabbedPage";
import { useMessages } from "../../i18n";
import AccessKeys from "../app/keys/AccessKeys";
import { Teams } from "./teams/Teams";
import { messages } from "./messages";
import { Users } from "./users/Users";

const route = getRouteApi("/access");

export default function Page() {
  const t = useMessages(messages);
  const can = useCan();
  // One person alone has no use for teams.
  const canCreateTeams = useCanEverywhere()("manage_users");
  const users = useQuery({ ...usersQuery, enabled: canCreateTeams }).data ?? [];
  const hasTeams = (useQuery(teamsQuery).data ?? []).length > 0 || (canCreateTeams && users.length > 1);
  const navigate = route.useNavigate();
  return (
    <TabbedPage
      title={t("title")}
      tabs={[
        { id: "users", label: t("users"), visible: can("inspect"), content: <Users /> },
        { id: "teams", label: t("teams"), visible: hasTeams, content: <Teams /> },
        { id: "keys", label: t("keys"), visible: can("manage_keys") || can("inspect"), content: <AccessKeys /> },
      ]}
      activeTab={route.useSearch({ select: (search) => search.tab })}
      onTabChange={(tab) => void navigate({ search: { tab } })}
      emptyMessage={t("nothing")}
    />
  );
}
