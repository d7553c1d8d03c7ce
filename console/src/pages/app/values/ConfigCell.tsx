import { IconArrowsDiff, IconPencil, IconPlus } from "@tabler/icons-react";

import { isInProgress, type Change } from "../../../api/changes";
import { formatAddress, parseAddress, type ConfigAddress } from "../../../api/address";
import { consoleBasePath } from "../../../api/basePath";
import { listSteps } from "../../../components/changes/steps";
import { useChangeFormatters } from "../../../components/changes/formatters";
import { RelativeTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import { getLayers, type ConfigSlot } from "./groups";
import { compareHref, configHref } from "./plainLinks";
import { messages } from "./messages";
import type { PendingChanges } from "./usePendingChanges";
import classes from "./Values.module.css";

function ChangeChip({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { formatStatus, formatTitle } = useChangeFormatters();
  const { color, label } = formatStatus(change);
  const steps = isInProgress(change) ? listSteps(change) : [];
  const step = t("step", { number: steps.findIndex(({ phase }) => phase === "present") + 1, all: steps.length });
  return (
    <a
      href={`${consoleBasePath}changes/${change.number}`}
      className={classes.chip}
      style={{ color: `var(--mantine-color-${color}-light-color)`, background: `var(--mantine-color-${color}-light)` }}
      title={formatTitle(change)}
    >
      #{change.number} {label}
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
  address: ConfigAddress;
  slot: ConfigSlot;
  pendingChanges: ReadonlyMap<string, PendingChanges>;
  canEdit: boolean;
}

// The release of a config in one environment, and the changes that are in progress.
export function ConfigCell({ address, slot, pendingChanges, canEdit }: Props) {
  const t = useMessages(messages);
  const { config, draft, fallback, differs } = slot;
  const layers = getLayers(slot);
  const inherited = layers.flatMap((layer) => pendingChanges.get(layer.address)?.filter(isInProgress) ?? []);
  const changes = new Set([...(pendingChanges.get(formatAddress(address)) ?? []), ...inherited]);
  const names = { name: address.name, environment: address.env };
  const compare = differs && t("compare", { ...names, other: differs });
  return (
    <td data-environment={address.env}>
      <div className={classes.status}>
        {config || draft ? (
          <a href={configHref(address)}>
            <span className={classes.visuallyHidden}>{t("open", names)} </span>
            {config ? (
              <span>
                {t("release", { version: config.release })}
                <span className={classes.timestamp}>
                  {" "}
                  · <RelativeTime at={config.time} />
                </span>
              </span>
            ) : (
              t("unpublished")
            )}
          </a>
        ) : layers[0] ? (
          <a href={configHref(parseAddress(layers[0].address))}>{t(fallback ? "default_config" : "shared_config")}</a>
        ) : canEdit ? (
          <a href={configHref(address)} aria-label={t("create_in", names)}>
            <IconPlus size={13} /> {t("create")}
          </a>
        ) : (
          t("missing")
        )}
        {differs && (
          <a
            href={compareHref(address, { ...address, env: differs })}
            className={classes.compare}
            aria-label={compare}
            title={compare}
          >
            <IconArrowsDiff size={15} />
          </a>
        )}
      </div>
      <div className={classes.status}>
        {[...changes].map((change) => (
          <ChangeChip key={change.number} change={change} />
        ))}
        {draft && (
          <a href={configHref(address)} className={classes.chip} data-kind="draft">
            <IconPencil size={13} />
            {t("draft_by", { author: draft.author })}
          </a>
        )}
      </div>
    </td>
  );
}
