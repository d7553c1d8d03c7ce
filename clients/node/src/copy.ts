import { randomUUID } from "node:crypto";
import { mkdir, open, readFile, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { parseSnapshot, type RawSnapshot } from "./protocol.js";

/** A copy that cannot be read counts as none. */
export function readCopy(file: string): Promise<RawSnapshot | undefined> {
  return readFile(file, "utf8").then(parseSnapshot, () => undefined);
}

/** Replaces the copy atomically. Several processes can do so at the same time. */
export async function writeCopy(file: string, snapshot: RawSnapshot): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const temporary = `${file}.${randomUUID()}.tmp`;
  const handle = await open(temporary, "wx", 0o600);
  try {
    await handle.writeFile(snapshot.body);
    await handle.sync();
    await handle.close();
    await rename(temporary, file);
  } catch (error) {
    await Promise.allSettled([handle.close(), rm(temporary)]);
    throw error;
  }
}
