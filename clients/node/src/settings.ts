import { createHash } from "node:crypto";
import { homedir, hostname } from "node:os";
import { join, resolve } from "node:path";
import type { ConfigOptions, Values } from "./config.js";
import { ConfigError } from "./error.js";

/** An option has priority over the variable that its comment names. An empty one counts as not set. */
export interface Options<T = Values> extends ConfigOptions<T> {
  /** URLs of the servers. `CONFIG_CENTER_SERVER`, by default `http://127.0.0.1:8848`. */
  servers?: readonly string[];
  /** The access key. `CONFIG_CENTER_TOKEN`. */
  token?: string;
  /** Otherwise a file with an access key or a token. It is read for each request. `CONFIG_CENTER_TOKEN_FILE`. */
  tokenFile?: string;
  /** The certificate authorities to trust, as PEM. `CONFIG_CENTER_CA_FILE`, by default those of Node.js. */
  caFile?: string;
  /** A client certificate, as PEM. `CONFIG_CENTER_CERT_FILE`. */
  certFile?: string;
  /** The key of the client certificate, as PEM. `CONFIG_CENTER_CERT_KEY_FILE`. */
  certKeyFile?: string;
  /** The name of this instance. `CONFIG_CENTER_INSTANCE`, by default the host name. */
  instance?: string;
  /** The labels of this instance, such as `["blue", "zone=a"]`. `CONFIG_CENTER_LABELS`. */
  labels?: readonly string[];
  /** The folder of the copies on disk, or `"none"`. `CONFIG_CENTER_COPIES`, by default `~/.cache/config-center`. */
  copies?: string;
  /** With `["eu"]`, `order-eu.yaml` has priority over `order.yaml`. */
  profiles?: readonly string[];
  /** The configs to merge; the last one has priority. By default, all configs with keys. */
  configs?: readonly string[];
  /** Replaces placeholders such as `${server.port}`. By default, they stay as they are. */
  resolve?: boolean;
  /** How long `open` waits for a server before it uses the copy on disk. By default 10 000 milliseconds. */
  startTimeoutMs?: number;
  /** Keeps the process alive until `close`, as in `fs.watch`. By default, only a pending `open` does so. */
  persistent?: boolean;
  /** Cancels `open`, which then rejects with the signal's reason. It has no effect on an open client. */
  signal?: AbortSignal;
}

export type Settings = ReturnType<typeof settingsOf>;

/** Combines options, variables and defaults. Throws a `ConfigError` if they are invalid. */
export function settingsOf<T>(application: string, options: Options<T>) {
  const urls = listOf(options.servers, "SERVER").map(urlOf);
  const servers = urls.length > 0 ? [...new Set(urls)].sort() : ["http://127.0.0.1:8848"];
  const path = `/v1/merged/${namesOf(application).map(encodeURIComponent).join("/")}`;
  const selection = {
    configs: options.configs?.length ? [...options.configs] : undefined,
    profiles: options.profiles?.length ? [...options.profiles] : undefined,
    resolve: options.resolve || undefined,
  };
  const instance = options.instance || variable("INSTANCE") || hostname();
  const labels = listOf(options.labels, "LABELS").join(",");
  if (/\p{Cc}/u.test(instance + labels)) invalid("The instance or a label contains a control character. Remove it.");
  const { startTimeoutMs = 10_000 } = options;
  if (!(startTimeoutMs > 0)) invalid("The option startTimeoutMs is invalid. Use a positive number.");

  const copies = options.copies || variable("COPIES") || defaultCopies();
  const identity = JSON.stringify([servers, path, selection, instance, labels]);
  const copyName = `${createHash("sha256").update(identity).digest("hex")}.json`;
  return {
    servers,
    path,
    selection,
    instance,
    labels,
    startTimeoutMs,
    copyFile: copies === "none" ? undefined : resolve(copies, copyName),
    token: options.token || (options.tokenFile ? undefined : variable("TOKEN")),
    tokenFile: absolute(options.tokenFile || variable("TOKEN_FILE")),
    caFile: absolute(options.caFile || variable("CA_FILE")),
    certFile: absolute(options.certFile || variable("CERT_FILE")),
    certKeyFile: absolute(options.certKeyFile || variable("CERT_KEY_FILE")),
  };
}

export function invalid(message: string): never {
  throw new ConfigError("settings", message);
}

function variable(name: string): string | undefined {
  return process.env[`CONFIG_CENTER_${name}`] || undefined;
}

function listOf(option: readonly string[] | undefined, name: string): string[] {
  if (option !== undefined && !Array.isArray(option)) invalid("The options servers and labels must be arrays.");
  const items: readonly string[] = option?.length ? option : (variable(name)?.split(",") ?? []);
  return items.map((item) => item.trim()).filter(Boolean);
}

// The program may change its working directory later.
function absolute(file: string | undefined): string | undefined {
  return file && resolve(file);
}

function namesOf(application: string): string[] {
  const names = application.split("/");
  if (names.length > 3 || names.some((name) => /^\.{0,2}$/.test(name))) {
    invalid(`The application "${application}" is invalid. Use a name such as prod/shop or prod/shop/north.`);
  }
  if (names.length === 1) {
    const advice = `Use a name such as prod/${application}, or set CONFIG_CENTER_ENVIRONMENT.`;
    names.unshift(variable("ENVIRONMENT") ?? invalid(`The application "${application}" has no environment. ${advice}`));
  }
  return names.length === 2 ? [...names, "default"] : names;
}

function urlOf(server: string): string {
  // As on the command line, a host without a scheme uses http, and by default the port 8848.
  const text = server.includes("://") ? server : `http://${server.replace(/^[^/]*/, withPort)}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
    const shown = server.replace(/.*@/s, "…@").replace(/\?.*/, "?…");
    invalid(`The server "${shown}" is invalid. Use a URL such as https://config.example.com:8848.`);
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}

function withPort(host: string): string {
  return /:\d+$/.test(host) ? host : `${host}:8848`;
}

function defaultCopies(): string {
  try {
    return join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "config-center");
  } catch {
    return "none"; // the user of a container can lack a home
  }
}
