import { useState } from "react";
import { Button, Group, Loader } from "@mantine/core";
import { useQuery, useQueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Diff } from "../../editor/Diff";
import type { Format } from "../../editor/types";
import { useMessages } from "../../i18n";
import type { Release } from "./queries";
import { formatRemoteChange } from "./formatRemoteChange";
import { PanelFrame } from "./PanelFrame";
import { loadMergeInput, type RemoteChange } from "./remoteChange";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";

interface Props {
  address: ConfigAddress;
  theirs: RemoteChange;
  latest: Release | null;
  buffer: EditorBuffer;
  format: Format;
  onClose: () => void;
  onMerge: () => void;
  onReplaceDraft: ((revision: number) => Promise<unknown>) | undefined;
}

// The differences between the text that another user has published or saved, and the text here.
export function RemoteChangePanel({
  address,
  theirs,
  latest,
  buffer,
  format,
  onClose,
  onMerge,
  onReplaceDraft,
}: Props) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [error, setError] = useState<unknown>();
  const { revision } = theirs.release ?? theirs.draft;
  const mergeInput = useQuery({
    queryKey: ["config", address, "theirs", revision],
    queryFn: () => loadMergeInput(client, address, buffer, theirs, latest),
    meta: { live: false },
    gcTime: 0,
  }).data;
  const name = formatRemoteChange(theirs, t);
  return (
    <PanelFrame title={name} onClose={onClose}>
      <Group gap="xs">
        <Button onClick={onMerge}>{t("merge_theirs")}</Button>
        {onReplaceDraft && theirs.draft && (
          <Button variant="default" onClick={() => void onReplaceDraft(revision).then(onClose, setError)}>
            {t("replace_draft")}
          </Button>
        )}
      </Group>
      {error !== undefined && <ErrorAlert error={error} />}
      {mergeInput ? (
        <Diff
          before={mergeInput.text}
          after={buffer.text}
          format={format}
          beforeLabel={{ name }}
          afterLabel={{ name: t("mine") }}
          height="100%"
        />
      ) : (
        <Loader m="md" />
      )}
    </PanelFrame>
  );
}
