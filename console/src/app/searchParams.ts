// What stands behind "?" in a page's address: validateSearch: searchSchema({ q: text, line: number })
export const stringParam = (value: unknown): string | undefined =>
  typeof value === "string" && value !== "" ? value : typeof value === "number" ? String(value) : undefined;

export const numberParam = (value: unknown): number | undefined => {
  const read = Number(value);
  return value !== undefined && value !== "" && Number.isFinite(read) ? read : undefined;
};

export const enumParam =
  <const T extends string>(...values: T[]) =>
  (value: unknown): T | undefined =>
    values.find((candidate) => candidate === value);

// An invalid value becomes undefined. If it were left out, the router would pass it on unchecked.
export const searchSchema =
  <T extends Record<string, (value: unknown) => unknown>>(parsers: T) =>
  (search: Record<string, unknown>) =>
    Object.fromEntries(
      Object.entries(parsers).flatMap(([name, read]) => {
        const value = read(search[name]);
        return search[name] === undefined ? [] : [[name, value]];
      }),
    ) as { [K in keyof T]?: NonNullable<ReturnType<T[K]>> };
