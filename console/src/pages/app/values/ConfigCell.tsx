import { IconArrowsDiff, IconGitPullRequest, IconPencil, IconPlus } from "@tabler/icons-react";

import type { Gray } from "../../../api/gray";
import { formatKey, parseKey, type ConfigKey } from "../../../api/keys";
import { consoleRoot } from "../../../api/root";
import { stepsOf } from "../../../components/gray/progress";
import { useGrayWords } from "../../../components/gray/words";
import { Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { layersOf, type Place } from "./groups";
import { compareHref, configHref } from "./plainLinks";
import { texts } from "./texts";
import type { Marks } from "./useMarks";
import classes from "./Values.module.css";

function GrayLink({ gray }: { gray: Gray }) {
  const t = useTexts(texts);
  const { nameOf } = useGrayWords();
  const steps = stepsOf(gray);
  const step = t("step", { number: steps.findIndex(({ phase }) => phase === "present") + 1, all: steps.length });
  return (
    <a
      href={`${configHref(parseKey(gray.address))}?tab=gray`}
      className={classes.chip}
      data-kind="gray"
      title={gray.problem}
    >
      <span className={classes.heard}>{t("gray")} </span>
      {nameOf(gray)}
      {gray.held && ` · ${t("paused")}`}
      {steps.length > 0 && (
        <span className={classes.steps} role="img" aria-label={step} title={step}>
          {steps.map(({ phase }, index) => (
            <span key={index} data-phase={phase} />
          ))}
        </span>
      )}
    </a>
  );
}

interface Props {
  configKey: ConfigKey;
  place: Place;
  marks: ReadonlyMap<string, Marks>;
  mayEdit: boolean;
}

// The release of a config in one environment, and the changes that are in progress.
export function ConfigCell({ configKey, place, marks, mayEdit }: Props) {
  const t = useTexts(texts);
  const { config, draft, fallback, differs } = place;
  const layers = layersOf(place);
  const names = { name: configKey.name, environment: configKey.env };
  const compare = differs && t("compare", { ...names, other: differs });
  return (
    <td data-environment={configKey.env}>
      <div className={classes.status}>
        {config || draft ? (
          <a href={configHref(configKey)}>
            <span className={classes.heard}>{t("open", names)} </span>
            {config ? (
              <span>
                {t("release", { version: config.release })}
                <span className={classes.when}>
                  {" "}
                  · <Time at={config.time} />
                </span>
              </span>
            ) : (
              t("unpublished")
            )}
          </a>
        ) : layers[0] ? (
          <a href={configHref(parseKey(layers[0].address))}>{t(fallback ? "default_config" : "shared_config")}</a>
        ) : mayEdit ? (
          <a href={configHref(configKey)} aria-label={t("create_in", names)}>
            <IconPlus size={13} /> {t("create")}
          </a>
        ) : (
          t("missing")
        )}
        {differs && (
          <a
            href={compareHref(configKey, { ...configKey, env: differs })}
            className={classes.compare}
            aria-label={compare}
            title={compare}
          >
            <IconArrowsDiff size={15} />
          </a>
        )}
      </div>
      <div className={classes.status}>
        {layers
          .flatMap(({ address }) => marks.get(address)?.grays ?? [])
          .map((gray) => (
            <GrayLink key={`${gray.address} ${gray.name}`} gray={gray} />
          ))}
        {marks.get(formatKey(configKey))?.requests.map((number) => (
          <a
            key={number}
            href={`${consoleRoot}changes/${number}`}
            className={classes.chip}
            data-kind="request"
            aria-label={t("request", { number })}
          >
            <IconGitPullRequest size={13} />#{number}
          </a>
        ))}
        {draft && (
          <a href={configHref(configKey)} className={classes.chip} data-kind="draft">
            <IconPencil size={13} />
            {t("draft_by", { author: draft.author })}
          </a>
        )}
      </div>
    </td>
  );
}
