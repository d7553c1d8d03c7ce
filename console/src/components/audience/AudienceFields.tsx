import { useState } from "react";
import { Alert, NumberInput, SimpleGrid, Switch, TagsInput, TextInput } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import defaultSteps from "virtual:default-steps";

import { activeChangesQuery, isInProgress, type Change } from "../../api/changes";
import { usePublishRules } from "../../api/publishRules";
import { useInstanceCounts } from "../../api/instances";
import { parseAddress, qualifiedConfigName } from "../../api/address";
import { useSharedApplication } from "../../api/session";
import { useMessages } from "../../i18n";
import { hasSteps, canChooseFirst, effectivePercent, toTargeting, toTargetingForm, type TargetingForm } from "./form";
import { InstanceSelection, type Subject } from "./InstanceSelection";
import { fieldOrder, StepFields } from "./StepFields";
import { messages } from "./messages";

interface Props extends Subject {
  form: TargetingForm;
  onChange: (form: TargetingForm) => void;
  superseded: Change | undefined; // the gray release that has the name in the form
}

// Holds the state of <AudienceFields>. `request` is what to send.
export function useTargeting(configs: string[], change?: Change) {
  const addresses = configs.map(parseAddress);
  const required = usePublishRules()(addresses[0]?.env ?? "", ...addresses.map(qualifiedConfigName)).steps;
  const running = change && isInProgress(change) ? change : undefined;
  const [form, onChange] = useState(() => ({
    ...toTargetingForm(running, required ?? defaultSteps),
    name: change?.name ?? "", // An open change has one if it is new content for that gray release.
    // Automatic steps need the approvals.
    ...(!running && change?.approvals_missing ? { hasSteps: false } : {}),
  }));
  const name = form.name.trim();
  const superseded = useQuery({ ...activeChangesQuery, enabled: !running && name !== "" }).data?.find(
    (other) =>
      !running &&
      name !== "" &&
      other.name === name &&
      isInProgress(other) &&
      other.edits.some(({ address }) => configs.includes(address)),
  );
  return { configs, change, form, onChange, superseded, request: superseded ? { name } : toTargeting(form, running) };
}

// With its name, each instance of an application has this label.
const applicationLabelPrefix = "application=";

// A shorter way to write those labels. It proposes the applications that read the config.
function Applications({ form, onChange, config }: Pick<Props, "form" | "onChange"> & { config: string }) {
  const t = useMessages(messages);
  const readers = useInstanceCounts(parseAddress(config)).data?.applications ?? [];
  const others = form.labels.filter((label) => !label.startsWith(applicationLabelPrefix));
  return (
    <TagsInput
      label={t("applications")}
      description={t("applications_help")}
      inputWrapperOrder={fieldOrder}
      data={readers.map(({ application }) => application).filter(Boolean)}
      value={form.labels
        .filter((label) => !others.includes(label))
        .map((label) => label.slice(applicationLabelPrefix.length))}
      onChange={(names) =>
        onChange({ ...form, labels: [...others, ...names.map((name) => applicationLabelPrefix + name)] })
      }
      acceptValueOnBlur
    />
  );
}

// The name of a gray release, which instances get it, and its steps.
export function AudienceFields({ form, onChange, configs, change, superseded }: Props) {
  const t = useMessages(messages);
  const sharedApplication = useSharedApplication();
  const shared = configs.find((key) => parseAddress(key).app === sharedApplication);
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
        <TextInput
          label={t("name")}
          value={form.name}
          onChange={(event) => onChange({ ...form, name: event.currentTarget.value })}
          description={t("name_help")}
          inputWrapperOrder={fieldOrder}
          disabled={change && isInProgress(change)}
          maxLength={64}
          spellCheck={false}
        />
        <NumberInput
          label={t("percent")}
          description={t("percent_help")}
          inputWrapperOrder={fieldOrder}
          value={effectivePercent(form)}
          onChange={(percent) => percent !== effectivePercent(form) && onChange({ ...form, percent })}
          min={0.01}
          max={100}
          decimalScale={2}
          placeholder={hasSteps(form) ? t("percent_by_steps") : undefined}
          required={!hasSteps(form) && form.members.length === 0}
          disabled={superseded !== undefined}
          data-autofocus
        />
      </SimpleGrid>
      {superseded ? (
        <Alert color="caution" py="xs">
          {t("supersedes", { number: superseded.number })}
        </Alert>
      ) : (
        <>
          {shared && <Applications form={form} onChange={onChange} config={shared} />}
          <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
            <TagsInput
              label={t("labels")}
              description={t("labels_help")}
              inputWrapperOrder={fieldOrder}
              value={form.labels}
              onChange={(labels) => onChange({ ...form, labels })}
              splitChars={[",", " "]}
              acceptValueOnBlur
            />
            <TagsInput
              label={t("addresses")}
              description={t("addresses_help")}
              inputWrapperOrder={fieldOrder}
              value={form.addresses}
              onChange={(addresses) => onChange({ ...form, addresses })}
              splitChars={[",", " "]}
              acceptValueOnBlur
            />
          </SimpleGrid>
          <TagsInput
            label={t("members")}
            description={t("members_help")}
            inputWrapperOrder={fieldOrder}
            value={form.members}
            onChange={(members) => onChange({ ...form, members })}
            acceptValueOnBlur
          />
          <InstanceSelection form={form} onChange={onChange} configs={configs} change={change} />
          <Switch
            label={t("steps")}
            description={t("steps_help")}
            checked={hasSteps(form)}
            onChange={(event) => onChange({ ...form, hasSteps: event.currentTarget.checked })}
          />
          {hasSteps(form) && (
            <>
              <StepFields
                steps={form.steps}
                onChange={(steps) => onChange({ ...form, steps })}
                withFirstStep={canChooseFirst(form)}
                hasStoredGuard={Boolean(change?.steps?.guards?.length)}
              />
              <Switch
                label={t("then_publish")}
                checked={form.thenPublish}
                onChange={(event) => onChange({ ...form, thenPublish: event.currentTarget.checked })}
              />
            </>
          )}
        </>
      )}
    </>
  );
}
