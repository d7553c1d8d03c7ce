import { lazy, Suspense } from "react";
import { Loader } from "@mantine/core";

import type { ConfigKey } from "../../api/keys";
import { notifyFailed } from "../../components/notify";
import type { Format, Problem } from "../../editor/types";
import type { PublishedNow } from "./changes";
import type { Release } from "./data";
import { DeletePanel } from "./DeletePanel";
import { PublishPanel } from "./PublishPanel";
import { RollBackPanel } from "./RollBackPanel";
import { TheirsPanel } from "./TheirsPanel";
import type { usePanel } from "./usePanel";
import type { Sheet } from "./useSheet";

const MergePanel = lazy(() => import("./MergePanel"));

interface Props {
  of: ReturnType<typeof usePanel>;
  configKey: ConfigKey;
  newest: Release | null;
  sheet: Sheet;
  format: Format;
  check: { problems: readonly Problem[]; hasErrors: boolean };
  isOutdated: boolean;
  published: (now: PublishedNow) => void;
  submitted?: (() => void) | undefined; // as a release, a rollout or a change request
  save: ((instead?: number) => Promise<number>) | undefined; // the text as a draft: its revision
  mayPublish: boolean;
  startGray: () => void; // with the text as it is
}

export function Panel({
  of: { panel, setPanel, close, takeOver },
  configKey,
  newest,
  sheet,
  format,
  check,
  isOutdated,
  published,
  submitted,
  save,
  mayPublish,
  startGray,
}: Props) {
  const common = { configKey, sheet, format, close };
  switch (panel?.name) {
    case "publish":
      return (
        <PublishPanel
          {...common}
          {...check}
          newest={newest}
          isOutdated={isOutdated}
          published={published}
          submitted={submitted}
          save={save}
          mayPublish={mayPublish}
          startGray={startGray}
        />
      );
    case "roll-back":
      return newest && <RollBackPanel configKey={configKey} newest={newest} close={close} />;
    case "delete":
      return newest && <DeletePanel configKey={configKey} newest={newest} close={close} />;
    case "theirs":
      return (
        <TheirsPanel
          {...common}
          theirs={panel.theirs}
          newest={newest}
          takeOver={() => void takeOver(panel.theirs).catch(notifyFailed)}
          replaceDraft={save}
        />
      );
    case "merge":
      return (
        <Suspense fallback={<Loader m="md" />}>
          <MergePanel
            offer={panel.offer}
            sheet={sheet}
            close={close}
            done={() => (panel.then ? setPanel(panel.then) : close())}
          />
        </Suspense>
      );
    default:
      return null;
  }
}
