import { useState } from "react";
import { keepPreviousData, useQuery, useQueryClient } from "@tanstack/react-query";

import type { Schemas } from "../../api/client";
import { isConflict } from "../../api/errors";
import { formatAddress, configScope, type ConfigAddress } from "../../api/address";
import { useCan } from "../../api/authorization";
import { useUser } from "../../api/session";
import { discardDraft, saveDraft } from "../config/mutations";
import { draftQuery, readDraft, type Draft } from "../config/queries";

const textKey = (address: ConfigAddress, revision: number | undefined) => [
  "config",
  formatAddress(address),
  "draft-text",
  revision,
];

// Manages the draft to which a comparison applies lines. It never overwrites a draft that the user has not seen.
export function useTargetDraft(address: ConfigAddress, live: Schemas["Config"] | undefined) {
  const client = useQueryClient();
  const can = useCan();
  const { name: author } = useUser();
  const scope = configScope(address);

  const draft = useQuery({ ...draftQuery(address), enabled: can("read_draft", scope) }).data;
  const [showDraft, setShowDraft] = useState(false); // the draft in place of what is live
  const shownDraft = showDraft && draft ? draft : undefined;
  const text = useQuery({
    queryKey: textKey(address, shownDraft?.revision),
    queryFn: () => readDraft(address),
    enabled: shownDraft !== undefined,
    placeholderData: keepPreviousData, // with its own revision
    staleTime: Infinity,
    meta: { live: false },
  });
  const [before, setBefore] = useState<(string | null)[]>([]); // what was there before each change of this page
  const [state, setState] = useState<{ isLoading?: boolean; isConflict?: boolean; error?: unknown }>({});

  const remember = async (next: Draft | null, content = "") => {
    const { queryKey } = draftQuery(address);
    await client.cancelQueries({ queryKey });
    if (next) {
      const { revision, format } = next;
      client.setQueryData(textKey(address, revision), { revision, text: content, format });
    }
    client.setQueryData(queryKey, next);
  };

  const change = async (run: () => Promise<void>) => {
    setState({ isLoading: true });
    try {
      await run();
      setState({});
    } catch (error) {
      if (isConflict(error)) {
        setBefore([]);
        await client.invalidateQueries({ queryKey: draftQuery(address).queryKey });
        setShowDraft(true);
        setState({ isConflict: true });
      } else setState({ error });
    }
  };

  const put = async (content: string, format: Schemas["Format"]) => {
    const saved = await saveDraft(address, {
      text: content,
      format,
      releaseNumber: shownDraft?.base_release ?? live?.release ?? 0,
      draft: shownDraft ? (text.data?.revision ?? null) : null,
    });
    const { revision, base_release, md5 } = saved;
    await remember(
      {
        address: formatAddress(address),
        format,
        base_release,
        revision,
        md5,
        size: content.length,
        author,
        time: new Date().toISOString(),
      },
      content,
    );
    setShowDraft(true);
  };

  return {
    ...state,
    draft,
    shownDraft,
    text,
    setShowDraft,
    canEdit: can("edit_draft", scope),
    canPublish: can("publish", scope),
    save: (content: string, format: Schemas["Format"]) =>
      change(async () => {
        const old = shownDraft ? (text.data?.text ?? null) : null;
        await put(content, format);
        setBefore((all) => [...all, old]);
      }),
    undo:
      before.length === 0 || !shownDraft
        ? undefined
        : () =>
            change(async () => {
              const last = before.at(-1) as string | null;
              if (last === null) {
                await discardDraft(address, text.data?.revision ?? shownDraft.revision);
                await remember(null);
              } else await put(last, shownDraft.format);
              setBefore((all) => all.slice(0, -1));
            }),
  };
}
