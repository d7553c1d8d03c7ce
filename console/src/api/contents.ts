// The text of a config, or of its draft.
import { api, type Schemas } from "./client";
import { isNotFound } from "./errors";
import type { ConfigAddress } from "./address";

export interface ConfigContent {
  content: string;
  format: Schemas["Format"];
  revision: number; // for If-Match
  release: number; // of a draft: that it was made from
  secret: boolean;
}

const readContent = async (
  request: Promise<{ data?: unknown; response: Response }>,
  releaseHeader: string,
): Promise<ConfigContent | null> => {
  try {
    const { data, response } = await request;
    return {
      content: data as string,
      format: response.headers.get("X-Config-Format") as ConfigContent["format"],
      revision: Number(response.headers.get("X-Config-Revision")),
      release: Number(response.headers.get(releaseHeader)),
      secret: response.headers.get("X-Config-Secret") === "true",
    };
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
};

// Fetches the published content without decrypting its values. Resolves to null if the config does not exist.
// With `release`, it fetches that one.
export const readPublished = (address: ConfigAddress, release?: number) =>
  readContent(
    api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", {
      // What is encrypted in it stays so when it is published again.
      params: { path: { ...address }, query: { release }, header: { "X-Config-Values": "encrypted" } },
      parseAs: "text",
    }),
    "X-Config-Release",
  );

export const readDraft = (address: ConfigAddress) =>
  readContent(
    api.GET("/v1/drafts/{env}/{app}/{cluster}/{name}", { params: { path: { ...address } }, parseAs: "text" }),
    "X-Config-Base-Release",
  );
