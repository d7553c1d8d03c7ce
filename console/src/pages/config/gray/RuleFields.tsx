import { NumberInput, SimpleGrid, TagsInput, TextInput } from "@mantine/core";

import { useInstanceCounts } from "../../../api/instances";
import { parseKey } from "../../../api/keys";
import { useSharedApplication } from "../../../api/session";
import { useTexts } from "../../../i18n";
import { hasSteps, percentOf, type Rule } from "./rule";
import { Selection, type Subject } from "./Selection";
import { fieldOrder } from "./StepFields";
import { texts } from "./texts";

interface Props extends Subject {
  rule: Rule;
  change: (rule: Rule) => void;
  isNamed?: boolean; // it exists, and keeps its name
}

// With its name, each instance of an application has this label.
const ofApplication = "application=";

// A shorter way to write those labels. It proposes the applications that read the config.
function Applications({ rule, change, config }: Pick<Props, "rule" | "change"> & { config: string }) {
  const t = useTexts(texts);
  const readers = useInstanceCounts(parseKey(config)).data?.applications ?? [];
  const others = rule.labels.filter((label) => !label.startsWith(ofApplication));
  return (
    <TagsInput
      label={t("applications")}
      description={t("applications_advice")}
      inputWrapperOrder={fieldOrder}
      data={readers.map(({ application }) => application).filter(Boolean)}
      value={rule.labels.filter((label) => !others.includes(label)).map((label) => label.slice(ofApplication.length))}
      onChange={(names) => change({ ...rule, labels: [...others, ...names.map((name) => ofApplication + name)] })}
      acceptValueOnBlur
    />
  );
}

// The name of a gray release, and which instances get it.
export function RuleFields({ rule, change, isNamed = false, keys, group }: Props) {
  const t = useTexts(texts);
  const sharedApplication = useSharedApplication();
  const shared = keys.find((key) => parseKey(key).app === sharedApplication);
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
        <TextInput
          label={t("name")}
          value={rule.name}
          onChange={(event) => change({ ...rule, name: event.currentTarget.value })}
          disabled={isNamed}
          maxLength={64}
          spellCheck={false}
          required
        />
        <NumberInput
          label={t("percent")}
          description={t("percent_advice")}
          inputWrapperOrder={fieldOrder}
          value={percentOf(rule)}
          onChange={(percent) => percent !== percentOf(rule) && change({ ...rule, percent })}
          min={0.01}
          max={100}
          decimalScale={2}
          placeholder={hasSteps(rule) ? t("percent_by_steps") : undefined}
          required={!hasSteps(rule) && rule.members.length === 0}
          data-autofocus
        />
      </SimpleGrid>
      {shared && <Applications rule={rule} change={change} config={shared} />}
      <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
        <TagsInput
          label={t("labels")}
          description={t("labels_advice")}
          inputWrapperOrder={fieldOrder}
          value={rule.labels}
          onChange={(labels) => change({ ...rule, labels })}
          splitChars={[",", " "]}
          acceptValueOnBlur
        />
        <TagsInput
          label={t("addresses")}
          description={t("addresses_advice")}
          inputWrapperOrder={fieldOrder}
          value={rule.addresses}
          onChange={(addresses) => change({ ...rule, addresses })}
          splitChars={[",", " "]}
          acceptValueOnBlur
        />
      </SimpleGrid>
      <TagsInput
        label={t("members")}
        description={t("members_advice")}
        inputWrapperOrder={fieldOrder}
        value={rule.members}
        onChange={(members) => change({ ...rule, members })}
        acceptValueOnBlur
      />
      <Selection rule={rule} change={change} keys={keys} group={group} />
    </>
  );
}
