import { useState, type ReactNode } from "react";
import { ActionIcon, Button, Skeleton } from "@mantine/core";
import { IconChevronDown, IconChevronRight, IconLock } from "@tabler/icons-react";

import { parseKey, placeOfConfig } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { useUser } from "../../../api/session";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { breakable } from "./breakable";
import { ConfigCell } from "./ConfigCell";
import { hasKeys } from "./document";
import type { Edit } from "./edits";
import { contentsOf, isLarge, isSecret, type Group } from "./groups";
import type { KeyRow } from "./keyRows";
import { configHref } from "./plainLinks";
import { texts } from "./texts";
import type { Loaded } from "./useKeyRows";
import type { Marks } from "./useMarks";
import { ValueCell } from "./ValueCell";
import classes from "./Values.module.css";

interface Props {
  app: string;
  cluster: string;
  environments: readonly string[];
  group: Group;
  loaded: Loaded | undefined;
  rows: readonly KeyRow[]; // those that match the filters
  marks: ReadonlyMap<string, Marks>;
  checkbox: ReactNode;
  isOpen: boolean;
  toggle: () => void;
  retry: () => void;
  review: (edit: Edit) => void;
}

const firstKeys = 40;
const moreKeys = 200;

// One config: its heading, and a row for each key.
export function ConfigRows(props: Props) {
  const { app, cluster, environments, group, loaded, rows, marks, checkbox, isOpen, toggle, retry, review } = props;
  const t = useTexts(texts);
  const may = useMay();
  const user = useUser().name;
  const [limit, setLimit] = useState(firstKeys);
  const { name, places } = group;
  const contents = contentsOf(group);
  const first = contents.find(({ address }) => parseKey(address).app === app) ?? contents[0];
  const columns = places.map((place, at) => {
    const configKey = { env: environments[at] ?? "", app, cluster, name };
    const format = (place.config ?? place.fallback ?? first)?.format ?? "text";
    return { place, configKey, format, mayEdit: may("edit_draft", placeOfConfig(configKey)) };
  });

  const footer = () => {
    if (!isOpen) return isLarge(group) && t("large");
    if (!loaded) return <Skeleton h={20} />;
    if (loaded.error) return <Failure error={loaded.error} retry={retry} />;
    if (loaded.rows.length === 0)
      return t(
        isSecret(group) ? "secret_note" : contents.some(({ format }) => hasKeys(format)) ? "no_keys" : "text_note",
      );
    if (rows.length <= limit) return null;
    return (
      <Button size="compact-xs" variant="subtle" onClick={() => setLimit(limit + moreKeys)}>
        {t("more_keys", { number: rows.length - limit })}
      </Button>
    );
  };
  const note = footer();

  return (
    <tbody aria-label={name}>
      <tr className={classes.config}>
        <th scope="rowgroup">
          <div className={classes.name}>
            {checkbox}
            <ActionIcon size={24} aria-expanded={isOpen} aria-label={t("keys_of", { name })} onClick={toggle}>
              {isOpen ? <IconChevronDown size={15} /> : <IconChevronRight size={15} />}
            </ActionIcon>
            <a href={first && configHref(parseKey(first.address))} className="ellipsis" title={name}>
              {name}
            </a>
            {isSecret(group) && <IconLock size={14} role="img" aria-label={t("secret")} />}
            {group.isShared && <span className={classes.tag}>{t("from_shared")}</span>}
          </div>
        </th>
        {columns.map(({ configKey, place, mayEdit }) => (
          <ConfigCell key={configKey.env} configKey={configKey} place={place} marks={marks} mayEdit={mayEdit} />
        ))}
      </tr>
      {rows.slice(0, limit).map((row) => (
        <tr key={row.id}>
          <th scope="row" className={classes.key}>
            <code>{breakable(row.key)}</code> {row.section && <code className={classes.tag}>{row.section}</code>}
          </th>
          {columns.map(
            ({ place, configKey, format, mayEdit }, at) =>
              row.cells[at] && (
                <ValueCell
                  key={configKey.env}
                  row={row}
                  cell={row.cells[at]}
                  target={{ configKey, key: row.key, section: row.section, format, fallback: place.fallback }}
                  environments={environments}
                  mayEdit={mayEdit}
                  ownsDraft={place.draft?.author === user}
                  review={review}
                  t={t}
                />
              ),
          )}
        </tr>
      ))}
      {note && (
        <tr>
          <td colSpan={environments.length + 1} className={classes.footer}>
            {note}
          </td>
        </tr>
      )}
    </tbody>
  );
}
