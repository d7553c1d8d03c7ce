// What stands behind "?" in a page's address: validateSearch: parameters({ q: text, line: number })
export const text = (value: unknown): string | undefined =>
  typeof value === "string" && value !== "" ? value : typeof value === "number" ? String(value) : undefined;

export const number = (value: unknown): number | undefined => {
  const read = Number(value);
  return value !== undefined && value !== "" && Number.isFinite(read) ? read : undefined;
};

export const oneOf =
  <const T extends string>(...values: T[]) =>
  (value: unknown): T | undefined =>
    values.find((one) => one === value);

// An invalid value becomes undefined. If it were left out, the router would pass it on unchecked.
export const parameters =
  <T extends Record<string, (value: unknown) => unknown>>(readers: T) =>
  (search: Record<string, unknown>) =>
    Object.fromEntries(
      Object.entries(readers).flatMap(([name, read]) => {
        const value = read(search[name]);
        return search[name] === undefined ? [] : [[name, value]];
      }),
    ) as { [K in keyof T]?: NonNullable<ReturnType<T[K]>> };
