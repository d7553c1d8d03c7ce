import { useState } from "react";
import { keepPreviousData, useQuery, useQueryClient } from "@tanstack/react-query";

import type { Schemas } from "../../api/client";
import { isConflict } from "../../api/errors";
import { formatKey, placeOfConfig, type ConfigKey } from "../../api/keys";
import { useMay } from "../../api/rights";
import { useUser } from "../../api/session";
import { discardDraft, saveDraft } from "../config/changes";
import { draftQuery, readDraft, type Draft } from "../config/data";

const textKey = (key: ConfigKey, revision: number | undefined) => ["config", formatKey(key), "draft-text", revision];

// The draft that lines are taken over into. It replaces only the draft that was shown, or none.
export function useTarget(key: ConfigKey, live: Schemas["Config"] | undefined) {
  const client = useQueryClient();
  const may = useMay();
  const { name: author } = useUser();
  const place = placeOfConfig(key);

  const draft = useQuery({ ...draftQuery(key), enabled: may("read_draft", place) }).data;
  const [isWanted, setWanted] = useState(false); // the draft in place of what is live
  const shown = isWanted && draft ? draft : undefined;
  const text = useQuery({
    queryKey: textKey(key, shown?.revision),
    queryFn: () => readDraft(key),
    enabled: shown !== undefined,
    placeholderData: keepPreviousData, // with its own revision
    staleTime: Infinity,
    meta: { live: false },
  });
  const [before, setBefore] = useState<(string | null)[]>([]); // what was there before each change of this page
  const [state, setState] = useState<{ isBusy?: boolean; isConflict?: boolean; error?: unknown }>({});

  const remember = async (next: Draft | null, content = "") => {
    const { queryKey } = draftQuery(key);
    await client.cancelQueries({ queryKey });
    if (next) {
      const { revision, format } = next;
      client.setQueryData(textKey(key, revision), { revision, text: content, format });
    }
    client.setQueryData(queryKey, next);
  };

  const change = async (act: () => Promise<void>) => {
    setState({ isBusy: true });
    try {
      await act();
      setState({});
    } catch (error) {
      if (isConflict(error)) {
        setBefore([]);
        await client.invalidateQueries({ queryKey: draftQuery(key).queryKey });
        setWanted(true);
        setState({ isConflict: true });
      } else setState({ error });
    }
  };

  const put = async (content: string, format: Schemas["Format"]) => {
    const saved = await saveDraft(key, {
      text: content,
      format,
      version: shown?.base_release ?? live?.release ?? 0,
      draft: shown ? (text.data?.revision ?? null) : null,
    });
    const { revision, base_release, md5 } = saved;
    await remember(
      {
        address: formatKey(key),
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
    setWanted(true);
  };

  return {
    ...state,
    draft,
    shown,
    text,
    setWanted,
    mayEdit: may("edit_draft", place),
    mayPublish: may("publish", place),
    save: (content: string, format: Schemas["Format"]) =>
      change(async () => {
        const old = shown ? (text.data?.text ?? null) : null;
        await put(content, format);
        setBefore((all) => [...all, old]);
      }),
    undo:
      before.length === 0 || !shown
        ? undefined
        : () =>
            change(async () => {
              const last = before.at(-1) as string | null;
              if (last === null) {
                await discardDraft(key, text.data?.revision ?? shown.revision);
                await remember(null);
              } else await put(last, shown.format);
              setBefore((all) => all.slice(0, -1));
            }),
  };
}
