import { useState } from "react";
import { Autocomplete, Box, Button, Chip, Group, Select } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery, useCan } from "../../api/authorization";
import { teamsQuery } from "../../api/teams";
import { usersQuery } from "../../api/users";
import { minutesAgo, TimeInput } from "../../components/TimeInput";
import { useMessages } from "../../i18n";
import { actions } from "./actionNames";
import { actionName, actionMessages, outcomeName, outcomes, outcomeMessages } from "./actions";
import classes from "./Audit.module.css";
import type { Filters as Values } from "./records";
import { messages } from "./messages";

interface FieldProps {
  label: string;
  value: string | undefined;
  placeholder: string;
  data: string[];
  onChange: (value: string | undefined) => void;
}

// Takes effect when a name is chosen, with Enter, and when the field is left: half a name finds nothing.
function NameField({ label, value = "", placeholder, data, onChange }: FieldProps) {
  const [input, setInput] = useState(value);
  const [previousValue, setPreviousValue] = useState(value);
  if (previousValue !== value) {
    setPreviousValue(value);
    setInput(value);
  }
  const commit = (text: string) => text.trim() !== value && onChange(text.trim() || undefined);
  return (
    <Autocomplete
      label={label}
      placeholder={placeholder}
      data={data}
      limit={20}
      value={input}
      onChange={(text) => {
        setInput(text);
        if (text === "") commit(text);
      }}
      onOptionSubmit={commit}
      onBlur={() => commit(input)}
      onKeyDown={(event) => event.key === "Enter" && commit(input)}
      clearable
      spellCheck={false}
    />
  );
}

export function Filters({ values, onChange }: { values: Values; onChange: (changed: Values) => void }) {
  const t = useMessages(messages);
  const tAction = useMessages(actionMessages);
  const tOutcome = useMessages(outcomeMessages);
  const can = useCan();
  const users = useQuery({ ...usersQuery, enabled: can("inspect") }).data ?? [];
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const scopes = environments.flatMap((env) => [env.name, ...applications.map((app) => `${env.name}/${app.name}`)]);
  const teams = useQuery(teamsQuery).data ?? [];
  const names = [...applications, ...teams, ...users].map(({ name }) => name);
  return (
    <Box className={classes.filters} role="search" aria-label={t("filters")}>
      <NameField
        label={t("who")}
        placeholder={t("anybody")}
        value={values.actor}
        data={[...users.map((user) => user.name), "anonymous", "system"]}
        onChange={(actor) => onChange({ actor })}
      />
      <Select
        label={t("action")}
        placeholder={t("any")}
        value={values.action ?? null}
        data={[...new Set([...actions, ...(values.action ? [values.action] : [])])].map((action) => ({
          value: action,
          label: actionName(tAction, action),
        }))}
        onChange={(action) => onChange({ action: action ?? undefined })}
        searchable
        clearable
      />
      <NameField
        label={t("target")}
        placeholder={t("target_example")}
        value={values.target}
        data={[...new Set([...names, ...scopes])]}
        onChange={(target) => onChange({ target })}
      />
      <Select
        label={t("outcome")}
        placeholder={t("any")}
        value={values.outcome ?? null}
        data={outcomes.map((outcome) => ({ value: outcome, label: outcomeName(tOutcome, outcome) }))}
        onChange={(outcome) => onChange({ outcome: outcome ?? undefined })}
        clearable
      />
      <TimeInput label={t("from")} value={values.from} onChange={(from) => onChange({ from })} />
      <TimeInput label={t("to")} value={values.to} onChange={(to) => onChange({ to })} />
      <Group gap="xs" className={classes.quickFilters}>
        <Button variant="default" size="xs" onClick={() => onChange({ from: minutesAgo(60), to: undefined })}>
          {t("last_hour")}
        </Button>
        {(["config_changes", "emergency"] as const).map((only) => (
          <Chip
            key={only}
            checked={values.only === only}
            onChange={(isOn) => onChange({ only: isOn ? only : undefined })}
          >
            {t(`only_${only}`)}
          </Chip>
        ))}
      </Group>
    </Box>
  );
}
