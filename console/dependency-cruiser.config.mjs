// No circles of imports, not even of types: neither between files nor between the folders of src.

// A folder may import only those before it.
const folders = ["i18n", "api", "components", "editor", "import", "promote", "rollback", "pages", "palette", "app"];
const inside = (names) => `^src/(${names.join("|")})/`;

export default {
  forbidden: [
    { name: "circle-of-files", severity: "error", from: {}, to: { circular: true } },
    ...folders.map((folder, index) => ({
      name: `order-of-folders-${folder}`,
      severity: "error",
      from: { path: inside([folder]) },
      to: { path: "^src/", pathNot: inside(folders.slice(0, index + 1)) },
    })),
    {
      name: "folder-without-a-place-in-the-order",
      severity: "error",
      from: { path: "^src/[^/]+/", pathNot: inside(folders) },
      to: {},
    },
  ],
  options: { includeOnly: "^src/", tsPreCompilationDeps: true },
};
