import { useState } from "react";
import { Button, Group, Loader } from "@mantine/core";
import { useQuery, useQueryClient } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { Failure } from "../../components/Failure";
import { Difference } from "../../editor/Difference";
import type { Format } from "../../editor/types";
import { useTexts } from "../../i18n";
import type { Release } from "./data";
import { nameOfTheirs } from "./names";
import { PanelFrame } from "./PanelFrame";
import { loadOffer, type Theirs } from "./takeOver";
import { texts } from "./texts";
import type { Sheet } from "./useSheet";

interface Props {
  configKey: ConfigKey;
  theirs: Theirs;
  newest: Release | null;
  sheet: Sheet;
  format: Format;
  close: () => void;
  takeOver: () => void;
  replaceDraft: ((revision: number) => Promise<unknown>) | undefined;
}

// The differences between the text that another user has published or saved, and the text here.
export function TheirsPanel({ configKey, theirs, newest, sheet, format, close, takeOver, replaceDraft }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [error, setError] = useState<unknown>();
  const { revision } = theirs.release ?? theirs.draft;
  const offer = useQuery({
    queryKey: ["config", configKey, "theirs", revision],
    queryFn: () => loadOffer(client, configKey, sheet, theirs, newest),
    meta: { live: false },
    gcTime: 0,
  }).data;
  const name = nameOfTheirs(theirs, t);
  return (
    <PanelFrame title={name} close={close}>
      <Group gap="xs">
        <Button onClick={takeOver}>{t("take_over")}</Button>
        {replaceDraft && theirs.draft && (
          <Button variant="default" onClick={() => void replaceDraft(revision).then(close, setError)}>
            {t("replace_draft")}
          </Button>
        )}
      </Group>
      {error !== undefined && <Failure error={error} />}
      {offer ? (
        <Difference
          before={offer.text}
          after={sheet.text}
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
