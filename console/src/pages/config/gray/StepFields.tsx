import { Group, NativeSelect, NumberInput, SimpleGrid, Stack, Switch, TagsInput, TextInput } from "@mantine/core";

import { useMessages } from "../../../i18n";
import { hasSteps, canChooseFirst, type RuleForm, type StepsForm } from "./rule";
import { messages } from "./messages";

export function StepFields({ rule, onChange }: { rule: RuleForm; onChange: (rule: RuleForm) => void }) {
  const t = useMessages(messages);
  const { steps } = rule;
  const set = (changed: Partial<StepsForm>) => onChange({ ...rule, steps: { ...steps, ...changed } });
  const field = (name: "every" | "prometheus" | "query" | "webhook" | "token") => ({
    label: t(name),
    value: steps[name],
    onChange: (event: { currentTarget: HTMLInputElement }) => set({ [name]: event.currentTarget.value }),
    required: true,
  });
  return (
    <Stack gap="sm">
      <Switch
        label={t("steps")}
        description={t("steps_help")}
        checked={hasSteps(rule)}
        onChange={(event) => set({ isOn: event.currentTarget.checked })}
      />
      {hasSteps(rule) && (
        <>
          <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
            {canChooseFirst(rule) && (
              <NumberInput
                label={t("first_step")}
                value={steps.instances}
                onChange={(instances) => set({ instances })}
                min={0}
                max={100}
                allowDecimal={false}
              />
            )}
            <TextInput {...field("every")} description={t("every_help")} inputWrapperOrder={fieldOrder} />
          </SimpleGrid>
          <TagsInput
            label={t("percents")}
            value={steps.percents}
            onChange={(percents) => set({ percents })}
            splitChars={[",", " ", "%"]}
            acceptValueOnBlur
          />
          <Switch
            label={t("then_promote")}
            checked={steps.thenPromote}
            onChange={(event) => set({ thenPromote: event.currentTarget.checked })}
          />
          <Group grow align="start">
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
                data={[
                  { value: "hold", label: t("on_hold") },
                  { value: "abandon", label: t("on_abandon") },
                ]}
              />
            )}
          </Group>
          {steps.guard === "prometheus" && (
            <>
              <TextInput {...field("prometheus")} placeholder="http://prometheus:9090" />
              <TextInput {...field("query")} placeholder="rate(errors[1m]) > 5" />
            </>
          )}
          {steps.guard === "webhook" && <TextInput {...field("webhook")} placeholder="https://" />}
          {steps.guard !== "none" && (
            <TextInput {...field("token")} type="password" autoComplete="new-password" required={false} />
          )}
        </>
      )}
    </Stack>
  );
}

// The advice below, so that fields beside each other are level.
export const fieldOrder: ("label" | "input" | "description" | "error")[] = ["label", "input", "description", "error"];
