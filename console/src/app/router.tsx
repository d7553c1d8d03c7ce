// The address of every page, and its parameters. A page is loaded when it is opened, and reads them with getRouteApi().
import { createRoute, createRouter, lazyRouteComponent } from "@tanstack/react-router";

import { rootRoute } from "./root";
import { number, oneOf, parameters, text } from "./search";
import { root } from "../api/root";

const startRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/",
  validateSearch: parameters({
    environment: text,
    application: text,
    author: text,
    since: oneOf("1h", "24h", "7d"),
    only: oneOf("emergencies"),
  }),
  component: lazyRouteComponent(() => import("../pages/start/Page")),
});

const appsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps",
  validateSearch: parameters({ q: text }),
  component: lazyRouteComponent(() => import("../pages/apps/Page")),
});

const appRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps/$app",
  validateSearch: parameters({
    tab: oneOf("configs", "instances", "explain", "access", "keys", "connect"),
    cluster: text, // of the configs shown; absent: default
    q: text,
    only: oneOf("differences", "drafts", "gray"),
    // The question of the Explain tab, as GET /v1/explain takes it.
    environment: text,
    key: text,
    profiles: text,
    configs: text,
    namespace: text,
    instance: text,
  }),
  component: lazyRouteComponent(() => import("../pages/app/Page")),
});

const configRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps/$app/$env/$cluster/$",
  validateSearch: parameters({
    tab: oneOf("text", "table", "history", "instances", "gray", "schema"),
    line: number,
    revision: number,
    base: number,
  }),
  component: lazyRouteComponent(() => import("../pages/config/Page")),
});

const changesRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/changes",
  validateSearch: parameters({ show: oneOf("review", "mine", "closed") }), // absent: all open ones
  component: lazyRouteComponent(() => import("../pages/changes/Page")),
});

const changeRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/changes/$number",
  component: lazyRouteComponent(() => import("../pages/changes/Request")),
});

// from=prod/shop/default&to=staging/shop/default: environments, applications, clusters or single configs.
// `open` is the config whose lines are shown.
const compareRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/compare",
  validateSearch: parameters({ from: text, to: text, open: text, q: text, all: oneOf("keys") }),
  component: lazyRouteComponent(() => import("../pages/compare/Page")),
});

const searchRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/search",
  validateSearch: parameters({ q: text, environment: text, application: text }),
  component: lazyRouteComponent(() => import("../pages/search/Page")),
});

const passwordsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/passwords",
  validateSearch: parameters({ environment: text, application: text }),
  component: lazyRouteComponent(() => import("../pages/search/Passwords")),
});

const grayRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/gray",
  component: lazyRouteComponent(() => import("../pages/gray/Page")),
});

const instancesRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/instances",
  validateSearch: parameters({ environment: text, application: text, config: text, only: oneOf("outdated") }),
  component: lazyRouteComponent(() => import("../pages/instances/Page")),
});

// As GET /v1/audit takes them; `only` names one of its flags. `from` and `to` are in UTC, so that the address means the same to everybody.
const auditRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/audit",
  validateSearch: parameters({
    actor: text,
    action: text,
    target: text,
    outcome: text,
    from: text,
    to: text,
    only: oneOf("config_changes", "emergency"),
  }),
  component: lazyRouteComponent(() => import("../pages/audit/Page")),
});

const accessRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/access",
  validateSearch: parameters({ tab: oneOf("users", "teams", "keys"), q: text, team: text, new: oneOf("user") }),
  component: lazyRouteComponent(() => import("../pages/access/Page")),
});

const settingsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/settings",
  validateSearch: parameters({ tab: oneOf("environments", "notifications") }),
  component: lazyRouteComponent(() => import("../pages/settings/Page")),
});

const nodesRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/nodes",
  component: lazyRouteComponent(() => import("../pages/nodes/Page")),
});

export const router = createRouter({
  routeTree: rootRoute.addChildren([
    startRoute,
    appsRoute,
    appRoute,
    configRoute,
    changesRoute,
    changeRoute,
    compareRoute,
    searchRoute,
    passwordsRoute,
    grayRoute,
    instancesRoute,
    auditRoute,
    accessRoute,
    settingsRoute,
    nodesRoute,
  ]),
  basepath: `${root}/console`,
  defaultPreload: "intent",
  scrollRestoration: true,
});

declare module "@tanstack/react-router" {
  interface Register {
    router: typeof router;
  }
}
