import { Checkbox, NativeSelect, NumberInput, SimpleGrid, Switch, TagsInput, TextInput } from "@mantine/core";

import { useMessages } from "../../i18n";
import { defaultBakeTime } from "../changes/steps";
import type { StepsForm } from "./form";
import { messages } from "./messages";

// The advice is below, so that fields beside each other are level.
export const fieldOrder: ("label" | "input" | "description" | "error")[] = ["label", "input", "description", "error"];

interface Props {
  steps: StepsForm;
  onChange: (steps: StepsForm) => void;
  withFirstStep?: boolean;
  hasStoredGuard?: boolean; // It may have a token, which the node does not show.
  isRequired?: boolean; // Only required steps have a default bake time.
}

// The steps, bake time, automatic rollback and guard of a gray release, an environment or a team.
export function StepFields({
  steps,
  onChange,
  withFirstStep = true,
  hasStoredGuard = false,
  isRequired = false,
}: Props) {
  const t = useMessages(messages);
  const set = (changed: Partial<StepsForm>) => onChange({ ...steps, ...changed });
  const field = (name: "interval" | "bakeTime" | "prometheus" | "query" | "webhook" | "token") => ({
    label: t(name),
    value: steps[name],
    onChange: (event: { currentTarget: HTMLInputElement }) => set({ [name]: event.currentTarget.value }),
    required: name !== "bakeTime" && name !== "token",
    inputWrapperOrder: fieldOrder,
  });
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
      <NumberInput
        label={t("first_step")}
        value={withFirstStep ? steps.instances : ""}
        onChange={(instances) => withFirstStep && set({ instances })}
        disabled={!withFirstStep}
        min={0}
        max={100}
        allowDecimal={false}
      />
      <TagsInput
        label={t("percents")}
        value={steps.percents}
        onChange={(percents) => set({ percents: percents.toSorted((a, b) => Number(a) - Number(b)) })}
        splitChars={[",", " ", "%"]}
        acceptValueOnBlur
      />
      <TextInput {...field("interval")} description={t("interval_help")} />
      <TextInput
        {...field("bakeTime")}
        description={t("bake_help")}
        placeholder={isRequired ? defaultBakeTime(steps.interval) : t("bake_default")}
      />
      <Switch
        label={t("auto_rollback")}
        description={t("auto_rollback_help")}
        checked={steps.autoRollback}
        onChange={(event) => set({ autoRollback: event.currentTarget.checked })}
        style={{ gridColumn: "1 / -1" }}
      />
      <NativeSelect
        label={t("guard")}
        value={steps.guard}
        onChange={(event) => set({ guard: event.currentTarget.value as StepsForm["guard"] })}
        data={[
          { value: "none", label: t("guard_none") },
          { value: "prometheus", label: "Prometheus" },
          { value: "webhook", label: "Webhook" },
        ]}
      />
      {steps.guard !== "none" && (
        <NativeSelect
          label={t("on_failure")}
          value={steps.onFailure}
          onChange={(event) => set({ onFailure: event.currentTarget.value as StepsForm["onFailure"] })}
          data={(["pause", "stop"] as const).map((value) => ({ value, label: t(value) }))}
        />
      )}
      {steps.guard === "prometheus" && (
        <>
          <TextInput {...field("prometheus")} placeholder="http://prometheus:9090" />
          <TextInput {...field("query")} placeholder="rate(errors[1m]) > 5" />
        </>
      )}
      {steps.guard === "webhook" && <TextInput {...field("webhook")} placeholder="https://" />}
      {steps.guard !== "none" && (
        <TextInput
          {...field("token")}
          type="password"
          autoComplete="new-password"
          description={hasStoredGuard && t("token_help")}
          disabled={steps.hasNoToken}
        />
      )}
      {steps.guard !== "none" && hasStoredGuard && (
        <Checkbox
          label={t("remove_token")}
          checked={steps.hasNoToken}
          onChange={(event) => set({ hasNoToken: event.currentTarget.checked })}
          style={{ gridColumn: "1 / -1" }}
        />
      )}
    </SimpleGrid>
  );
}
