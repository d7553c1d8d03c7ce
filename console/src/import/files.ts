// The selected or dropped files, and the zip that a node imports.
import { unzipSync, zipSync } from "fflate";

import type { Files } from "./tree";

export interface SelectedFile {
  path: string; // with the directory's own name, when a directory was chosen
  file: File;
}

export const filesFromInput = (files: FileList): SelectedFile[] =>
  [...files].map((file) => ({ path: file.webkitRelativePath || file.name, file }));

async function readEntry(entry: FileSystemEntry): Promise<SelectedFile[]> {
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject));
    return [{ path: entry.fullPath.slice(1), file }];
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  const result: SelectedFile[] = [];
  // A browser gives a directory's entries in portions, and nothing when there are no more.
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (batch.length === 0) return result;
    result.push(...(await Promise.all(batch.map(readEntry))).flat());
  }
}

// Reads dropped files and directories. Call it synchronously in the drop handler, while the entries are valid.
export function filesFromDrop(data: DataTransfer): Promise<SelectedFile[]> {
  const entries = [...data.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  return Promise.all(entries.map(readEntry)).then((result) => result.flat());
}

const readBytes = async (file: File) => new Uint8Array(await file.arrayBuffer());

// fflate reads a name as Latin-1 unless the zip declares UTF-8, which macOS and a Chinese Windows do not.
function decodeName(name: string, zipText: () => string): string {
  if (!/[\x80-\xff]/.test(name) || /[\u0100-\uffff]/.test(name) || zipText().includes(name)) return name;
  const bytes = Uint8Array.from(name, (character) => character.charCodeAt(0));
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder("gb18030").decode(bytes);
  }
}

function unzip(zip: Uint8Array): [string, Uint8Array][] {
  let text: string | undefined;
  return Object.entries(unzipSync(zip)).map(([name, content]) => [
    decodeName(name, () => (text ??= new TextDecoder().decode(zip))).replaceAll("\\", "/"),
    content,
  ]);
}

// Returns the contents of the files. A single zip stands for the files in it. Throws if it is damaged.
export async function readFiles(selected: readonly SelectedFile[]): Promise<Files> {
  const entries = await Promise.all(selected.map(async ({ path, file }) => [path, await readBytes(file)] as const));
  const [only] = entries;
  const isZip = only && entries.length === 1 && /^[^/]*\.zip$/i.test(only[0]);
  return new Map(
    (isZip ? unzip(only[1]) : entries)
      .filter(([path]) => !path.endsWith("/"))
      .map(([path, content]) => [path.replace(/^\.\//, "").normalize(), content]),
  );
}

export const toZip = (files: Files) =>
  new Blob([zipSync(Object.fromEntries(files), { level: 1 }) as Uint8Array<ArrayBuffer>], { type: "application/zip" });
