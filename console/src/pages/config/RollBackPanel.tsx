import { useState } from "react";
import { Loader, NativeSelect } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { exactTime } from "../../components/Time";
import { useTexts } from "../../i18n";
import { releasesQuery, type Release } from "./data";
import { RollBack } from "./history/RollBack";
import { scrollToPanel } from "./PanelFrame";
import { texts } from "./texts";
import { useRollout } from "./useHiddenByGray";
import classes from "./Workspace.module.css";

// The version before is chosen already. During a rollout it is the published one.
export function RollBackPanel({
  configKey,
  newest,
  close,
}: {
  configKey: ConfigKey;
  newest: Release;
  close: () => void;
}) {
  const t = useTexts(texts);
  const [chosen, setChosen] = useState<number>();
  const rollout = useRollout(configKey);
  const page = useQuery(releasesQuery(configKey)).data;
  const releases = page?.items.filter(
    (one) => !one.deleted && (newest.deleted || rollout !== undefined || one.version !== newest.version),
  );
  const target =
    releases?.find((one) => one.version === chosen) ??
    releases?.find((one) => (rollout ? one.version === newest.version : one.md5 !== newest.md5)) ??
    releases?.[0];
  return (
    <div
      key={target ? "loaded" : "loading"}
      ref={scrollToPanel}
      className={classes.panel}
      onKeyDown={(event) => event.key === "Escape" && close()}
    >
      {releases && target ? (
        <>
          <NativeSelect
            label={t("to_version")}
            description={page?.next && t("older_in_history")}
            value={target.version}
            onChange={(event) => setChosen(Number(event.currentTarget.value))}
            data={releases.map(({ version, author, time, comment }) => ({
              value: String(version),
              label: [t("version_by", { version, author }), exactTime(new Date(time)), comment]
                .filter(Boolean)
                .join(" · ")
                .slice(0, 120),
            }))}
          />
          <RollBack key={target.version} configKey={configKey} live={newest} target={target} close={close} />
        </>
      ) : (
        <Loader m="md" />
      )}
    </div>
  );
}
