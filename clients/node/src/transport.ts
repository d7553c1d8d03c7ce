import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import * as http from "node:http";
import * as https from "node:https";
import { createSecureContext, type SecureContext } from "node:tls";
import { errorMessage } from "./error.js";
import { type PollResult, parseResponse, type Report } from "./protocol.js";
import { throwSettingsError, type Settings } from "./settings.js";

const USER_AGENT = "config-center-node/2.1.0";
const CONNECT_TIMEOUT_MS = 2000;
const REQUEST_TIMEOUT_MS = 5000; // in addition to the wait
const MAX_BODY_BYTES = 256 * 2 ** 20;

/** Holds all that sending a request takes. It can be copied to another thread. */
export interface PreparedRequest extends TlsFiles {
  url: string;
  headers: Record<string, string>;
  body: string;
}

type TlsFiles = { ca?: string; cert?: string; key?: string };

/** Sends one request at a time over one connection. Unlike `fetch`, node:http takes certificates and `unref`. */
export class Transport {
  readonly #settings: Settings;
  #agent: http.Agent | undefined;
  #token: string | undefined;
  #tlsFiles: TlsFiles = {};

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Returns the token that was read last if it is an access key, which does not change as other tokens do. */
  get accessKey(): string | undefined {
    return this.#token?.startsWith("ck_") ? this.#token : undefined;
  }

  /** Rejects with a `ConfigError` if the token or a certificate is unusable. */
  async checkCredentials(): Promise<void> {
    await this.#readToken();
    await this.#loadSecureContext();
  }

  /** Rejects only if `signal` is aborted. Call `disconnect` before asking another server. */
  async poll(server: string, report: Report, waitSeconds: number, signal: AbortSignal): Promise<PollResult> {
    try {
      await this.#readToken();
      // Each new agent reads the certificates again, so a renewed one is used at the latest after a failure.
      this.#agent ??= server.startsWith("https:")
        ? new https.Agent({ keepAlive: true, secureContext: await this.#loadSecureContext() })
        : new http.Agent({ keepAlive: true });
      const { url, headers, body } = this.prepare(server, report, waitSeconds);
      signal.throwIfAborted();
      const timeoutMs = waitSeconds * 1000 + REQUEST_TIMEOUT_MS;
      const response = await send(new URL(url), { agent: this.#agent, headers, signal }, body, timeoutMs);
      return parseResponse(response.status, response.headers, response.body);
    } catch (error) {
      signal.throwIfAborted();
      return { kind: "failure", message: errorMessage(error).trim() };
    }
  }

  /** Does no I/O: it uses the credentials that were read last. */
  prepare(server: string, report: Report, waitSeconds = 0): PreparedRequest {
    const { path, selection, instance, labels } = this.#settings;
    const headers = {
      "Content-Type": "application/json",
      "User-Agent": USER_AGENT,
      "X-Config-Instance": encodeHeaderValue(instance),
      ...(labels && { "X-Config-Labels": encodeHeaderValue(labels) }),
      ...(this.#token && { Authorization: `Bearer ${this.#token}` }),
    };
    const body = JSON.stringify({ ...selection, ...report, wait: waitSeconds ? `${waitSeconds}s` : undefined });
    return { url: server + path, headers, body, ...this.#tlsFiles };
  }

  disconnect(): void {
    this.#agent?.destroy();
    this.#agent = undefined;
  }

  async #readToken(): Promise<void> {
    const token = (this.#settings.token ?? (await readSettingFile("token file", this.#settings.tokenFile)))?.trim();
    if (token !== undefined && !/^[!-~]+$/.test(token)) {
      throwSettingsError(
        "The token is empty, or contains spaces or special characters. Check the access key or the token file.",
      );
    }
    this.#token = token;
  }

  async #loadSecureContext(): Promise<SecureContext | undefined> {
    const ca = await readSettingFile("CA file", this.#settings.caFile);
    const cert = await readSettingFile("certificate file", this.#settings.certFile);
    const key = await readSettingFile("key file", this.#settings.certKeyFile);
    if (ca === undefined && cert === undefined && key === undefined) return undefined;
    if (!cert !== !key) throwSettingsError("The client certificate or its key is missing. Set both files.");
    try {
      if (ca !== undefined) new X509Certificate(ca); // createSecureContext ignores a file without certificates
      this.#tlsFiles = { ca, cert, key };
      return createSecureContext({ ca, cert, key });
    } catch (error) {
      throwSettingsError(
        `The TLS files are invalid: ${errorMessage(error)}. Use PEM files, and the key of the certificate.`,
      );
    }
  }
}

interface Response {
  status: number;
  headers: http.IncomingHttpHeaders;
  body: string;
}

/** Sends POST, or GET without a body. An open connection does not keep the process alive. */
export function send(url: URL, options: https.RequestOptions, body: string | undefined, timeoutMs: number) {
  const secure = url.protocol === "https:";
  const request = (secure ? https : http).request(url, { ...options, method: body ? "POST" : "GET" });
  let connectTimer: NodeJS.Timeout, responseTimer: NodeJS.Timeout;

  return new Promise<Response>((resolve, reject) => {
    const fail = (message: string) => {
      reject(new Error(message));
      request.destroy();
    };
    connectTimer = setTimeout(fail, CONNECT_TIMEOUT_MS, `no connection within ${CONNECT_TIMEOUT_MS} ms`).unref();
    responseTimer = setTimeout(fail, timeoutMs, `no response within ${timeoutMs} ms`).unref();
    request.on("error", reject);
    request.on("upgrade", () => fail("the response is not from config-center (HTTP 101)")); // no other event follows
    request.on("socket", (socket) => {
      const connected = () => {
        clearTimeout(connectTimer);
        socket.unref();
      };
      if (request.reusedSocket) connected();
      else socket.once(secure ? "secureConnect" : "connect", connected);
    });
    request.on("response", (response) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on("error", () => fail("the response is incomplete"));
      response.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > MAX_BODY_BYTES) fail("the response is too large");
        else chunks.push(chunk);
      });
      response.on("end", () => {
        resolve({ status: response.statusCode!, headers: response.headers, body: Buffer.concat(chunks).toString() });
      });
    });
    request.end(Buffer.from(body ?? "")); // with a string, Node.js would encode the headers as UTF-8 a second time
  }).finally(() => {
    clearTimeout(connectTimer);
    clearTimeout(responseTimer);
  });
}

async function readSettingFile(description: string, file: string | undefined): Promise<string | undefined> {
  try {
    return file && (await readFile(file, "utf8"));
  } catch (error) {
    throwSettingsError(`Cannot read the ${description}: ${errorMessage(error)}. Check its path and permissions.`);
  }
}

// Node.js sends each character of a header as one byte, and the server expects UTF-8.
function encodeHeaderValue(text: string): string {
  return Buffer.from(text).toString("latin1");
}
