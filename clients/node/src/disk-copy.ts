import { randomUUID } from "node:crypto";
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { constants, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { decrypt, encrypt, isEncrypted } from "./encryption.js";
import { errorMessage } from "./error.js";
import type { LogFunction } from "./log.js";
import { parseCopyWithoutSecrets, parseSnapshot, type RawSnapshot } from "./protocol.js";
import { omitSecrets } from "./secrets.js";

// Content has worked when the process has run with it for this long.
const PUBLISHED_TRIAL_MS = 10_000;
const IN_PROGRESS_TRIAL_MS = 60_000;

/** Stores the last snapshot that has worked, so that a program can start while no server is reachable. */
export class DiskCopy {
  /** Says after `load` what can keep the program from using the copy. */
  problem: string | undefined;
  readonly #file: string | undefined;
  readonly #key: () => string | undefined;
  readonly #log: LogFunction;
  #onTrial: RawSnapshot | undefined;
  #timer: NodeJS.Timeout | undefined;
  #saving: Promise<void> | undefined;

  constructor(file: string | undefined, key: () => string | undefined, log: LogFunction) {
    this.#file = file;
    this.#key = key;
    this.#log = log;
  }

  /** Returns nothing if there is no copy that can be opened. One that is not protected yet is replaced. */
  async load(): Promise<RawSnapshot | undefined> {
    const content = this.#file && (await read(this.#file));
    if (!content) return undefined;
    const key = this.#key();
    if (isEncrypted(content)) {
      const body = key && decrypt(content, key);
      if (body) return parseSnapshot(body);
      this.problem =
        "the copy on disk cannot be decrypted: " +
        "it is damaged, or was saved with another access key or CONFIG_CENTER_COPY_KEY";
      return undefined;
    }
    const plain = parseSnapshot(content.toString());
    if (plain && (key || plain.secret)) await this.#write(plain);
    if (plain) return plain;
    const partial = parseCopyWithoutSecrets(content.toString());
    if (partial) {
      this.problem =
        "the copy on disk was saved without its secrets, which could not be encrypted. " +
        "Set CONFIG_CENTER_COPY_KEY, and start once while a server responds";
    }
    return key ? undefined : partial; // With a key, the start saves a complete copy at once.
  }

  /** Takes each snapshot that the program begins to run with. */
  startTrial(snapshot: RawSnapshot): void {
    this.cancelTrial();
    this.#onTrial = snapshot;
    const duration = snapshot.inProgress ? IN_PROGRESS_TRIAL_MS : PUBLISHED_TRIAL_MS;
    this.#timer = setTimeout(() => (this.#saving = this.save()), duration).unref();
  }

  cancelTrial(): void {
    clearTimeout(this.#timer);
    this.#onTrial = undefined;
  }

  /** Saves the snapshot that is on trial. An error is only logged. */
  async save(): Promise<void> {
    const snapshot = this.#onTrial;
    if (snapshot) await this.#write(snapshot);
    if (this.#onTrial === snapshot) this.cancelTrial();
  }

  /** Stops the clock of the trial, and waits for a file that is being written. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#saving;
  }

  saveAtPlannedEnd(): void {
    try {
      if (this.#file && this.#onTrial?.inProgress === false) writeSync(this.#file, this.#encode(this.#onTrial));
    } catch (error) {
      this.#warn(error);
    }
    this.cancelTrial();
  }

  async #write(snapshot: RawSnapshot): Promise<void> {
    try {
      if (this.#file) await write(this.#file, this.#encode(snapshot));
    } catch (error) {
      this.#warn(error);
    }
  }

  /** Returns the content of the file, which has no secret in clear text. */
  #encode({ body, secret }: RawSnapshot): Buffer | string {
    const key = this.#key();
    if (key) return encrypt(body, key);
    const content = secret && omitSecrets(body);
    if (!content) return body;
    const consequence = "so a start that needs them also needs a server. Set CONFIG_CENTER_COPY_KEY.";
    this.#log("warn", `The copy on disk is saved without its secrets, ${consequence}`);
    return content;
  }

  #warn(error: unknown): void {
    const hint = "Set CONFIG_CENTER_COPIES to another directory.";
    this.#log("warn", `Cannot save the copy on disk: ${errorMessage(error)}. ${hint}`);
  }
}

/** A copy that cannot be read counts as none. So does a link or a file of another user: the directory can be shared. */
async function read(file: string): Promise<Buffer | undefined> {
  try {
    const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const status = await handle.stat();
      const isOwner = !process.geteuid || status.uid === process.geteuid(); // Windows has no user ids
      return status.isFile() && isOwner ? await handle.readFile() : undefined;
    } finally {
      await handle.close();
    }
  } catch {
    return undefined;
  }
}

/** Replaces the copy atomically. Several processes can do so at the same time. */
async function write(file: string, content: Buffer | string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const tempPath = `${file}.${randomUUID()}.tmp`;
  const handle = await open(tempPath, "wx", 0o600);
  try {
    await handle.writeFile(content);
    await handle.sync();
    await handle.close();
    await rename(tempPath, file);
  } catch (error) {
    await Promise.allSettled([handle.close(), rm(tempPath)]);
    throw error;
  }
}

/** Is `write` for an exit, during which the event loop no longer runs. */
function writeSync(file: string, content: Buffer | string): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const tempPath = `${file}.${randomUUID()}.tmp`;
  const descriptor = openSync(tempPath, "wx", 0o600);
  try {
    try {
      writeFileSync(descriptor, content);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(tempPath, file);
  } finally {
    rmSync(tempPath, { force: true });
  }
}
