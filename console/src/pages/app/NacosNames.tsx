import { Code, Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { api, ask } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// The groups, and parts of groups, that mappings lead to the application.
export default function NacosNames({ app }: { app: string }) {
  const t = useTexts(texts);
  const { data } = useQuery({
    queryKey: ["mappings"],
    queryFn: () => ask(api.GET("/v1/mappings")),
    meta: dependsOn(["mapping"]),
  });
  const own = data?.items.filter((one) => one.kind === "nacos-group" && one.target === app) ?? [];
  if (own.length === 0) return null;
  return (
    <Group gap="xs" mb="md">
      <Text size="sm">{t("nacos_names")}</Text>
      {own.map(({ name }) => (
        <Code key={name}>{name}</Code>
      ))}
    </Group>
  );
}
