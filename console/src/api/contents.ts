// The text of a config, or of its draft.
import { api, type Schemas } from "./client";
import { isNotFound } from "./errors";
import type { ConfigKey } from "./keys";

export interface Text {
  content: string;
  format: Schemas["Format"];
  revision: number; // for If-Match
  version: number; // of a draft: that it was made from
  secret: boolean;
}

const read = async (
  answer: Promise<{ data?: unknown; response: Response }>,
  versionHeader: string,
): Promise<Text | null> => {
  try {
    const { data, response } = await answer;
    return {
      content: data as string,
      format: response.headers.get("X-Config-Format") as Text["format"],
      revision: Number(response.headers.get("X-Config-Revision")),
      version: Number(response.headers.get(versionHeader)),
      secret: response.headers.get("X-Config-Secret") === "true",
    };
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
};

// null: there is none.
export const readPublished = (path: ConfigKey) =>
  read(
    api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", {
      // What is encrypted in it stays so when it is published again.
      params: { path: { ...path }, header: { "X-Config-Values": "encrypted" } },
      parseAs: "text",
    }),
    "X-Config-Release",
  );

export const readDraft = (path: ConfigKey) =>
  read(
    api.GET("/v1/drafts/{env}/{app}/{cluster}/{name}", { params: { path: { ...path } }, parseAs: "text" }),
    "X-Config-Base-Release",
  );
