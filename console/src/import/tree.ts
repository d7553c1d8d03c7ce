// Decides where the files of a directory or a zip go, and arranges them as the node imports them.

export type Files = Map<string, Uint8Array>; // by path

// What the first directories of a path are: a part of the config's name, a cluster, or an application and a cluster.
export type Layout = "names" | "clusters" | "applications";

interface Manifest {
  from?: { cluster_id?: string; place?: string };
  configs?: Record<string, unknown>;
}

export interface Tree {
  files: Files; // without the directory that holds them all, and without the manifest
  directory: string; // that directory with its slash, or ""
  layout: Layout;
  layouts: Layout[]; // those that the user can choose from; an export has only its own
  isForeign: boolean; // an export of Apollo or Nacos, whose files the node places
  manifest?: Manifest | undefined;
  // What the export or the directory is named after.
  application?: string | undefined;
  cluster?: string | undefined;
  skipped: string[]; // hidden directories, such as .git
}

const manifestName = ".config-center.json";

// The node skips these, so they say nothing about the layout.
const isLitter = (path: string) => /(^|\/)(__MACOSX\/|\._|(\.DS_Store|Thumbs\.db|desktop\.ini)$)/i.test(path);
const hiddenDirectory = (path: string) => /^(.*?\/)??\.[^/.][^/]*\//.exec(path)?.[0];
const significantPaths = (files: Files) =>
  [...files.keys()].filter((path) => !isLitter(path) && !hiddenDirectory(path));

const isApolloNamespace = (path: string) => /^([^/]+\/)?([^/]+)\/[^/]+\/\2\+[^/+]*\+[^/]+$/.test(path);

function isForeignExport(files: Files) {
  if (files.has(manifestName)) return false;
  const configs = significantPaths(files).filter((path) => !path.endsWith(".metadata"));
  return (
    files.has(".metadata.yml") || files.has(".meta.yml") || (configs.length > 0 && configs.every(isApolloNamespace))
  );
}

// Returns the entries in a directory, by their paths within it.
const within = <T>(directory: string, entries: Iterable<[string, T]>) =>
  [...entries]
    .filter(([path]) => path.startsWith(directory))
    .map(([path, value]) => [path.slice(directory.length), value] as [string, T]);

// The node reports a manifest that is invalid, so it stays among the files.
function takeManifest(files: Files): Manifest | undefined {
  try {
    const manifest: unknown = JSON.parse(new TextDecoder().decode(files.get(manifestName)));
    if (typeof manifest !== "object" || manifest === null) return undefined;
    files.delete(manifestName);
    return manifest;
  } catch {
    return undefined;
  }
}

// `paths` are the files of a zip, or those that were dropped or chosen, with the name of their directory.
export function readTree(paths: Files): Tree {
  const [first = "", ...others] = significantPaths(paths);
  const top = first.slice(0, first.indexOf("/") + 1);
  const isWrapped = !paths.has(manifestName) && !isForeignExport(paths) && others.every((path) => path.startsWith(top));
  const directory = isWrapped ? top : "";
  const files = new Map(within(directory, paths));
  const isForeign = isForeignExport(files);
  const manifest = takeManifest(files);

  const skipped = new Set<string>();
  for (const path of files.keys()) {
    const hidden = hiddenDirectory(path);
    if (!hidden || manifest?.configs?.[path] !== undefined) continue;
    skipped.add(hidden);
    files.delete(path);
  }
  const tree = { files, directory, isForeign, manifest, skipped: [...skipped] };
  if (isForeign) return { ...tree, layout: "applications", layouts: [] };
  if (typeof manifest?.from?.place === "string") {
    const [, application, cluster] = manifest.from.place.split("/");
    const layout = cluster ? "names" : application ? "clusters" : "applications";
    return { ...tree, layout, layouts: [], application, cluster };
  }

  // A directory is taken for a cluster only if one beside it is named "default".
  const segments = significantPaths(files).map((path) => path.split("/"));
  // A loose file beside the clusters, such as a README, is then refused by its name, and moves none of the others.
  const hasDefaultCluster = segments.some((parts) => parts.length > 1 && parts[0] === "default");
  const layouts = (["names", "clusters", "applications"] as const).filter(
    (layout, depth) => segments.every(({ length }) => length > depth) || (layout === "clusters" && hasDefaultCluster),
  );
  const layout = layouts.find((_, depth) => depth > 0 && segments.some((parts) => parts[depth - 1] === "default"));
  const name = directory.slice(0, -1) || undefined;
  return { ...tree, layout: layout ?? "names", layouts, application: name, cluster: name };
}

export interface Placement {
  layout: Layout;
  application: string | undefined; // With the layout "applications", only its files are taken.
  cluster: string; // for the layout "names"
}

export interface Arrangement {
  files: Files; // as the import into the application takes them or, without one, that into the environment
  sourceOf: (path: string) => string; // the path that the user knows a file by
}

export function arrange(tree: Tree, { layout, application, cluster }: Placement): Arrangement {
  const removed = layout === "applications" && application && !tree.isForeign ? `${application}/` : "";
  const added = layout === "names" ? `${cluster}/` : "";
  const move = <T>(entries: Iterable<[string, T]>) =>
    within(removed, entries).map(([path, value]) => [added + path, value] as const);
  const files = new Map(move(tree.files));
  if (tree.manifest) {
    // The node compares revisions only if `place` is what it imports into.
    const { from, configs = {} } = tree.manifest;
    const [environment, exported = application] = String(from?.place).split("/");
    const isSameCluster = layout !== "names" || cluster === tree.cluster;
    const place = [environment, exported].filter(Boolean).join("/");
    const manifest = {
      ...tree.manifest,
      from: from && isSameCluster ? { ...from, place } : undefined,
      configs: Object.fromEntries(move(Object.entries(configs))),
    };
    files.set(manifestName, new TextEncoder().encode(JSON.stringify(manifest)));
  }
  return { files, sourceOf: (path) => tree.directory + removed + path.slice(added.length) };
}
