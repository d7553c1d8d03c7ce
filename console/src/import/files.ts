// The selected or dropped files, as the zip that a node imports.
import { unzipSync, zipSync } from "fflate";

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

const stripRootDirectory = (path: string) => path.slice(path.indexOf("/") + 1);

export const isZip = (selected: readonly SelectedFile[]) =>
  selected.length === 1 && /\.zip$/i.test(selected[0]?.path ?? "");

const readBytes = async (file: File) => new Uint8Array(await file.arrayBuffer());

export interface ImportArchive {
  zip: Blob;
  files: Record<string, Uint8Array>; // by path in the zip
}

// Builds the zip to upload. A zip or an unpacked export keeps its layout; other files become configs of the cluster
// "default", named by their relative paths.
export async function buildArchive(selected: readonly SelectedFile[]): Promise<ImportArchive> {
  const [first] = selected;
  if (first && isZip(selected)) return { zip: first.file, files: unzipSync(await readBytes(first.file)) };
  const isExport = selected.some(({ path }) => stripRootDirectory(path) === ".config-center.json");
  const files: Record<string, Uint8Array> = {};
  for (const { path, file } of selected) {
    const relativePath = path.includes("/") ? stripRootDirectory(path) : path;
    files[isExport ? relativePath : `default/${relativePath}`] = await readBytes(file);
  }
  return {
    zip: new Blob([zipSync(files, { level: 1 }) as Uint8Array<ArrayBuffer>], { type: "application/zip" }),
    files,
  };
}
