// An update names only what the user has changed in a form, so it keeps what others have changed since it was opened.

// Returns the members of `after` that differ from those of `before`.
export const changedFields = <Fields extends object>(before: Partial<Fields>, after: Fields) =>
  Object.fromEntries(
    Object.entries(after).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name as keyof Fields]),
    ),
  ) as Partial<Fields>;

export const changedItems = (before: string[], after: string[]) => ({
  added: after.filter((item) => !before.includes(item)),
  removed: before.filter((item) => !after.includes(item)),
});
