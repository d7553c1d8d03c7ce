// The path below which a proxy serves the node: "/config", or "". This file is loaded from below it.
export const basePath = /^https?:\/\/[^/]+(.*)\/console\/(?:assets|src)\//.exec(import.meta.url)?.[1] ?? "";

export const consoleBasePath = `${basePath}/console/`;
