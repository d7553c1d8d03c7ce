import { createHash } from "node:crypto";
import { homedir, hostname } from "node:os";
import { join, resolve } from "node:path";
import type { ConfigOptions, Values } from "./config.js";
import { ConfigError } from "./error.js";

/**
 * Configures `open`. A missing or empty option takes its default. The CONFIG_CENTER_* names are environment variables.
 */
export interface Options<T = Values> extends ConfigOptions<T> {
  /** Lists the server URLs. It defaults to CONFIG_CENTER_SERVER, then to http://127.0.0.1:8848. */
  servers?: readonly string[];
  /** Sets the access key. It defaults to CONFIG_CENTER_TOKEN, unless the token file option is set. */
  token?: string;
  /**
   * Names a file that holds an access key or token, and is reread for every request. It defaults to
   * CONFIG_CENTER_TOKEN_FILE.
   */
  tokenFile?: string;
  /**
   * Names a PEM file of trusted certificate authorities. It defaults to CONFIG_CENTER_CA_FILE, then to the trust store
   * of Node.js.
   */
  caFile?: string;
  /** Names a PEM client certificate. It defaults to CONFIG_CENTER_CERT_FILE. */
  certFile?: string;
  /** Names the certificate's unencrypted PEM key. It defaults to CONFIG_CENTER_CERT_KEY_FILE. */
  certKeyFile?: string;
  /** Identifies this instance in gray releases. It defaults to CONFIG_CENTER_INSTANCE, then to the host name. */
  instance?: string;
  /** Lists labels that gray releases can select, such as "zone=a". It defaults to CONFIG_CENTER_LABELS. */
  labels?: readonly string[];
  /**
   * Names the directory that caches the last accepted snapshot, or is "none" to disable the cache. It defaults to
   * CONFIG_CENTER_COPIES, then to config-center in $XDG_CACHE_HOME or ~/.cache.
   */
  copies?: string;
  /**
   * Sets a long random text that encrypts the copy on disk. It defaults to CONFIG_CENTER_COPY_KEY, then to the access
   * key. With neither, as with a workload token, the copy lacks the secrets.
   */
  copyKey?: string;
  /** Lists the active profiles. With "eu", order-eu.yaml overrides order.yaml. */
  profiles?: readonly string[];
  /**
   * Lists the configs to merge; later ones override earlier ones. By default, all configs that have keys are merged.
   */
  configs?: readonly string[];
  /** Makes the server replace placeholders such as ${server.port}. It is off by default. */
  resolve?: boolean;
  /**
   * Lists the keys that the program only reads at its start. "server" also covers "server.port". A change of one is
   * logged and reported as needing a restart.
   */
  restartKeys?: readonly string[];
  /**
   * Names this process's Prometheus metrics, whose HTTP requests are then reported. It defaults to
   * CONFIG_CENTER_METRICS_URL.
   */
  metricsUrl?: string;
  /** Names this process's health check, whose result is then reported. It defaults to CONFIG_CENTER_HEALTH_URL. */
  healthUrl?: string;
  /**
   * Limits how many milliseconds `open` waits for a server before it falls back to the copy on disk. It defaults to
   * 10,000.
   */
  startTimeoutMs?: number;
  /** Keeps the process alive until `close`, as in `fs.watch`. By default, only a pending `open` does so. */
  persistent?: boolean;
  /** Cancels `open`, which then rejects with the signal's reason. It has no effect on an open client. */
  signal?: AbortSignal;
}

export type Settings = ReturnType<typeof resolveSettings>;

