import { randomUUID } from "node:crypto";
import { constants, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { parseSnapshot, type RawSnapshot } from "./protocol.js";

/** A copy that cannot be read counts as none. So does a link or a file of another user: the directory can be shared. */
export async function loadDiskCopy(file: string): Promise<RawSnapshot | undefined> {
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
export async function saveDiskCopy(file: string, snapshot: RawSnapshot): Promise<void> {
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
