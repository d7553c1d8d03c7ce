import { useState } from "react";
import { Button, Loader, NativeSelect } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { exactTime } from "../../components/Time";
import { useTexts } from "../../i18n";
import { releasesQuery, type Release } from "./data";
import { wasRolledBack } from "./history/data";
import { RollBack } from "./history/RollBack";
import { scrollToPanel } from "./PanelFrame";
import { texts } from "./texts";
import { useRollout } from "./useHiddenByGray";
import classes from "./Workspace.module.css";

// Suggests the latest different release that was not rolled back. During a rollout it is the published one.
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
    (one) => !one.deleted && (newest.deleted || rollout !== undefined || one.release !== newest.release),
  );
  const suggested = releases?.filter((one) => !wasRolledBack(page?.items ?? [], one));
  const target =
    releases?.find((one) => one.release === chosen) ??
    suggested?.find((one) =>
      rollout ? one.release === newest.release : newest.deleted || !one.md5 || one.md5 !== newest.md5,
    );
  return (
    <div
      key={releases ? "loaded" : "loading"}
      ref={scrollToPanel}
      className={classes.panel}
      onKeyDown={(event) => event.key === "Escape" && close()}
    >
      {releases ? (
        <>
          <NativeSelect
            label={t("to_version")}
            description={page?.next && t("older_in_history")}
            value={target?.release ?? ""}
            onChange={(event) => setChosen(Number(event.currentTarget.value))}
            data={[
              ...(target ? [] : [{ value: "", label: t("choose_version") }]),
              ...releases.map(({ release: version, author, time, comment }) => ({
                value: String(version),
                label: [t("version_by", { version, author }), exactTime(new Date(time)), comment]
                  .filter(Boolean)
                  .join(" · ")
                  .slice(0, 120),
              })),
            ]}
          />
          {target ? (
            <RollBack key={target.release} configKey={configKey} live={newest} target={target} close={close} />
          ) : (
            <Button variant="default" ml="auto" onClick={close}>
              {t("close")}
            </Button>
          )}
        </>
      ) : (
        <Loader m="md" />
      )}
    </div>
  );
}
