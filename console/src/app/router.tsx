// The address of every page, and its parameters. A page is loaded when it is opened, and reads them with getRouteApi().
import { createRoute, createRouter, lazyRouteComponent } from "@tanstack/react-router";

import { rootRoute } from "./root";
import { numberParam, enumParam, searchSchema, stringParam } from "./searchParams";
import { basePath } from "../api/basePath";

const startRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/",
  validateSearch: searchSchema({
    environment: stringParam,
    application: stringParam,
    show: enumParam("waiting", "in_progress", "open", "stopped"),
    author: stringParam,
    config: stringParam,
    since: enumParam("1h", "24h", "7d"),
    only: enumParam("emergencies"),
  }),
  component: lazyRouteComponent(() => import("../pages/home/Page")),
});

const appsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps",
  validateSearch: searchSchema({ q: stringParam }),
  component: lazyRouteComponent(() => import("../pages/apps/Page")),
});

const appRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps/$app",
  validateSearch: searchSchema({
    tab: enumParam("configs", "instances", "explain", "access", "keys", "connect"),
    cluster: stringParam, // of the configs shown; absent: default
    q: stringParam,
    only: enumParam("differences", "drafts", "in_progress"),
    // The question of the Explain tab, as GET /v1/explain takes it.
    environment: stringParam,
    key: stringParam,
    profiles: stringParam,
    configs: stringParam,
    namespace: stringParam,
    instance: stringParam,
  }),
  component: lazyRouteComponent(() => import("../pages/app/Page")),
});

const configRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/apps/$app/$env/$cluster/$",
  validateSearch: searchSchema({
    tab: enumParam("text", "history", "instances", "schema"),
    line: numberParam,
    revision: numberParam,
    base: numberParam,
  }),
  component: lazyRouteComponent(() => import("../pages/config/Page")),
});

const changeRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/changes/$number",
  component: lazyRouteComponent(() => import("../pages/change/Page")),
});

// from=prod/shop/default&to=staging/shop/default: environments, applications, clusters or single configs.
// `open` is the config whose lines are shown.
const compareRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/compare",
  validateSearch: searchSchema({
    from: stringParam,
    to: stringParam,
    open: stringParam,
    q: stringParam,
    all: enumParam("keys"),
  }),
  component: lazyRouteComponent(() => import("../pages/compare/Page")),
});

const searchRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/search",
  validateSearch: searchSchema({ q: stringParam, environment: stringParam, application: stringParam }),
  component: lazyRouteComponent(() => import("../pages/search/Page")),
});

const passwordsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/passwords",
  validateSearch: searchSchema({ environment: stringParam, application: stringParam }),
  component: lazyRouteComponent(() => import("../pages/search/Passwords")),
});

const instancesRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/instances",
  validateSearch: searchSchema({
    environment: stringParam,
    application: stringParam,
    config: stringParam,
    only: enumParam("outdated"),
  }),
  component: lazyRouteComponent(() => import("../pages/instances/Page")),
});

// As GET /v1/audit takes them; `only` names one of its flags. `from` and `to` are in UTC, so that the address means the same to everybody.
const auditRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/audit",
  validateSearch: searchSchema({
    actor: stringParam,
    action: stringParam,
    target: stringParam,
    outcome: stringParam,
    from: stringParam,
    to: stringParam,
    only: enumParam("config_changes", "emergency"),
  }),
  component: lazyRouteComponent(() => import("../pages/audit/Page")),
});

const accessRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/access",
  validateSearch: searchSchema({
    tab: enumParam("users", "teams", "keys"),
    q: stringParam,
    team: stringParam,
    new: enumParam("user"),
  }),
  component: lazyRouteComponent(() => import("../pages/access/Page")),
});

const settingsRoute = createRoute({
  getParentRoute: () => rootRoute,
  path: "/settings",
  validateSearch: searchSchema({ tab: enumParam("environments", "notifications") }),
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
    changeRoute,
    compareRoute,
    searchRoute,
    passwordsRoute,
    instancesRoute,
    auditRoute,
    accessRoute,
    settingsRoute,
    nodesRoute,
  ]),
  basepath: `${basePath}/console`,
  defaultPreload: "intent",
  scrollRestoration: true,
});

declare module "@tanstack/react-router" {
  interface Register {
    router: typeof router;
  }
}