/** Combines options, variables and defaults. Throws a `ConfigError` if they are invalid. */
export function resolveSettings<T>(application: string, options: Options<T>) {
  const urls = listOption(options.servers, "SERVER").map(normalizeServerUrl);
  const servers = urls.length > 0 ? [...new Set(urls)].sort() : ["http://127.0.0.1:8848"];
  const path = `/v1/merged/${parseApplication(application).map(encodeURIComponent).join("/")}`;
  const selection = {
    configs: options.configs?.length ? [...options.configs] : undefined,
    profiles: options.profiles?.length ? [...options.profiles] : undefined,
    resolve: options.resolve || undefined,
  };
  const instance = options.instance || getEnv("INSTANCE") || hostname();
  const labels = listOption(options.labels, "LABELS").join(",");
  if (/\p{Cc}/u.test(instance + labels))
    throwSettingsError("The instance or a label contains a control character. Remove it.");
  const { startTimeoutMs = 10_000, restartKeys = [] } = options;
  if (!Array.isArray(restartKeys)) throwSettingsError("The option restartKeys must be an array.");
  if (!(startTimeoutMs > 0)) throwSettingsError("The option startTimeoutMs is invalid. Use a positive number.");

  const copies = options.copies || getEnv("COPIES") || defaultCopiesDir();
  const identity = JSON.stringify([servers, path, selection, instance, labels]);
  const copyName = `${createHash("sha256").update(identity).digest("hex")}.json`;
  return {
    servers,
    path,
    selection,
    instance,
    labels,
    startTimeoutMs,
    restartKeys,
    metricsUrl: parseProbeUrl("metrics", options.metricsUrl || getEnv("METRICS_URL")),
    healthUrl: parseProbeUrl("health", options.healthUrl || getEnv("HEALTH_URL")),
    copyPath: copies === "none" ? undefined : resolve(copies, copyName),
    copyKey: options.copyKey || getEnv("COPY_KEY"),
    token: options.token || (options.tokenFile ? undefined : getEnv("TOKEN")),
    tokenFile: absolutePath(options.tokenFile || getEnv("TOKEN_FILE")),
    caFile: absolutePath(options.caFile || getEnv("CA_FILE")),
    certFile: absolutePath(options.certFile || getEnv("CERT_FILE")),
    certKeyFile: absolutePath(options.certKeyFile || getEnv("CERT_KEY_FILE")),
  };
}

export function throwSettingsError(message: string): never {
  throw new ConfigError("settings", message);
}

function getEnv(name: string): string | undefined {
  return process.env[`CONFIG_CENTER_${name}`] || undefined;
}

function listOption(option: readonly string[] | undefined, name: string): string[] {
  if (option !== undefined && !Array.isArray(option))
    throwSettingsError("The options servers and labels must be arrays.");
  const items: readonly string[] = option?.length ? option : (getEnv(name)?.split(",") ?? []);
  return items.map((item) => item.trim()).filter(Boolean);
}

// The program may change its working directory later.
function absolutePath(file: string | undefined): string | undefined {
  return file && resolve(file);
}

function parseApplication(application: string): string[] {
  const names = application.split("/");
  if (names.length > 3 || names.some((name) => /^\.{0,2}$/.test(name))) {
    throwSettingsError(`The application "${application}" is invalid. Use a name such as prod/shop or prod/shop/north.`);
  }
  if (names.length === 1) {
    const hint = `Use a name such as prod/${application}, or set CONFIG_CENTER_ENVIRONMENT.`;
    names.unshift(
      getEnv("ENVIRONMENT") ?? throwSettingsError(`The application "${application}" has no environment. ${hint}`),
    );
  }
  return names.length === 2 ? [...names, "default"] : names;
}

function normalizeServerUrl(server: string): string {
  // As on the command line, a host without a scheme uses http, and by default the port 8848.
  const text = server.includes("://") ? server : `http://${server.replace(/^[^/]*/, withDefaultPort)}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
    const redacted = server.replace(/.*@/s, "…@").replace(/\?.*/, "?…");
    throwSettingsError(`The server "${redacted}" is invalid. Use a URL such as https://config.example.com:8848.`);
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}

function parseProbeUrl(kind: string, text: string | undefined): URL | undefined {
  if (!text) return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url && /^https?:$/.test(url.protocol) && !url.username && !url.password) return url;
  throwSettingsError(`The ${kind} URL is invalid. Write it as http://HOST:PORT/PATH, without a user.`);
}

function withDefaultPort(host: string): string {
  return /:\d+$/.test(host) ? host : `${host}:8848`;
}

function defaultCopiesDir(): string {
  try {
    return join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "config-center");
  } catch {
    return "none"; // the user of a container can lack a home
  }
}
