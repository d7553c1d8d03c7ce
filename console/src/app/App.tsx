import { use, useMemo, Suspense } from "react";
import { MantineProvider } from "@mantine/core";
import { Notifications } from "@mantine/notifications";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";

import { ApiError, isNodeAway } from "../api/errors";
import { session, type Session } from "../api/session";
import { useStore } from "../api/store";
import { useMessages } from "../i18n";
import { Login } from "../pages/login/Login";
import { resolveAccessibleColors } from "./contrast";
import { ServerUnavailable } from "./ServerUnavailable";
import { router } from "./router";
import { messages } from "./messages";
import { createAppTheme } from "./theme";

const maxUnavailableRetries = 8; // about 30 s, in which a cluster has a new leader

// A node that is away comes back. What a node refuses it will refuse again, and if it stays unable to respond, the user
// must see its reason.
const shouldRetry = (failures: number, error: Error) =>
  isNodeAway(error) || (error instanceof ApiError && error.status >= 502 && failures < maxUnavailableRetries);

const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 5000,
      retry: shouldRetry,
      retryDelay: (attempt) => Math.min(500 * 2 ** attempt, 5000),
      networkMode: "always",
    },
    mutations: { retry: false, networkMode: "always" },
  },
});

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
