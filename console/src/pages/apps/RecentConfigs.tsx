import { Group, Text } from "@mantine/core";
import { Link } from "@tanstack/react-router";

import { formatAddress, configRouteParams } from "../../api/address";
import { useRecentConfigs } from "../../api/recentConfigs";
import { ApplicationName } from "../../components/ApplicationName";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { useMessages } from "../../i18n";
import classes from "./Apps.module.css";
import { messages } from "./messages";

// Links to the configs that the user opened recently.
export function RecentConfigs({ filter }: { filter: string }) {
  const t = useMessages(messages);
  const recent = useRecentConfigs().filter((address) => formatAddress(address).toLowerCase().includes(filter));
  if (recent.length === 0) return null;
  return (
    <nav aria-label={t("recent")}>
      <Text size="xs" fw={600} c="dimmed" mb={6}>
        {t("recent")}
      </Text>
      <Group gap="xs" mb="lg" className={classes.recent}>
        {recent.slice(0, 8).map((address) => (
          <Link
            key={formatAddress(address)}
            to="/apps/$app/$env/$cluster/$"
            params={configRouteParams(address)}
            className={classes.visit}
            title={formatAddress(address)}
          >
            <EnvironmentBadge name={address.env} size="sm" />
            <span className="ellipsis">
              <Text span size="sm" fw={500}>
                {address.name}
              </Text>
              <Text span size="sm" c="dimmed" ml={6}>
                <ApplicationName name={address.app} />
                {address.cluster !== "default" && ` / ${address.cluster}`}
              </Text>
            </span>
          </Link>
        ))}
      </Group>
    </nav>
  );
}
