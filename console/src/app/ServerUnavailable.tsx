import { useEffect } from "react";
import { Center, EmptyState, Loader } from "@mantine/core";

import { loadSession } from "../api/session";
import { useMessages } from "../i18n";
import { messages } from "./messages";

// Replaces the whole console until the initial session request succeeds.
export function ServerUnavailable() {
  const t = useMessages(messages);
  useEffect(() => {
    const timer = setInterval(() => void loadSession().catch(() => null), 2000);
    return () => clearInterval(timer);
  }, []);
  return (
    <Center mih="100vh" component="main">
      <EmptyState icon={<Loader />} title={t("away_title")} description={t("away_help")} />
    </Center>
  );
}
