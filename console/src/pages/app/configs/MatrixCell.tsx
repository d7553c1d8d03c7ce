import { IconEqualNot, IconGitPullRequest, IconPencil, IconPercentage, IconPlus } from "@tabler/icons-react";

import { ago, exactTime } from "../../../components/Time";
import type { TranslateOf } from "../../../i18n";
import type { Row } from "./matrix";
import classes from "./Matrix.module.css";
import { compareHref, configHref } from "./plainLinks";
import type { texts } from "./texts";
import type { Marks } from "./useMarks";

interface Props {
  app: string;
  row: Row;
  environment: string;
  before: string | undefined; // the environment of the column at the left
  mayCreate: boolean;
  marks: Marks | undefined;
  t: TranslateOf<typeof texts>; // of the table: asking for it in each cell takes its time
}

function Mark({ icon: Icon, color, label }: { icon: typeof IconPencil; color: string; label: string }) {
  return (
    <span
      className={classes.mark}
      style={{ background: `var(--mantine-color-${color}-7)` }}
      role="img"
      aria-label={label}
      title={label}
    >
      <Icon size={12} stroke={2.5} />
    </span>
  );
}

// Version and age, or whose draft there is. ≠ leads to the comparison with the next environment.
export function MatrixCell({ app, row, environment, before, mayCreate, marks, t }: Props) {
  const cell = row.cells[environment];
  const place = { app, cluster: row.cluster, name: row.name };
  if (!cell) {
    const create = t("create_in", { name: row.name, environment });
    return (
      <div className={classes.cell}>
        {mayCreate ? (
          <a
            href={configHref({ ...place, env: environment })}
            className={classes.missing}
            title={create}
            aria-label={create}
          >
            –
            <IconPlus size={14} />
          </a>
        ) : (
          <span className={classes.missing} aria-label={t("missing")}>
            –
          </span>
        )}
        <span className={classes.gap} />
      </div>
    );
  }
  const { config, draft, joined, differs } = cell;
  const time = config && new Date(config.time);
  return (
    <div className={classes.cell}>
      <a
        href={configHref({ ...place, env: environment })}
        className={classes.link}
        data-joined={joined || undefined}
        data-follows={(before !== undefined && row.cells[before]?.joined) || undefined}
        data-unpublished={!config || undefined}
        title={config && time && t("published", { author: config.author, time: exactTime(time) })}
      >
        <span className={classes.heard}>{t("open", { name: row.name, environment })}, </span>
        <span className={classes.version}>
          {config ? t("release", { version: config.version }) : t("new_draft")}
          {marks?.grays.length ? (
            <Mark
              icon={IconPercentage}
              color="violet"
              label={t("in_gray", { names: marks.grays.map(({ name }) => name).join(", ") })}
            />
          ) : null}
          {marks?.requests.length ? (
            <Mark
              icon={IconGitPullRequest}
              color="blue"
              label={t("in_request", { numbers: marks.requests.join(", ") })}
            />
          ) : null}
        </span>
        {draft ? (
          <span className={classes.draft}>
            <IconPencil size={12} style={{ flex: "none" }} />
            <span className={classes.heard}>{t("draft_of", { author: draft.author })}</span>
            <span className="ellipsis" aria-hidden>
              {draft.author}
            </span>
          </span>
        ) : (
          time && <span className={`${classes.when} ellipsis`}>{ago(time)}</span>
        )}
      </a>
      {differs ? (
        <a
          href={compareHref({ ...place, env: environment }, { ...place, env: differs })}
          className={classes.gap}
          title={t("differs", { environment: differs })}
          aria-label={`${row.name}: ${t("differs_from", { environment, other: differs })}`}
        >
          <IconEqualNot size={16} />
        </a>
      ) : (
        !joined && <span className={classes.gap} />
      )}
    </div>
  );
}
