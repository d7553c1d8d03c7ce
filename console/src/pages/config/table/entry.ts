export interface ReadOptions {
  // As a program sees it: aliases, merge keys and block scalars are expanded, and empty lists are values.
  // These entries are read-only.
  resolved?: boolean;
}

export interface Entry {
  key: string;
  value: string;
  isQuoted?: boolean; // written so that it can only be a string. undefined: the format has no types
  from: number; // the position of the value in the text
  to: number;
  write: ((value: string) => string) | null; // null: of a kind that is better changed in the text
  remove?: { from: number; to: number };
}
