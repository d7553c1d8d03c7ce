// The name of an application. The shared one is marked everywhere: its default name, "application", does not say so.
import { Badge, Tooltip } from "@mantine/core";

import { useSharedApplication } from "../api/session";
import { useMessages } from "../i18n";
import { messages } from "./messages";

// For places that take only a string: "shop", "application (shared)".
export function useApplicationLabel(): (name: string) => string {
  const t = useMessages(messages);
  const shared = useSharedApplication();
  return (name) => (name === shared ? t("shared_name", { name }) : name);
}

// Returns a function that converts an application name to a Select option.
export function useApplicationOption(): (name: string) => { value: string; label: string } {
  const label = useApplicationLabel();
  return (name) => ({ value: name, label: label(name) });
}

export function ApplicationName({ name }: { name: string }) {
  return useApplicationLabel()(name);
}

// Stands beside the plain name where there is room to explain it. Empty for other applications.
export function SharedBadge({ application }: { application: string }) {
  const t = useMessages(messages);
  if (application !== useSharedApplication()) return null;
  return (
    <Tooltip label={t("shared_explanation")}>
      <Badge ml="xs" style={{ verticalAlign: "middle" }}>
        {t("shared")}
      </Badge>
    </Tooltip>
  );
}
