// What the page of a config changes. Each change says which state it was made from, so that it replaces no other.
import { api, ask, type Schemas } from "../../api/client";
import type { ConfigKey } from "../../api/keys";
import { emergencyHeader } from "../../api/rules";
import { noteRevision } from "./data";

// Of the release, or the deletion, that was shown.
export interface Seen {
  revision: number;
  exists: boolean;
}

const path = "/v1/configs/{env}/{app}/{cluster}/{name}";
const drafts = "/v1/drafts/{env}/{app}/{cluster}/{name}";

const still = ({ revision, exists }: Seen) =>
  exists ? { "If-Match": `"${revision}"` } : { "If-None-Match": "*" as const };

// The node takes the body as it is, and no form or JSON for it.
const raw = {
  bodySerializer: (text: unknown) => text as string,
  headers: { "Content-Type": "application/octet-stream" },
};

async function noted<T extends { revision: number }>(answer: Promise<{ data?: T }>): Promise<T> {
  const done = await ask(answer);
  noteRevision(done.revision);
  return done;
}

interface Publishing {
  text: string;
  format: Schemas["Format"];
  comment: string;
  secret?: boolean;
  seen: Seen;
  emergency?: string | undefined; // why it is published in spite of the environment's rules
  signal?: AbortSignal;
}

// Blank text is published as well: the user has seen the difference.
export const publishText = (key: ConfigKey, { text, format, comment, secret, seen, emergency, signal }: Publishing) =>
  noted(
    api.PUT(path, {
      params: {
        path: key,
        query: { comment, format, secret, empty: text.trim() === "" || undefined },
        header: { ...still(seen), ...emergencyHeader(emergency) },
      },
      body: text,
      signal,
      ...raw,
    }),
  );

export const publishDraft = (
  key: ConfigKey,
  revision: number,
  { comment, seen, emergency, signal }: Pick<Publishing, "comment" | "seen" | "emergency" | "signal">,
) =>
  noted(
    api.PUT(path, {
      params: {
        path: key,
        query: { from: "draft", draft_revision: revision, comment },
        header: { ...still(seen), ...emergencyHeader(emergency) },
      },
      signal,
    }),
  );

export const deleteConfig = (key: ConfigKey, comment: string, seen: Seen, emergency?: string) =>
  noted(
    api.DELETE(path, {
      params: { path: key, query: { comment }, header: { ...still(seen), ...emergencyHeader(emergency) } },
    }),
  );

export const rollBack = (key: ConfigKey, version: number, comment: string, seen: Seen, emergency?: string) =>
  noted(
    api.POST("/v1/releases/{env}/{app}/{cluster}/{name}", {
      params: {
        path: key,
        query: { rollback: version, comment },
        header: { ...still(seen), ...emergencyHeader(emergency) },
      },
    }),
  );

interface Saving {
  text: string;
  format: Schemas["Format"];
  version: number; // that the text was made from
  draft: number | null; // the revision of the draft that it replaces; null: there is none
}

export const saveDraft = (key: ConfigKey, { text, format, version, draft }: Saving) =>
  noted(
    api.PUT(drafts, {
      params: {
        path: key,
        query: { format, base_release: version, empty: text.trim() === "" || undefined },
        header: still({ revision: draft ?? 0, exists: draft !== null }),
      },
      body: text,
      ...raw,
    }),
  );

export const discardDraft = (key: ConfigKey, revision: number) =>
  noted(api.DELETE(drafts, { params: { path: key, header: still({ revision, exists: true }) } }));

export interface PublishedNow {
  version: number;
  before: number; // what a roll back leads to; 0: nothing
}
