import { NumberInput, SimpleGrid, TagsInput, TextInput } from "@mantine/core";

import { useInstanceCounts } from "../../../api/instances";
import { parseAddress } from "../../../api/address";
import { useSharedApplication } from "../../../api/session";
import { useMessages } from "../../../i18n";
import { hasSteps, effectivePercent, type RuleForm } from "./rule";
import { InstanceSelection, type Subject } from "./InstanceSelection";
import { fieldOrder } from "./StepFields";
import { messages } from "./messages";

interface Props extends Subject {
  rule: RuleForm;
  onChange: (rule: RuleForm) => void;
  isNamed?: boolean; // it exists, and keeps its name
}

// With its name, each instance of an application has this label.
const applicationLabelPrefix = "application=";

// A shorter way to write those labels. It proposes the applications that read the config.
function Applications({ rule, onChange, config }: Pick<Props, "rule" | "onChange"> & { config: string }) {
  const t = useMessages(messages);
  const readers = useInstanceCounts(parseAddress(config)).data?.applications ?? [];
  const others = rule.labels.filter((label) => !label.startsWith(applicationLabelPrefix));
  return (
    <TagsInput
      label={t("applications")}
      description={t("applications_help")}
      inputWrapperOrder={fieldOrder}
      data={readers.map(({ application }) => application).filter(Boolean)}
      value={rule.labels
        .filter((label) => !others.includes(label))
        .map((label) => label.slice(applicationLabelPrefix.length))}
      onChange={(names) =>
        onChange({ ...rule, labels: [...others, ...names.map((name) => applicationLabelPrefix + name)] })
      }
      acceptValueOnBlur
    />
  );
}

// The name of a gray release, and which instances get it.
export function RuleFields({ rule, onChange, isNamed = false, configs, group }: Props) {
  const t = useMessages(messages);
  const sharedApplication = useSharedApplication();
  const shared = configs.find((key) => parseAddress(key).app === sharedApplication);
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
        <TextInput
          label={t("name")}
          value={rule.name}
          onChange={(event) => onChange({ ...rule, name: event.currentTarget.value })}
          disabled={isNamed}
          maxLength={64}
          spellCheck={false}
          required
        />
        <NumberInput
          label={t("percent")}
          description={t("percent_help")}
          inputWrapperOrder={fieldOrder}
          value={effectivePercent(rule)}
          onChange={(percent) => percent !== effectivePercent(rule) && onChange({ ...rule, percent })}
          min={0.01}
          max={100}
          decimalScale={2}
          placeholder={hasSteps(rule) ? t("percent_by_steps") : undefined}
          required={!hasSteps(rule) && rule.members.length === 0}
          data-autofocus
        />
      </SimpleGrid>
      {shared && <Applications rule={rule} onChange={onChange} config={shared} />}
      <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
        <TagsInput
          label={t("labels")}
          description={t("labels_help")}
          inputWrapperOrder={fieldOrder}
          value={rule.labels}
          onChange={(labels) => onChange({ ...rule, labels })}
          splitChars={[",", " "]}
          acceptValueOnBlur
        />
        <TagsInput
          label={t("addresses")}
          description={t("addresses_help")}
          inputWrapperOrder={fieldOrder}
          value={rule.addresses}
          onChange={(addresses) => onChange({ ...rule, addresses })}
          splitChars={[",", " "]}
          acceptValueOnBlur
        />
      </SimpleGrid>
      <TagsInput
        label={t("members")}
        description={t("members_help")}
        inputWrapperOrder={fieldOrder}
        value={rule.members}
        onChange={(members) => onChange({ ...rule, members })}
        acceptValueOnBlur
      />
      <InstanceSelection rule={rule} onChange={onChange} configs={configs} group={group} />
    </>
  );
}
