import { useMemo } from "react";

import { useMessages } from "../../i18n";
import { merge } from "../../editor/merge";
import { ConflictResolver } from "./ConflictResolver";
import { formatRemoteChange } from "./formatRemoteChange";
import { PanelFrame } from "./PanelFrame";
import type { MergeInput } from "./remoteChange";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";

interface Props {
  mergeInput: MergeInput;
  buffer: EditorBuffer;
  onClose: () => void;
  onDone: () => void;
}

// Lets the user resolve the conflicts of a three-way merge.
export default function MergePanel({ mergeInput, buffer, onClose, onDone }: Props) {
  const t = useMessages(messages);
  const parts = useMemo(() => merge(mergeInput.ancestor, mergeInput.text, buffer.text), [mergeInput, buffer.text]);
  const take = (text: string) => {
    buffer.rebase(mergeInput.base, text);
    onDone();
  };

  return (
    <PanelFrame title={t("merge")} onClose={onClose}>
      <ConflictResolver parts={parts} theirs={formatRemoteChange(mergeInput.theirs, t)} onResolved={take} />
    </PanelFrame>
  );
}
