import { lazy, use, useMemo, Suspense } from "react";
import { MantineProvider } from "@mantine/core";
import { Notifications } from "@mantine/notifications";
import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";

import { createQueryClient } from "../api/queryClient";
import { session, type Session } from "../api/session";
import { useStore } from "../api/store";
import { useMessages } from "../i18n";
import { resolveAccessibleColors } from "./contrast";
import { ServerUnavailable } from "./ServerUnavailable";
import { router } from "./router";
import { messages } from "./messages";
import { createAppTheme } from "./theme";

const Login = lazy(() => import("../pages/login/Login"));

const queryClient = createQueryClient();

// A shared address also works without a login: the page appears after the login.
function Content({ initialSession }: { initialSession: Promise<Session | null> }) {
  const initial = use(initialSession);
  const current = useStore(session) ?? initial;
  if (!current) return <ServerUnavailable />;
  return current.user ? <RouterProvider router={router} /> : <Login />;
}

export function App({ session: initialSession }: { session: Promise<Session | null> }) {
  const t = useMessages(messages);
  const [close, moreOptions] = [t("close"), t("more_options")];
  const theme = useMemo(() => createAppTheme(close, moreOptions), [close, moreOptions]);
  return (
    <MantineProvider theme={theme} cssVariablesResolver={resolveAccessibleColors} defaultColorScheme="auto">
      <QueryClientProvider client={queryClient}>
        <Suspense fallback={null}>
          <Content initialSession={initialSession} />
        </Suspense>
        <Notifications position="bottom-right" autoClose={6000} />
      </QueryClientProvider>
    </MantineProvider>
  );
}
