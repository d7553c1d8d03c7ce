import { useState } from "react";
import { ActionIcon } from "@mantine/core";
import { IconCheck, IconEqualNot, IconX } from "@tabler/icons-react";

import { parseKey } from "../../../api/keys";
import { SealedText } from "../../../components/SealedText";
import type { TranslateOf } from "../../../i18n";
import { breakable } from "./breakable";
import { canAdd, needsQuotes, type Value } from "./document";
import { cellId, focusCell, setTyped, useTyped, type Edit, type Target } from "./edits";
import { hasSealed, type KeyCell, type KeyRow } from "./keyRows";
import { configHref } from "./plainLinks";
import type { texts } from "./texts";
import classes from "./Values.module.css";

interface Props {
  row: KeyRow;
  cell: KeyCell;
  target: Target;
  environments: readonly string[];
  mayEdit: boolean;
  ownsDraft: boolean;
  review: (edit: Edit) => void;
  t: TranslateOf<typeof texts>; // passed in, because a hook in each of hundreds of cells is slow
}

function Shown({ value: entry, t }: { value: Value | undefined; t: Props["t"] }) {
  const value = entry && needsQuotes(entry) ? `"${entry.value}"` : entry?.value;
  if (!value) return <i className={classes.note}>{t(value === undefined ? "removed" : "empty")}</i>;
  if (hasSealed(value))
    return (
      <code className={classes.text}>
        <SealedText text={value} />
      </code>
    );
  return (
    <code className={classes.text} title={value.length > 40 ? value : undefined}>
      {breakable(value)}
    </code>
  );
}

function Current({ row, cell: { value, state, differsFrom }, environments, t }: Props) {
  if (!value) {
    if (state === "published" && row.isPublished) return <span className={classes.missing}>{t("missing")}</span>;
    return <span className={classes.note}>{state === "secret" ? t("secret") : "–"}</span>;
  }
  const differs = differsFrom !== undefined && t("differs", { environment: environments[differsFrom] ?? "" });
  return (
    <>
      <Shown value={value} t={t} />{" "}
      {value.origin !== "own" && (
        <span className={classes.tag}>{t(value.origin === "shared" ? "from_shared" : "from_default")}</span>
      )}
      {differs && (
        <span className={classes.sign} role="img" aria-label={differs} title={differs}>
          <IconEqualNot size={14} />
        </span>
      )}
    </>
  );
}

// Multi-line and encrypted values are changed in the editor.
function isEditable({ row, cell: { value, state }, target }: Props) {
  if (!value)
    return state === "published" && canAdd(row, target.format) && !row.cells.some((one) => hasSealed(one.value?.value));
  if (!value.write || /[\r\n]/.test(value.value) || hasSealed(value.value)) return false;
  return value.origin !== "shared" || canAdd(row, target.format);
}

export function ValueCell(props: Props) {
  const { row, cell, target, mayEdit, ownsDraft, review, t } = props;
  const { value, overrides, next } = cell;
  const typed = useTyped(target);
  const [wasClicked, setClicked] = useState(false); // a restored input does not take the focus
  const place = { key: row.key, environment: target.configKey.env };
  const initial = (ownsDraft ? next.find(({ gray }) => !gray)?.value?.value : undefined) ?? value?.value ?? "";
  const cancel = () => {
    setTyped(target, undefined);
    focusCell(target);
  };
  const look = {
    className: classes.value,
    "data-differs": cell.differsFrom !== undefined || undefined,
    "data-inherited": (value && value.origin !== "own") || undefined,
  };

  return (
    <td data-environment={place.environment}>
      {mayEdit && typed !== undefined ? (
        <form
          className={classes.edit}
          onSubmit={(event) => {
            event.preventDefault();
            const isQuoted = value ? value.isQuoted === true : row.cells.some((one) => one.value?.isQuoted);
            review({ ...target, value: typed, isQuoted });
          }}
          onKeyDown={(event) => event.key === "Escape" && !event.nativeEvent.isComposing && cancel()}
          onBlur={({ currentTarget, relatedTarget }) => {
            if (typed === initial && relatedTarget && !currentTarget.contains(relatedTarget))
              setTyped(target, undefined);
          }}
        >
          <input
            data-cell={cellId(target)}
            aria-label={t("value_in", place)}
            value={typed}
            onChange={(event) => setTyped(target, event.currentTarget.value)}
            onFocus={(event) => typed === initial && event.currentTarget.select()}
            autoFocus={wasClicked}
            autoCapitalize="off"
            autoComplete="off"
            spellCheck={false}
          />
          <ActionIcon
            type="submit"
            size={26}
            variant="filled"
            color="brand"
            aria-label={t("review")}
            title={t("review")}
          >
            <IconCheck size={15} />
          </ActionIcon>
          <ActionIcon size={26} aria-label={t("cancel")} title={t("cancel")} onClick={cancel}>
            <IconX size={15} />
          </ActionIcon>
        </form>
      ) : mayEdit && isEditable(props) && !hasSealed(initial) ? (
        <button
          type="button"
          {...look}
          data-cell={cellId(target)}
          onClick={() => {
            setClicked(true);
            setTyped(target, initial);
          }}
        >
          <span className={classes.heard}>
            {t(!value ? "add" : value.origin === "own" ? "edit" : "override", place)}{" "}
          </span>
          <Current {...props} />
        </button>
      ) : value || (mayEdit && cell.state === "published") ? (
        <a
          {...look}
          href={value ? `${configHref(parseKey(value.config))}?line=${value.line}` : configHref(target.configKey)}
        >
          <Current {...props} />
        </a>
      ) : (
        <div {...look}>
          <Current {...props} />
        </div>
      )}
      {next.map((one, index) => (
        <div key={index} className={classes.next} data-kind={one.gray ? "gray" : "draft"}>
          → <Shown value={one.value} t={t} /> <span className={classes.tag}>{one.gray ?? t("draft")}</span>
        </div>
      ))}
      {overrides !== undefined && (
        <div className={classes.next}>
          {t("overrides")} <Shown value={overrides} t={t} />
        </div>
      )}
    </td>
  );
}
