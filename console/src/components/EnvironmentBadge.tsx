import { Badge, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { environmentsQuery } from "../api/authorization";
import { useMessages } from "../i18n";
import { environmentColor } from "./environmentColor";
import { messages } from "./messages";

// Production looks different everywhere: its badge is filled.
export function EnvironmentBadge({ name, size = "md" }: { name: string; size?: "sm" | "md" | "lg" }) {
  const t = useMessages(messages);
  const environment = useQuery(environmentsQuery).data?.find((item) => item.name === name);
  const badge = (
    <Badge
      flex="none"
      size={size}
      variant={environment?.production ? "filled" : "light"}
      color={environmentColor(environment?.color)}
    >
      {name}
    </Badge>
  );
  return environment?.production ? <Tooltip label={t("production")}>{badge}</Tooltip> : badge;
}
