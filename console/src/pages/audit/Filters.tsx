import { useState } from "react";
import { Autocomplete, Box, Button, Chip, Group, Select } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery, useMay } from "../../api/rights";
import { usersQuery } from "../../api/users";
import { minutesAgo, TimeInput } from "../../components/TimeInput";
import { useTexts } from "../../i18n";
import { actions } from "./actionNames";
import { actionName, actionTexts, outcomeName, outcomes, outcomeTexts } from "./actions";
import classes from "./Audit.module.css";
import type { Filters as Values } from "./records";
import { texts } from "./texts";

interface FieldProps {
  label: string;
  value: string | undefined;
  placeholder: string;
  data: string[];
  set: (value: string | undefined) => void;
}

// Takes effect when a name is chosen, with Enter, and when the field is left: half a name finds nothing.
function NameField({ label, value = "", placeholder, data, set }: FieldProps) {
  const [typed, setTyped] = useState(value);
  const [shown, setShown] = useState(value);
  if (shown !== value) {
    setShown(value);
    setTyped(value);
  }
  const take = (text: string) => text.trim() !== value && set(text.trim() || undefined);
  return (
    <Autocomplete
      label={label}
      placeholder={placeholder}
      data={data}
      limit={20}
      value={typed}
      onChange={(text) => {
        setTyped(text);
        if (text === "") take(text);
      }}
      onOptionSubmit={take}
      onBlur={() => take(typed)}
      onKeyDown={(event) => event.key === "Enter" && take(typed)}
      clearable
      spellCheck={false}
    />
  );
}

export function Filters({ values, set }: { values: Values; set: (changed: Values) => void }) {
  const t = useTexts(texts);
  const tAction = useTexts(actionTexts);
  const tOutcome = useTexts(outcomeTexts);
  const may = useMay();
  const users = useQuery({ ...usersQuery, enabled: may("inspect") }).data ?? [];
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const places = environments.flatMap((env) => [env.name, ...applications.map((app) => `${env.name}/${app.name}`)]);
  return (
    <Box className={classes.filters} role="search" aria-label={t("filters")}>
      <NameField
        label={t("who")}
        placeholder={t("anybody")}
        value={values.actor}
        data={[...users.map((user) => user.name), "anonymous", "system"]}
        set={(actor) => set({ actor })}
      />
      <Select
        label={t("action")}
        placeholder={t("any")}
        value={values.action ?? null}
        data={[...new Set([...actions, ...(values.action ? [values.action] : [])])].map((action) => ({
          value: action,
          label: actionName(tAction, action),
        }))}
        onChange={(action) => set({ action: action ?? undefined })}
        searchable
        clearable
      />
      <NameField
        label={t("target")}
        placeholder={t("target_example")}
        value={values.target}
        data={places}
        set={(target) => set({ target })}
      />
      <Select
        label={t("outcome")}
        placeholder={t("any")}
        value={values.outcome ?? null}
        data={outcomes.map((outcome) => ({ value: outcome, label: outcomeName(tOutcome, outcome) }))}
        onChange={(outcome) => set({ outcome: outcome ?? undefined })}
        clearable
      />
      <TimeInput label={t("from")} value={values.from} onChange={(from) => set({ from })} />
      <TimeInput label={t("to")} value={values.to} onChange={(to) => set({ to })} />
      <Group gap="xs" className={classes.quick}>
        <Button variant="default" size="xs" onClick={() => set({ from: minutesAgo(60), to: undefined })}>
          {t("last_hour")}
        </Button>
        {(["config_changes", "emergency"] as const).map((only) => (
          <Chip key={only} checked={values.only === only} onChange={(isOn) => set({ only: isOn ? only : undefined })}>
            {t(`only_${only}`)}
          </Chip>
        ))}
      </Group>
    </Box>
  );
}
