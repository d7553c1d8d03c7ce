import { use, useMemo, Suspense } from "react";
import { MantineProvider } from "@mantine/core";
import { Notifications } from "@mantine/notifications";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";

import { ApiError } from "../api/errors";
import { session, type Session } from "../api/session";
import { useStore } from "../api/store";
import { useTexts } from "../i18n";
import { Login } from "../pages/login/Login";
import { readableColors } from "./contrast";
import { NodeAway } from "./NodeAway";
import { router } from "./router";
import { texts } from "./texts";
import { themeWith } from "./theme";

const queries = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 5000,
      // What a node refuses it will refuse again; one that is away comes back.
      retry: (_, error) => !(error instanceof ApiError) || error.status >= 502,
      retryDelay: (attempt) => Math.min(500 * 2 ** attempt, 5000),
      networkMode: "always",
    },
    mutations: { retry: false, networkMode: "always" },
  },
});

// A shared address also works without a login: the page appears after the login.
function Content({ first }: { first: Promise<Session | null> }) {
  const asked = use(first);
  const now = useStore(session) ?? asked;
  if (!now) return <NodeAway />;
  return now.user ? <RouterProvider router={router} /> : <Login />;
}

export function App({ session: first }: { session: Promise<Session | null> }) {
  const t = useTexts(texts);
  const [close, moreOptions] = [t("close"), t("more_options")];
  const theme = useMemo(() => themeWith(close, moreOptions), [close, moreOptions]);
  return (
    <MantineProvider theme={theme} cssVariablesResolver={readableColors} defaultColorScheme="auto">
      <QueryClientProvider client={queries}>
        <Suspense fallback={null}>
          <Content first={first} />
        </Suspense>
        <Notifications position="bottom-right" autoClose={6000} />
      </QueryClientProvider>
    </MantineProvider>
  );
}
