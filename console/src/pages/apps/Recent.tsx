import { Group, Text } from "@mantine/core";
import { Link } from "@tanstack/react-router";

import { formatKey, linkTo } from "../../api/keys";
import { useRecent } from "../../api/recent";
import { ApplicationName } from "../../components/ApplicationName";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { useTexts } from "../../i18n";
import classes from "./Apps.module.css";
import { texts } from "./texts";

// One click from the start page to the editor.
export function Recent({ filter }: { filter: string }) {
  const t = useTexts(texts);
  const recent = useRecent().filter((key) => formatKey(key).toLowerCase().includes(filter));
  if (recent.length === 0) return null;
  return (
    <nav aria-label={t("recent")}>
      <Text size="xs" fw={600} c="dimmed" mb={6}>
        {t("recent")}
      </Text>
      <Group gap="xs" mb="lg" className={classes.recent}>
        {recent.slice(0, 8).map((key) => (
          <Link
            key={formatKey(key)}
            to="/apps/$app/$env/$cluster/$"
            params={linkTo(key)}
            className={classes.visit}
            title={formatKey(key)}
          >
            <EnvironmentBadge name={key.env} size="sm" />
            <span className="ellipsis">
              <Text span size="sm" fw={500}>
                {key.name}
              </Text>
              <Text span size="sm" c="dimmed" ml={6}>
                <ApplicationName name={key.app} />
                {key.cluster !== "default" && ` / ${key.cluster}`}
              </Text>
            </span>
          </Link>
        ))}
      </Group>
    </nav>
  );
}
