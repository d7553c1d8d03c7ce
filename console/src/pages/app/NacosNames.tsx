import { Code, Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Lists the Nacos groups that are mapped to the application.
export default function NacosNames({ app }: { app: string }) {
  const t = useMessages(messages);
  const { data } = useQuery({
    queryKey: ["mappings"],
    queryFn: () => unwrap(api.GET("/v1/mappings")),
    meta: dependsOn(["mapping"]),
  });
  const own = data?.items.filter((item) => item.kind === "nacos-group" && item.target === app) ?? [];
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
