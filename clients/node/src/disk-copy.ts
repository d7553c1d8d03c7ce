import { randomUUID } from "node:crypto";
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { constants, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { errorMessage } from "./error.js";
import type { LogFunction } from "./log.js";
import { parseSnapshot, type RawSnapshot } from "./protocol.js";

// Content has worked when the process has run with it for this long.
const PUBLISHED_TRIAL_MS = 10_000;
const IN_PROGRESS_TRIAL_MS = 60_000;

/** Stores the last snapshot that has worked, so that a program can start while no server is reachable. */
export class DiskCopy {
  readonly #file: string | undefined;
  readonly #log: LogFunction;
  #onTrial: RawSnapshot | undefined;
  #timer: NodeJS.Timeout | undefined;
  #saving: Promise<void> | undefined;

  constructor(file: string | undefined, log: LogFunction) {
    this.#file = file;
    this.#log = log;
  }

  async load(): Promise<RawSnapshot | undefined> {
    return this.#file ? read(this.#file) : undefined;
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
    if (this.#file && snapshot) await write(this.#file, snapshot).catch((error) => this.#warn(error));
    if (this.#onTrial === snapshot) this.cancelTrial();
  }

  /** Stops the clock of the trial, and waits for a file that is being written. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#saving;
  }

  saveAtPlannedEnd(): void {
    try {
      if (this.#file && this.#onTrial?.inProgress === false) writeSync(this.#file, this.#onTrial);
    } catch (error) {
      this.#warn(error);
    }
    this.cancelTrial();
  }

  #warn(error: unknown): void {
    const hint = "Set CONFIG_CENTER_COPIES to another directory.";
    this.#log("warn", `Cannot save the copy on disk: ${errorMessage(error)}. ${hint}`);
  }
}

/** A copy that cannot be read counts as none. So does a link or a file of another user: the directory can be shared. */
async function read(file: string): Promise<RawSnapshot | undefined> {
  try {
    const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const status = await handle.stat();
      const isOwner = !process.geteuid || status.uid === process.geteuid(); // Windows has no user ids
      return status.isFile() && isOwner ? parseSnapshot(await handle.readFile("utf8")) : undefined;
    } finally {
      await handle.close();
    }
  } catch {
    return undefined;
  }
}

/** Replaces the copy atomically. Several processes can do so at the same time. */
async function write(file: string, snapshot: RawSnapshot): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const tempPath = `${file}.${randomUUID()}.tmp`;
  const handle = await open(tempPath, "wx", 0o600);
  try {
    await handle.writeFile(snapshot.body);
    await handle.sync();
    await handle.close();
    await rename(tempPath, file);
  } catch (error) {
    await Promise.allSettled([handle.close(), rm(tempPath)]);
    throw error;
  }
}

/** Is `write` for an exit, during which the event loop no longer runs. */
function writeSync(file: string, snapshot: RawSnapshot): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const tempPath = `${file}.${randomUUID()}.tmp`;
  const descriptor = openSync(tempPath, "wx", 0o600);
  try {
    try {
      writeFileSync(descriptor, snapshot.body);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(tempPath, file);
  } finally {
    rmSync(tempPath, { force: true });
  }
}
